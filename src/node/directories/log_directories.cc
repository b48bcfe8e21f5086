// SPDX-License-Identifier: Apache-2.0
#include "node/directories/log_directories.h"

#include <fmt/format.h>

#include "base/printable.h"
#include "base/settings/logs.h"
#include "base/settings/quorum.h"
#include "base/uuid.h"
#include "config/log_dirs.h"
#include "metadata/delta.h"
#include "raft/metadata_folder.h"
#include "storage/directory/interrupted_moves.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::node {

namespace {

/// "0 <directory id>": lets a start name the metadata directory after its disk is gone.
constexpr std::string_view kMetadataNoteFile = ".ottla-metadata-directory";
constexpr std::string_view kMetadataNoteVersion = "0 ";

/// log.dirs, or log.dir, with the directory of the metadata log in front.
std::vector<std::string> paths_of(const Settings& settings) {
    std::vector<std::string> paths = broker::configured_log_dirs(settings);
    if (const auto metadata = settings.find(setting::kMetadataLogDir);
        metadata && !metadata->empty()) {
        std::erase(paths, *metadata);
        paths.insert(paths.begin(), *metadata);
    }
    return paths;
}

/// Apache Kafka refuses a directory with a folder in it that is no partition, so none may lie in
/// another; and one that is named twice would find its own lock.
Status check_paths(std::vector<std::string> paths) {
    for (std::string& path : paths) {
        while (path.size() > 1 && path.ends_with('/')) path.pop_back();
    }
    for (size_t i = 0; i < paths.size(); ++i) {
        for (size_t k = 0; k < paths.size(); ++k) {
            if (i == k) continue;
            if (paths[i] == paths[k]) {
                return fail(ErrorCode::invalid_config,
                            fmt::format("log.dirs lists {} more than once", paths[i]));
            }
            if (paths[i].starts_with(paths[k] == "/" ? paths[k] : paths[k] + "/")) {
                return fail(ErrorCode::invalid_config,
                            fmt::format("log directory {} is inside log directory {}: log "
                                        "directories must not be nested",
                                        paths[i], paths[k]));
            }
        }
    }
    return {};
}

/// A disk that was taken out of use keeps its copy of the metadata log. If it is listed first again,
/// the node must not act on the topics and retention settings of that time.
Task<Status> check_metadata_is_newest(FileSystem& files,
                                      std::string own_folder,
                                      std::vector<std::string> paths) {
    for (const std::string& path : paths) {
        const std::string folder = storage::join_path(path, "__cluster_metadata-0");
        if (folder == own_folder) continue;
        const auto exists = co_await files.status(folder);
        if (!exists) continue;
        const auto other = co_await raft::read_metadata_copy(files, folder);
        if (other ? other->log.end <= Offset{0} : other.error().code == ErrorCode::not_found)
            continue;
        const auto own = co_await raft::read_metadata_copy(files, own_folder);
        const bool is_comparable = own && other && own->state.founded_at == other->state.founded_at;
        if (is_comparable && other->log <= own->log) continue;
        if (is_comparable)
            co_return fail(
                ErrorCode::invalid_config,
                fmt::format("the metadata log in {0} is older than the one in {1}, so its settings "
                            "could delete records: list {1} first in log.dirs, or set "
                            "metadata.log.dir to it, and remove {2}",
                            storage::parent_path(own_folder), path, own_folder));
        co_return fail(
            ErrorCode::invalid_config,
            fmt::format("{} and {} are both metadata logs, and it is unknown which is current: "
                        "list the directory of the one that the node last used first in log.dirs, "
                        "or set metadata.log.dir to it, and move the other out of its directory",
                        own_folder, folder));
    }
    co_return Status();
}

}  // namespace

