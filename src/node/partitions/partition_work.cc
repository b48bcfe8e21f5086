// SPDX-License-Identifier: Apache-2.0
#include "node/partitions/partition_work.h"

#include <fmt/format.h>

#include "base/time_slice.h"
#include "config/node_facts.h"
#include "node/partitions/tiered_topics.h"
#include "ottla/fan_out.h"

namespace ottla::node {
namespace {

/// A deletion waits for three syncs, which concurrent ones share. The store limits the rest of their I/O.
constexpr size_t kLogsAtOnce = 256;
/// What a shard does before others get their turn: about a millisecond.
constexpr size_t kWorksInTurn = 128;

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

void change_role(broker::Shard& shard, RoleChange& change) {
    broker::PartitionTable& hosted = shard.partitions();
    if (!change.leadership) return hosted.remove(change.key, change.gone);
    hosted.set_role(change.key, *change.leadership, std::move(change.config));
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
    if (work.replaces) CO_TRY_STATUS(co_await shard.store().discard_log(*work.replaces));
    work.replaces.reset();
    const storage::LogConfig* const config = shard.partitions().config_of_opening(work.key);
    if (work.found) {
        // Also without a partition: its removal or the node's stop comes next, and wants a log.
        auto opening = shard.store().open_log(
            *work.found, config == nullptr ? std::nullopt : std::optional(*config));
        co_return co_await std::move(opening);
    }
    if (config == nullptr) co_return nullptr;
    co_return create(shard, work.key, work.name, work.log_dir);
}

Task<> open(broker::Shard& shard, FileWork& work) {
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
        shard.partitions().cannot_open(work.key);
        if (!work.lacks_space) say(shard, work.name, "cannot be opened", log.error());
        if (work.lacks_space && !is_retry) {
            say(shard, work.name, "cannot be opened until disk space is freed", log.error());
        }
        if (work.found) shard.partitions().replica_events().log_unusable(work.name);
        co_return;
    }
    if (*log == nullptr || !shard.log_opened(work.key, **log)) co_return;
    co_await shard.services().log_moves.resume(**log, std::move(work.copies));
}

Task<> remove(broker::Shard& shard, FileWork& work) {
    co_await shard.partitions().let_go(work.key);
    storage::Log* const log = shard.store().find(work.name);
    // It may never have been there: the partition left before the name was free.
    if (log == nullptr || log->topic_id() != work.key.topic_id) co_return;
    const Status deleted = co_await shard.store().delete_log(*log);
    if (!deleted)
        say(shard, work.name, "was removed from this broker, but its files cannot be deleted",
            deleted.error());
}

Task<Status> do_file_work(broker::Shard& shard, FileWork& work) {
    switch (work.kind) {
        case FileWork::Kind::open: co_await open(shard, work); break;
        case FileWork::Kind::remove: co_await remove(shard, work); break;
        case FileWork::Kind::discard: {
            const Status gone = co_await shard.store().discard_log(*std::move(work.found));
            if (!gone)
                say(shard, work.name, "belongs to a deleted topic, but its files cannot be deleted",
                    gone.error());
            break;
        }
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
        const bool needs_followers =
            leadership.in_sync_replicas.size() > 1 || partition.replicas().proposal();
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
    for (size_t done = 0; done < works.size(); done += kLogsAtOnce) {
        const std::span<FileWork> turn =
            std::span(works).subspan(done, std::min(kLogsAtOnce, works.size() - done));
        auto each = [&shard, turn](size_t i) { return do_file_work(shard, turn[i]); };
        auto all = fan_out(shard.runtime(), turn.size(), kLogsAtOnce, each);
        (void)co_await std::move(all);
        co_await shard.runtime().yield();
    }
    std::erase_if(works, [](const FileWork& work) { return !work.lacks_space; });
    co_return works;
}

}  // namespace ottla::node
