// SPDX-License-Identifier: Apache-2.0
#include "features/backup/led_partitions.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/time_slice.h"
#include "config/topic_config.h"
#include "metadata/extensions.h"
#include "remote/backup/coverage.h"
#include "remote/backup/offset_barrier.h"
#include "shard/metadata_view.h"
#include "shard/partition_table.h"

namespace ottla::backup {

namespace {

/// Joins the two neighbors that are closest in time, so an age is overestimated but little.
void limit_arrivals(std::vector<std::pair<Offset, WallTime>>& arrivals) {
    constexpr size_t kMaxArrivals = 16;
    if (arrivals.size() <= kMaxArrivals) return;
    const auto span = [](auto at) { return (at + 2)->second.value() - at->second.value(); };
    auto closest = arrivals.begin();
    for (auto at = arrivals.begin(); at + 2 != arrivals.end(); ++at) {
        if (span(at) < span(closest)) closest = at;
    }
    closest->first = (closest + 1)->first;
    arrivals.erase(closest + 1);
}

bool is_backed_up(replication::Partition& partition) {
    return partition.replicas().is_leading() && !partition.log().is_offline();
}

}  // namespace

LedPartitions::LedPartitions(const broker::Services& services, broker::RemoteLogs& logs)
    : services_(services),
      logs_(logs),
      pending_(services.metrics.gauge(
          "ottla_backup_pending_partitions",
          "Changed partitions that the current round of the backup has not stored yet.")) {}

void LedPartitions::check(const broker::PartitionKey& key,
                          replication::Partition& partition,
                          const CopyRound& round) {
    auto found = entries_.find(key);
    if (found == entries_.end()) {
        if (backup_form(services_, partition) == BackupForm() &&
            !round.point.find({key.topic_id, key.index}))
            return;
        const std::string& topic = partition.log_name().topic;
        const bool is_urgent = broker::is_internal_topic(topic) || topic == metadata::kSchemasTopic;
        found = entries_.emplace(key, Entry{{services_, logs_, partition}, is_urgent}).first;
    }
    Entry& entry = found->second;
    auto& queue = queues(Priority::fresh).copies;
    if (entry.copier.needs_update(partition, round) && !std::exchange(entry.is_queued, true))
        queue.insert(entry.is_urgent ? queue.begin() : queue.end(), key);
    if (!entry.is_queued) queue_rest(key, entry, round);
}

void LedPartitions::queue_rest(const broker::PartitionKey& key,
                               Entry& entry,
                               const CopyRound& round) {
    if (entry.copier.needs_tail_step(round) && !std::exchange(entry.is_tail_queued, true))
        queues(Priority::fresh).tails.push_back(key);
    const std::optional<BackupForm> form = entry.copier.needed_replacement(round);
    if (!form || std::exchange(entry.is_replacement_queued, true)) return;
    Queues& replacements = queues(Priority::replacement);
    (form->has_tail ? replacements.tails : replacements.copies).push_back(key);
}

size_t LedPartitions::count_pending() {
    size_t count = 0;
    for (const Queues& some : queues_) count += some.copies.size() + some.tails.size();
    pending_.set(static_cast<int64_t>(count));
    return count;
}

Task<bool> LedPartitions::has_work() { co_return count_pending() > 0; }

Task<bool> LedPartitions::find_changed(CopyRound& round) {
    TimeSlice slice(services_.ports.runtime);
    for (auto at = entries_.begin(); at != entries_.end();) {
        replication::Partition* const partition = services_.partitions.find(at->first);
        const bool stays = partition != nullptr && is_backed_up(*partition) &&
                           partition->leadership().epoch == at->second.copier.epoch();
        at = stays ? std::next(at) : entries_.erase(at);
        if (slice.is_over()) co_await slice.yield();
    }
    const auto is_gone = [this](const auto& key) { return !entries_.contains(key); };
    for (Queues& some : queues_) {
        std::erase_if(some.copies, is_gone);
        std::erase_if(some.tails, is_gone);
    }
    const auto& all = services_.partitions.all();
    for (auto at = all.begin(); at != all.end();) {
        const broker::PartitionKey key = at->first;
        if (is_backed_up(*at->second)) check(key, *at->second, round);
        if (slice.is_over()) co_await slice.yield();
        at = all.upper_bound(key);
    }
    co_return count_pending() > 0;
}

Task<bool> LedPartitions::copy(CopyRound& round, Priority priority) {
    TimeSlice slice(services_.ports.runtime);
    auto& [copies, tails] = queues(priority);
    const bool replaces = priority == Priority::replacement;
    const auto step = replaces ? &LedPartitions::replace_next : &LedPartitions::copy_next;
    const auto step_tail = replaces ? &LedPartitions::replace_next : &LedPartitions::copy_next_tail;
    const auto may_copy_tail = [&] { return !tails.empty() && round.admits_tail(); };
    while ((!copies.empty() || may_copy_tail()) && !round.packs.has_sealed()) {
        if (!copies.empty()) co_await (this->*step)(round, copies);
        if (may_copy_tail()) co_await (this->*step_tail)(round, tails);
        round.has_progress = true;
        if (slice.is_over()) co_await slice.yield();
    }
    co_return !copies.empty() || !tails.empty();
}

Task<> LedPartitions::copy_next(CopyRound& round, std::deque<broker::PartitionKey>& queue) {
    const broker::PartitionKey key = queue.front();
    queue.pop_front();
    Entry& entry = entries_.at(key);
    const Result<bool> is_complete = co_await entry.copier.step(round);
    entry.is_queued = is_complete == false;
    if (entry.is_queued) queues(Priority::backlog).copies.push_back(key);
    // Also after a failure: the list of segments may wait for their metadata.
    queue_rest(key, entry, round);
    note_outcome(key, is_complete, round);
}

Task<> LedPartitions::copy_next_tail(CopyRound& round, std::deque<broker::PartitionKey>& queue) {
    const broker::PartitionKey key = queue.front();
    queue.pop_front();
    Entry& entry = entries_.at(key);
    const Result<bool> is_complete = co_await entry.copier.step_tail(round);
    entry.is_tail_queued = is_complete == false;
    if (entry.is_tail_queued) queues(Priority::backlog).tails.push_back(key);
    note_outcome(key, is_complete, round);
}

Task<> LedPartitions::replace_next(CopyRound& round, std::deque<broker::PartitionKey>& queue) {
    const broker::PartitionKey key = queue.front();
    Entry& entry = entries_.at(key);
    const Result<bool> is_complete = co_await entry.copier.step_replacement(round);
    entry.is_replacement_queued = is_complete == false;
    if (!entry.is_replacement_queued) queue.pop_front();
    note_outcome(key, is_complete, round);
}

void LedPartitions::note_outcome(const broker::PartitionKey& key,
                                 const Result<bool>& outcome,
                                 CopyRound& round) {
    count_pending();
    if (outcome) return;
    round.is_incomplete = round.is_incomplete || outcome.error().code == ErrorCode::would_block;
    const metadata::TopicPtr topic = services_.metadata.image().topic(key.topic_id);
    if (is_failure(outcome.error()) && topic && round.first_error)
        round.first_error =
            fail(outcome.error().code,
                 fmt::format("{}-{}: {}", topic->name, key.index.value(), outcome.error().detail));
}

Task<bool> LedPartitions::confirm(CopyRound& round) {
    // All brokers confirm in the same round, so one point has all their reports.
    const int64_t now = services_.ports.runtime.wall_time().value();
    const WallTime due{now -
                       (now % remote::confirmation_interval_ms(services_.metadata.settings()))};
    bool has_confirmed = false;
    TimeSlice slice(services_.ports.runtime);
    for (auto& [key, entry] : entries_) {
        if (entry.copier.confirm(due, round)) has_confirmed = true;
        // As a change, it also wakes the broker that writes the points.
        if (entry.copier.note_backlog(round)) round.has_changes = true;
        if (slice.is_over()) co_await slice.yield();
    }
    co_return has_confirmed;
}

Task<bool> LedPartitions::note_barrier(uint64_t barrier) {
    uint64_t leaderships = 0;
    std::vector<std::pair<broker::PartitionKey, Offset>> ends;
    TimeSlice slice(services_.ports.runtime);
    const auto& all = services_.partitions.all();
    for (auto at = all.begin(); at != all.end() && barrier != 0;) {
        const broker::PartitionKey key = at->first;
        replication::Partition& partition = *at->second;
        if (partition.replicas().is_leading() && !partition.log().is_offline()) {
            const storage::Log& log = partition.log();
            leaderships +=
                remote::leadership_hash({key.topic_id, key.index}, partition.leadership().epoch);
            // Not the last stable offset: the marker of a committed transaction may still be on its way.
            if (!broker::is_internal_topic(partition.log_name().topic) && log.log_end() > Offset{0})
                ends.emplace_back(key, log.log_end());
        }
        if (slice.is_over()) co_await slice.yield();
        at = all.upper_bound(key);
    }
    if (barrier == barrier_ && leaderships == leaderships_) co_return false;
    barrier_ = barrier;
    leaderships_ = leaderships;
    barrier_ends_ = std::move(ends);
    co_return true;
}

Task<bool> LedPartitions::check_barrier(remote::BackupReport& report) {
    report.leaderships += leaderships_;
    TimeSlice slice(services_.ports.runtime);
    for (; !barrier_ends_.empty(); barrier_ends_.pop_back()) {
        const auto [key, end] = barrier_ends_.back();
        replication::Partition* const partition = services_.partitions.find(key);
        const auto entry = entries_.find(key);
        if ((entry == entries_.end() || entry->second.copier.records_end() < end) &&
            (partition == nullptr || backup_form(services_, *partition).is_current()))
            co_return true;
        if (slice.is_over()) co_await slice.yield();
    }
    co_return barrier_ != report.passed_barrier;
}

Task<bool> LedPartitions::add_to(remote::BackupReport& report, const CopyRound& round) {
    TimeSlice slice(services_.ports.runtime);
    for (const auto& [key, entry] : entries_) {
        entry.copier.add_to(report, round);
        if (slice.is_over()) co_await slice.yield();
    }
    co_return count_pending() > 0;
}

Task<bool> LedPartitions::has_new_schemas(broker::PartitionKey key) {
    replication::Partition* const partition = services_.partitions.find(key);
    if (partition == nullptr || !is_backed_up(*partition)) co_return false;
    const Offset end = partition->log().last_stable_offset();
    co_return std::exchange(schemas_end_, end) != end;
}

/// `arrived`: the time of the oldest record that the point lacks, which only the leader knows.
void LedPartitions::judge_lag(const replication::Partition& partition,
                              const remote::RestorePoint& point,
                              WallTime arrived,
                              OldestUnsaved& oldest) const {
    const remote::PartitionId id{partition.topic_id(), partition.log_name().partition};
    const remote::PartitionBackupPtr stored = point.find_restorable(id);
    if (!stored) return;
    remote::PartitionEvidence evidence{.topic = partition.log_name().topic,
                                       .index = id.second,
                                       .source = remote::PartitionEvidence::Source::tail,
                                       .end = stored->records_end(),
                                       .expected = services_.ports.runtime.wall_time()};
    (point.safe_offsets.contains(id) ? evidence.held_since : evidence.as_of) =
        std::max(arrived, remote::complete_at(*stored));
    remote::judge_partition(evidence, remote::max_normal_lag_ms(services_.metadata.settings()),
                            oldest.findings);
}

/// For the records from before this broker has led the partition.
Task<WallTime> LedPartitions::first_timestamp(replication::Partition& partition,
                                              Offset from) const {
    replication::FetchAsk request;
    request.from = std::max(from, partition.log().local_log_start());
    request.max_bytes = 1;
    request.at_least_one = true;
    request.use = storage::ReadUse::internal;
    const replication::FetchAnswer read = co_await partition.fetch(request);
    const Buffer batch = read.records.flatten();
    const WallTime time = batch.empty() ? kNoTimestamp : BatchView(batch.span()).max_timestamp();
    const WallTime now = services_.ports.runtime.wall_time();
    co_return time < WallTime{0} ? now : std::min(time, now);
}

Task<OldestUnsaved> LedPartitions::find_oldest_unsaved(remote::RestorePointPtr point,
                                                       OldestUnsaved oldest) {
    const WallTime since = std::exchange(measured_at_, services_.ports.runtime.wall_time());
    auto before = std::exchange(arrivals_, {});
    TimeSlice slice(services_.ports.runtime);
    const auto& all = services_.partitions.all();
    for (auto at = all.begin(); at != all.end();) {
        const broker::PartitionKey key = at->first;
        replication::Partition& partition = *at->second;
        const auto stored = point ? point->find_restorable({key.topic_id, key.index}) : nullptr;
        const Offset saved =
            std::max(partition.log().log_start(), stored ? stored->records_end() : Offset{0});
        const Offset end = partition.high_watermark();
        const bool is_led = partition.replicas().is_leading() && !partition.log().is_offline();
        // Most partitions have nothing new, and need no look at their settings.
        const BackupForm form =
            is_led && end > saved ? backup_form(services_, partition) : BackupForm();
        if (is_led && end <= saved) arrivals_.try_emplace(key);
        const bool awaits_segments =
            form.kind == BackupKind::segments && !form.has_tail &&
            !remote::coverage_of(services_.metadata.image(), services_.metadata.settings(),
                                 partition.log_name().topic)
                 .is_opted_out;
        if (form.is_current() || awaits_segments) {
            if (const auto entry = entries_.find(key); entry != entries_.end())
                entry->second.copier.note_log_end(partition);
            const bool is_known = arrivals_.insert(before.extract(key)).inserted;
            Arrivals& arrivals = arrivals_[key];
            std::erase_if(arrivals, [saved](const auto& one) { return one.first <= saved; });
            if (end > (arrivals.empty() ? saved : arrivals.back().first))
                arrivals.emplace_back(end, since);
            if (!is_known && !arrivals.empty())
                arrivals.front().second = co_await first_timestamp(partition, saved);
            limit_arrivals(arrivals);
            WallTime& time = awaits_segments ? oldest.tiered : oldest.copied;
            if (!arrivals.empty()) time = std::min(time, arrivals.front().second);
            // The partition may have gone while its first timestamp was read.
            if (point && is_known && !awaits_segments && !arrivals.empty())
                judge_lag(partition, *point, arrivals.front().second, oldest);
        }
        if (slice.is_over()) co_await slice.yield();
        at = all.upper_bound(key);
    }
    co_return oldest;
}

}  // namespace ottla::backup
