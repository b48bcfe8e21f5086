// SPDX-License-Identifier: Apache-2.0
#include "coordinator/state_partition.h"

#include <fmt/format.h>

#include "records/codec.h"
#include "shard/metadata_view.h"
#include "shard/partition_table.h"
#include "storage/directory/log_store.h"

namespace ottla::broker {

namespace {

constexpr Duration kLoadPurgeDelay = std::chrono::seconds(10);

Error not_here() {
    return {ErrorCode::not_leader_or_follower, "this broker does not host the partition"};
}

}  // namespace

replication::Partition* StatePartition::find() const { return partitions_.find(key_); }

Offset StatePartition::log_start() const {
    replication::Partition* partition = find();
    return partition == nullptr ? Offset{0} : partition->log().log_start();
}

Offset StatePartition::log_end() const {
    replication::Partition* partition = find();
    return partition == nullptr ? Offset{0} : partition->log().log_end();
}

Offset StatePartition::committed_end(LeaderEpoch epoch) const {
    replication::Partition* partition = find();
    const bool is_led = partition != nullptr && partition->has_led_since(epoch);
    return is_led ? partition->high_watermark() : Offset{0};
}

size_t StatePartition::max_batch_bytes() const {
    replication::Partition* partition = find();
    return partition == nullptr ? 1 : partition->config().rules.max_message_bytes;
}

Task<Result<Buffer>> StatePartition::read(Offset from, size_t max_bytes) {
    replication::Partition* partition = find();
    if (partition == nullptr) co_return std::unexpected(not_here());
    // A load that has read a record needs its tombstone too.
    const Instant until = runtime_.now() + kLoadPurgeDelay;
    if (partition->log().size_bytes() > max_bytes && !partition->purges().are_deferred(until))
        partition->purges().defer_until(until);
    replication::FetchAsk ask;
    ask.from = from;
    ask.max_bytes = max_bytes;
    ask.at_least_one = true;
    auto reading = partition->fetch(ask);
    const replication::FetchAnswer answer = co_await std::move(reading);
    if (answer.error != ErrorCode::none) {
        co_return fail(answer.error, fmt::format("the read at offset {} failed with {}",
                                                 from.value(), name_of(answer.error)));
    }
    co_return answer.records.flatten();
}

Result<replication::Partition*> StatePartition::find_led(LeaderEpoch epoch) const {
    replication::Partition* partition = find();
    if (partition == nullptr) return std::unexpected(not_here());
    if (partition->leadership().epoch != epoch) {
        return fail(ErrorCode::fenced_leader_epoch,
                    fmt::format("the coordinator state was loaded in leader epoch {}, but the "
                                "partition is now in epoch {}",
                                epoch.value(), partition->leadership().epoch.value()));
    }
    return partition;
}

Result<Offset> StatePartition::append(LeaderEpoch epoch, Buffer batch) {
    TRY(replication::Partition* const partition, find_led(epoch));
    replication::AppendAsk ask;
    ask.records = std::move(batch);
    ask.origin = AppendOrigin::coordinator;
    ask.must_be_admitted = metadata_.verifies_transactions();
    const WallTime now = runtime_.wall_time();
    auto appended = partition->append_as_leader(ask, now, codecs_);
    if (!appended) return std::unexpected(std::move(appended.error().error));
    return appended->base_offset;
}

Result<Offset> StatePartition::append_marker(LeaderEpoch epoch, const TransactionMarker& marker) {
    TRY(replication::Partition* const partition, find_led(epoch));
    auto appended = partition->append_marker(marker, runtime_.wall_time());
    if (!appended) return std::unexpected(std::move(appended.error().error));
    return appended->base_offset;
}

Task<> StatePartition::wait_for_room() {
    replication::Partition* partition = find();
    if (partition == nullptr) co_return;
    const std::string directory = partition->log().log_dir();
    co_await store_.wait_for_room(directory);
}

Task<Status> StatePartition::wait_committed(LeaderEpoch epoch,
                                            Offset end,
                                            Instant deadline) {
    replication::Partition* partition = find();
    if (partition == nullptr) co_return std::unexpected(not_here());
    auto waiting = partition->wait_committed(end, epoch, deadline);
    co_return co_await std::move(waiting);
}

}  // namespace ottla::broker
