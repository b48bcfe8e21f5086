// SPDX-License-Identifier: Apache-2.0
#include "features/registry/change_queue.h"

#include <algorithm>
#include <utility>

#include "base/backoff.h"
#include "config/node_facts.h"
#include "metadata/extensions.h"
#include "metadata/mirrors.h"
#include "shard/metadata_view.h"
#include "web/forwarded_calls.h"

namespace ottla::registry {

namespace {

constexpr size_t kMaxChangesBytes = 1024UZ * 1024;
constexpr Duration kForwardTimeout = std::chrono::seconds(10);
/// Each proof is a record, so lookups of unknown ids must not cause many.
constexpr Duration kProofInterval = std::chrono::milliseconds(10);

}  // namespace

void ChangeQueue::Pending::finish(Result<broker::RegistryResponse> outcome) {
    result = std::move(outcome);
    is_finished = true;
    done.notify_all();
}

Task<Result<broker::RegistryResponse>> ChangeQueue::submit(const broker::RegistryCall& call,
                                                           Instant deadline) {
    return on(ShardIndex{0},
              [&call, deadline](ChangeQueue& first) { return first.enqueue(call, deadline); });
}

Task<Status> ChangeQueue::confirm_leader(Instant deadline) {
    const metadata::MetadataImage& image = services_.metadata.image();
    const metadata::Partition* const partition =
        image.partition(metadata::kSchemasTopic, PartitionIndex{0});
    // An external registry's topic is not ours to write, and neither is a mirror's.
    if (partition == nullptr || partition->replicas.size() == 1 ||
        !metadata::has_schema_registry(image) ||
        metadata::MirroredTopic(image, metadata::kSchemasTopic).is_read_only())
        co_return Status();
    const Instant due = std::max(next_proof_, runtime().now());
    if (due > runtime().now()) CO_TRY_STATUS(co_await background_.sleep_for(due - runtime().now()));
    next_proof_ = due + kProofInterval;
    const broker::RegistryCall proof{.method = ""};
    const auto result = co_await submit(proof, deadline);
    if (result || result.error().code == ErrorCode::unsupported_version) co_return Status();
    co_return fail(ErrorCode::leader_not_available, result.error().detail);
}

Task<Result<broker::RegistryResponse>> ChangeQueue::enqueue(const broker::RegistryCall& call,
                                                            Instant deadline) {
    const auto pending = std::make_shared<Pending>(runtime());
    pending->call = call;
    const auto position = queue_.insert(queue_.end(), pending);
    if (!std::exchange(is_running_, true)) background_.spawn(run());
    if (!pending->is_finished) (void)co_await background_.wait(pending->done, deadline);
    queue_.erase(position);
    co_return pending->result;
}

Task<> ChangeQueue::run() {
    const auto is_waiting = [](const auto& pending) { return !pending->is_finished; };
    Backoff backoff(runtime(), kFailoverBackoff);
    while (std::ranges::any_of(queue_, is_waiting) && !background_.is_stopped()) {
        const bool has_progressed = co_await attempt();
        if (!has_progressed) (void)co_await background_.sleep_for(backoff.next());
    }
    is_running_ = false;
}

ChangeQueue::Batch ChangeQueue::next_batch(LeaderEpoch epoch) const {
    Batch batch;
    size_t bytes = 0;
    for (const auto& pending : queue_) {
        if (pending->is_finished || pending->attempted >= epoch) continue;
        batch.push_back(pending);
        bytes += pending->call.target.size() + pending->call.body.size();
        if (batch.size() == kMaxChanges || bytes >= kMaxChangesBytes) break;
    }
    return batch;
}

Task<bool> ChangeQueue::attempt() {
    const metadata::Partition* const partition =
        services_.metadata.image().partition(metadata::kSchemasTopic, PartitionIndex{0});
    if (partition == nullptr) co_return false;
    Changes changes{partition->leader_epoch, {}};
    const Batch batch = next_batch(changes.epoch);
    if (batch.empty()) co_return false;
    for (const auto& pending : batch) changes.calls.push_back(pending->call);
    Result<Responses> responses = co_await send(partition->leader, changes);
    if (responses) {
        for (size_t i = 0; i < responses->size(); ++i) batch[i]->finish(std::move((*responses)[i]));
        co_return true;
    }
    const ErrorCode code = responses.error().code;
    for (const auto& pending : batch) {
        const bool is_unknown =
            code == ErrorCode::network_exception && !pending->call.method.empty();
        if (pending->attempted == kNoLeaderEpoch)
            pending->result = std::unexpected(responses.error());
        if (is_unknown) pending->attempted = changes.epoch;
        if (code == ErrorCode::unsupported_version ||
            (is_unknown && pending->call.method == "DELETE"))
            pending->finish(pending->result);
    }
    co_return false;
}

Task<Result<Responses>> ChangeQueue::send(BrokerId leader, const Changes& changes) {
    if (leader == kNoBroker)
        co_return fail(ErrorCode::leader_not_available, "_schemas has no leader");
    if (leader == services_.node.id) co_return co_await writer_.write(changes);
    broker::ConsoleCall call;
    call.name = kForwardedChanges;
    call.params = encode_changes(changes);
    CO_TRY(const Buffer bytes, co_await web::forward_call(links_, leader, std::move(call),
                                                          runtime().now() + kForwardTimeout));
    Result<Responses> responses = decode_responses(bytes);
    if (responses && !responses->empty() && responses->size() <= changes.calls.size())
        co_return responses;
    co_return fail(ErrorCode::network_exception,
                   "the response of the leader of _schemas is malformed");
}

}  // namespace ottla::registry
