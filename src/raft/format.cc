// SPDX-License-Identifier: Apache-2.0
#include "raft/format.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/uuid.h"
#include "raft/metadata_folder.h"
#include "storage/directory/restoring_file.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::raft {
namespace {

using storage::LogDirectory;

constexpr std::string_view kBootstrapFile = "bootstrap.checkpoint";
constexpr std::string_view kMetadataFolder = "__cluster_metadata-0";
constexpr std::string_view kStateFileName = "quorum-state";
constexpr uint64_t kLargestBootstrap = 1024ULL * 1024;

std::unexpected<Error> format_error(std::string why) {
    return fail(ErrorCode::invalid_argument, std::move(why));
}

Uuid random_uuid(Runtime& runtime) {
    const uint64_t high = runtime.random();
    const uint64_t low = runtime.random();
    return make_uuid(high, low);
}

/// The cluster that the formatted directories and the settings agree on; empty if nothing says one.
Result<std::string> agreed_cluster(const std::vector<LogDirectory*>& directories,
                                   const FormatOptions& options) {
    std::string cluster = options.cluster_id.value_or("");
    std::string source = "cluster.id";
    for (const LogDirectory* directory : directories) {
        const auto& meta = directory->meta();
        if (!meta) continue;
        if (meta->node_id != options.node) {
            return format_error(
                fmt::format("{} belongs to node {} (meta.properties), but node.id is {}",
                            directory->path(), meta->node_id.value(), options.node.value()));
        }
        if (!cluster.empty() && cluster != meta->cluster_id) {
            return fail(ErrorCode::inconsistent_cluster_id,
                        fmt::format("{} belongs to cluster {}, but {} specifies {}",
                                    directory->path(), meta->cluster_id, source, cluster));
        }
        cluster = meta->cluster_id;
        source = directory->path();
    }
    return cluster;
}

/// Whose the logs are is only known from this file.
std::unexpected<Error> refuse_nameless(const LogDirectory& directory) {
    return format_error(fmt::format(
        "{0} contains logs but no meta.properties, so their cluster is unknown; restore the file "
        "(version=1, with the original cluster.id, node.id and directory.id), or use another "
        "directory in log.dirs",
        directory.path()));
}

/// Each founder would make up its own.
std::unexpected<Error> refuse_without_id(const FormatOptions& options) {
    return format_error(fmt::format(
        "{} is not formatted, and controller.quorum.voters lists several controllers: to create a "
        "new cluster, set the same cluster.id (CLUSTER_ID) on each; generate one with "
        "`ottla cluster new-id`",
        options.metadata_dir));
}

Task<Result<bool>> holds_logs(FileSystem& files, std::string path) {
    CO_TRY(const auto entries, co_await files.list(path));
    for (const DirectoryEntry& entry : entries) {
        if (!entry.is_directory || entry.name == kMetadataFolder) continue;
        if (storage::parse_log_directory(entry.name)) co_return true;
    }
    co_return false;
}

/// Was the format of this metadata directory finished?
Task<Result<bool>> holds_metadata(FileSystem& files, std::string folder) {
    const auto entries = co_await files.list(folder);
    if (!entries && entries.error().code == ErrorCode::not_found) co_return false;
    if (!entries) co_return std::unexpected(entries.error());
    for (const DirectoryEntry& entry : *entries) {
        const bool known = parse_snapshot_file(entry.name) || entry.name == kStateFileName ||
                           storage::parse_offset_file(entry.name, storage::kLogSuffix);
        if (known || is_staged_replacement(entry)) co_return true;
    }
    co_return false;
}

Task<Status> write_bootstrap(Ports ports,
                             std::string directory,
                             std::vector<VersionedRecord> records) {
    SnapshotWriting bootstrap;
    bootstrap.now = ports.runtime.wall_time();
    bootstrap.records = std::move(records);
    co_return co_await storage::replace_file(
        ports.files, storage::join_path(directory, kBootstrapFile), encode_snapshot(bootstrap));
}

Task<Status> create_metadata_folder(Ports ports,
                                    std::string directory,
                                    Uuid id,
                                    FormatOptions options) {
    const std::string folder = storage::join_path(directory, kMetadataFolder);
    const Status made = co_await ports.files.make_directory(folder);
    if (!made && made.error().code != ErrorCode::already_exists) co_return made;
    CO_TRY_STATUS(co_await ports.files.sync_directory(directory));
    if (options.beginning != Beginning::alone) co_return Status();

    SnapshotWriting first;
    first.now = ports.runtime.wall_time();
    first.last_contained_timestamp = first.now;
    first.kraft_version = kMaxKraftVersion;
    Voter self;
    self.key = {options.node, id};
    self.endpoints = options.controller_endpoints;
    first.voters = VoterSet{{self}};
    co_return co_await storage::replace_file(
        ports.files, storage::join_path(folder, snapshot_file_name(first.id)),
        encode_snapshot(first));
}

Task<Result<std::vector<protocol::MetadataRecord>>> read_bootstrap(FileSystem& files,
                                                                   std::string directory) {
    const std::string path = storage::join_path(directory, kBootstrapFile);
    const auto bytes = co_await storage::read_file(files, path, kLargestBootstrap);
    std::vector<protocol::MetadataRecord> records;
    if (!bytes && bytes.error().code == ErrorCode::not_found) co_return records;
    if (!bytes) co_return std::unexpected(bytes.error());
    auto parsed = parse_snapshot(*bytes);
    if (!parsed) co_return fail(ErrorCode::corrupt, path + ": " + parsed.error().detail);
    co_return std::move(parsed->records);
}

/// meta.properties, and before it the name of the directory itself.
Task<Status> claim(Ports ports, LogDirectory& directory, std::string cluster_id, BrokerId node) {
    const std::string parent = storage::parent_path(directory.path());
    CO_TRY_STATUS(co_await ports.files.sync_directory(parent));
    storage::MetaProperties meta;
    meta.cluster_id = std::move(cluster_id);
    meta.node_id = node;
    meta.directory_id = random_uuid(ports.runtime);
    co_return co_await directory.format(meta);
}

/// Did a broker ever serve this directory? A format that a crash cut off leaves none of these.
Task<Result<bool>> was_served(FileSystem& files, std::string path) {
    CO_TRY(const auto entries, co_await files.list(path));
    for (const DirectoryEntry& entry : entries) {
        const std::string_view name = entry.name;
        if (name == storage::kCleanShutdownFile || name == storage::kGuardFolder ||
            name == storage::kHiddenGuardFolder)
            co_return true;
        if (name.ends_with("-offset-checkpoint")) co_return true;
    }
    co_return false;
}

/// Who founds or joins a cluster with others has a metadata log without anything in it until they have met.
Task<Result<bool>> awaits_others(FileSystem& files, std::string home, Beginning beginning) {
    if (beginning == Beginning::alone) co_return false;
    CO_TRY(const auto entries, co_await files.list(home));
    co_return std::ranges::find(entries, kMetadataFolder, &DirectoryEntry::name) != entries.end();
}

bool fetches_metadata_again(const FormatOptions& options) {
    return options.is_metadata_lost && options.beginning != Beginning::alone;
}

/// The operator's choices, if it is known where the metadata log was.
std::unexpected<Error> refuse_without_metadata(const std::string& why,
                                               const FormatOptions& options) {
    if (options.missing_metadata_dir.is_zero()) return format_error(why);
    const std::string id = to_string(options.missing_metadata_dir);
    return format_error(fmt::format(
        "{}. The metadata log was in the log directory with directory.id={}, which is missing. If "
        "you have taken that out of use, copy its {} into the first of the remaining directories. "
        "If it is permanently lost, {}",
        why, id, kMetadataFolder,
        options.beginning == Beginning::alone
            ? "list the other controllers in controller.quorum.bootstrap.servers, or without any "
              "see \"Replace a disk or a machine\" in docs/RECOVERY.md"
            : fmt::format("start with --override ottla.lost.directories={} to fetch the metadata "
                          "from the controllers, and to recreate the replicas of that directory",
                          id)));
}

/// The metadata directory is formatted: is its log there, or may it be begun?
Task<Result<bool>> must_write_checkpoints(Ports ports,
                                          std::vector<LogDirectory*> directories,
                                          FormatOptions options) {
    const std::string& home = options.metadata_dir;
    const std::string metadata_log = storage::join_path(home, kMetadataFolder);
    CO_TRY(const bool complete, co_await holds_metadata(ports.files, metadata_log));
    if (complete) co_return false;
    for (const LogDirectory* directory : directories) {
        const std::string folder = storage::join_path(directory->path(), kMetadataFolder);
        CO_TRY(const bool there, co_await holds_metadata(ports.files, folder));
        if (!there) continue;
        co_return format_error(
            fmt::format("the metadata log is not in {} but in {}: list that directory first in "
                        "log.dirs, or set metadata.log.dir to it",
                        home, directory->path()));
    }
    if (fetches_metadata_again(options)) co_return true;
    for (const LogDirectory* directory : directories) {
        CO_TRY(const bool data, co_await holds_logs(ports.files, directory->path()));
        if (!data) continue;
        co_return refuse_without_metadata(
            fmt::format("{} contains no metadata log, but {} contains topics: restore the metadata "
                        "log, or those topics would be lost. `ottla quorum recover` takes it from "
                        "another node, and on a single node sets the topics aside",
                        metadata_log, directory->path()),
            options);
    }
    CO_TRY(const bool awaits, co_await awaits_others(ports.files, home, options.beginning));
    if (awaits) co_return false;
    CO_TRY(const bool served, co_await was_served(ports.files, home));
    if (!served) co_return true;
    co_return refuse_without_metadata(
        fmt::format("{} belongs to a node whose metadata log is in another log directory: check "
                    "that all directories are mounted and listed in log.dirs",
                    home),
        options);
}

}  // namespace

