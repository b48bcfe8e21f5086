// SPDX-License-Identifier: Apache-2.0
#include "features/rest/producer_pool.h"

#include <utility>

#include "base/backoff.h"
#include "protocol/init_producer_id.h"

namespace ottla::rest {
namespace {

constexpr Duration kProducerIdTimeout = std::chrono::seconds(3);
constexpr size_t kMaxIdleProducers = 1024;
constexpr size_t kMaxIdlePositions = 128;
/// For the retries of one more request.
constexpr int32_t kMinEpochsLeft = 2000;

}  // namespace

Task<client::Sequencer> ProducerPool::take(broker::ConsoleCall user) {
    const Runtime& runtime = frontend_.runtime();
    ++waiting_;
    while (idle_.empty() && !background_.is_stopped()) {
        if (!refill_deadline_) background_.spawn(refill(user));
        if (!refill_deadline_ || runtime.now() >= *refill_deadline_) break;
        (void)co_await background_.wait(refilled_, *refill_deadline_);
    }
    --waiting_;
    if (idle_.empty()) co_return client::Sequencer();
    client::Sequencer producer = std::move(idle_.back());
    idle_.pop_back();
    co_return producer;
}

Task<> ProducerPool::refill(broker::ConsoleCall user) {
    refill_deadline_ = frontend_.runtime().now() + kProducerIdTimeout;
    Backoff backoff(frontend_.runtime(), kDefaultBackoff);
    while (idle_.size() < waiting_ && !background_.is_stopped()) {
        protocol::InitProducerIdRequest request;
        request.transactional_id = std::nullopt;
        const auto response =
            co_await leaders_.send(frontend_.services().node.id, user, std::move(request));
        if (response && response->error_code == 0) {
            idle_.emplace_back(ProducerId{response->producer_id}, ProducerEpoch{0});
        } else {
            (void)co_await background_.sleep_for(backoff.next());
        }
    }
    refill_deadline_.reset();
    refilled_.notify_all();
}

void ProducerPool::release(client::Sequencer producer) {
    producer.trim(kMaxIdlePositions);
    if (producer.id() == kNoProducer || producer.epochs_left() < kMinEpochsLeft ||
        idle_.size() >= kMaxIdleProducers)
        return;
    idle_.push_back(std::move(producer));
}

}  // namespace ottla::rest
