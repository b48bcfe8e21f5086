// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/log_store.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <map>

#include "storage/directory/kept_folder.h"
#include "storage/directory/log_remover.h"
#include "storage/directory/shard_directory.h"
#include "storage/disk/offset_checkpoint.h"
#include "storage/journal/journal_sizes.h"
#include "storage/journal/shared_writer.h"
#include "storage/load/log_load.h"
#include "storage/log/log_erase.h"
#include "storage/move/log_moves.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"
#include "storage/upkeep/cleaner_pool.h"

namespace ottla::storage {

struct StoreParts {
    /// Each may scan a segment.
    static constexpr int64_t kMaxLoads = 16;

    Ports ports;
    StorageSettings settings;
    StoreObserver* observer = nullptr;
    IndexCache index_cache{settings.index_cache_bytes, observer};
    std::shared_ptr<ProducerBudget> producer_budget =
        std::make_shared<ProducerBudget>(settings.producer_state_bytes, observer);
    CleanerPool cleaner_pool{ports.runtime, settings};
    SharedWriters shared_writers{ports, settings};
    /// The store whose cleaner pool and shared writers all shards use.
    StoreParts* first = this;
    std::map<std::string, StorageSettings> directory_settings;
    std::map<std::string, std::unique_ptr<ShardDirectory>> directories;
    std::map<TopicPartition, std::unique_ptr<Log>> logs;
    LogMoves moves{ports.runtime};
    LogRemover remover{ports, settings};
    Budget loads{ports.runtime, kMaxLoads};
    /// What the logs ended at, after close.
    std::map<std::string, std::vector<LogCheckpoint>> closed;