Task<Result<std::unique_ptr<LogDirectories>>> LogDirectories::open(
    Ports ports, const broker::NodeFacts& facts, storage::StorageSettings storage) {
    std::unique_ptr<LogDirectories> all(new LogDirectories(ports, facts));
    const std::vector<std::string> paths = paths_of(facts.settings);
    if (paths.empty()) co_return fail(ErrorCode::invalid_config, "log.dirs is empty");
    CO_TRY_STATUS(check_paths(paths));
    const Status opened = co_await all->open_all(paths, storage);
    if (opened) co_return all;
    co_await all->leave_as_found();
    co_return std::unexpected(opened.error());
}

Task<Status> LogDirectories::open_all(std::vector<std::string> paths,
                                      storage::StorageSettings storage) {
    for (const std::string& path : paths) {
        const Status opened = co_await open_one(path, storage);
        if (opened) continue;
        Error why = opened.error();
        // A link into a disk that is gone, or a file in place of the directory.
        if (why.code == ErrorCode::not_found) why.code = ErrorCode::io_error;
        CO_TRY_STATUS(note_offline({.path = path}, why));
    }
    if (are_new()) co_return co_await check_offline_are_unused();
    co_return Status();
}

Status LogDirectories::note_offline(storage::ServedDirectory directory, const Error& why) {
    const bool is_of_disk = why.code == ErrorCode::io_error || why.code == ErrorCode::no_space ||
                            why.code == ErrorCode::corrupt;
    const bool has_metadata = directory.path == paths_of(facts_.settings).front();
    const bool is_last = offline_.size() + 1 >= broker::configured_log_dirs(facts_.settings).size();
    if (!is_of_disk || has_metadata || is_last) return std::unexpected(why);
    directory.failure = why;
    if (why.code == ErrorCode::no_space) {
        directory.failure->detail += "; the disk is only full, and comes online when it has space";
    }
    offline_.push_back(std::move(directory));
    return {};
}

Status LogDirectories::take_offline(const storage::LogDirectory& directory, const Error& why) {
    TRY_STATUS(note_offline(directory.served(), why));
    std::erase_if(directories_, [&directory](const auto& one) { return one.get() == &directory; });
    return {};
}

/// An empty metadata directory beside a used one is a disk that is not mounted, and must not be formatted.
Task<Status> LogDirectories::check_offline_are_unused() {
    for (const storage::ServedDirectory& directory : offline_) {
        const auto entries = co_await ports_.files.list(directory.path);
        const bool is_unused = entries ? std::ranges::none_of(*entries, storage::tells_of_logs)
                                       : entries.error().code == ErrorCode::not_found;
        if (is_unused) continue;
        co_return fail(directory.failure->code,
                       fmt::format("{}; it may belong to a cluster, so the empty directory {} is "
                                   "not formatted",
                                   directory.failure->detail, directories_.front()->path()));
    }
    co_return Status();
}

Task<> LogDirectories::leave_as_found() {
    for (const auto& directory : directories_) co_await directory->leave_as_found();
}

/// A node without such a listener is alone: nobody calls it, and Kafka's tools want to read an address.
std::vector<raft::VoterEndpoint> LogDirectories::voter_endpoints(const broker::NodeFacts& facts) {
    std::vector<raft::VoterEndpoint> endpoints;
    for (const broker::ListenerConfig& one : facts.controller_endpoints) {
        endpoints.push_back({one.name, one.host, one.port});
    }
    if (endpoints.empty()) endpoints.push_back({"CONTROLLER", "localhost", 9093});
    return endpoints;
}

Task<Status> LogDirectories::open_one(std::string path, storage::StorageSettings storage) {
    CO_TRY_STATUS(co_await make_parents(path));
    auto directory = co_await storage::LogDirectory::open(ports_, path, storage);
    if (!directory) {
        co_return fail(directory.error().code,
                       fmt::format("log directory {}: {}", path, directory.error().detail));
    }
    directories_.push_back(*std::move(directory));
    co_return Status();
}

