// SPDX-License-Identifier: Apache-2.0
#include "features/followers/replica_repairs.h"

#include <fmt/format.h>

#include "base/time_slice.h"
#include "config/node_facts.h"
#include "features/followers/directory_assignment.h"
#include "metadata/directory_ids.h"
#include "metadata/extensions.h"
#include "metadata/undelete.h"
#include "ottla/log.h"
#include "replication/remote_gap.h"
#include "shard/controller_client.h"
#include "shard/metadata_view.h"
#include "shard/partition_table.h"
#include "storage/load/missing_records.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::broker {
namespace {

using namespace std::chrono_literals;
using Step = replication::Repair::Step;

constexpr Duration kTurn = 100ms;
/// Of one request; the others have the next turn.
constexpr size_t kMostGathered = 2000;
/// Between two attempts, and up to as long again: two damaged replicas should not try at the same moment.
constexpr uint64_t kBackoffSeconds = 60;

std::string last_name(const std::string& path) { return path.substr(path.rfind('/') + 1); }

/// Where the log has to end so that what its leader sends fits behind it.
Task<Result<Offset>> truncation_point(replication::Partition& partition, Offset damage) {
    const Offset start = partition.log().local_log_start();
    // A compacted log goes as a whole: the leader may have cleaned away tombstones and markers that a kept part needs.
    if (damage == start || (damage > start && !partition.log().config().compacts)) co_return damage;
    // After DeleteRecords the log may start inside a batch. That one cannot be appended again, so it stays.
    const replication::FetchAsk ask{.from = start, .at_least_one = true, .from_any = true};
    const replication::FetchAnswer first = co_await partition.fetch(ask);
    if (first.error != ErrorCode::none)
        co_return fail(first.error, "its first batch is unreadable");
    const Buffer bytes = first.records.flatten();
    BatchCursor cursor(bytes.span());
    const bool stays = cursor.next() == BatchStep::batch && cursor.batch().base_offset() < start;
    co_return stays ? cursor.batch().offset_end() : start;
}

/// Where a replica that lacks records begins to copy. A compacted log goes as a whole, as above.
std::optional<Offset> refill_point(storage::Log& log) {
    if (replication::has_remote_gap(log)) return log.log_start();
    const auto missing = storage::missing_records(log);
    if (!missing) return std::nullopt;
    return log.config().compacts ? log.local_log_start()
                                 : std::max(missing->first, log.local_log_start());
}

}  // namespace

ReplicaRepairs::ReplicaRepairs(const Services& services)
    : runtime_(services.ports.runtime),
      files_(services.ports.files),
      node_(services.node),
      log_(services.log),
      metadata_(services.metadata),
      partitions_(services.partitions),
      controller_(services.controller),
      inside_(services.ports.runtime) {}

Task<> ReplicaRepairs::close() { return inside_.close(); }

ReplicaRepairs::Entry& ReplicaRepairs::entry_of(const TopicPartition& name) {
    Entry& entry = entries_[name];
    if (!inside_.is_closed() && !std::exchange(is_running_, true)) runtime_.spawn(run());
    return entry;
}

void ReplicaRepairs::segment_damaged(const std::string& path, bool unreadable) {
    const auto folder = storage::parse_log_directory(last_name(storage::parent_path(path)));
    const auto base = storage::parse_offset_file(last_name(path), storage::kLogSuffix);
    if (!folder || folder->kind != storage::LogDirectoryKind::log || !base) return;
    // A truncation reads the segment in which the log is to end.
    const Offset from = unreadable ? *base - 1 : *base;
    Entry& entry = entry_of(folder->log);
    entry.repair.damaged(from);
    if (entry.repair.damage() == from) entry.path = path;
}

void ReplicaRepairs::set_full(const std::string& log_dir, bool is_full) {
    if (!is_full) return static_cast<void>(full_directories_.erase(log_dir));
    full_directories_.insert(log_dir);
    for (const auto& [key, partition] : partitions_.all()) look_at(*partition);
}

void ReplicaRepairs::look_at(replication::Partition& partition) {
    const bool is_full = full_directories_.contains(partition.log().log_dir());
    const bool has_trouble = is_full || refill_point(partition.log());
    if (has_trouble && partition.leadership().replicas.size() > 1)
        (void)entry_of(partition.log_name());
}

