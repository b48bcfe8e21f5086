// SPDX-License-Identifier: Apache-2.0
#include "node/directories/node_storage.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>

#include "base/backoff.h"
#include "base/settings/logs.h"
#include "base/settings/quorum.h"
#include "base/uuid.h"
#include "node/directories/full_directories.h"
#include "node/lifecycle/run_on.h"
#include "node/quorum/cluster_search.h"
#include "node/quorum/quorum_member.h"
#include "storage/directory/case_probe.h"
#include "storage/segment/atomic_file.h"

namespace ottla::node {

namespace {

constexpr BackoffPolicy kFullDiskBackoff{kBackgroundBackoff.first, std::chrono::milliseconds(500)};

Task<Status> begin_writing(broker::Shard& shard, std::string log_dir) {
    CO_TRY_STATUS(co_await shard.store().begin_writing(log_dir));
    shard.partitions().replica_events().begin_following(log_dir);
    co_return Status();
}

Task<Status> lose_directory(broker::Shard& shard, std::string log_dir, Error why) {
    shard.store().take_offline(log_dir, why);
    co_return Status();
}

double in_milliseconds(Duration span) {
    return std::chrono::duration<double, std::milli>(span).count();
}

Task<Status> prepare_store(broker::Shard& shard,
                           std::vector<storage::ServedDirectory> directories) {
    co_return co_await shard.store().prepare(std::move(directories));
}

Task<Status> set_cluster_id(broker::NodeFacts& config, std::string id) {
    config.cluster_id = std::move(id);
    co_return Status();
}

void warn_of_unlisted(Logger& log,
                      const std::vector<Uuid>& registered,
                      const std::vector<storage::ServedDirectory>& served) {
    // An offline directory may be the one that is missing, and has its own warning.
    if (std::ranges::any_of(served, [](const auto& one) { return one.failure.has_value(); }))
        return;
    for (const Uuid& id : registered) {
        if (std::ranges::count(served, id, &storage::ServedDirectory::directory_id) != 0) continue;
        log.write(LogLevel::warning,
                  fmt::format("the log directory with directory.id={} is no longer in log.dirs. "
                              "Unless it was drained, it may have the last copy of deleted topics "
                              "or set-aside logs",
                              to_string(id)));
    }
}

/// What the checkpoint files should say: a list for each directory.
using Checkpoints = std::vector<std::vector<storage::LogCheckpoint>>;

Task<Result<Checkpoints>> close_store(broker::Shard& shard,
                                      std::vector<storage::ServedDirectory> directories) {
    CO_TRY_STATUS(co_await shard.store().close());
    Checkpoints checkpoints;
    for (const storage::ServedDirectory& directory : directories) {
        checkpoints.push_back(shard.store().checkpoints(directory.path));
    }
    co_return checkpoints;
}

/// A supervisor may start a node while its previous process is still stopping, as Kubernetes does after a forced deletion.
Task<Result<std::unique_ptr<LogDirectories>>> open_when_unlocked(
    Lifecycle& lifecycle, const broker::NodeFacts& config, storage::StorageSettings settings) {
    constexpr Duration kLockTimeout = std::chrono::seconds(15);
    const Instant deadline = lifecycle.runtime().now() + kLockTimeout;
    while (true) {
        auto opened = co_await LogDirectories::open(lifecycle.ports(), config, settings);
        const bool may_be_released = !opened && opened.error().code == ErrorCode::locked &&
                                     !opened.error().detail.contains("this process");
        if (!may_be_released || lifecycle.runtime().now() >= deadline) co_return opened;
        std::string awaited = "another process to stop: " + opened.error().detail;
        const bool go_on = co_await lifecycle.retries().wait_for(std::move(awaited));
        if (!go_on) co_return fail(ErrorCode::cancelled, opened.error().detail);
    }
}

}  // namespace

Task<Status> NodeStorage::open(storage::StorageSettings settings, const QuorumSetup& setup) {
    CO_TRY(directories_, co_await open_when_unlocked(lifecycle_, config_, settings));
    log_warnings();
    CO_TRY(std::optional<std::string> cluster, directories_->wanted_cluster_id());
    if (directories_->are_new() && setup.beginning == raft::Beginning::alone &&
        !config_.settings.flag(setting::kOttlaAllowNewCluster)) {
        co_await directories_->leave_as_found();
        co_return fail(
            ErrorCode::invalid_config,
            fmt::format("{} is empty and ottla.allow.new.cluster=false, so this node will not "
                        "create a new cluster: check that its disk is mounted. To join an existing "
                        "cluster, list its controllers in controller.quorum.bootstrap.servers",
                        directories_->paths().front()));
    }
    if (directories_->are_new() && setup.beginning == raft::Beginning::joins) {
        auto learning =
            learn_cluster_id(lifecycle_.ports(), setup.others,
                             controller_connection_options(config_), cluster, lifecycle_.retries());
        const Result<std::string> learned = co_await std::move(learning);
        if (!learned) {
            co_await directories_->leave_as_found();
            co_return std::unexpected(learned.error());
        }
        if (cluster && *cluster != *learned) {
            co_await directories_->leave_as_found();
            co_return fail(
                ErrorCode::inconsistent_cluster_id,
                fmt::format(
                    "cluster.id={} (CLUSTER_ID), but the configured controllers belong to cluster "
                    "{}: correct the cluster id or the controller addresses",
                    *cluster, *learned));
        }
        cluster = *learned;
    }
    CO_TRY_STATUS(co_await directories_->format(setup.beginning, std::move(cluster)));
    log_warnings();
    // Shard 0 serves metrics already, which have the cluster id.
    auto setting = set_cluster_id(config_, directories_->identity().cluster_id);
    co_return co_await run_on(lifecycle_.runtime(), ShardIndex{0}, std::move(setting));
}

Task<Status> NodeStorage::serve(std::vector<Uuid> expected) {
    const std::vector<std::string> paths = directories().paths();
    const auto given_up = config_.settings.list(setting::kOttlaLostDirectories);
    std::erase_if(expected, [&given_up](const Uuid& id) {
        return std::ranges::find(given_up, to_string(id)) != given_up.end();
    });
    auto formatting = directories_->format_added(expected);
    const auto formatted = co_await std::move(formatting);
    if (!formatted) {
        co_await directories_->leave_as_found();
        co_return std::unexpected(formatted.error());
    }
    for (const std::string& line : *formatted) lifecycle_.log().write(LogLevel::info, line);
    warn_of_unlisted(lifecycle_.log(), expected, directories_->served());
    CO_TRY_STATUS(co_await directories_->replay_and_serve(expected));
    log_warnings();
    for (const std::string& line : directories_->damage()) {
        lifecycle_.log().write(LogLevel::warning, "corruption detected: " + line);
    }
    const auto served = directories_->served();
    for (const storage::ServedDirectory& one : served) {
        if (one.failure) continue;
        const bool ignores_case =
            co_await storage::ignores_case(lifecycle_.ports().files, one.path);
        if (ignores_case) ignoring_case_.insert(one.path);
    }
    co_await incarnation_.open(paths);
    for (uint32_t index = 0; index < config_.shard_count; ++index) {
        auto work = [served](broker::Shard& there) { return prepare_store(there, served); };
        auto opening = control_.on(ShardIndex{index}, std::move(work));
        CO_TRY_STATUS(co_await std::move(opening));
    }
    stores_open_ = true;
    for (const storage::ServedDirectory& one : served) {
        if (one.failure && one.failure->code == ErrorCode::no_space)
            lifecycle_.runtime().spawn(restart_when_space_is_freed(lifecycle_, {one.path}));
    }
    co_return Status();
}

void NodeStorage::log_warnings() {
    for (const std::string& line : directories_->take_warnings())
        lifecycle_.log().write(LogLevel::warning, line);
}

std::string NodeStorage::metadata_directory() const {
    return storage::parent_path(directories_->identity().metadata_log);
}

void NodeStorage::start_finishing_recovery(std::move_only_function<void()> on_finished) {
    if (!std::exchange(finishing_recovery_, true))
        lifecycle_.runtime().spawn(finish_recovery_in_background(std::move(on_finished)));
}

Task<> NodeStorage::finish_recovery_in_background(std::move_only_function<void()> on_finished) {
    const Gate::Pass pass = lifecycle_.background().enter();
    if (!pass) co_return;
    co_await finish_recovery();
    on_finished();
}

Task<> NodeStorage::finish_recovery() {
    const auto served = directories_->served();
    for (size_t i = 0; i < served.size(); ++i) {
        if (served[i].failure) continue;
        const Status finished = co_await finish_recovery_of(i);
        if (!finished) co_await take_offline(served[i].path, finished.error());
    }
}

/// A full disk is waited for, as the journals wait for it: the old ones are kept meanwhile.
Task<Status> NodeStorage::finish_recovery_of(size_t index) {
    const std::string path = directories_->served()[index].path;
    Status finished = co_await directories_->finish_recovery(index);
    Backoff backoff(lifecycle_.runtime(), kFullDiskBackoff);
    while (!finished && finished.error().code == ErrorCode::no_space && !lifecycle_.is_stopping()) {
        co_await lifecycle_.sleep_for(backoff.next());
        finished = co_await directories_->finish_recovery(index);
    }
    log_warnings();
    CO_TRY_STATUS(finished);
    for (uint32_t i = 0; i < config_.shard_count; ++i) {
        auto work = [path](broker::Shard& there) { return begin_writing(there, path); };
        CO_TRY_STATUS(co_await control_.on(ShardIndex{i}, std::move(work)));
    }
    const storage::RestartFigures& took = directories_->restart(index);
    if (took.groups == 0) co_return Status();
    lifecycle_.log().write(
        LogLevel::info,
        fmt::format("log directory {}: recovered from an unclean shutdown with {:.1f} MiB of "
                    "journals, {} writes: read in {:.0f} ms, replayed and synced in {:.0f} ms",
                    path, static_cast<double>(took.journal_bytes) / (1024 * 1024), took.groups,
                    in_milliseconds(took.finding), in_milliseconds(took.replaying)));
    co_return Status();
}

Task<> NodeStorage::take_offline(std::string log_dir, Error why) {
    for (uint32_t i = 0; i < config_.shard_count; ++i) {
        auto work = [log_dir, why](broker::Shard& there) {
            return lose_directory(there, log_dir, why);
        };
        (void)co_await control_.on(ShardIndex{i}, std::move(work));
    }
}

void NodeStorage::directory_lost(const std::string& log_dir, const Error& why) {
    if (!lost_directories_.insert(log_dir).second) return;
    if (directories_) {
        for (const storage::ServedDirectory& served : directories_->served()) {
            if (served.path == log_dir && !served.failure) on_lost_(served.directory_id);
        }
    }
    if (directories_ && lost_directories_.size() == directories_->served().size()) {
        lifecycle_.fail_with(
            {why.code, fmt::format("all log directories are offline; the last to fail was "
                                   "{}: {}",
                                   log_dir, why.detail)});
    }
}

Task<> NodeStorage::finish_recovery_before_close() {
    if (stores_open_ && !std::exchange(finishing_recovery_, true)) co_await finish_recovery();
}

Task<Status> NodeStorage::close(BrokerEpoch epoch,
                                std::optional<storage::MetadataEnd> metadata_end) {
    if (!stores_open_) co_return Status();
    CHECK(finishing_recovery_, "the old journals are dropped before a clean shutdown");
    const auto served = directories_->served();
    std::vector<Task<Result<Checkpoints>>> closing;
    for (uint32_t index = 0; index < config_.shard_count; ++index) {
        auto work = [served](broker::Shard& there) { return close_store(there, served); };
        closing.push_back(control_.on(ShardIndex{index}, std::move(work)));
    }
    auto all = when_all(lifecycle_.runtime(), std::move(closing));
    std::vector<Result<Checkpoints>> closed = co_await std::move(all);
    Checkpoints together(served.size());
    for (Result<Checkpoints>& shard : closed) {
        CO_TRY(Checkpoints own, std::move(shard));
        for (size_t i = 0; i < own.size(); ++i) {
            together[i].insert(together[i].end(), own[i].begin(), own[i].end());
        }
    }
    // Without a registration of this process the epoch of the last one holds.
    if (epoch.value() < 0) epoch = directories_->previous_broker_epoch();
    const Status result = co_await directories_->close(std::move(together), epoch, metadata_end);
    log_warnings();
    co_return result;
}

}  // namespace ottla::node