Task<Status> LogDirectories::make_parents(std::string path) {
    const std::string parent = storage::parent_path(path);
    if (parent == "." || parent.empty() || parent == path) co_return Status();
    const auto there = co_await ports_.files.status(parent);
    if (there) co_return Status();
    CO_TRY_STATUS(co_await make_parents(parent));
    const Status made = co_await ports_.files.make_directory(parent);
    if (!made && made.error().code != ErrorCode::already_exists) {
        co_return fail(made.error().code,
                       fmt::format("cannot create directory {}: {}", parent, made.error().detail));
    }
    co_return co_await ports_.files.sync_directory(storage::parent_path(parent));
}

std::vector<std::string> LogDirectories::configured_paths(const Settings& settings) {
    return paths_of(settings);
}

bool LogDirectories::are_new() const {
    return std::ranges::none_of(
        directories_, [](const auto& directory) { return directory->meta().has_value(); });
}

Result<std::optional<std::string>> LogDirectories::wanted_cluster_id() const {
    constexpr size_t kMaxBytes = 1024;
    auto id = facts_.settings.find(setting::kClusterId);
    if (!id || id->empty()) return std::nullopt;
    // Kafka takes any text, not only the base64 of a UUID.
    if (id->size() <= kMaxBytes && printable(*id) == *id) return id;
    return fail(ErrorCode::invalid_config,
                fmt::format("cluster.id={} (CLUSTER_ID): must be printable text of at most {} "
                            "bytes; generate one with `ottla cluster new-id`",
                            in_quotes(*id), kMaxBytes));
}

Task<> LogDirectories::read_metadata_notes() {
    constexpr uint64_t kMaxBytes = 128;
    const auto& home = directories_.front()->meta();
    for (const auto& directory : directories_) {
        if (!directory->meta()) continue;
        const auto bytes = co_await storage::read_file(
            ports_.files, storage::join_path(directory->path(), kMetadataNoteFile), kMaxBytes);
        if (!bytes || !bytes->text().starts_with(kMetadataNoteVersion)) continue;
        const std::string_view line = bytes->text().substr(0, bytes->text().find('\n'));
        const std::optional<Uuid> id = parse_uuid(line.substr(kMetadataNoteVersion.size()));
        if (!id) continue;
        metadata_notes_[directory->path()] = *id;
        if (!home || home->directory_id != *id) former_metadata_ = *id;
    }
}

/// A note that is missing or old only makes the message of a refused start less helpful.
Task<> LogDirectories::note_metadata_directory() {
    for (const auto& directory : directories_) {
        const std::string path = storage::join_path(directory->path(), kMetadataNoteFile);
        const Uuid noted = metadata_notes_[directory->path()];
        storage::DirectorySync syncs(ports_.files, directory->served().sync_state);
        if (directory == directories_.front()) {
            if (!noted.is_zero()) (void)co_await storage::remove_file(ports_.files, path);
        } else if (noted != identity_.directory_id) {
            const std::string text =
                fmt::format("{}{}\n", kMetadataNoteVersion, to_string(identity_.directory_id));
            (void)co_await syncs.replace_file(path, Buffer::copy_of(text));
        }
    }
}

Task<Status> LogDirectories::format(raft::Beginning beginning,
                                    std::optional<std::string> cluster_id,
                                    std::vector<raft::VersionedRecord> first_records) {
    raft::FormatOptions options;
    options.beginning = beginning;
    options.has_static_voters = !facts_.settings.list(setting::kControllerQuorumVoters).empty();
    if (are_new()) options.cluster_id = std::move(cluster_id);
    options.metadata_dir = directories_.front()->path();
    co_await read_metadata_notes();
    if (!former_metadata_.is_zero() &&
        std::ranges::count(served(), former_metadata_, &storage::ServedDirectory::directory_id) ==
            0) {
        options.missing_metadata_dir = former_metadata_;
        options.is_metadata_lost =
            std::ranges::count(facts_.settings.list(setting::kOttlaLostDirectories),
                               to_string(former_metadata_)) != 0;
    }
    options.node = facts_.id;
    options.controller_endpoints = voter_endpoints(facts_);
    if (first_records.empty() ||
        !std::holds_alternative<protocol::FeatureLevelRecord>(first_records.front().record)) {
        for (const auto& level : metadata::levels_of_new_clusters())
            options.features.push_back({level, 0});
    }
    std::ranges::move(first_records, std::back_inserter(options.features));
    std::vector<storage::LogDirectory*> used = pointers();
    std::erase_if(used, [&options](const storage::LogDirectory* one) {
        return one->is_empty() && one->path() != options.metadata_dir;
    });
    auto formatting = raft::format_if_empty(ports_, std::move(used), std::move(options));
    auto formatted = co_await std::move(formatting);
    if (formatted) {
        const Status newest =
            co_await check_metadata_is_newest(ports_.files, formatted->metadata_log, paths());
        if (!newest) formatted = std::unexpected(newest.error());
    }
    if (!formatted) {
        co_await leave_as_found();
        co_return std::unexpected(formatted.error());
    }
    identity_ = *std::move(formatted);
    // One of several founders cannot know whether the cluster is new, or only its disk.
    founded_ = beginning == raft::Beginning::alone;
    co_return Status();
}

