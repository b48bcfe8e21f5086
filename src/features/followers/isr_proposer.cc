// SPDX-License-Identifier: Apache-2.0
#include "features/followers/isr_proposer.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/backoff.h"
#include "config/node_facts.h"
#include "features/followers/directory_assignment.h"
#include "metadata/directory_ids.h"
#include "ottla/log.h"
#include "protocol/alter_partition.h"
#include "shard/controller_client.h"
#include "shard/metadata_view.h"
#include "shard/partition_table.h"

namespace ottla::broker {
namespace {

using protocol::AlterPartitionRequest;
using replication::IsrProposal;
using replication::IsrResponse;

constexpr size_t kMaxPartitionsPerRequest = 2000;

AlterPartitionRequest::PartitionData proposal_entry(PartitionIndex index,
                                                    const IsrProposal& proposal) {
    AlterPartitionRequest::PartitionData entry;
    entry.partition_index = index.value();
    entry.leader_epoch = proposal.leader_epoch.value();
    entry.partition_epoch = proposal.partition_epoch;
    for (const replication::IsrMember& member : proposal.members) {
        entry.new_isr.push_back(member.id.value());
        entry.new_isr_with_epochs.push_back({member.id.value(), member.epoch.value()});
    }
    return entry;
}

}  // namespace

IsrProposer::IsrProposer(const Services& services)
    : runtime_(services.ports.runtime),
      node_(services.node),
      log_(services.log),
      metadata_(services.metadata),
      partitions_(services.partitions),
      controller_(services.controller),
      inside_(services.ports.runtime) {}

void IsrProposer::enqueue(const PartitionKey& key) {
    if (inside_.is_closed()) return;
    queued_.insert(key);
    if (!std::exchange(is_running_, true)) runtime_.spawn(run());
}

Task<> IsrProposer::run() {
    const Gate::Pass inside = inside_.enter();
    co_await runtime_.yield();  // Many partitions change at once, and share a request.
    for (Backoff backoff(runtime_, kFailoverBackoff); !inside_.is_closed() && !queued_.empty();) {
        const Proposals proposals = take_queued();
        if (proposals.empty()) continue;
        log_request(proposals);
        const Responses responses = co_await send(proposals);
        std::vector<PartitionKey> unchanged;
        bool retries = false;
        for (const auto& [key, proposal] : proposals) {
            replication::Partition* const partition = partitions_.find(key);
            if (partition == nullptr) continue;
            const auto found = responses.find(key);
            const IsrResponse response = found == responses.end()
                                             ? IsrResponse{ErrorCode::request_timed_out}
                                             : found->second;
            if (partition->isr_responded(proposal, response)) unchanged.push_back(key);
            retries = retries || (queued_.contains(key) && partition->isr_proposal() == proposal);
        }
        if (!unchanged.empty()) co_await bump_partition_epochs(std::move(unchanged));
        if (!retries || inside_.is_closed()) continue;
        (void)co_await backoff.sleep();
    }
    is_running_ = false;
}

IsrProposer::Proposals IsrProposer::take_queued() {
    Proposals proposals;
    const size_t limit = node_.faults.small_metadata_batches ? 2 : kMaxPartitionsPerRequest;
    while (!queued_.empty() && proposals.size() < limit) {
        const PartitionKey key = queued_.extract(queued_.begin()).value();
        const replication::Partition* const partition = partitions_.find(key);
        if (partition == nullptr || !partition->isr_proposal()) continue;
        proposals.emplace(key, *partition->isr_proposal());
    }
    return proposals;
}

void IsrProposer::log_request(const Proposals& proposals) {
    const auto& [key, first] = *proposals.begin();
    if (logged_.first == key && logged_.second == first) return;
    logged_ = {key, first};
    const replication::Partition& partition = *partitions_.find(key);
    std::vector<int32_t> current;
    current.reserve(partition.leadership().in_sync_replicas.size());
    for (const BrokerId id : partition.leadership().in_sync_replicas) current.push_back(id.value());
    std::vector<int32_t> proposed;
    proposed.reserve(first.members.size());
    for (const replication::IsrMember& one : first.members) proposed.push_back(one.id.value());
    const char* const purpose = proposed.size() > current.size() ? "expands the ISR"
                                : proposed.size() < current.size()
                                    ? "shrinks the ISR"
                                    : "cancels an earlier request with an unknown outcome: ISR";
    const TopicPartition& name = partition.log_name();
    log_.write(
        LogLevel::info,
        fmt::format(
            "sending AlterPartition for {} partition(s); the first, {}-{}, {} from [{}] to [{}]",
            proposals.size(), name.topic, name.partition.value(), purpose, fmt::join(current, ", "),
            fmt::join(proposed, ", ")));
}

Task<IsrProposer::Responses> IsrProposer::send(Proposals proposals) {
    AlterPartitionRequest request;
    request.broker_id = node_.id.value();
    const metadata::Broker* const self = metadata_.image().broker(node_.id);
    if (self != nullptr) request.broker_epoch = self->epoch.value();
    for (const auto& [key, proposal] : proposals) {
        const bool same = !request.topics.empty() && request.topics.back().topic_id == key.topic_id;
        auto& topic = same ? request.topics.back() : request.topics.emplace_back();
        topic.topic_id = key.topic_id;
        topic.partitions.push_back(proposal_entry(key.index, proposal));
    }
    controller::ControllerAsk encoded = controller::make_ask(request, {.is_this_process = true});
    encoded.is_single_attempt = true;
    Result<Buffer> body = co_await controller_.send_encoded(std::move(encoded));
    const auto response = controller::read_answer<AlterPartitionRequest>(std::move(body));
    Responses responses;
    if (!response || response->error_code != 0) co_return responses;
    for (const auto& topic : response->topics) {
        for (const auto& data : topic.partitions) {
            responses[{topic.topic_id, PartitionIndex{data.partition_index}}] = {
                static_cast<ErrorCode>(data.error_code), data.partition_epoch};
        }
    }
    co_return responses;
}

/// Every controller raises the partition epoch when a replica's directory changes, and takes an unassigned directory
/// for online. The partition manager assigns the real one again as soon as the metadata shows this change.
Task<> IsrProposer::bump_partition_epochs(std::vector<PartitionKey> keys) {
    std::erase_if(keys, [this](const PartitionKey& key) {
        const metadata::TopicPtr topic = metadata_.image().topic(key.topic_id);
        const metadata::Partition* const state = topic ? topic->partition(key.index) : nullptr;
        // The assignment of the real directory is under way, and raises the epoch.
        return state == nullptr || state->directory_of(node_.id) == metadata::kUnassignedDirectory;
    });
    if (keys.empty()) co_return;
    log_.write(LogLevel::info,
               fmt::format("the controller ignored an unchanged ISR: raising the partition "
                           "epoch of {} partition(s) with AssignReplicasToDirs",
                           keys.size()));
    // After a failure the proposal is sent again, and leads back here.
    (void)co_await assign_reserved_directory(controller_, metadata_.image().broker(node_.id),
                                             metadata::kUnassignedDirectory, std::move(keys));
}

}  // namespace ottla::broker