replication::LeaderCheck* ReplicaRepairs::leader_check(replication::Partition& partition) {
    const std::optional<Offset> from = refill_point(partition.log());
    if (!from || !partition.is_following()) return nullptr;
    replication::LeaderCheck& check = entry_of(partition.log_name()).check;
    check.begin(partition.leadership().epoch, *from);
    return &check;
}

bool ReplicaRepairs::is_giving_way(replication::Partition& partition) const {
    const auto entry = entries_.find(partition.log_name());
    if (entry == entries_.end() || !entry->second.repair.is_damaged()) return false;
    const metadata::TopicPtr topic = metadata_.image().topic(partition.topic_id());
    if (topic == nullptr) return false;
    const metadata::Partition* const state = topic->partition(partition.log_name().partition);
    if (state == nullptr) return false;
    // Roles change before the image does.
    if (state->partition_epoch != partition.leadership().partition_epoch) return true;
    return entry->second.repair.next(*state, node_.id, partition.config().min_in_sync,
                                     runtime_.now()) == Step::go_offline;
}

void ReplicaRepairs::caught_up(replication::Partition& partition) {
    const auto entry = entries_.find(partition.log_name());
    if (entry == entries_.end()) return;
    // This is still the log that is about to be deleted.
    if (entry->second.recreated_in == partition.leadership().epoch && refill_point(partition.log()))
        return;
    entry->second.repair.caught_up();
}

Task<> ReplicaRepairs::run() {
    const Gate::Pass inside = inside_.enter();
    while (!inside_.is_closed() && !entries_.empty()) {
        (void)co_await runtime_.sleep_for(kTurn);
        TimeSlice slice(runtime_);
        for (auto at = entries_.begin(); at != entries_.end() && !inside_.is_closed();) {
            if (slice.is_over()) co_await slice.yield();
            const bool goes_on = co_await advance(at->first, at->second);
            at = goes_on ? std::next(at) : entries_.erase(at);
        }
        if (!inside_.is_closed()) co_await report_gathered();
    }
    is_running_ = false;
}

Task<bool> ReplicaRepairs::advance(TopicPartition name, Entry& entry) {
    const BrokerId self = node_.id;
    const metadata::TopicPtr topic = metadata_.image().topic(name.topic);
    if (topic == nullptr) co_return metadata_.image().broker(self) == nullptr;  // Still starting.
    const PartitionKey key{topic->id, name.partition};
    replication::Partition* const partition = partitions_.find(key);
    if (partition == nullptr && entry.is_unusable) co_return co_await give_way(key, name.topic);
    if (partition == nullptr) co_return partitions_.is_opening(key);
    if (partition->log().is_offline()) co_return false;
    // Roles change before the image does.
    const metadata::Partition* const state = topic->partition(name.partition);
    if (state == nullptr || state->partition_epoch != partition->leadership().partition_epoch) {
        co_return true;
    }
    const int32_t min_in_sync = partition->config().min_in_sync;
    entry.repair.set_lacks_space(full_directories_.contains(partition->log().log_dir()),
                                 runtime_.now());
    const metadata::SlowDisks slow(metadata_.image());
    entry.repair.set_slow_peers(std::ranges::count_if(state->replicas, [&](BrokerId one) {
        return one != self && !state->in_isr(one) && metadata_.image().is_alive(one) &&
               slow.has_replica(*state, one);
    }));
    note_missing(*partition, entry);
    switch (entry.repair.next(*state, self, min_in_sync, runtime_.now())) {
        case Step::wait: break;
        case Step::go_offline: co_await go_offline(*partition, entry); break;
        case Step::withdraw: (void)co_await withdraw(key); break;
        case Step::truncate: co_await truncate(key, entry); break;
        case Step::go_online: co_await go_online(*partition, entry); break;
        case Step::done: co_return replication::has_remote_gap(partition->log());
    }
    co_return true;
}

void ReplicaRepairs::note_missing(replication::Partition& partition, Entry& entry) {
    storage::Log& log = partition.log();
    if (!refill_point(log)) {
        entry.recreated_in = kNoLeaderEpoch;
        entry.check = {};
    }
    const bool has_gap = replication::has_remote_gap(log) &&
                         (!partition.replicas().is_leading() || lead_with_gap(partition, entry));
    std::optional<Offset> first =
        storage::missing_records(log).transform([](const auto& one) { return one.first; });
    entry.repair.set_has_only_gap(has_gap && !first, runtime_.now());
    if (has_gap && !first) first = log.log_start();
    const replication::LeaderCheck* const check = leader_check(partition);
    entry.repair.set_missing(first,
                             check ? check->verdict() : replication::LeaderCheck::Verdict::unknown);
}

