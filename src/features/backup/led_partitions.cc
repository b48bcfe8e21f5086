// SPDX-License-Identifier: Apache-2.0
#include "features/backup/led_partitions.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/settings/object_store.h"
#include "base/time_slice.h"
#include "config/topic_config.h"
#include "metadata/extensions.h"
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

}  // namespace

LedPartitions::LedPartitions(const broker::Services& services, broker::RemoteLogs& logs)
    : services_(services),
      logs_(logs),
      pending_(services.metrics.gauge(
          "ottla_backup_pending_partitions",
          "Changed partitions that the current round of the backup has not stored yet.")) {}

bool LedPartitions::is_backed_up(replication::Partition& partition) const {
    return partition.replicas().is_leading() && !partition.log().is_offline() &&
           (backup_kind(partition) != BackupKind::batches ||
            broker::is_internal_topic(partition.log_name().topic) ||
            services_.metadata.settings().flag(setting::kOttlaBackupCompactedEnable));
}

void LedPartitions::check(const broker::PartitionKey& key,
                          replication::Partition& partition,
                          const CopyRound& round) {
    auto found = entries_.find(key);
    if (found == entries_.end()) {
        if (backup_kind(partition) == BackupKind::none &&
            !round.point.find({key.topic_id, key.index}))
            return;
        const std::string& topic = partition.log_name().topic;
        const bool is_urgent = broker::is_internal_topic(topic) || topic == metadata::kSchemasTopic;
        found = entries_.emplace(key, Entry{{services_, logs_, partition}, is_urgent}).first;
    }
    Entry& entry = found->second;
    if (entry.copier.needs_update(partition, round) && !std::exchange(entry.is_queued, true))
        queue_.insert(entry.is_urgent ? queue_.begin() : queue_.end(), key);
}

Task<bool> LedPartitions::find_changed(CopyRound& round) {
    TimeSlice slice(services_.ports.runtime);
    for (auto at = entries_.begin(); at != entries_.end();) {
        replication::Partition* const partition = services_.partitions.find(at->first);
        const bool stays = partition != nullptr && is_backed_up(*partition) &&
                           partition->leadership().epoch == at->second.copier.epoch();
        at = stays ? std::next(at) : entries_.erase(at);
        if (slice.is_over()) co_await slice.yield();
    }
    std::erase_if(queue_, [this](const auto& key) { return !entries_.contains(key); });
    const auto& all = services_.partitions.all();
    for (auto at = all.begin(); at != all.end();) {
        const broker::PartitionKey key = at->first;
        if (is_backed_up(*at->second)) check(key, *at->second, round);
        if (slice.is_over()) co_await slice.yield();
        at = all.upper_bound(key);
    }
    pending_.set(std::ssize(queue_));
    co_return !queue_.empty();
}

Task<bool> LedPartitions::copy(CopyRound& round) {
    TimeSlice slice(services_.ports.runtime);
    while (!queue_.empty() && !round.packs.is_full()) {
        const broker::PartitionKey key = queue_.front();
        queue_.pop_front();
        Entry& entry = entries_.at(key);
        const Result<bool> is_complete = co_await entry.copier.step(round);
        entry.is_queued = is_complete == false;
        if (entry.is_queued) queue_.push_back(key);
        pending_.set(std::ssize(queue_));
        const metadata::TopicPtr topic = services_.metadata.image().topic(key.topic_id);
        if (!is_complete && is_failure(is_complete.error()) && topic && round.first_error)
            round.first_error = fail(is_complete.error().code,
                                     fmt::format("{}-{}: {}", topic->name, key.index.value(),
                                                 is_complete.error().detail));
        if (slice.is_over()) co_await slice.yield();
    }
    co_return !queue_.empty();
}

Task<bool> LedPartitions::add_to(remote::BackupReport& report, const CopyRound& round) {
    TimeSlice slice(services_.ports.runtime);
    for (const auto& [key, entry] : entries_) {
        entry.copier.add_to(report, round);
        if (slice.is_over()) co_await slice.yield();
    }
    co_return !queue_.empty();
}

Task<bool> LedPartitions::has_new_schemas(broker::PartitionKey key) {
    replication::Partition* const partition = services_.partitions.find(key);
    if (partition == nullptr || !is_backed_up(*partition)) co_return false;
    const Offset end = partition->log().last_stable_offset();
    co_return std::exchange(schemas_end_, end) != end;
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
        const BackupKind kind = backup_kind(partition);
        if (kind != BackupKind::none && is_backed_up(partition)) {
            const auto stored = point ? point->find({key.topic_id, key.index}) : nullptr;
            const Offset saved =
                std::max(partition.log().log_start(), stored ? stored->end : Offset{0});
            const Offset end = partition.high_watermark();
            const bool is_known = arrivals_.insert(before.extract(key)).inserted;
            Arrivals& arrivals = arrivals_[key];
            std::erase_if(arrivals, [saved](const auto& one) { return one.first <= saved; });
            if (end > (arrivals.empty() ? saved : arrivals.back().first))
                arrivals.emplace_back(end, since);
            if (!is_known && !arrivals.empty())
                arrivals.front().second = co_await first_timestamp(partition, saved);
            limit_arrivals(arrivals);
            WallTime& time = kind == BackupKind::batches ? oldest.copied : oldest.tiered;
            if (!arrivals.empty()) time = std::min(time, arrivals.front().second);
        }
        if (slice.is_over()) co_await slice.yield();
        at = all.upper_bound(key);
    }
    co_return oldest;
}

}  // namespace ottla::backup
