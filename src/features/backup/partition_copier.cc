// SPDX-License-Identifier: Apache-2.0
#include "features/backup/partition_copier.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "config/internal_topic_names.h"
#include "ottla/workers.h"
#include "remote/backup/log_copy.h"
#include "shard/partition_table.h"

namespace ottla::backup {

namespace {

/// Keeps tombstones while a copy of several extents is under way.
constexpr Duration kCopyPurgeDelay = std::chrono::minutes(10);
constexpr size_t kMaxInlineCopyBytes = 16U << 10U;

bool lacks_a_pack(const remote::PartitionBackup& backup, const remote::RestorePoint& point) {
    return !point.missing_packs.empty() &&
           std::ranges::any_of(backup.extents, [&point](const remote::Extent& extent) {
               return point.missing_packs.contains(extent.key);
           });
}

}  // namespace

BackupKind backup_kind(const replication::Partition& partition) {
    const std::string& topic = partition.log_name().topic;
    if (topic == broker::kGroupTopic || topic == broker::kShareStateTopic)
        return BackupKind::batches;
    if (topic == broker::kTransactionTopic || topic == remote::kMetadataTopic)
        return BackupKind::none;
    if (partition.remote_tier() != nullptr) return BackupKind::segments;
    return partition.config().log.compacts ? BackupKind::batches : BackupKind::none;
}

PartitionCopier::PartitionCopier(const broker::Services& services,
                                 broker::RemoteLogs& logs,
                                 const replication::Partition& partition)
    : services_(services),
      logs_(logs),
      key_{partition.topic_id(), partition.log_name().partition},
      epoch_(partition.leadership().epoch) {
    if (partition.log_name().topic == broker::kGroupTopic) commits_.emplace();
}

PartitionCopier::LogState PartitionCopier::state_of(replication::Partition& partition) {
    const storage::Log& log = partition.log();
    const BackupKind kind = backup_kind(partition);
    if (kind == BackupKind::none) return {kind, {}, {}, 0};
    if (kind == BackupKind::batches)
        return {kind, log.log_start(), log.last_stable_offset(), log.size_bytes()};
    return {kind, log.log_start(), partition.remote_tier()->uploaded_end(partition), 0};
}

Result<replication::Partition*> PartitionCopier::leader() const {
    replication::Partition* const partition = services_.partitions.find(key_);
    if (partition == nullptr || !partition->has_led_since(epoch_))
        return fail(ErrorCode::not_leader_or_follower, "this broker no longer leads the partition");
    return partition;
}

bool PartitionCopier::is_own(const remote::PartitionBackup& backup, const CopyRound& round) const {
    return backup.writer == round.packs.writer() && backup.leader_epoch == epoch_;
}

bool PartitionCopier::needs_update(replication::Partition& partition, const CopyRound& round) {
    const remote::PartitionBackupPtr stored = round.point.find({key_.topic_id, key_.index});
    if (backups_.follow(stored, stored && is_own(*stored, round))) {
        copied_.reset();
        update_.reset();
        if (commits_) commits_.emplace();
    }
    return update_ || copied_ != state_of(partition) ||
           lacks_a_pack(backups_.latest(), round.point) ||
           backups_.latest().generation != round.point.name.generation;
}

void PartitionCopier::add_to(remote::BackupReport& report, const CopyRound& round) const {
    const remote::PartitionId id{key_.topic_id, key_.index};
    const remote::PartitionBackupPtr stored = round.point.find(id);
    if (is_own(backups_.latest(), round) &&
        (!stored || stored->version() != backups_.latest().version()))
        report.partitions.emplace(id, backups_.latest_pointer());
    if (!update_) return;
    for (const remote::Extent& extent : update_->next.extents)
        report.unfinished_packs.insert(extent.key);
}

Status PartitionCopier::begin(const CopyRound& round) {
    TRY(replication::Partition* const partition, leader());
    const storage::Log& log = partition->log();
    const Offset epoch_start = partition->replicas().epoch_start();
    if (partition->high_watermark() < epoch_start) return fail(ErrorCode::would_block);
    const remote::PartitionBackup& last = backups_.latest();
    const WallTime now = services_.ports.runtime.wall_time();
    update_ = {last, state_of(*partition), log.last_stable_offset(),
               partition->purges().info(last.end).count};
    remote::PartitionBackup& next = update_->next;
    next.kind = backup_kind(*partition);
    next.generation = round.point.name.generation;
    // All that earlier leaders have committed lies below this epoch. Compaction can only hide epochs.
    const bool has_other_epoch = last.end > std::max(log.log_start(), last.log_start) &&
                                 log.epoch_at(last.end - 1) > last.last_epoch;
    // The backup that a generation begins with has the right end, but not always the last epoch.
    const bool has_lost_records =
        !is_own(last, round) && last.kind != BackupKind::none &&
        (last.generation == next.generation ? last.end > epoch_start || has_other_epoch
                                            : last.end > epoch_start && last.leader_epoch < epoch_);
    if (has_lost_records)
        next.history_start = std::max(now, WallTime{last.history_start.value() + 1});
    // A restore changes committed offsets, and may have skipped corrupt extents.
    if (has_lost_records || last.generation != next.generation || last.kind != next.kind ||
        last.log_start > log.log_start() || lacks_a_pack(last, round.point) ||
        (next.kind == BackupKind::segments && !is_own(last, round))) {
        next.extents.clear();
        next.end = Offset{0};
    }
    next.log_start = log.log_start();
    next.end = std::max(next.end, next.log_start);
    std::erase_if(next.extents,
                  [&next](const remote::Extent& one) { return one.end <= next.log_start; });
    rewind(*partition, round);
    update_->is_full = next.extents.empty();
    if (commits_ && next.extents.size() != last.extents.size()) commits_.emplace();
    next.written = now;
    next.writer = round.packs.writer();
    next.leader_epoch = epoch_;
    return {};
}

void PartitionCopier::rewind(replication::Partition& partition, const CopyRound& round) {
    remote::PartitionBackup& next = update_->next;
    const size_t large_bytes = round.packs.large_bytes();
    if (next.kind != BackupKind::batches) {
        next.extents.resize(remote::unmerged_extents(next.extents, large_bytes));
        next.end = next.extents.empty() ? next.log_start : next.extents.back().end;
        return;
    }
    const storage::Log& log = partition.log();
    remote::CopiedLog copied{log.log_start(),
                             log.log_end(),
                             log.size_bytes(),
                             log.epoch_at(next.end - 1),
                             {},
                             log.config().delete_retention_ms};
    const auto compare = [&](Offset end) {
        copied.is_known_intact.push_back(!log.config().compacts ||
                                         partition.purges().info(end).is_intact);
    };
    for (const remote::Extent& extent : next.extents) compare(extent.end);
    compare(next.end);
    remote::rewind_copy(next, copied, large_bytes, services_.ports.runtime.wall_time());
}

Task<Result<bool>> PartitionCopier::step(CopyRound& round) {
    Result<bool> is_complete = co_await advance(round);
    if (is_complete != false) update_.reset();
    if (!is_complete && commits_) commits_.emplace();
    co_return is_complete;
}

Task<Result<bool>> PartitionCopier::advance(CopyRound& round) {
    if (!update_) CO_TRY_STATUS(begin(round));
    remote::PartitionBackup& next = update_->next;
    CHECK(is_own(next, round), "an update is of this leader");
    Chain content;
    if (next.kind == BackupKind::segments) {
        CO_TRY(content, co_await read_segment_list());
    } else if (next.kind == BackupKind::batches) {
        CO_TRY(content, co_await read_batches(round.packs));
    }
    const bool is_complete = next.kind != BackupKind::batches || next.end >= update_->target;
    // The leader has yet to learn of a segment, or of the end of a transaction.
    if (is_complete && next.end < backups_.latest().end && next.kind == backups_.latest().kind &&
        next.generation == backups_.latest().generation &&
        next.history_start == backups_.latest().history_start)
        co_return fail(ErrorCode::would_block);
    if (!content.empty()) {
        Runtime& runtime = services_.ports.runtime;
        auto flatten = [&content] {
            content = content.flatten();
            return remote::content_hash(content.flatten());
        };
        const uint64_t hash =
            co_await run_on_worker(runtime, flatten, content.size() > kMaxInlineCopyBytes);
        remote::Extent extent =
            round.packs.add(key_.topic_id, content.flatten(), next.generation, runtime.wall_time());
        extent.hash = hash;
        extent.end = next.end;
        if (is_complete) extent.written = next.written;
        next.extents.push_back(std::move(extent));
        round.has_changes = true;
    }
    if (is_complete) CO_TRY_STATUS(finish(round));
    co_return is_complete;
}

Task<Result<Chain>> PartitionCopier::read_segment_list() {
    remote::PartitionBackup& next = update_->next;
    CO_TRY(const broker::LiveSegments live, co_await logs_.live_segments(key_, next.end));
    if (live.segments.empty()) co_return Chain();
    next.end = live.segments.back().end;
    next.aborted = live.aborted;
    auto encode = [&live] { return Chain(remote::encode_segment_list(live.segments)); };
    co_return co_await run_on_worker(services_.ports.runtime, encode);
}

Task<Result<Chain>> PartitionCopier::read_batches(const remote::PackWriter& packs) {
    Runtime& runtime = services_.ports.runtime;
    remote::PartitionBackup& next = update_->next;
    replication::FetchAsk request;
    request.max_bytes = packs.pack_bytes();
    request.at_least_one = true;
    request.committed = true;
    request.use = storage::ReadUse::internal;
    Chain content;
    while (next.end < update_->target && content.size() < packs.large_bytes()) {
        CO_TRY(replication::Partition * partition, leader());
        request.from = next.end = std::max(next.end, partition->log().log_start());
        const replication::FetchAnswer read = co_await partition->fetch(request);
        if (read.error != ErrorCode::none)
            co_return fail(read.error,
                           fmt::format("failed to read the log: {}", name_of(read.error)));
        CO_TRY(partition, leader());
        const replication::PurgeInfo purges = partition->purges().info(request.from);
        if (std::exchange(update_->purge_count, purges.count) != purges.count && !purges.is_intact)
            co_return fail(ErrorCode::would_block, "tombstones were purged during the copy");
        if (read.records.empty()) {
            update_->target = next.end;
            break;
        }
        next.end = read.records_end;
        const Instant until = runtime.now() + kCopyPurgeDelay;
        // Only for a copy from the log start, so that a busy log is still cleaned.
        if (next.end < update_->target && update_->is_full &&
            content.size() + read.records.size() >= packs.large_bytes() &&
            !partition->purges().are_deferred(until))
            partition->purges().defer_until(until);
        auto filter = [&]() -> Result<Buffer> {
            TRY(Buffer batches, remote::committed_batches(read.records.flatten(), read.aborted));
            return commits_ ? commits_->filter(batches) : batches;
        };
        CO_TRY(Buffer batches, co_await run_on_worker(runtime, filter));
        content.append(std::move(batches));
    }
    co_return content;
}

Status PartitionCopier::finish(CopyRound& round) {
    TRY(replication::Partition* const partition, leader());
    remote::PartitionBackup& next = update_->next;
    next.last_epoch = partition->log().epoch_at(next.end - 1);
    copied_ = update_->state;
    const remote::PartitionBackup& last = backups_.latest();
    const bool has_same_content = is_own(last, round) && next.generation == last.generation &&
                                  next.kind == last.kind && next.log_start == last.log_start &&
                                  next.extents == last.extents;
    if (has_same_content && next.end == last.end) return {};
    // Repeated commits move only the end, which can wait for another report.
    if (!has_same_content || !commits_) round.has_changes = true;
    backups_.add(std::move(next));
    return {};
}

}  // namespace ottla::backup