bool ReplicaRepairs::lead_with_gap(replication::Partition& partition, Entry& entry) {
    const storage::Log& log = partition.log();
    const auto step = replication::next_gap_step(partition.replicas(), log.local_log_start());
    if (step == replication::GapStep::move_start)
        (void)partition.advance_log_start(log.local_log_start());
    if (step == replication::GapStep::wait && !std::exchange(entry.has_reported_gap, true)) {
        log_.write(LogLevel::warning,
                   fmt::format("repair: tiering is off, and {0} leads without the records in [{1}, "
                               "{2}), which another replica may have; they cannot be read until "
                               "that replica is back. To give them up, delete the records before "
                               "offset {2}",
                               log.path(), log.log_start().value(), log.local_log_start().value()));
    }
    return step == replication::GapStep::give_way;
}

// A partition may go away during any wait, so these keep none over one. A request that fails is made again in
// the next turn.

/// False: nothing is left to do.
Task<bool> ReplicaRepairs::give_way(PartitionKey key, std::string topic) {
    const metadata::Partition* const state = metadata_.image().topic(topic)->partition(key.index);
    const bool has_failed = partitions_.why_missing(key).code == ErrorCode::kafka_storage_error;
    if (!has_failed || state == nullptr || state->replicas.size() == 1 ||
        state->directory_of(node_.id) == metadata::kLostDirectory)
        co_return false;
    const bool is_reported = co_await report_lost({key});
    if (!is_reported) co_return true;
    log_.write(LogLevel::warning,
               fmt::format("the replica of {}-{} is offline: unless the disk is just full, repair "
                           "or delete its directory and restart this node",
                           topic, key.index.value()));
    co_return true;  // Its log may have opened meanwhile.
}

Task<bool> ReplicaRepairs::report_lost(std::vector<PartitionKey> keys) {
    return assign_reserved_directory(controller_, metadata_.image().broker(node_.id),
                                     metadata::kLostDirectory, std::move(keys));
}

Task<> ReplicaRepairs::report_gathered() {
    const auto say = [this](size_t count, std::string_view what) {
        log_.write(LogLevel::warning, fmt::format("{} replica(s) of shard {} are {}", count,
                                                  runtime_.shard().value(), what));
    };
    if (!leaving_.empty()) {
        const size_t count = co_await assign_full_replicas(
            controller_, metadata_.image().broker(node_.id), std::exchange(leaving_, {}));
        if (count > 0) say(count, "offline until disk space is freed");
    }
    if (const size_t count = returning_.size(); count > 0) {
        const Status assigned =
            co_await controller_.assign_directories(std::exchange(returning_, {}));
        if (assigned) say(count, "online again");
    }
}

Task<> ReplicaRepairs::go_offline(replication::Partition& partition, Entry& entry) {
    const PartitionKey key{partition.topic_id(), partition.log_name().partition};
    if (!entry.repair.is_damaged()) {
        entry.repair.going_offline();
        if (leaving_.size() < kMostGathered) leaving_.push_back(key);
        co_return;
    }
    const std::string path = partition.log().path();
    const std::optional<Offset> damage = entry.repair.damage();
    if (damage && *damage + 1 < partition.log().local_log_start()) {
        const auto segment = co_await files_.status(entry.path);
        if (!segment) co_return entry.repair.damage_deleted();
    }
    entry.repair.going_offline();
    const bool is_reported = co_await report_lost({key});
    if (!is_reported) co_return;
    log_.write(LogLevel::warning, fmt::format("repair: {} {} and was removed from the ISR", path,
                                              damage ? "is corrupt" : "lacks records"));
}

/// Other controllers would store the reserved id. With them a repair waits until enough others are in sync.
Task<bool> ReplicaRepairs::withdraw(PartitionKey key) {
    const metadata::MetadataImage& image = metadata_.image();
    if (metadata::first_node_below(image, metadata::kUnverifiedCopiesLevel) != kNoBroker)
        co_return false;
    std::vector<PartitionKey> keys{key};
    (void)co_await assign_reserved_directory(controller_, image.broker(node_.id),
                                             metadata::kAbsentDirectory, std::move(keys));
    co_return true;
}

