// SPDX-License-Identifier: Apache-2.0
#include "features/tiering/write/tiered_replicas.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>

#include "base/interval.h"
#include "base/settings/logs.h"
#include "base/settings/remote_storage.h"
#include "base/time_slice.h"
#include "config/node_facts.h"
#include "features/tiering/state/segment_id.h"
#include "ottla/log.h"
#include "shard/metadata_view.h"
#include "storage/load/missing_records.h"
#include "storage/upkeep/segment_access.h"

namespace ottla::tiering {

replication::RemoteUsage TieredReplicas::usage(const PartitionKey& key) const {
    const auto found = entries_.find(key);
    return found == entries_.end() ? replication::RemoteUsage() : found->second.usage;
}

Task<> TieredReplicas::run() {
    constexpr Duration kMaxDelay = std::chrono::milliseconds(250);
    Instant next_round;
    while (!context_.background.is_stopped()) {
        const Settings& settings = context_.services.metadata.settings();
        const Duration interval =
            interval_of(std::min(settings.number(setting::kRemoteLogManagerTaskIntervalMs),
                                 settings.number(setting::kLogRetentionCheckIntervalMs)));
        if (context_.runtime.now() >= next_round) {
            next_round = context_.runtime.now() + interval;
            co_await schedule_all();
        }
        for (const PartitionKey& key : context_.metadata.take_changed())
            due_.emplace(key, Instant());
        TimeSlice slice(context_.runtime);
        for (auto at = due_.begin(); at != due_.end() && !context_.background.is_stopped();) {
            if (slice.is_over()) co_await slice.yield();
            const PartitionKey key = at->first;
            if (at->second > context_.runtime.now() || entries_[key].is_checking) {
                ++at;
                continue;
            }
            at = due_.erase(at);
            (void)co_await checks_.take(1);
            context_.background.spawn(check(key, entries_[key]));
        }
        (void)co_await context_.background.sleep_for(std::min(interval, kMaxDelay));
    }
}

Task<> TieredReplicas::verify(PartitionKey key, Offset end, Entry& entry) {
    entry.is_verifying = true;
    (void)co_await verifications_.take(1);
    const Status read = co_await read_copies(key, end, entry);
    verifications_.give_back(1);
    entry.failed_verifications = read ? 0 : entry.failed_verifications + 1;
    if (!read)
        (void)co_await context_.background.sleep_for(
            retry_delay(context_.runtime, entry.failed_verifications));
    entry.is_verifying = false;
    due_[key] = Instant();
}

Task<Status> TieredReplicas::read_copies(PartitionKey key, Offset end, Entry& entry) {
    CO_TRY_STATUS(co_await context_.guard->check_owner());
    const LeaderEpoch epoch = entry.epoch;
    while (true) {
        CO_TRY(replication::Partition* const partition, context_.partition(key));
        const Offset from = std::max(entry.verified_end, partition->log().local_log_start());
        if (from >= end) co_return Status();
        const RemoteSegment* const found =
            context_.metadata.of(key).covering(from, lineage_of(partition->log()));
        if (found == nullptr) co_return fail(ErrorCode::would_block);
        const RemoteSegment segment = *found;
        const remote::RemotePartition name = remote_name(*partition);
        // Another writer may have compressed it.
        const ObjectRange range{has_index_checksum(segment.id) ? std::max(segment.size, 1U) - 1 : 0,
                                1};
        const std::string object = remote::keys_of(name, segment).log;
        auto byte = co_await context_.store.get(object, range, store_deadline(context_.runtime, 0));
        if (const auto recorded = remote::recorded_keys_of(name, segment); !byte && recorded)
            byte = co_await context_.store.get(recorded->log, range,
                                               store_deadline(context_.runtime, 0));
        if (byte && byte->empty() && segment.size > 0)
            byte = fail(ErrorCode::io_error, object + " is too short");
        context_.status.report(Operation::verify, label_of(name),
                               byte ? Status() : std::unexpected(byte.error()));
        if (!byte || entry.epoch != epoch) co_return fail(ErrorCode::would_block);
        entry.verified_end = std::min(segment.end, end);
    }
}

Task<> TieredReplicas::schedule_all() {
    ++round_;
    TimeSlice slice(context_.runtime);
    for (auto at = entries_.begin(); at != entries_.end();) {
        const PartitionKey key = at->first;
        due_.emplace(key, Instant());
        if (slice.is_over()) co_await slice.yield();
        at = entries_.upper_bound(key);
    }
    const auto& partitions = context_.services.partitions.all();
    for (auto at = partitions.begin(); at != partitions.end();) {
        const PartitionKey key = at->first;
        if (at->second->remote_tier() != nullptr || !context_.metadata.of(key).segments().empty())
            due_.emplace(key, Instant());
        if (slice.is_over()) co_await slice.yield();
        at = partitions.upper_bound(key);
    }
}

Task<> TieredReplicas::check(PartitionKey key, Entry& entry) {
    entry.is_checking = true;
    const Status applied = co_await apply_retention(key, entry);
    entry.is_checking = false;
    checks_.give_back(1);
    entry.failures = applied ? 0 : entry.failures + 1;
    if (!context_.partition(key)) {
        set_usage(entry, {}, {});
        context_.metadata.mark_stale(key);
        entry.verified_end = Offset{0};
        if (!entry.is_working && !entry.is_verifying) entries_.erase(key);
    } else if (!applied) {
        due_[key] = context_.runtime.now() + retry_delay(context_.runtime, entry.failures);
    }
}

ReplicaState TieredReplicas::state_of(replication::Partition& partition,
                                      std::span<const storage::SegmentFacts> segments) const {
    const storage::Log& log = partition.log();
    context_.witness(log);
    const Offset committed = std::min(partition.high_watermark(), log.durable_end());
    const auto missing = storage::missing_records(partition.log());
    return {
        .config = log.config(),
        .remote = context_.metadata.of(key_of(partition)),
        .epochs = log.epochs(),
        .log = {segments, log.log_start(), log.log_end(), committed, context_.runtime.wall_time()},
        .local_start = log.local_log_start(),
        .last_stable = std::min(log.last_stable_offset(), committed),
        .leader_epoch = partition.leadership().epoch,
        .faults = context_.services.node.faults,
        .kept = context_.guard->kept_segments(key_of(partition)),
        .active_since = storage::first_active_timestamp(partition.log()),
        .missing_end = missing ? missing->end : kNoOffset};
}

Task<Status> TieredReplicas::apply_retention(PartitionKey key, Entry& entry) {
    const auto is_unchanged = [&entry](const replication::Partition& partition) {
        return entry.epoch == partition.leadership().epoch &&
               entry.is_tiered == (partition.remote_tier() != nullptr);
    };
    CO_TRY(replication::Partition * partition, context_.partition(key));
    if (!partition->replicas().is_leading()) set_usage(entry, {}, {});
    if (!is_unchanged(*partition)) {
        entry.epoch = partition->leadership().epoch;
        entry.is_tiered = partition->remote_tier() != nullptr;
        entry.verified_end = Offset{0};
        context_.metadata.mark_stale(key);
    }
    CO_TRY_STATUS(co_await context_.metadata.ensure_loaded(key));
    CO_TRY(partition, context_.partition(key));
    const Gate::Pass inside = partition->enter();
    storage::Log& log = partition->log();
    CO_TRY(const std::vector<storage::SegmentFacts> segments, co_await storage::list_segments(log));
    if (!is_unchanged(*partition) || !context_.metadata.is_loaded(key))
        co_return fail(ErrorCode::would_block);
    if (partition->replicas().is_leading()) CO_TRY_STATUS(lead(*partition, segments, entry));
    const LocalRetention local = decide_local_retention(state_of(*partition, segments));
    // Records with old timestamps are due as they arrive, and would make a segment after each upload.
    if (local.roll && entry.rolled_in_round != round_) {
        CO_TRY_STATUS(log.roll());
        entry.rolled_in_round = round_;
        due_.emplace(key, Instant());
    }
    if (local.local_start <= log.local_log_start()) co_return Status();
    if (context_.services.node.faults.planted("drop-before-copy-finished") ||
        context_.services.node.faults.planted("trust-timed-out-upload"))
        entry.verified_end = local.local_start;
    if (entry.verified_end < local.local_start && !entry.is_verifying)
        context_.background.spawn(verify(key, local.local_start, entry));
    Offset start = log.local_log_start();
    for (const storage::SegmentFacts& segment : segments) {
        if (segment.base <= std::min(entry.verified_end, local.local_start))
            start = std::max(start, segment.base);
    }
    if (start == log.local_log_start()) co_return Status();
    CO_TRY_STATUS(co_await storage::delete_local_before(log, start));
    context_.witness(log);
    co_return Status();
}

Status TieredReplicas::lead(replication::Partition& partition,
                            std::span<const storage::SegmentFacts> segments,
                            Entry& entry) {
    const remote::RemotePartition name = remote_name(partition);
    const TotalRetention total = decide_total_retention(state_of(partition, segments));
    if (total.roll) TRY_STATUS(partition.log().roll());
    if (total.log_start > partition.log().log_start()) {
        TRY_STATUS(partition.advance_log_start(total.log_start));
        context_.services.log.write(
            LogLevel::info,
            fmt::format("retention: {}: the log start offset of both tiers is now {}",
                        label_of(name), total.log_start.value()));
    }
    if (total.missing_end) {
        context_.status.report(
            Operation::metadata, label_of(name),
            fail(ErrorCode::not_found,
                 fmt::format("no remote segment has offset {}; if it is lost, delete the records "
                             "before offset {}",
                             total.missing_end->value() - 1, total.missing_end->value())));
    }
    const ReplicaState replica = state_of(partition, segments);
    const StoreWork work = work_of(replica);
    set_usage(entry, total, work.copies);
    if (!entry.is_working && !work.empty())
        context_.background.spawn(work_on_store({name, entry.epoch, {}}, entry));
    return {};
}

void TieredReplicas::set_usage(Entry& entry,
                               const TotalRetention& remote,
                               std::span<const storage::ClosedSegment> pending) {
    constexpr Duration kStalledAfter = std::chrono::minutes(10);
    const auto update = [](Gauge& gauge, auto& own, auto value) {
        gauge.add(static_cast<int64_t>(value) - static_cast<int64_t>(std::exchange(own, value)));
    };
    uint64_t pending_bytes = 0;
    for (const storage::ClosedSegment& segment : pending) pending_bytes += segment.bytes;
    const Offset first = pending.empty() ? kNoOffset : pending.front().base;
    const Instant now = context_.runtime.now();
    if (std::exchange(entry.pending_base, first) != first) entry.pending_since = now;
    TieringStatus& status = context_.status;
    update(status.remote_bytes, entry.usage.bytes, remote.remote_bytes);
    update(status.remote_segments, entry.usage.segments, remote.remote_segments);
    update(status.pending_bytes, entry.usage.pending_bytes, pending_bytes);
    update(status.pending_segments, entry.usage.pending_segments, pending.size());
    update(status.stalled_partitions, entry.is_stalled,
           !pending.empty() && now - entry.pending_since >= kStalledAfter);
}

TieredReplicas::StoreWork TieredReplicas::work_of(const ReplicaState& replica) {
    return {segments_to_copy(replica),
            segments_to_delete(replica, StoreWriter::kMaxRemovalsPerCall)};
}

Task<Result<TieredReplicas::StoreWork>> TieredReplicas::next_work(const OpenCopies& copies) {
    const PartitionKey key = key_of(copies.partition);
    CO_TRY_STATUS(co_await context_.metadata.ensure_loaded(key));
    CO_TRY(replication::Partition* const partition, context_.leader(key, copies.epoch));
    const Gate::Pass inside = partition->enter();
    CO_TRY(const std::vector<storage::SegmentFacts> segments,
           co_await storage::list_segments(partition->log()));
    CO_TRY_STATUS(context_.leader(key, copies.epoch));
    StoreWork work = work_of(state_of(*partition, segments));
    if (!work.deletions.empty()) CO_TRY_STATUS(co_await partition->log().sync_start());
    co_return work;
}

Task<> TieredReplicas::work_on_store(OpenCopies copies, Entry& entry) {
    entry.is_working = true;
    uint32_t failures = 0;
    while (!context_.background.is_stopped()) {
        co_await context_.runtime.yield();
        Result<StoreWork> work = co_await next_work(copies);
        if (!work)
            due_.emplace(key_of(copies.partition),
                         context_.runtime.now() + std::chrono::seconds(1));
        if (!work || work->empty()) break;
        // While the store fails, one segment is enough to find that out.
        work->copies.resize(
            std::min(work->copies.size(), failures == 0 ? StoreWriter::kMaxCopiesPerCall : 1));
        const Status done = co_await perform(*std::move(work), copies);
        if (!done)
            (void)co_await context_.background.sleep_for(retry_delay(context_.runtime, failures));
        failures = done ? 0 : failures + 1;
    }
    entry.is_working = false;
}

/// A deletion that fails holds up no upload.
Task<Status> TieredReplicas::perform(StoreWork work, OpenCopies& copies) {
    const std::string label = label_of(copies.partition);
    Status done;
    if (!work.deletions.empty()) {
        done = co_await writer_.remove(copies.partition, std::move(work.deletions));
        context_.status.report(Operation::remove, label, done);
    }
    if (work.copies.empty()) co_return done;
    const Status copied = co_await writer_.copy(copies, std::move(work.copies));
    context_.status.report(Operation::upload, label, copied);
    co_return copied;
}

}  // namespace ottla::tiering
