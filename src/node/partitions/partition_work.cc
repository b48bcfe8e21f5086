// SPDX-License-Identifier: Apache-2.0
#include "node/partitions/partition_work.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/time_slice.h"
#include "config/node_facts.h"
#include "node/partitions/tiered_topics.h"
#include "ottla/fan_out.h"
#include "storage/directory/kept_folder.h"
#include "storage/segment/file_names.h"
#include "storage/segment/producer_state.h"

namespace ottla::node {
namespace {

/// A deletion waits for three syncs, which concurrent ones share. The store limits the rest of their I/O.
constexpr size_t kLogsAtOnce = 256;
/// What a shard does before others get their turn: about a millisecond.
constexpr size_t kWorksInTurn = 128;
/// Requests wait so long for logs that a start has not waited for, as they would have waited for the start.
constexpr Duration kDeferredOpenTimeout = std::chrono::seconds(5);

void say(broker::Shard& shard,
         const TopicPartition& name,
         std::string_view what,
         const Error& why) {
    shard.services().log.write(
        LogLevel::error,
        fmt::format("{}-{} {}: {}", name.topic, name.partition.value(), what, why.detail));
}

Result<storage::Log*> create(broker::Shard& shard,
                             const broker::PartitionKey& key,
                             const TopicPartition& name,
                             const std::string& log_dir) {
    const storage::LogConfig* const config = shard.partitions().config_of_opening(key);
    CHECK(config != nullptr, "a log is made for a partition");
    return shard.store().create_log(
        {.name = name, .topic_id = key.topic_id, .log_dir = log_dir, .config = *config});
}

/// No coordinator writes a marker into a deleted topic. So such a transaction would hang, or be committed with its
/// producer's next one. Each new leader checks, before it takes a record.
void abort_orphaned_transactions(broker::Shard& shard,
                                 const broker::PartitionKey& key,
                                 LeaderEpoch undelete_epoch) {
    if (undelete_epoch == kNoLeaderEpoch) return;
    replication::Partition* const partition = shard.partitions().find(key);
    if (partition == nullptr || !partition->replicas().is_leading()) return;
    storage::Log& log = partition->log();
    const auto is_orphaned = [&](std::optional<Offset> start) {
        return start && log.epochs().epoch_at(std::max(*start, log.log_start())) < undelete_epoch &&
               log.log_start() < log.log_end();
    };
    if (!is_orphaned(log.first_open_transaction())) return;
    for (const storage::ProducerFacts& producer : log.producers().facts()) {
        if (!is_orphaned(producer.transaction_start)) continue;
        const Buffer marker = build_end_transaction_batch(
            {producer.id, producer.epoch, shard.runtime().wall_time()},
            {.committed = false, .coordinator_epoch = std::max(producer.coordinator_epoch, 0)});
        const auto appended = log.append({.batch = marker.span(),
                                          .mode = storage::AppendMode::leader,
                                          .leader_epoch = partition->leadership().epoch});
        if (appended) continue;
        return say(shard, log.name(),
                   "has a transaction from before its deletion; see `ottla txn find-hanging`",
                   appended.error());
    }
}

void change_role(broker::Shard& shard, RoleChange& change) {
    broker::PartitionTable& hosted = shard.partitions();
    if (!change.leadership) return hosted.remove(change.key, change.gone);
    hosted.set_role(change.key, *change.leadership, std::move(change.config));
    abort_orphaned_transactions(shard, change.key, change.undelete_epoch);
    if (change.is_tiered) {
        hosted.cannot_open(change.key);
        shard.partitions().replica_events().log_unusable(change.name);
        return say(shard, change.name, "is not replicated to this broker", tiered_replica_error());
    }
    if (change.is_offline) hosted.cannot_open(change.key);
    if (change.must_report_offline) hosted.replica_events().log_unusable(change.name);
    if (change.new_log_in.empty()) return;
    const Result<storage::Log*> log = create(shard, change.key, change.name, change.new_log_in);
    if (!log) {
        hosted.cannot_open(change.key);
        return say(shard, change.name, "cannot be opened", log.error());
    }
    shard.log_opened(change.key, **log);
}

Task<Result<storage::Log*>> open_log(broker::Shard& shard, FileWork& work) {
    if (work.is_blocked)
        co_return fail(ErrorCode::already_exists, "its folder still has another topic's log");
    if (work.kept && shard.partitions().config_of_opening(work.key) != nullptr) {
        if (work.is_unverified) {
            const auto content =
                co_await storage::read_kept_log(shard.services().ports.files, *work.kept);
            if (content && content->is_stub)
                co_return fail(ErrorCode::not_found, "the trash has removed its local records");
        }
        const storage::LogConfig* const config = shard.partitions().config_of_opening(work.key);
        const auto sole_copy =
            work.is_sole_copy && config != nullptr ? std::optional(*config) : std::nullopt;
        auto restoring = shard.store().restore_log(*work.kept, work.name, sole_copy);
        Result<storage::Log*> restored = co_await std::move(restoring);
        if (restored) work.kept.reset();
        // An empty log must not take the place of one that the ISR counts on.
        if (restored || restored.error().code != ErrorCode::not_found || work.is_in_sync)
            co_return restored;
    }
    const storage::LogConfig* const config = shard.partitions().config_of_opening(work.key);
    if (work.found) {
        work.found->is_sole_copy = work.is_sole_copy;
        // Also without a partition: its removal or the node's stop comes next, and wants a log.
        auto opening = shard.store().open_log(
            *work.found, config == nullptr ? std::nullopt : std::optional(*config));
        co_return co_await std::move(opening);
    }
    if (config == nullptr) co_return nullptr;
    // The copy was claimed on its way into or out of the trash.
    if (work.restores && work.is_unverified)
        co_return fail(ErrorCode::not_found, "the trash does not have its log");
    co_return create(shard, work.key, work.name, work.log_dir);
}

Task<> open(broker::Shard& shard, FileWork& work) {
    work.is_deferred = false;
    const bool is_retry = std::exchange(work.lacks_space, false);
    if (is_retry && !shard.partitions().open_again(work.key)) {
        // The partition has gone meanwhile; its removal found no log to delete.
        if (!work.found) co_return;
        const Status gone = co_await shard.store().discard_log(*work.found);
        work.lacks_space = !gone && gone.error().code == ErrorCode::no_space;
        co_return;
    }
    const Result<storage::Log*> log = co_await open_log(shard, work);
    if (!log) {
        work.lacks_space = log.error().code == ErrorCode::no_space;
        work.is_unusable = !work.lacks_space;
        shard.partitions().cannot_open(work.key);
        if (work.is_unusable) say(shard, work.name, "cannot be opened", log.error());
        if (work.lacks_space && !is_retry) {
            say(shard, work.name, "cannot be opened until disk space is freed", log.error());
        }
        if (work.found || work.kept || work.is_unverified)
            shard.partitions().replica_events().log_unusable(work.name);
        co_return;
    }
    if (*log == nullptr || !shard.log_opened(work.key, **log)) co_return;
    abort_orphaned_transactions(shard, work.key, work.undelete_epoch);
    co_await shard.services().log_moves.resume(**log, std::move(work.copies));
}

void note_set_aside(broker::Shard& shard, FileWork& work, Result<storage::KeptLog> kept) {
    if (kept) {
        work.kept = *std::move(kept);
        return;
    }
    work.is_blocked = kept.error().code != ErrorCode::no_space ||
                      work.keep_as->reason == storage::KeepReason::unexplained;
    shard.services().log.write(work.is_blocked ? LogLevel::error : LogLevel::warning,
                               fmt::format("{}-{} cannot be set aside: {}", work.name.topic,
                                           work.name.partition.value(), kept.error().detail));
}

Task<> discard(broker::Shard& shard, FileWork& work) {
    if (work.keep_as) {
        auto kept = co_await shard.store().set_aside(*work.found, *work.keep_as);
        note_set_aside(shard, work, std::move(kept));
        // One that could not even be loaded is still there.
        const auto left = co_await shard.services().ports.files.status(
            storage::join_path(work.log_dir, storage::log_directory_name(work.name)));
        work.is_blocked = work.is_blocked || left.has_value();
        co_return;
    }
    const Status gone = co_await shard.store().discard_log(*work.found);
    work.is_blocked = !gone;
    if (!gone)
        say(shard, work.name, "belongs to a deleted topic, but its files cannot be deleted",
            gone.error());
}

Task<> remove(broker::Shard& shard, FileWork& work) {
    co_await shard.partitions().let_go(work.key);
    storage::Log* const log = shard.store().find(work.name);
    // It may never have been there: the partition left before the name was free.
    if (log == nullptr || log->topic_id() != work.key.topic_id) co_return;
    if (work.keep_as) {
        work.log_dir = log->log_dir();
        auto kept = co_await shard.store().set_aside(*log, *work.keep_as);
        co_return note_set_aside(shard, work, std::move(kept));
    }
    const Status deleted = co_await shard.store().delete_log(*log);
    if (!deleted)
        say(shard, work.name, "was removed from this broker, but its files cannot be deleted",
            deleted.error());
}

Task<Status> do_file_work(broker::Shard& shard, FileWork& work) {
    switch (work.kind) {
        case FileWork::Kind::open: co_await open(shard, work); break;
        case FileWork::Kind::remove: co_await remove(shard, work); break;
        case FileWork::Kind::discard: co_await discard(shard, work); break;
    }
    co_return Status();
}

}  // namespace

Task<Status> change_roles(broker::Shard& shard, std::vector<RoleChange> changes) {
    size_t changed = 0;
    for (RoleChange& change : changes) {
        change_role(shard, change);
        if (++changed % kWorksInTurn == 0) co_await shard.runtime().yield();
    }
    co_return Status();
}

Task<Status> resign_replicated(broker::Shard& shard) {
    const auto& partitions = shard.partitions().all();
    TimeSlice slice(shard.runtime());
    for (auto at = partitions.begin(); at != partitions.end();) {
        const broker::PartitionKey key = at->first;
        replication::Partition& partition = *at->second;
        replication::Leadership leadership = partition.leadership();
        const bool needs_followers = leadership.in_sync_replicas.size() > 1 ||
                                     partition.replicas().proposal() ||
                                     !partition.replicas().has_enough_in_sync();
        if (leadership.leader == shard.services().node.id && needs_followers) {
            leadership.leader = kNoBroker;
            partition.apply(leadership, partition.config());
        }
        if (slice.is_over()) co_await slice.yield();
        at = partitions.upper_bound(key);
    }
    co_return Status();
}

/// Many logs are opened at once: what each takes is a row of short waits for the I/O threads.
Task<std::vector<FileWork>> work_on_files(broker::Shard& shard, std::vector<FileWork> works) {
    if (std::ranges::any_of(works, &FileWork::is_deferred))
        shard.partitions().expect_openings_until(shard.runtime().now() + kDeferredOpenTimeout);
    for (size_t done = 0; done < works.size(); done += kLogsAtOnce) {
        const std::span<FileWork> turn =
            std::span(works).subspan(done, std::min(kLogsAtOnce, works.size() - done));
        auto each = [&shard, turn](size_t i) { return do_file_work(shard, turn[i]); };
        auto all = fan_out(shard.runtime(), turn.size(), kLogsAtOnce, each);
        (void)co_await std::move(all);
        co_await shard.runtime().yield();
    }
    std::erase_if(works, [](const FileWork& work) {
        return !work.lacks_space && !work.keep_as && !work.restores && !work.is_blocked;
    });
    co_return works;
}

}  // namespace ottla::node