    [[nodiscard]] Result<ShardDirectory*> directory(const std::string& path) const {
        const auto at = directories.find(path);
        if (at == directories.end()) {
            return fail(ErrorCode::not_found,
                        fmt::format("{} is not an online log directory of this broker", path));
        }
        return at->second.get();
    }
    Task<Result<std::unique_ptr<Log>>> load(ShardDirectory& host,
                                            FoundLog found,
                                            std::optional<LogConfig> config,
                                            std::optional<std::string> folder = {});
    // These set the log aside as `kept`, or delete it. They reset `kept` if there is no space for it.
    Task<Status> remove(Log& log, std::optional<KeptLog>& kept);
    Task<Status> remove(FoundLog found, std::optional<KeptLog>& kept);
};

namespace {

/// For a log that is opened without its topic's config.
constexpr LogConfig kKeepEverything{
    .producer_id_expiration_ms = std::numeric_limits<int64_t>::max(), .deletes = false};

LogCheckpoint checkpoint_of(const LogInstance& log) {
    LogCheckpoint checkpoint;
    checkpoint.name = log.state().identity().name;
    checkpoint.recovery_point = log.state().ends().synced();
    // Kafka notes only what the first segment's name does not say, and every tiered log.
    const bool noted = log.state().config().tiering.is_enabled ||
                       log.state().ends().has_remote_part() ||
                       log.state().ends().start() > log.state().segments().front()->base();
    checkpoint.log_start = noted ? log.state().ends().log_start() : kNoOffset;
    checkpoint.high_watermark = log.state().ends().high_watermark();
    checkpoint.cleaned = log.state().cleaned_end();
    return checkpoint;
}

LogIdentity identity_of(const TopicPartition& name,
                        const Uuid& topic_id,
                        ShardDirectory& directory,
                        std::string directory_name) {
    LogIdentity identity;
    identity.name = name;
    identity.topic_id = topic_id;
    identity.log_dir = directory.context().path();
    identity.path = join_path(directory.context().path(), directory_name);
    identity.directory_name = std::move(directory_name);
    identity.instance = directory.context().runtime().random();
    return identity;
}

/// In the journal; its files follow.
std::unique_ptr<Log> make_log(LogIdentity identity,
                              const LogConfig& config,
                              ShardDirectory& home,
                              Offset start) {
    auto instance = std::make_unique<LogInstance>(std::move(identity), config, home);
    instance->files().folder().comes_later();
    instance->state().create(start);
    home.add(*instance);
    return std::make_unique<Log>(std::move(instance));
}

}  // namespace

Task<Result<std::unique_ptr<Log>>> StoreParts::load(ShardDirectory& host,
                                                    FoundLog found,
                                                    std::optional<LogConfig> config,
                                                    std::optional<std::string> folder) {
    if (!loads.try_take(1)) CO_TRY_STATUS(co_await loads.take(1));
    auto log = std::make_unique<Log>(
        std::make_unique<LogInstance>(identity_of(found.name, found.topic_id, host,
                                                  folder.value_or(log_directory_name(found.name))),
                                      config.value_or(kKeepEverything), host));
    const Status loaded = co_await load_log(log->instance(), std::move(found), config.has_value());
    loads.give_back(1);
    CO_TRY_STATUS(loaded);
    co_return log;
}

LogStore::LogStore(Ports ports, StorageSettings settings, StoreObserver* observer)
    : parts_(std::make_unique<StoreParts>(ports, settings, observer)) {}
LogStore::~LogStore() { parts_->producer_budget->stop_reporting(); }

void LogStore::use_pools_of(LogStore& owner) {
    CHECK(parts_->directories.empty(), "the pools are chosen before their users exist");
    parts_->first = owner.parts_.get();
}

void LogStore::configure(const StorageSettings& settings) {
    StorageSettings& own = parts_->settings;
    own.cleaner_backoff = settings.cleaner_backoff;
    own.cleaner_map_bytes = settings.cleaner_map_bytes;
    own.cleaner_io_bytes = settings.cleaner_io_bytes;
    own.cleaner_bytes_per_second = settings.cleaner_bytes_per_second;
    for (auto& [path, directory] : parts_->directories) {
        parts_->directory_settings.at(path) = settings_of_directory(own, path);
        directory->upkeep().cleaner().settings_changed();
    }
}

const StorageSettings& LogStore::settings() const { return parts_->settings; }

Task<Status> LogStore::open(std::vector<ServedDirectory> directories) {
    CO_TRY_STATUS(co_await prepare(directories));
    for (const ServedDirectory& served : directories) {
        CO_TRY_STATUS(co_await begin_writing(served.path));
    }
    co_return Status();
}

Task<Status> LogStore::begin_writing(std::string log_dir) {
    CO_TRY(ShardDirectory* const home, parts_->directory(log_dir));
    co_return co_await home->begin_writing();
}

Task<Status> LogStore::prepare(std::vector<ServedDirectory> directories) {
    // Nobody can tell which directories are on one disk: they are treated as if all were.
    const uint64_t sharing = uint64_t{parts_->settings.shards} * directories.size();
    for (const ServedDirectory& served : directories) {
        StorageSettings& settings = parts_->directory_settings[served.path];
        settings = settings_of_directory(parts_->settings, served.path);
        const ShardResources shard{parts_->ports,           settings,
                                   parts_->observer,        parts_->index_cache,
                                   parts_->producer_budget, parts_->first->shared_writers};
        auto directory =
            std::make_unique<ShardDirectory>(shard, served, sharing, parts_->first->cleaner_pool);
        ShardDirectory& opened = *directory;
        parts_->directories.emplace(served.path, std::move(directory));
        parts_->remover.add_directory(opened);
        CO_TRY_STATUS(co_await opened.open());
    }
    co_return Status();
}

Task<Result<Log*>> LogStore::open_log(FoundLog found, std::optional<LogConfig> config) {
    CO_TRY(ShardDirectory* const home, parts_->directory(found.log_dir));
    if (home->context().error()) co_return std::unexpected(*home->context().error());
    if (parts_->logs.contains(found.name)) {
        co_return fail(ErrorCode::already_exists, log_directory_name(found.name));
    }
    CO_TRY(std::unique_ptr<Log> log, co_await parts_->load(*home, found, config));
    LogInstance& own = log->instance();
    Log* const opened = log.get();
    if (!parts_->logs.emplace(found.name, std::move(log)).second) {
        co_return fail(ErrorCode::already_exists, log_directory_name(found.name));
    }
    own.state().finish_loading();
    home->add(own);
    if (own.state().epochs().is_file_outdated() || own.files().folder().has_changed_names())
        own.files().folder().request_sync();
    co_return opened;
}

Result<Log*> LogStore::create_log(const NewLog& wanted) {
    TRY(ShardDirectory* const home, parts_->directory(wanted.log_dir));
    if (home->context().error()) return std::unexpected(*home->context().error());
    if (parts_->logs.contains(wanted.name)) {
        return fail(ErrorCode::already_exists, log_directory_name(wanted.name));
    }
    auto log =
        make_log(identity_of(wanted.name, wanted.topic_id, *home, log_directory_name(wanted.name)),
                 wanted.config, *home, wanted.start);
    Log* const created = log.get();
    parts_->logs.emplace(wanted.name, std::move(log));
    return created;
}

Task<Status> StoreParts::remove(Log& log, std::optional<KeptLog>& kept) {
    const TopicPartition name = log.name();
    LogInstance& own = log.instance();
    CO_TRY_STATUS(own.state().usable());
    for (const auto& rest : moves.rests()) {
        if (rest->name() != name || rest->instance().state().is_copy()) continue;
        // Without this one nothing would tell the next start that it is not the log.
        co_return fail(
            ErrorCode::kafka_storage_error,
            fmt::format("{} was moved from {}, which failed before the old copy could be deleted",
                        own.state().identity().path, rest->log_dir()));
    }
    CO_TRY(const auto gone, co_await remover.erase(own, kept));
    logs.erase(name);
    if (!gone) co_return Status();
    co_return co_await remover.remove_folder(*gone);
}

Task<Status> StoreParts::remove(FoundLog found, std::optional<KeptLog>& kept) {
    CO_TRY(ShardDirectory* const host, directory(found.log_dir));
    if (host->context().error()) co_return std::unexpected(*host->context().error());
    const auto open = logs.find(found.name);
    if (open != logs.end() && open->second->log_dir() == found.log_dir)
        co_return fail(ErrorCode::already_exists, "its folder is in use");
    auto loading = load(*host, found, {});
    CO_TRY(std::unique_ptr<Log> log, co_await std::move(loading));
    co_return co_await remover.discard(*host, std::move(log), kept);
}

Task<Status> LogStore::delete_log(Log& log) {
    co_await cancel_move(log.name());
    std::optional<KeptLog> nothing;
    co_return co_await parts_->remove(log, nothing);
}

Task<Status> LogStore::discard_log(FoundLog found) {
    std::optional<KeptLog> nothing;
    co_return co_await parts_->remove(std::move(found), nothing);
}

Task<Result<KeptLog>> LogStore::set_aside(Log& log, KeptLog kept) {
    co_await cancel_move(log.name());
    std::optional<KeptLog> result = std::move(kept);
    CO_TRY_STATUS(co_await parts_->remove(log, result));
    if (!result) co_return fail(ErrorCode::no_space, "the disk is full, so it was deleted");
    co_return *std::move(result);
}

Task<Result<KeptLog>> LogStore::set_aside(FoundLog found, KeptLog kept) {
    std::optional<KeptLog> result = std::move(kept);
    CO_TRY_STATUS(co_await parts_->remove(std::move(found), result));
    if (!result) co_return fail(ErrorCode::no_space, "the disk is full, so it was deleted");
    co_return *std::move(result);
}

Task<Result<Log*>> LogStore::restore_log(KeptLog kept,
                                         TopicPartition name,
                                         std::optional<LogConfig> sole_copy) {
    CO_TRY(ShardDirectory* const host, parts_->directory(kept.log_dir));
    if (host->context().error()) co_return std::unexpected(*host->context().error());
    FileSystem& files = parts_->ports.files;
    const auto taken = co_await files.status(join_path(kept.log_dir, log_directory_name(name)));
    if (taken || parts_->logs.contains(name))
        co_return fail(ErrorCode::already_exists, log_directory_name(name) + " already exists");
    CO_TRY(KeptContent content, co_await read_kept_log(files, kept));
    if (kept.reason == KeepReason::unexplained) {
        // It may have been set aside under a new topic id.
        CO_TRY_STATUS(co_await host->context().syncs().replace_file(
            join_path(kept_path(kept), kPartitionMetadataFile),
            Buffer::copy_of(partition_metadata_text(kept.topic_id))));
    }
    content.log.name = name;
    content.log.is_sole_copy = sole_copy.has_value();
    auto loading = parts_->load(*host, std::move(content.log), sole_copy, kept_folder_name(kept));
    CO_TRY(std::unique_ptr<Log> loaded, co_await std::move(loading));
    if (sole_copy) loaded->instance().state().configure(kKeepEverything);
    auto restoring = parts_->remover.restore(*host, std::move(loaded), kept.reason);
    CO_TRY(std::unique_ptr<Log> restored, co_await std::move(restoring));
    const auto [at, is_new] = parts_->logs.emplace(name, std::move(restored));
    CHECK(is_new, "the caller has the name to itself");
    co_return at->second.get();
}

Log* LogStore::find(const TopicPartition& name) const {
    const auto at = parts_->logs.find(name);
    if (at == parts_->logs.end() || at->second->instance().state().is_deleted()) return nullptr;
    return at->second.get();
}

std::vector<Log*> LogStore::logs() const {
    std::vector<Log*> all;
    for (auto& [name, log] : parts_->logs) {
        if (!log->instance().state().is_deleted()) all.push_back(log.get());
    }
    return all;
}

// Moves.

Status LogStore::move_log(Log& log, NewMove wanted) {
    LogInstance& own = log.instance();
    TRY_STATUS(own.state().usable());
    TRY(ShardDirectory* const home, parts_->directory(wanted.log_dir));
    if (home->context().error()) return std::unexpected(*home->context().error());
    if (parts_->moves.is_closed()) return fail(ErrorCode::cancelled, "the store is closing");
    if (home == &own.host() || parts_->moves.find(log.name()) != nullptr) {
        return fail(ErrorCode::already_exists,
                    own.state().identity().path +
                        " is already in that log directory, or is already being moved");
    }
    const uint64_t high = home->context().runtime().random();
    const uint64_t low = home->context().runtime().random();
    auto name = future_directory_name(log.name(), high, low);
    if (!name) {
        return fail(ErrorCode::invalid_argument,
                    fmt::format("{}: the name is too long for the directory of a future replica",
                                own.state().identity().path));
    }
    // At the segment's base: the first batch may begin below the log's start.
    auto copy =
        make_log(identity_of(log.name(), own.state().identity().topic_id, *home, *std::move(name)),
                 own.state().config(), *home,
                 std::min(own.state().segments().front()->base(), log.log_start()));
    copy->instance().state().set_move_role(MoveRole::copy);
    parts_->moves.start(std::make_unique<LogMove>(log, std::move(copy), std::move(wanted)));
    return {};
}

Task<Status> LogStore::resume_move(Log& log,
                                   std::vector<FoundCopy> copies,
                                   MoveObserver* observer) {
    NewMove wanted;
    wanted.observer = observer;
    for (const FoundCopy& copy : copies) {
        wanted.old_copies.push_back(copy.path);
        if (wanted.log_dir.empty() && copy.log_dir != log.log_dir()) wanted.log_dir = copy.log_dir;
    }
    if (!wanted.log_dir.empty()) co_return move_log(log, std::move(wanted));
    for (const std::string& path : wanted.old_copies) {
        CO_TRY_STATUS(co_await remove_log_directory(parts_->ports.files, path));
    }
    co_return Status();
}

std::optional<std::string> LogStore::moves_to(const TopicPartition& name) const {
    const LogMove* const move = parts_->moves.find(name);
    if (move == nullptr) return std::nullopt;
    return move->target();
}

void LogStore::permit_swap(const TopicPartition& name) {
    if (LogMove* const move = parts_->moves.find(name)) move->permit_swap();
}

Task<> LogStore::cancel_move(TopicPartition name) { return parts_->moves.cancel(std::move(name)); }

std::vector<DirectoryActivity> LogStore::take_activity() {
    std::vector<DirectoryActivity> all;
    for (const auto& [path, directory] : parts_->directories) {
        DirectoryContext& context = directory->context();
        if (context.error()) continue;
        DiskActivity activity = std::exchange(context.activity(), {});
        activity.add(parts_->shared_writers.take_activity(path));
        activity.pending_since = context.journal().progress().writing_since;
        activity.work_bytes += context.journal().planner().running_bytes();
        all.push_back({path, context.served().directory_id, activity});
    }
    return all;
}

std::vector<DirectoryUse> LogStore::uses(bool with_logs) const {
    std::vector<DirectoryUse> all;
    std::map<std::string, size_t> places;
    for (const auto& [path, directory] : parts_->directories) {
        places.emplace(path, all.size());
        all.push_back({path,
                       directory->context().served().directory_id,
                       directory->context().error().has_value(),
                       {}});
    }
    if (!with_logs) return all;
    for (const auto& [name, log] : parts_->logs) {
        if (log->instance().state().is_deleted()) continue;
        all[places.at(log->log_dir())].logs.push_back({name, log->size_bytes()});
        const Log* const copy = parts_->moves.copy_of(name);
        if (copy == nullptr) continue;
        const int64_t lag = std::max<int64_t>(log->log_end() - copy->log_end(), 0);
        all[places.at(copy->log_dir())].logs.push_back({name, copy->size_bytes(), lag, true});
    }
    return all;
}

bool LogStore::serves(const std::string& log_dir) const {
    return parts_->directories.contains(log_dir);
}

bool LogStore::has_room(const std::string& log_dir) const {
    if (parts_->moves.holding_appends(log_dir) != nullptr) return false;
    const auto home = parts_->directory(log_dir);
    return !home || (*home)->space().has_room();
}

Task<> LogStore::wait_for_room(std::string log_dir) {
    while (LogMove* const move = parts_->moves.holding_appends(log_dir)) {
        const Status woken = co_await move->released().wait();
        if (!woken) co_return;
    }
    const auto home = parts_->directory(log_dir);
    if (home) co_await (*home)->space().wait_for_room();
}

Task<Status> LogStore::checkpoint() {
    for (auto& [path, directory] : parts_->directories) {
        if (directory->context().error()) continue;
        CO_TRY_STATUS(co_await directory->checkpointer().checkpoint(true));
    }
    co_return Status();
}

std::vector<LogCheckpoint> LogStore::checkpoints(const std::string& log_dir) const {
    const auto closed = parts_->closed.find(log_dir);
    if (closed != parts_->closed.end()) return closed->second;
    std::vector<LogCheckpoint> all;
    // As Kafka's files have them.
    const auto note_copy = [&all, &log_dir](Log* copy) {
        if (copy == nullptr || !copy->instance().state().is_copy() || copy->log_dir() != log_dir)
            return;
        all.push_back(checkpoint_of(copy->instance()));
    };
    for (auto& [name, log] : parts_->logs) {
        if (log->log_dir() == log_dir) all.push_back(checkpoint_of(log->instance()));
        note_copy(parts_->moves.copy_of(name));
    }
    for (const auto& rest : parts_->moves.rests()) note_copy(rest.get());
    return all;
}

void LogStore::take_offline(const std::string& log_dir, const Error& why) {
    const auto home = parts_->directory(log_dir);
    if (home) (*home)->context().fail_with(why);
}

void LogStore::stop_waiting_for_space() {
    parts_->remover.stop_waiting_for_space();
    for (auto& [path, directory] : parts_->directories) directory->stop_waiting_for_space();
}

Task<Status> LogStore::close() {
    stop_waiting_for_space();
    CO_TRY_STATUS(co_await parts_->moves.close());
    Status done;
    for (auto& [path, directory] : parts_->directories) {
        const Status closed = co_await directory->close();
        if (!closed && done && !directory->context().served().failure) done = closed;
        parts_->closed[path] = checkpoints(path);
    }
    co_await parts_->shared_writers.close();
    parts_->logs.clear();
    parts_->moves.drop_rests();
    parts_->remover.drop_logs();
    co_return done;
}

}  // namespace ottla::storage
