// SPDX-License-Identifier: Apache-2.0
#include "features/produce/acknowledgements.h"

#include <algorithm>

#include "shard/controller_client.h"
#include "shard/partition_table.h"

namespace ottla::broker {

using replication::Partition;

Status Acknowledgements::check_not_isolated(const Partition& partition) const {
    const auto& leadership = partition.leadership();
    const bool needs_followers = leadership.in_sync_replicas.size() > 1;
    if (!needs_followers || !isolation_.is_isolated()) return {};
    // A follower is silent while it writes, so on a slow disk its silence is no evidence.
    const auto is_slow_follower = [&leadership](BrokerId replica) {
        return replica != leadership.leader && leadership.is_on_slow_disk(replica);
    };
    if (std::ranges::any_of(leadership.in_sync_replicas, is_slow_follower)) return {};
    return fail(ErrorCode::not_leader_or_follower,
                "this broker has lost contact with the controllers and with its followers");
}

bool Acknowledgements::is_committed(const PartitionKey& key,
                                    const replication::Appended& records) const {
    const Partition* const partition = partitions_.find(key);
    return partition != nullptr && partition->is_committed(records.end, records.epoch) &&
           check_not_isolated(*partition);
}

// The partition may be removed during any wait, so it is looked up again after each.
Task<Status> Acknowledgements::wait(PartitionKey key,
                                    replication::Appended records,
                                    int16_t acks,
                                    Instant deadline) {
    while (true) {
        Partition* partition = partitions_.find(key);
        if (partition == nullptr) co_return std::unexpected(partitions_.why_missing(key));
        const bool is_replicated = partition->leadership().replicas.size() > 1;
        if (acks == 1) {
            CO_TRY_STATUS(co_await partition->wait_durable(records.end, records.epoch));
            if (!is_replicated) co_return Status();
        }
        const bool is_held = acks == 1 && handovers_.holds({key.topic_id, key.index});
        if (acks == 1 && !is_held) {
            if (controller_.has_current_metadata()) co_return Status();
            co_await controller_.refresh_metadata_validity();
            // The metadata that is current now may have another leader.
            partition = partitions_.find(key);
            if (partition == nullptr || controller_.has_current_metadata()) continue;
        }
        CO_TRY_STATUS(check_not_isolated(*partition));
        const Instant stalled = runtime_.now() + replication::Isolation::kStall;
        const Instant until = is_replicated ? std::min(deadline, stalled) : deadline;
        const Status done = co_await partition->wait_committed(records.end, records.epoch, until);
        if (done) co_return done;
        const ErrorCode code = done.error().code;
        if (acks == 1 && code == ErrorCode::not_enough_replicas_after_append) co_return Status();
        if (code != ErrorCode::request_timed_out) co_return done;
        if (until == deadline && acks == 1) {
            co_return fail(code,
                           std::string(is_held ? "the partition is being handed over"
                                               : "this broker has no contact with a controller") +
                               ", so acks=1 waits for the whole ISR, and a follower has not "
                               "replicated the records");
        }
        if (until == deadline) co_return done;
        isolation_.produce_stalled(runtime_.now());
    }
}

Task<Status> Acknowledgements::confirm_leadership(PartitionKey key, LeaderEpoch epoch) {
    if (!controller_.has_current_metadata()) co_await controller_.refresh_metadata_validity();
    const Partition* const partition = partitions_.find(key);
    const bool is_current =
        controller_.has_current_metadata() && !handovers_.holds({key.topic_id, key.index});
    if (partition != nullptr && partition->has_led_since(epoch) &&
        (is_current || partition->leadership().replicas.size() == 1))
        co_return Status();
    co_return fail(ErrorCode::not_leader_or_follower,
                   "the batch is out of sequence here, but another broker may lead by now");
}

}  // namespace ottla::broker