Task<Result<std::vector<std::string>>> LogDirectories::format_added(std::vector<Uuid> registered) {
    for (const storage::ServedDirectory& one : served()) std::erase(registered, one.directory_id);
    // Each directory that could not be opened accounts for one that is missing.
    if (registered.size() <= offline_.size()) registered.clear();
    std::vector<std::string> added;
    for (storage::LogDirectory* const directory : pointers()) {
        auto formatting = raft::format_added(ports_, {directory}, identity_, registered);
        const auto formatted = co_await std::move(formatting);
        if (formatted) added.insert(added.end(), formatted->begin(), formatted->end());
        if (!formatted) CO_TRY_STATUS(take_offline(*directory, formatted.error()));
    }
    std::vector<std::string> lines;
    const auto wanted = wanted_cluster_id().value_or(std::nullopt);
    if (wanted && *wanted != identity_.cluster_id) {
        lines.push_back(
            fmt::format("cluster.id={} (CLUSTER_ID) is ignored: the log directories are already "
                        "formatted for cluster {}",
                        *wanted, identity_.cluster_id));
    }
    if (identity_.formatted_now) {
        lines.push_back(fmt::format("log directory {} was empty: formatted it for {} {}",
                                    directories_.front()->path(),
                                    founded_ ? "a new cluster," : "cluster", identity_.cluster_id));
    }
    for (const std::string& path : added) {
        lines.push_back(
            fmt::format("log directory {} was empty: formatted it for node {} of cluster {}", path,
                        facts_.id.value(), identity_.cluster_id));
    }
    co_return lines;
}

std::vector<storage::LogDirectory*> LogDirectories::pointers() const {
    std::vector<storage::LogDirectory*> all;
    for (const auto& directory : directories_) all.push_back(directory.get());
    return all;
}

raft::LastWriter LogDirectories::last_writer() const {
    return directories_.front()->was_ours() ? raft::LastWriter::ours : raft::LastWriter::anybody;
}

std::optional<storage::MetadataEnd> LogDirectories::metadata_end() const {
    return directories_.front()->metadata_end();
}

std::vector<std::string> LogDirectories::paths() const {
    std::vector<std::string> all;
    for (const auto& directory : directories_) all.push_back(directory->path());
    return all;
}

std::vector<Uuid> LogDirectories::directory_ids() const {
    std::vector<Uuid> ids;
    for (const auto& directory : directories_) ids.push_back(directory->meta()->directory_id);
    return ids;
}

std::vector<storage::ServedDirectory> LogDirectories::served() const {
    std::vector<storage::ServedDirectory> served;
    for (const auto& directory : directories_) served.push_back(directory->served());
    served.insert(served.end(), offline_.begin(), offline_.end());
    return served;
}

std::vector<storage::FoundLog> LogDirectories::logs() const {
    std::vector<storage::FoundLog> logs;
    for (const auto& directory : directories_) {
        logs.insert(logs.end(), directory->logs().begin(), directory->logs().end());
    }
    return logs;
}

