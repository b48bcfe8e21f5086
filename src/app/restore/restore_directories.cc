// SPDX-License-Identifier: Apache-2.0
#include "app/restore/restore_directories.h"

#include <algorithm>
#include <map>
#include <span>
#include <tuple>
#include <utility>

#include "base/java_text.h"
#include "config/descriptors.h"
#include "controller/decision_batches.h"
#include "metadata/name_case.h"
#include "node/directories/incarnation_files.h"
#include "node/directories/log_directories.h"
#include "ottla/fan_out.h"
#include "raft/metadata_folder.h"
#include "raft/quorum_state.h"
#include "remote/backup/saved_metadata.h"
#include "storage/directory/case_probe.h"
#include "storage/directory/meta_properties.h"
#include "storage/directory/restoring_file.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::app::restore {

namespace {

using storage::kRestoringFile;
constexpr size_t kParallelLogs = 8;
constexpr raft::SnapshotId kRestoredSnapshot{Offset{1}, LeaderEpoch{1}};
/// The first leader of a rehearsal with several voters has a higher epoch.
constexpr int32_t kMaxRightsEpoch = 1'000'000;

/// The store is in use, so each voter of a rehearsal may find other rights. They are therefore not in the
/// common snapshot, but follow it like the uncommitted records of an earlier leader, whose epoch stands for
/// their point. The voters then all take those of the leader that they elect.
Task<Status> write_rights(FileSystem& files, std::string folder, const RestorePlan& plan) {
    if (plan.rights.records.empty()) co_return Status();
    std::vector<protocol::MetadataRecord> records = plan.rights.records;
    std::ranges::move(first_user_records(plan), std::back_inserter(records));
    const auto point = static_cast<int32_t>(plan.rights.serial % (kMaxRightsEpoch - 2));
    const controller::DecisionOptions options{.base = kRestoredSnapshot.end,
                                              .epoch = LeaderEpoch{2 + point},
                                              .timestamp = plan.time,
                                              .metadata_version = plan.image.metadata_version()};
    CO_TRY(const std::vector<Buffer> batches, controller::encode_decision(records, options));
    Chain segment;
    for (const Buffer& batch : batches) segment.append(batch);
    const std::string name = storage::offset_file_name(options.base, storage::kLogSuffix);
    co_return co_await storage::write_file(files, storage::join_path(folder, name),
                                           segment.flatten());
}

}  // namespace

DirectoryRestorer::DirectoryRestorer(FileSystem& files,
                                     const broker::NodeFacts& node,
                                     raft::Beginning beginning,
                                     std::vector<std::string> paths)
    : files_(files),
      node_(node),
      beginning_(beginning),
      first_data_(paths.size() > broker::log_directory_count(node.settings) ? 1 : 0) {
    for (std::string& path : paths) directories_.push_back({std::move(path)});
}

Task<Status> DirectoryRestorer::check_unused() {
    for (const Directory& directory : directories_) {
        CO_TRY(const auto entries, co_await files_.list(directory.path));
        const auto has = [&entries](std::string_view name) {
            return std::ranges::count(entries, name, &DirectoryEntry::name) != 0;
        };
        // Beside a meta.properties, the marker is a leftover, and the logs are not its own.
        const bool is_interrupted = has(kRestoringFile) && !has(storage::kMetaPropertiesFile);
        if (!is_interrupted && std::ranges::any_of(entries, storage::tells_of_logs))
            co_return fail(
                ErrorCode::already_exists,
                directory.path + " contains logs; a restore needs empty log directories");
    }
    co_return Status();
}

Task<Status> DirectoryRestorer::write(RestoreContext& context, RestorePlan& plan) {
    std::vector<std::pair<RestoredPartition*, Directory*>> own;
    for (RestoredPartition& partition : plan.partitions) {
        if (std::ranges::count(partition.replicas, node_.id.value()) != 0)
            own.emplace_back(&partition, &place(partition));
    }
    std::map<std::tuple<std::string, std::string, PartitionIndex>, std::string> folders;
    for (const auto& [partition, directory] : own) {
        const std::string& topic = partition->name.topic;
        const auto [first, is_new] = folders.try_emplace(
            {directory->path, ascii_lower(topic), partition->name.index}, topic);
        if (is_new) continue;
        const bool collides = co_await storage::ignores_case(files_, directory->path);
        if (collides)
            co_return std::unexpected(metadata::case_collision(topic, first->second, node_.id));
    }
    std::vector<std::string> paths;
    for (size_t i = 0; i < directories_.size(); ++i) {
        directories_[i].id = plan.directory_id(
            node_.id.value(), i < first_data_ ? directories_.size() : i - first_data_);
        storage::DirectorySync syncs(files_);
        CO_TRY(const storage::SetAsideWarning warning,
               co_await storage::discard_stale_state(syncs, directories_[i].path,
                                                     storage::StaleState::everything,
                                                     context.store().runtime().wall_time()));
        if (warning) context.warn(*warning);
        CO_TRY_STATUS(co_await prepare(directories_[i], plan));
        paths.push_back(directories_[i].path);
    }
    context.begin_phase("writing this node's replicas", own.size());
    LogRestorer logs(context, plan);
    auto write_one = [&](size_t i) { return write_log(logs, *own[i].first, *own[i].second); };
    CO_TRY_STATUS(
        co_await fan_out(context.store().runtime(), own.size(), kParallelLogs, write_one));
    CO_TRY_STATUS(co_await write_quorum(plan));
    // The broker continues its placeholder's registration, and so stays in the ISRs.
    node::IncarnationFiles incarnation(files_, node_.id);
    co_await incarnation.open(paths);
    co_await incarnation.begin(plan.id, BrokerEpoch{-1}, true);
    for (const Directory& directory : directories_) {
        CO_TRY_STATUS(co_await write_text(directory.path, storage::kLogStartFile,
                                          storage::to_text(directory.starts)));
        CO_TRY_STATUS(co_await write_text(directory.path, storage::kHighWatermarkFile,
                                          storage::to_text(directory.ends)));
        CO_TRY_STATUS(co_await files_.sync_all(directory.path));
    }
    co_return Status();
}

