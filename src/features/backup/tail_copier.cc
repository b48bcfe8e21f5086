// SPDX-License-Identifier: Apache-2.0
#include "features/backup/tail_copier.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "ottla/workers.h"
#include "remote/backup/log_copy.h"
#include "remote/backup/log_tail.h"
#include "shard/partition_table.h"

namespace ottla::backup {

namespace {

constexpr size_t kMaxInlineTailBytes = 16U << 10U;

struct TailRange {
    Offset from;
    /// It is read whatever its size.
    Offset min_end;
    Offset max_end;
    size_t max_bytes = 0;
};

struct TailBatches {
    Chain bytes;
    Offset end;
};

Task<Result<TailBatches>> read_tail(Runtime& runtime, LedPartition leader, TailRange range) {
    constexpr size_t kMaxReadBytes = 1U << 20U;
    TailBatches found{{}, range.from};
    replication::FetchAsk request;
    request.max_bytes = std::min(range.max_bytes, kMaxReadBytes);
    request.at_least_one = true;
    request.committed = true;
    request.use = storage::ReadUse::internal;
    while (found.end < range.min_end ||
           (found.end < range.max_end && found.bytes.size() < range.max_bytes)) {
        CO_TRY(replication::Partition* const partition, leader.find());
        if (found.end < partition->log().local_log_start()) co_return fail(ErrorCode::would_block);
        request.from = found.end;
        const replication::FetchAnswer read = co_await partition->fetch(request);
        if (read.error == ErrorCode::offset_out_of_range) co_return fail(ErrorCode::would_block);
        if (read.error != ErrorCode::none)
            co_return fail(read.error,
                           fmt::format("failed to read the log: {}", name_of(read.error)));
        if (read.records.empty()) break;
        auto filter = [&] {
            return remote::committed_batches(read.records.flatten(), read.aborted);
        };
        CO_TRY(Buffer batches,
               co_await run_on_worker(runtime, filter, read.records.size() > kMaxInlineTailBytes));
        found.bytes.append(std::move(batches));
        found.end = read.records_end;
    }
    // A new leader has yet to learn of the end of a transaction.
    if (found.end < range.min_end) co_return fail(ErrorCode::would_block);
    co_return found;
}

}  // namespace

Result<replication::Partition*> LedPartition::find() const {
    replication::Partition* const partition = services.partitions.find(key);
    if (partition == nullptr || !partition->has_led_since(epoch))
        return fail(ErrorCode::not_leader_or_follower, "this broker no longer leads the partition");
    return partition;
}

Task<Result<bool>> copy_to_tail(LedPartition leader,
                                remote::PartitionBackup& backup,
                                CopyRound& round,
                                std::set<std::string>& keys) {
    CHECK(backup.tail.has_value(), "the backup has a tail");
    Runtime& runtime = leader.services.ports.runtime;
    remote::LogTail& tail = *backup.tail;
    remote::PackWriter& packs = round.packs;
    CO_TRY(replication::Partition * partition, leader.find());
    const WallTime now = runtime.wall_time();
    const Offset target = partition->log().last_stable_offset();
    const size_t max_bytes = round.step_bytes;
    remote::TailStep step = remote::next_tail_step(
        backup, remote::has_stale_extents(backup, round.point), packs.large_bytes());
    TailRange range{step.from, tail.end, target, std::min(step.max_bytes, max_bytes)};
    CO_TRY(TailBatches batches, co_await read_tail(runtime, leader, range));
    if (batches.bytes.size() >= step.max_bytes) {
        step = remote::next_tail_step(backup, true, packs.large_bytes());
        range = {step.from, tail.end, target, max_bytes};
        CO_TRY(batches, co_await read_tail(runtime, leader, range));
    }
    auto flatten = [&batches] {
        batches.bytes = batches.bytes.flatten();
        return remote::content_hash(batches.bytes.flatten());
    };
    const uint64_t hash =
        co_await run_on_worker(runtime, flatten, batches.bytes.size() > kMaxInlineTailBytes);
    CO_TRY(partition, leader.find());
    const Uuid topic = partition->topic_id();
    remote::Extent extent;
    if (!batches.bytes.empty()) {
        extent = packs.add(topic, batches.bytes.flatten(), backup.generation, now);
        keys.insert(extent.key);
    }
    extent.hash = hash;
    extent.end = batches.end;
    round.uncharged_bytes += extent.size;
    remote::extend_tail(tail, step, std::move(extent));
    while (const std::optional<Buffer> list = remote::next_list(tail)) {
        remote::replace_by_list(tail, *list,
                                packs.add_object(topic, *list, backup.generation, now));
        keys.insert(tail.parts.back().extent.key);
    }
    tail.last_epoch = partition->log().epoch_at(tail.end - 1);
    co_return tail.end >= target || batches.bytes.size() < range.max_bytes;
}

}  // namespace ottla::backup