std::vector<storage::FoundLog> LogDirectories::absent_logs() const {
    std::vector<storage::FoundLog> logs;
    for (const auto& one : directories_)
        std::ranges::copy(one->absent_logs(), std::back_inserter(logs));
    return logs;
}

void LogDirectories::forget_absent_logs_except(const std::set<TopicPartition>& names) {
    for (const auto& one : directories_) one->forget_absent_logs_except(names);
}

std::vector<storage::FoundCopy> LogDirectories::copies() const {
    std::vector<storage::FoundCopy> copies;
    for (const auto& directory : directories_) {
        copies.insert(copies.end(), directory->copies().begin(), directory->copies().end());
    }
    return copies;
}

std::vector<storage::KeptLog> LogDirectories::kept_logs() const {
    std::vector<storage::KeptLog> logs;
    for (const auto& directory : directories_) {
        logs.insert(logs.end(), directory->kept_logs().begin(), directory->kept_logs().end());
    }
    return logs;
}

bool LogDirectories::was_any_clean() const {
    return std::ranges::any_of(directories_, [](const auto& one) { return one->was_clean(); });
}

BrokerEpoch LogDirectories::previous_broker_epoch() const {
    if (!offline_.empty()) return BrokerEpoch{-1};
    const BrokerEpoch first = directories_.front()->previous_broker_epoch();
    for (const auto& directory : directories_) {
        const bool same = directory->was_clean() && directory->previous_broker_epoch() == first;
        if (!same) return BrokerEpoch{-1};
    }
    return first;
}

Task<Status> LogDirectories::replay_and_serve(std::vector<Uuid> registered) {
    std::set<std::string> returned;
    for (storage::LogDirectory* const directory : pointers()) {
        if (!registered.empty() &&
            std::ranges::count(registered, directory->served().directory_id) == 0)
            returned.insert(directory->path());
        const Status replayed = co_await directory->replay();
        if (!replayed) CO_TRY_STATUS(take_offline(*directory, replayed.error()));
    }
    while (true) {
        const storage::LogDirectory* last_used = directories_.front().get();
        const Status resolved = co_await storage::resolve_interrupted_moves(
            ports_.files, pointers(), &last_used, returned);
        if (resolved) break;
        CO_TRY_STATUS(take_offline(*last_used, resolved.error()));
    }
    for (storage::LogDirectory* const directory : pointers()) {
        const Status serving = co_await directory->begin_serving();
        if (!serving) CO_TRY_STATUS(take_offline(*directory, serving.error()));
    }
    co_return Status();
}

Task<Status> LogDirectories::finish_recovery(size_t index) {
    co_return co_await directories_[index]->finish_recovery();
}

std::vector<std::string> LogDirectories::damage() const {
    std::vector<std::string> lines;
    for (const auto& directory : directories_) {
        for (const storage::Damage& one : directory->damage()) lines.push_back(one.what);
    }
    return lines;
}

std::vector<std::string> LogDirectories::take_warnings() {
    std::vector<std::string> lines;
    for (const auto& one : directories_)
        std::ranges::move(one->take_warnings(), std::back_inserter(lines));
    return lines;
}

Task<Status> LogDirectories::close(std::vector<std::vector<storage::LogCheckpoint>> checkpoints,
                                   BrokerEpoch broker_epoch,
                                   std::optional<storage::MetadataEnd> metadata) {
    for (size_t i = 0; i < directories_.size(); ++i) {
        const auto copy = storage::find_copy_without_log(*directories_[i], pointers());
        if (copy && !offline_.empty()) {
            directories_[i]->warn(fmt::format(
                "{} is not closed cleanly, because an offline directory may have the log of {}",
                directories_[i]->path(), *copy));
            continue;
        }
        const auto held = i == 0 ? metadata : std::nullopt;
        CO_TRY_STATUS(
            co_await directories_[i]->close(std::move(checkpoints[i]), broker_epoch, held));
    }
    co_return Status();
}

}  // namespace ottla::node