Task<Status> DirectoryRestorer::commit() {
    for (auto at = directories_.rbegin(); at != directories_.rend(); ++at) {
        CO_TRY_STATUS(
            co_await files_.rename(storage::join_path(at->path, kRestoringFile),
                                   storage::join_path(at->path, storage::kMetaPropertiesFile)));
        CO_TRY_STATUS(co_await files_.sync_directory(at->path));
    }
    co_return Status();
}

Task<Status> DirectoryRestorer::prepare(const Directory& directory, const RestorePlan& plan) {
    constexpr uint64_t kMaxMetaBytes = 4096;
    const std::string meta =
        storage::to_text(storage::MetaProperties{plan.cluster_id, node_.id, directory.id});
    // The directory's id is a hash of the plan.
    const auto earlier = co_await storage::read_file(
        files_, storage::join_path(directory.path, kRestoringFile), kMaxMetaBytes);
    const bool is_same_plan = earlier && earlier->text() == meta;
    CO_TRY(const auto entries, co_await files_.list(directory.path));
    for (const DirectoryEntry& entry : entries) {
        if (entry.is_directory && storage::tells_of_logs(entry) &&
            !(is_same_plan && directory.resumable.contains(entry.name)))
            CO_TRY_STATUS(co_await storage::remove_log_directory(
                files_, storage::join_path(directory.path, entry.name)));
    }
    // Only now, so that no log of another plan is taken for one of this.
    CO_TRY_STATUS(co_await files_.sync_directory(directory.path));
    co_return co_await write_text(directory.path, kRestoringFile, meta);
}

DirectoryRestorer::Directory& DirectoryRestorer::place(const RestoredPartition& partition) {
    // An empty log will grow, so it counts too.
    constexpr uint64_t kBaseLoad = 1U << 30U;
    Directory& directory = *std::ranges::min_element(std::span(directories_).subspan(first_data_),
                                                     {}, &Directory::load);
    directory.load += kBaseLoad + partition.head.content_bytes();
    for (const remote::Extent& extent : partition.records) directory.load += extent.size;
    if (partition.head.tail)
        directory.resumable.insert(
            storage::log_directory_name({partition.name.topic, partition.name.index}));
    return directory;
}

Task<Status> DirectoryRestorer::write_log(LogRestorer& logs,
                                          RestoredPartition& partition,
                                          Directory& directory) {
    const TopicPartition name{partition.name.topic, partition.name.index};
    CO_TRY(
        directory.ends[name],
        co_await logs.write(partition, files_,
                            storage::join_path(directory.path, storage::log_directory_name(name))));
    directory.starts[name] = partition.head.log_start;
    co_return Status();
}

/// The first voters get the snapshot. Every other node fetches it from them, with the list of voters.
Task<Status> DirectoryRestorer::write_quorum(const RestorePlan& plan) {
    const std::string folder =
        storage::join_path(directories_.front().path, std::string(storage::kMetadataTopic) + "-0");
    CO_TRY_STATUS(co_await files_.make_directory(folder));
    raft::QuorumState state;
    raft::SnapshotWriting snapshot;
    if (beginning_ == raft::Beginning::alone) {
        snapshot.kraft_version = raft::kMaxKraftVersion;
        raft::Voter& voter = snapshot.voters.emplace().voters.emplace_back();
        voter.key = {node_.id, directories_.front().id};
        voter.endpoints = node::LogDirectories::voter_endpoints(node_);
    }
    // Keeps out the nodes of the old cluster, and those that were restored by another plan (raft/founding.h).
    state.founded_at = WallTime{plan.time.value() + (plan.id.bytes[2] * 256) + plan.id.bytes[3]};
    if (beginning_ != raft::Beginning::joins) {
        const bool elects_rights =
            beginning_ == raft::Beginning::with_others && remote::is_rehearsal(plan.image);
        if (elects_rights) CO_TRY_STATUS(co_await write_rights(files_, folder, plan));
        state.epoch = elects_rights ? LeaderEpoch{kMaxRightsEpoch} : kRestoredSnapshot.epoch;
        snapshot.id = kRestoredSnapshot;
        snapshot.now = snapshot.last_contained_timestamp = plan.time;
        for (protocol::MetadataRecord& record :
             snapshot_records(plan, elects_rights ? plan.rights.point : plan.image)) {
            const int16_t version = metadata::record_version(record, plan.image.metadata_version());
            snapshot.records.push_back({std::move(record), version});
        }
        CO_TRY_STATUS(co_await storage::write_file(
            files_, storage::join_path(folder, raft::snapshot_file_name(snapshot.id)),
            raft::encode_snapshot(snapshot)));
    }
    CO_TRY_STATUS(co_await write_text(folder, raft::kRestoredMarker, ""));
    const std::string json =
        raft::to_json(state, snapshot.kraft_version.value_or(0), raft::VoterSet());
    co_return co_await write_text(folder, "quorum-state", json);
}

Task<Status> DirectoryRestorer::write_text(std::string folder,
                                           std::string_view name,
                                           std::string text) {
    co_return co_await storage::replace_file(files_, storage::join_path(folder, name),
                                             Buffer::copy_of(text));
}

}  // namespace ottla::app::restore
