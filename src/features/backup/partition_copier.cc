// SPDX-License-Identifier: Apache-2.0
#include "features/backup/partition_copier.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

#include "config/internal_topic_names.h"
#include "config/node_facts.h"
#include "features/backup/tail_copier.h"
#include "ottla/workers.h"
#include "remote/backup/coverage.h"
#include "remote/backup/findings.h"
#include "remote/backup/log_copy.h"
#include "remote/backup/log_tail.h"
#include "shard/metadata_view.h"
#include "shard/partition_table.h"
#include "storage/log/cleaned_end.h"

namespace ottla::backup {

namespace {

/// Keeps tombstones while a copy of several extents is under way.
constexpr Duration kCopyPurgeDelay = std::chrono::minutes(10);
constexpr size_t kMaxInlineCopyBytes = 16U << 10U;

template <class Parts, class ExtentOf = std::identity>
bool lacks_a_pack(const Parts& parts, const remote::RestorePoint& point, ExtentOf extent_of = {}) {
    const auto is_missing = [&point](const remote::Extent& extent) {
        return point.missing_packs.contains(extent.key);
    };
    return !point.missing_packs.empty() && std::ranges::any_of(parts, is_missing, extent_of);
}

bool is_current(const remote::PartitionBackup& backup) {
    return BackupForm{backup.kind, backup.tail.has_value()}.is_current();
}

}  // namespace

BackupForm backup_form(const broker::Services& services, const replication::Partition& partition) {
    const remote::Coverage coverage = remote::coverage_of(
        services.metadata.image(), services.metadata.settings(), partition.log_name().topic);
    if (coverage.topic == remote::Coverage::Topic::state) return {BackupKind::batches};
    if (coverage.topic == remote::Coverage::Topic::rebuilt) return {};
    if (partition.remote_tier() != nullptr) return {BackupKind::segments, coverage.has_tail()};
    if (!partition.config().log.compacts || !coverage.is_copied())
        return {BackupKind::none, coverage.has_tail()};
    return {BackupKind::batches};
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

bool PartitionCopier::awaits_tail(const BackupForm& form) const {
    const remote::PartitionBackup& last = backups_.latest();
    return form.has_tail && last.kind != BackupKind::none && last.end > last.log_start &&
           (last.kind == BackupKind::batches || form.kind == BackupKind::none);
}

BackupForm PartitionCopier::current_form(const replication::Partition& partition) const {
    const BackupForm form = backup_form(services_, partition);
    const bool stays_copy = awaits_tail(form) && backups_.latest().kind == BackupKind::batches;
    return stays_copy ? BackupForm{BackupKind::batches} : form;
}

PartitionCopier::LogState PartitionCopier::state_of(replication::Partition& partition,
                                                    BackupForm form) const {
    const storage::Log& log = partition.log();
    if (form.kind == BackupKind::none)
        return {form, form.has_tail ? log.log_start() : Offset{0}, {}, 0, false};
    if (form.kind == BackupKind::batches)
        return {form, log.log_start(), log.last_stable_offset(), log.size_bytes(),
                is_held_back(partition)};
    return {form, log.log_start(), partition.remote_tier()->uploaded_end(partition), 0, false};
}

bool PartitionCopier::is_held_back(const replication::Partition& partition) const {
    if (services_.node.faults.planted("commit-before-output")) return false;
    return (commits_ || partition.log_name().topic == broker::kShareStateTopic) &&
           remote::is_continuous(services_.metadata.image(), services_.metadata.settings());
}

PartitionCopier::CleanerState PartitionCopier::cleaner_state(replication::Partition& partition) {
    return {storage::cleaned_end(partition.log()), partition.purges().info(Offset{0}).count};
}

bool PartitionCopier::has_overdue_values(replication::Partition& partition) const {
    const storage::LogConfig& config = partition.log().config();
    return config.compacts && backups_.latest().kind == BackupKind::batches &&
           cleaner_state(partition) != cleaner_at_copy_ &&
           remote::is_past_compaction_lag(backups_.latest(), config.max_compaction_lag_ms,
                                          services_.ports.runtime.wall_time());
}

bool PartitionCopier::has_lost_records(replication::Partition& partition,
                                       const CopyRound& round) const {
    const remote::PartitionBackup& last = backups_.latest();
    if (is_own(last, round) || (last.kind == BackupKind::none && !last.tail)) return false;
    const storage::Log& log = partition.log();
    const Offset end = last.records_end();
    // All that earlier leaders have committed lies below this epoch. Compaction can only hide epochs.
    const bool is_ahead = end > partition.replicas().epoch_start();
    // The backup that a generation begins with has the right end, but not always the last epoch.
    if (last.generation != round.point.name.generation)
        return is_ahead && (last.leader_epoch < epoch_ || (last.tail && end > log.log_end()));
    if (is_ahead || end <= std::max(log.log_start(), last.log_start)) return is_ahead;
    const LeaderEpoch epoch = log.epoch_at(end - 1);
    if (!last.tail) return epoch > last.last_epoch;
    // An older epoch is that of a replica from before an unclean election.
    return epoch > last.tail->last_epoch ||
           (epoch != kNoLeaderEpoch && epoch < last.tail->last_epoch && !log.config().compacts);
}

Result<replication::Partition*> PartitionCopier::leader() const {
    return LedPartition{services_, key_, epoch_}.find();
}

bool PartitionCopier::is_own(const remote::PartitionBackup& backup, const CopyRound& round) const {
    return backup.writer == round.packs.writer() && backup.leader_epoch == epoch_;
}

bool PartitionCopier::needs_update(replication::Partition& partition, const CopyRound& round) {
    note_log_end(partition);
    due_end_ = partition.high_watermark();
    const remote::PartitionBackupPtr stored = round.point.find({key_.topic_id, key_.index});
    if (backups_.follow(stored, stored && is_own(*stored, round))) {
        copied_.reset();
        cleaner_at_copy_ = {kNoOffset, 0};
        update_.reset();
        replacement_.reset();
        if (commits_) commits_.emplace();
    }
    const remote::PartitionBackup& last = backups_.latest();
    return update_ || copied_ != state_of(partition, current_form(partition)) ||
           lacks_a_pack(last.extents, round.point) ||
           (last.tail && lacks_a_pack(last.tail->parts, round.point, &remote::TailPart::extent)) ||
           last.generation != round.point.name.generation;
}

bool PartitionCopier::needs_tail_step(const CopyRound& round) const {
    const remote::PartitionBackup& last = backups_.latest();
    const Result<replication::Partition*> partition = leader();
    if (!partition || update_ || !last.tail || !is_own(last, round) ||
        last.generation != round.point.name.generation ||
        !backup_form(services_, **partition).has_tail)
        return false;
    return last.tail->end < (*partition)->log().last_stable_offset() ||
           remote::has_stale_extents(last, round.point);
}

Task<Result<bool>> PartitionCopier::step_tail(CopyRound& round) {
    if (!needs_tail_step(round)) co_return true;
    remote::PartitionBackup next = backups_.latest();
    std::set<std::string> keys;
    CO_TRY(const bool is_complete, co_await extend_tail(next, round, keys));
    if (next.records_end() == records_end() && next.tail->recent == backups_.latest().tail->recent)
        co_return true;
    add_revision(std::move(next));
    round.has_changes = true;
    co_return is_complete;
}

Task<Result<bool>> PartitionCopier::extend_tail(remote::PartitionBackup& next,
                                                CopyRound& round,
                                                std::set<std::string>& keys) {
    CO_TRY(const replication::Partition* const partition, leader());
    next.written = note_log_end(*partition);
    const LedPartition led{services_, key_, epoch_};
    co_return co_await copy_to_tail(led, next, round, keys);
}

WallTime PartitionCopier::note_log_end(const replication::Partition& partition) {
    const WallTime now = services_.ports.runtime.wall_time();
    // A new leader's high watermark may be below records that are acknowledged.
    if (partition.has_led_since(epoch_))
        log_ends_.note(std::max(partition.high_watermark(), partition.replicas().epoch_start()),
                       now);
    return now;
}

WallTime PartitionCopier::complete_at(const remote::PartitionBackup& next) {
    const remote::PartitionBackup& last = backups_.latest();
    const bool continues =
        next.history_start == last.history_start && next.records_end() >= last.records_end();
    return log_ends_.complete_at(next.records_end())
        .value_or(continues ? remote::complete_at(last) : kNoTimestamp);
}

void PartitionCopier::add_revision(remote::PartitionBackup next) {
    remote::set_complete_at(next, complete_at(next));
    backups_.add(std::move(next));
}

bool PartitionCopier::confirm(WallTime due, const CopyRound& round) {
    const remote::PartitionBackup& last = backups_.latest();
    if (remote::complete_at(last) >= due || update_ || !is_own(last, round) || !is_current(last))
        return false;
    const Result<replication::Partition*> partition = leader();
    if (!partition || last.records_end() < (*partition)->high_watermark()) return false;
    note_log_end(**partition);
    add_revision(last);
    return true;
}

bool PartitionCopier::note_backlog(const CopyRound& round) {
    const remote::PartitionBackup& last = backups_.latest();
    if (last.records_end() >= due_end_ || !is_current(last) || remote::has_backlog(last) ||
        !is_own(last, round) || last.generation != round.point.name.generation || !leader())
        return false;
    remote::PartitionBackup next = last;
    next.written = WallTime{complete_at(last).value() + 1};
    // The time of a copy must stay before that of the tombstones which it lacks (log_copy.h).
    if (next.tail) next.written = std::max(next.written, services_.ports.runtime.wall_time());
    add_revision(std::move(next));
    return true;
}

void PartitionCopier::add_to(remote::BackupReport& report, const CopyRound& round) const {
    const remote::PartitionId id{key_.topic_id, key_.index};
    const remote::PartitionBackupPtr stored = round.point.find(id);
    if (is_own(backups_.latest(), round) &&
        (!stored || stored->version() != backups_.latest().version()))
        report.partitions.emplace(id, backups_.latest_pointer());
    if (replacement_)
        report.unfinished_packs.insert(replacement_->keys.begin(), replacement_->keys.end());
    if (!update_) return;
    for (const remote::Extent& extent : update_->next.extents)
        report.unfinished_packs.insert(extent.key);
}

Result<PartitionCopier::Update> PartitionCopier::begin(const CopyRound& round,
                                                       bool is_replacement) {
    TRY(replication::Partition* const partition, leader());
    const storage::Log& log = partition->log();
    if (partition->high_watermark() < partition->replicas().epoch_start())
        return fail(ErrorCode::would_block);
    const remote::PartitionBackup& last = backups_.latest();
    const WallTime now = note_log_end(*partition);
    const BackupForm form =
        is_replacement ? backup_form(services_, *partition) : current_form(*partition);
    Update update{last, state_of(*partition, form), log.last_stable_offset(),
                  cleaner_state(*partition), partition->purges().info(last.end).count};
    remote::PartitionBackup& next = update.next;
    next.kind = form.kind;
    if (last.kind == BackupKind::batches) next.aborted.clear();
    next.generation = round.point.name.generation;
    const bool has_lost = has_lost_records(*partition, round);
    if (has_lost) next.history_start = std::max(now, WallTime{last.history_start.value() + 1});
    if (has_lost || is_replacement || !form.has_tail) next.tail.reset();
    // A restore changes committed offsets, and may have skipped corrupt extents.
    if (has_lost || last.generation != next.generation || last.kind != next.kind ||
        last.log_start > log.log_start() || lacks_a_pack(last.extents, round.point) ||
        is_replacement || (next.kind == BackupKind::segments && !is_own(last, round))) {
        next.extents.clear();
        next.end = Offset{0};
    }
    next.log_start = log.log_start();
    // A new leader may have yet to delete what the last one has, and a tail does not grow at its start.
    if (next.kind == BackupKind::none && last.kind == BackupKind::none && next.tail)
        next.log_start = std::max(next.log_start, last.log_start);
    next.end = std::max(next.end, next.log_start);
    std::erase_if(next.extents,
                  [&next](const remote::Extent& one) { return one.end <= next.log_start; });
    rewind(*partition, next, round);
    update.is_full = next.extents.empty();
    next.written = now;
    next.writer = round.packs.writer();
    next.leader_epoch = epoch_;
    return update;
}

void PartitionCopier::rewind(replication::Partition& partition,
                             remote::PartitionBackup& next,
                             const CopyRound& round) const {
    const size_t large_bytes = round.packs.large_bytes();
    if (next.kind != BackupKind::batches) {
        next.extents.resize(remote::unmerged_extents(next.extents, large_bytes));
        next.end = next.extents.empty() ? next.log_start : next.extents.back().end;
        return;
    }
    const storage::Log& log = partition.log();
    remote::CopiedLog copied{log.log_start(),
                             log.log_end(),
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
    Result<bool> is_complete = co_await advance_update(round);
    if (is_complete != false) update_.reset();
    if (!is_complete && commits_) commits_.emplace();
    co_return is_complete;
}

Task<Result<bool>> PartitionCopier::advance_update(CopyRound& round) {
    if (!update_) {
        CO_TRY(const replication::Partition* const partition, leader());
        // The list of segments has ended with tiering.
        if (awaits_tail(current_form(*partition))) co_return true;
        CO_TRY(update_, begin(round, false));
        if (commits_ && update_->next.extents.size() != backups_.latest().extents.size())
            commits_.emplace();
    }
    CO_TRY(const bool is_complete, co_await extend(*update_, commits_, round));
    if (!is_complete) co_return false;
    // A new copy or a new history makes the replacement needless or wrong.
    if ((update_->is_full && update_->next.kind == BackupKind::batches) ||
        update_->next.history_start != backups_.latest().history_start)
        replacement_.reset();
    CO_TRY_STATUS(finish(*update_, round));
    co_return true;
}

std::optional<BackupForm> PartitionCopier::needed_replacement(const CopyRound& round) const {
    const Result<replication::Partition*> partition = leader();
    if (!partition || (update_ && update_->is_full)) return std::nullopt;
    const remote::PartitionBackup& last = backups_.latest();
    const BackupForm form = backup_form(services_, **partition);
    const bool is_copy = form.kind == BackupKind::batches && last.kind == BackupKind::batches;
    const bool is_due = is_copy && (has_overdue_values(**partition) ||
                                    remote::is_oversized(last, (*partition)->log().size_bytes(),
                                                         round.packs.large_bytes()));
    const bool has_begun = replacement_ && std::get<BackupForm>(replacement_->state) == form;
    return is_due || has_begun || awaits_tail(form) ? std::optional(form) : std::nullopt;
}

Task<Result<bool>> PartitionCopier::step_replacement(CopyRound& round) {
    const std::optional<BackupForm> form = needed_replacement(round);
    if (replacement_ && std::get<BackupForm>(replacement_->state) != form) replacement_.reset();
    if (!form) co_return true;
    Result<bool> is_complete = co_await advance_replacement(round);
    if (is_complete != false) {
        replacement_.reset();
        replacement_commits_.reset();
    }
    co_return is_complete;
}

Task<Result<bool>> PartitionCopier::advance_replacement(CopyRound& round) {
    if (!replacement_) {
        CO_TRY(replacement_, begin(round, true));
        if (commits_) replacement_commits_.emplace();
    }
    Update& update = *replacement_;
    remote::PartitionBackup& next = update.next;
    if (next.generation != round.point.name.generation) co_return fail(ErrorCode::would_block);
    const remote::PartitionBackup& last = backups_.latest();
    const bool has_same_history = next.history_start == last.history_start;
    if (has_same_history) update.target = std::max(update.target, last.records_end());
    if (!next.tail) {
        CO_TRY(const bool is_complete, co_await extend(update, replacement_commits_, round));
        if (!is_complete) co_return false;
    }
    if (next.tail) {
        CO_TRY(const bool is_complete, co_await extend_tail(next, round, update.keys));
        round.has_changes = true;
        if (!is_complete) co_return false;
        if (next.tail->end < update.target) co_return fail(ErrorCode::would_block);
    }
    if (has_same_history) {
        next.written = std::max(next.written, last.written);
        next.log_start = std::max(next.log_start, last.log_start);
        next.end = std::max(next.end, next.log_start);
        std::erase_if(next.extents,
                      [&next](const remote::Extent& one) { return one.end <= next.log_start; });
        if (next.tail) remote::trim_tail(*next.tail, next.end);
    }
    CO_TRY_STATUS(finish(update, round));
    update_.reset();
    commits_ = std::move(replacement_commits_);
    co_return true;
}

Task<Result<bool>> PartitionCopier::extend(Update& update, Commits& commits, CopyRound& round) {
    remote::PartitionBackup& next = update.next;
    CHECK(is_own(next, round), "an update is of this leader");
    Chain content;
    if (next.kind == BackupKind::segments) {
        CO_TRY(content, co_await read_segment_list(next));
    } else if (next.kind == BackupKind::batches) {
        CO_TRY(content, co_await read_batches(update, commits, round));
    }
    const bool is_complete = next.kind != BackupKind::batches || next.end >= update.target;
    if (std::get<BackupForm>(update.state).has_tail) fit_tail(next, round);
    // The leader has yet to learn of a segment, or of the end of a transaction.
    if (is_complete && next.end < backups_.latest().end && next.has_form_of(backups_.latest()) &&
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
        update.keys.insert(extent.key);
        next.extents.push_back(std::move(extent));
        round.has_changes = true;
    }
    co_return is_complete;
}

Task<Result<Chain>> PartitionCopier::read_segment_list(remote::PartitionBackup& next) {
    CO_TRY(const broker::LiveSegments live, co_await logs_.live_segments(key_, next.end));
    if (live.segments.empty()) co_return Chain();
    next.end = live.segments.back().end;
    next.aborted = live.aborted;
    auto encode = [&live] { return Chain(remote::encode_segment_list(live.segments)); };
    co_return co_await run_on_worker(services_.ports.runtime, encode);
}

Task<Result<Chain>> PartitionCopier::read_batches(Update& update,
                                                  Commits& commits,
                                                  const CopyRound& round) {
    Runtime& runtime = services_.ports.runtime;
    remote::PartitionBackup& next = update.next;
    replication::FetchAsk request;
    request.max_bytes = round.step_bytes;
    request.at_least_one = true;
    request.committed = true;
    request.use = storage::ReadUse::internal;
    Chain content;
    while (next.end < update.target && content.size() < round.packs.large_bytes()) {
        CO_TRY(replication::Partition * partition, leader());
        request.from = next.end = std::max(next.end, partition->log().log_start());
        const replication::FetchAnswer read = co_await partition->fetch(request);
        if (read.error != ErrorCode::none)
            co_return fail(read.error,
                           fmt::format("failed to read the log: {}", name_of(read.error)));
        CO_TRY(partition, leader());
        const replication::PurgeInfo purges = partition->purges().info(request.from);
        if (std::exchange(update.purge_count, purges.count) != purges.count && !purges.is_intact)
            co_return fail(ErrorCode::would_block, "tombstones were purged during the copy");
        if (read.records.empty()) {
            update.target = next.end;
            break;
        }
        next.end = read.records_end;
        const Instant until = runtime.now() + kCopyPurgeDelay;
        // Only for a copy from the log start, so that a busy log is still cleaned.
        if (next.end < update.target && update.is_full &&
            content.size() + read.records.size() >= round.packs.large_bytes() &&
            !partition->purges().are_deferred(until))
            partition->purges().defer_until(until);
        auto filter = [&]() -> Result<Buffer> {
            // A restore has to know which commits are those of transactions.
            TRY(Buffer batches, remote::committed_batches(read.records.flatten(), read.aborted,
                                                          commits.has_value()));
            return commits ? commits->filter(batches) : batches;
        };
        CO_TRY(Buffer batches, co_await run_on_worker(runtime, filter));
        content.append(std::move(batches));
    }
    co_return content;
}

void PartitionCopier::fit_tail(remote::PartitionBackup& next, const CopyRound& round) const {
    if (!next.tail || next.end < backups_.latest().end) next.tail = remote::LogTail();
    remote::trim_tail(*next.tail, next.end);
    remote::cut_at_missing_part(*next.tail, next.end, round.point.missing_packs);
}

Status PartitionCopier::finish(Update& update, CopyRound& round) {
    TRY(replication::Partition* const partition, leader());
    remote::PartitionBackup& next = update.next;
    next.last_epoch = partition->log().epoch_at(next.end - 1);
    if (next.tail) next.tail->last_epoch = partition->log().epoch_at(next.tail->end - 1);
    // The copy may have got further than the state that it began with.
    next.is_held_back = is_held_back(*partition);
    copied_ = update.state;
    if (update.is_full) cleaner_at_copy_ = update.cleaner;
    const remote::PartitionBackup& last = backups_.latest();
    const bool has_same_content = is_own(last, round) && next.generation == last.generation &&
                                  next.kind == last.kind && next.log_start == last.log_start &&
                                  next.extents == last.extents && next.tail == last.tail &&
                                  next.is_held_back == last.is_held_back;
    if (has_same_content && next.end == last.end) return {};
    // Repeated commits move only the end, which can wait for another report.
    if (!has_same_content || !commits_) round.has_changes = true;
    add_revision(std::move(next));
    return {};
}

}  // namespace ottla::backup
