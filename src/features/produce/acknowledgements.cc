// SPDX-License-Identifier: Apache-2.0
#include "features/produce/acknowledgements.h"

#include "features/followers/replicas.h"
#include "shard/shard.h"

namespace ottla::broker {

using replication::Partition;

Status check_not_isolated(Shard& shard, const Partition& partition) {
    const bool needs_followers = partition.leadership().in_sync_replicas.size() > 1;
    if (!needs_followers || !shard.replicas().isolation().is_isolated()) return {};
    return fail(ErrorCode::not_leader_or_follower,
                "this broker hears neither the controllers nor its followers");
}

// The partition may be removed during any wait, so it is looked up again after each.
Task<Status> wait_for_acks(
    Shard& shard, PartitionKey key, replication::Appended records, int16_t acks, Instant deadline) {
    Replicas& replicas = shard.replicas();
    const Runtime& runtime = shard.runtime();
    while (true) {
        Partition* partition = shard.find(key);
        if (partition == nullptr) co_return std::unexpected(shard.hosted().why_missing(key));
        const bool is_replicated = partition->leadership().replicas.size() > 1;
        if (acks == 1) {
            CO_TRY_STATUS(co_await partition->wait_durable(records.end, records.epoch));
            if (!is_replicated || replicas.has_current_metadata(runtime.now())) co_return Status();
            const Instant valid_until = co_await shard.metadata_valid_until();
            replicas.extend_metadata_validity(valid_until);
            // The metadata that is current now may have another leader.
            partition = shard.find(key);
            if (partition == nullptr || replicas.has_current_metadata(runtime.now())) continue;
        }
        CO_TRY_STATUS(check_not_isolated(shard, *partition));
        const Instant stalled = runtime.now() + replication::Isolation::kStall;
        const Instant until = is_replicated ? std::min(deadline, stalled) : deadline;
        const Status done = co_await partition->wait_committed(records.end, records.epoch, until);
        if (done) co_return done;
        const ErrorCode code = done.error().code;
        if (acks == 1 && code == ErrorCode::not_enough_replicas_after_append) co_return Status();
        if (code != ErrorCode::request_timed_out) co_return done;
        if (until == deadline && acks == 1) {
            co_return fail(code,
                           "this broker has no contact with a controller, so acks=1 waits for the "
                           "whole ISR, and a follower has not copied the records");
        }
        if (until == deadline) co_return done;
        replicas.isolation().produce_stalled(runtime.now());
    }
}

}  // namespace ottla::broker
