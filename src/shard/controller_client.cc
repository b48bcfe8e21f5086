// SPDX-License-Identifier: Apache-2.0
#include "shard/controller_client.h"

#include <algorithm>

namespace ottla::broker {

namespace {

constexpr ShardIndex kLinkShard{0};

}  // namespace

Task<Result<Buffer>> ControllerClient::send_encoded(controller::ControllerAsk request) {
    auto work = [held = std::move(request)](ControllerClient& there) mutable {
        return there.link_->ask(std::move(held));
    };
    return on(kLinkShard, std::move(work));
}

BrokerEpoch ControllerClient::broker_epoch() const {
    CHECK(runtime().shard() == kLinkShard, "the link belongs to shard 0");
    return link_->broker_epoch();
}

Task<NodeReport> ControllerClient::report() {
    if (runtime().shard() == kLinkShard) co_return link_->report();
    auto work = [](ControllerClient& there) { return there.report(); };
    co_return co_await on(kLinkShard, work);
}

Task<Status> ControllerClient::assign_directories(std::vector<AssignedLog> logs) {
    auto work = [held = std::move(logs)](ControllerClient& there) mutable {
        return there.link_->assign_directories(std::move(held));
    };
    return on(kLinkShard, std::move(work));
}

Task<Status> ControllerClient::log_moved(AssignedLog log) {
    if (runtime().shard() != kLinkShard) {
        auto work = [log](ControllerClient& there) { return there.log_moved(log); };
        co_return co_await on(kLinkShard, std::move(work));
    }
    link_->log_moved(log);
    co_return Status();
}

Task<Status> ControllerClient::recreate_log(PartitionKey key, LeaderEpoch epoch) {
    if (runtime().shard() != kLinkShard) {
        auto work = [key, epoch](ControllerClient& there) {
            return there.recreate_log(key, epoch);
        };
        co_return co_await on(kLinkShard, work);
    }
    link_->recreate_log(key, epoch);
    co_return Status();
}

Task<Instant> ControllerClient::metadata_valid_until() {
    if (runtime().shard() == kLinkShard) co_return link_->metadata_valid_until();
    auto work = [](ControllerClient& there) { return there.metadata_valid_until(); };
    co_return co_await on(kLinkShard, work);
}

Task<> ControllerClient::refresh_metadata_validity() {
    const Instant until = co_await metadata_valid_until();
    valid_until_ = std::max(valid_until_, until);
}

}  // namespace ottla::broker