/// Only a new log can begin with a batch that reaches below the log start.
Task<> ReplicaRepairs::recreate(replication::Partition& partition, Entry& entry) {
    const LeaderEpoch epoch = partition.leadership().epoch;
    // A second request could delete the new log.
    if (std::exchange(entry.recreated_in, epoch) == epoch) co_return;
    entry.repair.truncated(kNoOffset);
    log_.write(LogLevel::info,
               fmt::format("repair: replicating {} again from its start", partition.log().path()));
    const PartitionKey key{partition.topic_id(), partition.log_name().partition};
    (void)co_await controller_.recreate_log(key, epoch, /*keeps_old=*/false);
}

Task<> ReplicaRepairs::truncate(PartitionKey key, Entry& entry) {
    replication::Partition* partition = partitions_.find(key);
    const std::optional<Offset> refill = refill_point(partition->log());
    const Offset damage = refill ? *refill : *entry.repair.damage();
    if (refill && damage <= partition->log().local_log_start())
        co_return co_await recreate(*partition, entry);
    const Result<Offset> end = co_await truncation_point(*partition, damage);
    partition = partitions_.find(key);
    if (partition == nullptr || !partition->is_following()) co_return;
    const Offset end_before = partition->log().log_end();
    Status cut = end ? Status() : std::unexpected(end.error());
    const storage::EpochEnd place{kNoLeaderEpoch, end.value_or(kNoOffset)};
    if (cut) cut = co_await partition->part_at(partition->leadership().epoch, place);
    partition = partitions_.find(key);
    if (partition == nullptr || (!cut && cut.error().code == ErrorCode::would_block)) co_return;
    const storage::Log& log = partition->log();
    if (!cut && log.log_end() == end_before) {
        entry.repair.going_online(next_attempt());
        log_.write(LogLevel::error, fmt::format("repair: {} cannot be truncated: {}", log.path(),
                                                cut.error().detail));
        co_return;
    }
    entry.repair.truncated(damage);
    log_.write(LogLevel::info, fmt::format("repair: replicating {} again from offset {}",
                                           log.path(), log.log_end().value()));
}

Task<> ReplicaRepairs::go_online(replication::Partition& partition, Entry& entry) {
    // A full replica that was needed holds up writers until it goes again: only long enough not to go with others.
    const Duration spread = std::chrono::milliseconds(1000 + runtime_.random() % 2000);
    const bool is_damaged = entry.repair.is_damaged();
    entry.repair.going_online(is_damaged ? next_attempt() : runtime_.now() + spread);
    const storage::Log& log = partition.log();
    AssignedLog home{{log.topic_id(), log.name().partition}, log.log_dir()};
    if (entry.path.empty()) {
        if (returning_.size() < kMostGathered) returning_.push_back(std::move(home));
        co_return;
    }
    const std::string path = log.path();
    const auto missing = storage::missing_records(partition.log());
    std::vector<AssignedLog> logs{std::move(home)};
    const Status assigned = co_await controller_.assign_directories(std::move(logs));
    if (!assigned) co_return;
    if (missing) {
        log_.write(LogLevel::warning,
                   fmt::format("repair: {0} still lacks records in [{1}, {2}); it will be "
                               "replicated again when a replica that has them leads. If none has, "
                               "create the file {0}/{3} on one broker and restart it",
                               path, missing->first.value(), missing->end.value(),
                               storage::kAcceptLossFile));
    } else if (entry.repair.damage()) {
        log_.write(LogLevel::warning,
                   fmt::format("repair: {} remains corrupt; it will be replicated again when at "
                               "least two other replicas, and at least min.insync.replicas, are in "
                               "sync",
                               path));
    } else {
        log_.write(LogLevel::info, fmt::format("repair: {} is online again", path));
    }
}

Instant ReplicaRepairs::next_attempt() const {
    const uint64_t seconds = kBackoffSeconds + runtime_.random() % kBackoffSeconds;
    return runtime_.now() + std::chrono::seconds(seconds);
}

}  // namespace ottla::broker
