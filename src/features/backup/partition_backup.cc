// SPDX-License-Identifier: Apache-2.0
#include "features/backup/partition_backup.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>
#include <vector>

#include "config/node_facts.h"
#include "ottla/workers.h"
#include "shard/partition_table.h"

namespace ottla::backup {

namespace {

/// Up to this size, new records are kept in the head, so that a slow topic does not leave many tiny parts.
constexpr size_t kMaxTailBytes = 128UZ * 1024;
constexpr size_t kMaxPartBytes = 4UZ * 1024 * 1024;
/// Keeps tombstones while a copy of several parts is under way.
constexpr Duration kCopyPurgeDelay = std::chrono::minutes(2);

}  // namespace

PartitionBackup::PartitionBackup(const broker::Services& services,
                                 remote::BackupStore& store,
                                 broker::PartitionKey key,
                                 remote::BackupVersion version)
    : services_(services),
      store_(store),
      key_(key),
      version_(version),
      folder_(store, remote::backup_folder(key.topic_id, key.index), version) {}

Result<replication::Partition*> PartitionBackup::leader() const {
    replication::Partition* const partition = services_.partitions.find(key_);
    if (partition == nullptr ||
        !partition->has_led_since(LeaderEpoch{static_cast<int32_t>(version_.leader_epoch)}))
        return fail(ErrorCode::not_leader_or_follower, "this broker no longer leads the partition");
    return partition;
}

Task<Status> PartitionBackup::describe_segments(const broker::RemoteLogs& logs) {
    CO_TRY_STATUS(co_await folder_.open());
    CO_TRY(replication::Partition* const partition, leader());
    const std::vector<remote::RemoteSegment> segments = logs.live_segments(key_);
    remote::PartitionHead head;
    head.written = store_.runtime().wall_time();
    head.log_start = partition->log().log_start();
    head.end = segments.empty() ? head.log_start : std::max(segments.back().end, head.log_start);
    if (head.end == Offset{0} && !folder_.newest()) co_return Status();
    if (!segments.empty()) CO_TRY_STATUS(co_await find_aborted(head));
    auto encode = [&segments] { return remote::encode_segment_list(segments); };
    std::vector<Buffer> pieces = co_await run_on_worker(store_.runtime(), encode);
    head.tail = pieces.back();
    pieces.pop_back();
    for (const Buffer& piece : pieces) {
        CO_TRY(head.parts.emplace_back(), co_await folder_.write_part(piece));
    }
    CO_TRY_STATUS(co_await folder_.write_head(head));
    co_return co_await folder_.remove_unused();
}

Task<Status> PartitionBackup::find_aborted(remote::PartitionHead& head) {
    CO_TRY(replication::Partition* const partition, leader());
    if (partition->log().last_stable_offset() < head.end)
        co_return fail(ErrorCode::would_block,
                       "the last stable offset is still below the end of the remote segments");
    const Gate::Pass pass = partition->enter();
    CO_TRY(const auto aborted,
           co_await partition->log().aborted_transactions(head.end - 1, head.end));
    for (const storage::AbortedTransaction& transaction : aborted) {
        if (transaction.last >= head.end) head.aborted.push_back(transaction.producer);
    }
    co_return Status();
}

Result<remote::CopiedLog> PartitionBackup::compare(const remote::PartitionHead& copy) const {
    TRY(replication::Partition* const partition, leader());
    const storage::Log& log = partition->log();
    return remote::CopiedLog{
        .start = log.log_start(),
        .end = log.log_end(),
        .bytes = log.size_bytes(),
        .epoch_at_copy_end = log.epoch_at(copy.end - 1),
        .is_known_intact = !log.config().compacts || partition->purges().info(copy.end).is_intact,
        .delete_retention_ms = log.config().delete_retention_ms};
}

Task<Result<std::optional<remote::PartitionHead>>> PartitionBackup::read_usable_copy() {
    if (!folder_.newest()) co_return std::nullopt;
    auto copy = co_await store_.read_partition_head(*folder_.newest());
    if (!copy && copy.error().code == ErrorCode::corrupt) co_return std::nullopt;
    if (!copy) co_return std::unexpected(copy.error());
    const bool is_complete = co_await folder_.keep_parts(*copy);
    // A restore changes committed offsets, and may have skipped corrupt parts.
    const bool is_ours =
        remote::version_of(folder_.newest()->key)->generation == version_.generation;
    CO_TRY(const remote::CopiedLog log, compare(*copy));
    if (!is_complete || !is_ours || !remote::can_extend(*copy, log, store_.runtime().wall_time()))
        co_return std::nullopt;
    co_return *std::move(copy);
}

Task<Result<bool>> PartitionBackup::copy_records() {
    CO_TRY_STATUS(co_await folder_.open());
    CO_TRY(const auto previous, co_await read_usable_copy());
    CO_TRY(replication::Partition* const partition, leader());
    remote::PartitionHead head = previous.value_or(remote::PartitionHead());
    head.kind = remote::PartitionHead::Kind::batches;
    head.written = store_.runtime().wall_time();
    head.log_start = partition->log().log_start();
    if (!previous) {
        // A shorter copy must not replace the old one.
        if (partition->high_watermark() < partition->replicas().epoch_start())
            co_return fail(ErrorCode::would_block,
                           "the high watermark of the new leader has not caught up yet");
        head.end = head.log_start;
    }
    CO_TRY_STATUS(co_await append_records(head));
    const bool is_changed =
        !previous || previous->end != head.end || previous->log_start != head.log_start;
    if (previous && previous->content_bytes() > 0) {
        CO_TRY(const remote::CopiedLog log, compare(*previous));
        if (remote::may_have_missed_tombstones(*previous, log, store_.runtime().wall_time()))
            co_return fail(ErrorCode::would_block, "tombstones were purged during the copy");
    }
    if (is_changed) CO_TRY_STATUS(co_await folder_.write_head(head));
    CO_TRY_STATUS(leader());
    CO_TRY_STATUS(co_await folder_.remove_unused());
    co_return is_changed;
}

Task<Status> PartitionBackup::append_records(remote::PartitionHead& head) {
    Runtime& runtime = store_.runtime();
    const bool defers_purges = head.content_bytes() == 0;
    replication::FetchAsk request;
    request.max_bytes =
        std::clamp(services_.node.memory.hot_tail_bytes / 32, 2 * kMaxTailBytes, kMaxPartBytes);
    request.at_least_one = true;
    request.committed = true;
    request.use = storage::ReadUse::internal;
    // The copy ends where the log ended when it began, even if producers are faster than the store.
    for (std::optional<Offset> target; !target || head.end < *target;) {
        CO_TRY(replication::Partition * partition, leader());
        request.from = head.end;
        const replication::FetchAnswer read = co_await partition->fetch(request);
        if (read.error != ErrorCode::none)
            co_return fail(read.error,
                           fmt::format("failed to read the log: {}", name_of(read.error)));
        if (read.records.empty()) break;
        CO_TRY(partition, leader());
        if (!target) target = read.readable_end;
        const Instant until = runtime.now() + kCopyPurgeDelay;
        if (defers_purges && read.has_more && !partition->purges().are_deferred(until))
            partition->purges().defer_until(until);
        head.end = read.records_end;
        head.last_epoch = partition->log().epoch_at(head.end - 1);
        auto extend = [&]() -> Result<Buffer> {
            Chain tail = head.tail;
            TRY(Buffer added, remote::committed_batches(read.records.flatten(), read.aborted));
            tail.append(std::move(added));
            return tail.flatten();
        };
        CO_TRY(head.tail, co_await run_on_worker(runtime, extend));
        if (head.tail.size() <= kMaxTailBytes) continue;
        CO_TRY(head.parts.emplace_back(),
               co_await folder_.write_part(std::exchange(head.tail, Buffer())));
    }
    co_return Status();
}

}  // namespace ottla::backup