Task<Result<NodeIdentity>> format_if_empty(Ports ports,
                                           std::vector<LogDirectory*> directories,
                                           FormatOptions options) {
    const auto metadata = std::ranges::find(directories, options.metadata_dir, &LogDirectory::path);
    if (metadata == directories.end()) {
        co_return format_error(fmt::format(
            "metadata.log.dir {} is not among the open log directories", options.metadata_dir));
    }
    LogDirectory& home = **metadata;
    for (const LogDirectory* directory : directories) {
        if (directory->meta()) continue;
        const auto entries = co_await ports.files.list(directory->path());
        if (entries && std::ranges::count(*entries, storage::kRestoringFile, &DirectoryEntry::name) > 0)
            co_return format_error(fmt::format(
                "`ottla restore` was interrupted in {}: run it again, with the same options",
                directory->path()));
    }
    CO_TRY(const std::string cluster, agreed_cluster(directories, options));
    if (cluster.empty() && options.beginning != Beginning::alone) {
        co_return refuse_without_id(options);
    }
    options.cluster_id = cluster.empty() ? to_string(random_uuid(ports.runtime)) : cluster;
    NodeIdentity identity;
    identity.node = options.node;
    for (const LogDirectory* directory : directories) {
        if (!directory->meta() && !directory->is_empty()) co_return refuse_nameless(*directory);
    }
    const bool any = std::ranges::any_of(
        directories, [](const LogDirectory* one) { return one->meta().has_value(); });
    if (!any || (!home.meta() && fetches_metadata_again(options))) {
        CO_TRY_STATUS(co_await claim(ports, home, *options.cluster_id, options.node));
    } else if (!home.meta()) {
        co_return refuse_without_metadata(
            fmt::format("{} should contain the metadata log but is empty, while other log "
                        "directories are in use: check that its disk is mounted, restore it, or "
                        "correct metadata.log.dir",
                        home.path()),
            options);
    }
    identity.metadata_log = storage::join_path(home.path(), kMetadataFolder);
    CO_TRY(identity.bootstrap, co_await read_bootstrap(ports.files, home.path()));
    const bool has_bootstrap = !identity.bootstrap.empty();
    if (has_bootstrap && options.has_static_voters && options.beginning == Beginning::alone)
        options.beginning = Beginning::with_others;
    CO_TRY(const bool is_incomplete, co_await must_write_checkpoints(ports, directories, options));
    identity.formatted_now = is_incomplete && !has_bootstrap;
    if (identity.formatted_now) {
        CO_TRY_STATUS(co_await write_bootstrap(ports, home.path(), options.features));
        CO_TRY(identity.bootstrap, co_await read_bootstrap(ports.files, home.path()));
    }
    if (is_incomplete) {
        CO_TRY_STATUS(
            co_await create_metadata_folder(ports, home.path(), home.meta()->directory_id, options));
    } else {
        // A killed process may have renamed a snapshot or quorum-state without syncing the folder.
        CO_TRY_STATUS(co_await ports.files.sync_directory(identity.metadata_log));
    }
    identity.cluster_id = *options.cluster_id;
    identity.directory_id = home.meta()->directory_id;
    co_return identity;
}

Task<Result<std::vector<std::string>>> format_added(Ports ports,
                                                    std::vector<LogDirectory*> directories,
                                                    NodeIdentity identity,
                                                    std::vector<Uuid> registered) {
    for (const LogDirectory* directory : directories) {
        if (directory->meta()) std::erase(registered, directory->meta()->directory_id);
    }
    std::vector<std::string> added;
    for (LogDirectory* directory : directories) {
        if (directory->meta()) continue;
        if (!registered.empty()) {
            co_return format_error(
                fmt::format("{} is empty, and a log directory that node {} had (directory.id={}) "
                            "is missing: check that its disk is mounted and its path in log.dirs "
                            "is correct. If it is permanently lost, start with --override "
                            "ottla.lost.directories={} to recreate its replicas empty",
                            directory->path(), identity.node.value(), to_string(registered.front()),
                            to_string(registered.front())));
        }
        CO_TRY_STATUS(co_await claim(ports, *directory, identity.cluster_id, identity.node));
        added.push_back(directory->path());
    }
    co_return added;
}

}  // namespace ottla::raft
