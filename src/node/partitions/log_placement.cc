// SPDX-License-Identifier: Apache-2.0
#include "node/partitions/log_placement.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "base/java_text.h"
#include "base/settings/logs.h"
#include "base/uuid.h"
#include "config/cordoned.h"
#include "metadata/directory_ids.h"
#include "metadata/name_case.h"
#include "node/partitions/lost_replicas.h"

namespace ottla::node {

void LogPlacement::add_directories(std::vector<storage::ServedDirectory> directories) {
    CHECK(hosted_.empty(), "the directories are known before a replica is placed");
    for (storage::ServedDirectory& directory : directories) {
        logs_in_directory_.emplace(directory.path, 0);
        (directory.failure ? failed_ : directories_).push_back(std::move(directory));
    }
}

bool LogPlacement::has_failed_at_startup(const std::string& path) const {
    return std::ranges::count(failed_, path, &storage::ServedDirectory::path) != 0;
}

bool LogPlacement::is_missing(const Uuid& directory) const {
    return !metadata::is_reserved_directory(directory) &&
           std::ranges::count(directories_, directory, &storage::ServedDirectory::directory_id) ==
               0 &&
           failed_directory(directory) == nullptr;
}

void LogPlacement::host(const broker::PartitionKey& key, const std::string& path) {
    const bool is_new = hosted_.emplace(key, path).second;
    CHECK(is_new, "a replica is in one directory");
    ++logs_in_directory_[path];
}

void LogPlacement::count_removal(const std::string& path) {
    size_t& count = logs_in_directory_[path];
    CHECK(count > 0, "a hosted replica is counted in its directory");
    --count;
}

TopicPartition LogPlacement::folder_of(TopicPartition name) const {
    if (!ignoring_case_.empty()) name.topic = ascii_lower(name.topic);
    return name;
}

metadata::TopicPtr LogPlacement::find_case_variant(const metadata::MetadataImage& image,
                                                   const TopicPartition& name,
                                                   const PartitionInventory& inventory) const {
    if (ignoring_case_.empty()) return nullptr;
    // Its directory does not matter, because it may be moving.
    for (const metadata::TopicPtr& variant : metadata::case_variants(image, name.topic)) {
        const broker::PartitionKey key{variant->id, name.partition};
        if ((hosted_.contains(key) && !without_folder_.contains(key)) ||
            inventory.has_log({variant->name, name.partition}))
            return variant;
    }
    return nullptr;
}

Task<> LogPlacement::find_full_disks(int64_t reserve_bytes) {
    if (directories_.size() < 2) co_return;
    std::vector<std::string> paths;
    paths.reserve(directories_.size());
    for (const storage::ServedDirectory& directory : directories_) paths.push_back(directory.path);
    co_await full_disks_.measure(std::move(paths), reserve_bytes);
}

std::string LogPlacement::place(const metadata::MetadataImage& image,
                                const metadata::Partition& partition,
                                const FileWork& work,
                                const PartitionInventory& inventory,
                                RoleChange& role) {
    const metadata::TopicPtr variant =
        work.found ? nullptr : find_case_variant(image, work.name, inventory);
    std::string path =
        work.found ? work.found->log_dir : choose_directory(image, partition, variant != nullptr);
    const auto former = former_.extract(work.key);
    if (!former.empty() && !work.found) path = former.mapped();
    host(work.key, path);
    if (variant && ignoring_case_.contains(path)) {
        without_folder_.insert(work.key);
        role.is_offline = role.must_report_offline = true;
        log_.write(LogLevel::error,
                   fmt::format("{0}-{1} is offline on this broker: {2} is on a file system that "
                               "ignores case, so it would share the folder of {3}-{1}. Reassign or "
                               "delete topic {0}",
                               work.name.topic, work.name.partition.value(), path, variant->name));
    }
    return path;
}

// An empty log in its place could become the leader, and so could one that a move has left behind.
bool LogPlacement::place_offline(const metadata::Partition& partition,
                                 const FileWork& work,
                                 const PartitionInventory& inventory,
                                 RoleChange& role) {
    if (failed_.empty()) return false;
    const Uuid assigned = partition.directory_of(config_.id);
    const storage::ServedDirectory* directory = failed_directory(assigned);
    if (directory == nullptr) {
        // The metadata names the target of a move before the log is there.
        const bool is_moving = inventory.has_copy(work.name);
        if (work.found || (!is_moving && !metadata::is_reserved_directory(assigned))) return false;
        directory = &failed_.front();
        role.must_report_offline = true;
    }
    role.is_offline = true;
    host(work.key, directory->path);
    return true;
}

std::optional<std::string> LogPlacement::remove(const broker::PartitionKey& key) {
    auto removed = hosted_.extract(key);
    if (removed.empty()) return std::nullopt;
    count_removal(removed.mapped());
    without_folder_.erase(key);
    if (directories_.size() + failed_.size() > 1) former_.insert_or_assign(key, removed.mapped());
    return std::move(removed.mapped());
}

const storage::ServedDirectory* LogPlacement::failed_directory(const Uuid& id) const {
    constexpr auto kId = &storage::ServedDirectory::directory_id;
    if (metadata::is_reserved_directory(id) || std::ranges::count(directories_, id, kId) != 0) {
        return nullptr;
    }
    auto found = std::ranges::find(failed_, id, kId);
    if (found == failed_.end()) found = std::ranges::find(failed_, Uuid{}, kId);
    if (found == failed_.end()) return nullptr;
    const std::vector<std::string> given_up = config_.settings.list(setting::kOttlaLostDirectories);
    return std::ranges::count(given_up, to_string(id)) == 0 ? &*found : nullptr;
}

Result<std::string> LogPlacement::check_lost_logs(const metadata::MetadataImage& image,
                                                  const PartitionInventory& inventory,
                                                  bool may_rebuild) const {
    const std::vector<std::string> given_up = config_.settings.list(setting::kOttlaLostDirectories);
    std::map<Uuid, std::vector<TopicPartition>> lost;
    for (const auto& [name, topic] : image.topics) {
        for (const auto& [index, partition] : topic->partitions) {
            const Uuid directory = partition->directory_of(config_.id);
            if (is_missing(directory) && !inventory.has_log({name, index}))
                lost[directory].push_back({name, index});
        }
    }
    std::vector<std::string> rebuilt;
    for (const auto& [directory, logs] : lost) {
        const std::string id = to_string(directory);
        const bool is_given_up = std::ranges::find(given_up, id) != given_up.end();
        const bool rebuilds =
            may_rebuild || config_.settings.flag(setting::kOttlaRebuildLostDirectories);
        TRY_STATUS(check_not_left_out(image, config_.id, logs, is_given_up || rebuilds));
        if (is_given_up) continue;
        if (rebuilds) {
            TRY(std::string blocker, rebuild_blocker(image, config_.id, directory, logs));
            if (!blocker.empty()) return blocker;
            rebuilt.push_back(
                fmt::format("the log directory with directory.id={} is missing: copying its {} "
                            "replica(s) from their leaders (ottla.rebuild.lost.directories=true)",
                            id, logs.size()));
            continue;
        }
        return fail(
            ErrorCode::invalid_argument,
            fmt::format(
                "the log directory with directory.id={0} is missing; it holds {1} of this node's "
                "replicas (first: {2}-{3}). Mount its disk and list it in log.dirs. If it is "
                "permanently lost, start with --override ottla.lost.directories={0} to recreate "
                "those replicas; they are copied from their leaders, and stay empty if there is no "
                "other replica",
                id, logs.size(), logs.front().topic, logs.front().partition.value()));
    }
    for (const std::string& line : rebuilt) log_.write(LogLevel::warning, line);
    return std::string();
}

/// The directory that the metadata names, else the one with the fewest logs. Full, cordoned and failed ones come last.
std::string LogPlacement::choose_directory(const metadata::MetadataImage& image,
                                           const metadata::Partition& partition,
                                           bool needs_case) {
    const Uuid wanted = partition.directory_of(config_.id);
    const metadata::Broker* self = image.broker(config_.id);
    const auto burden = [&](const storage::ServedDirectory& directory) {
        const bool cordoned = self != nullptr && self->is_cordoned(directory.directory_id);
        const bool has_failed =
            avoided_.contains(directory.directory_id) ||
            (self != nullptr && std::ranges::count(self->log_dirs, directory.directory_id) == 0);
        return std::tuple{has_failed,
                          broker::is_only_for_metadata(config_.settings, directory.path),
                          needs_case && ignoring_case_.contains(directory.path),
                          cordoned,
                          full_disks_.contains(directory.path),
                          logs_in_directory_[directory.path]};
    };
    const storage::ServedDirectory* chosen = nullptr;
    for (const storage::ServedDirectory& directory : directories_) {
        if (!wanted.is_zero() && directory.directory_id == wanted) return directory.path;
        if (chosen == nullptr || burden(directory) < burden(*chosen)) chosen = &directory;
    }
    CHECK(chosen != nullptr, "a broker serves at least one directory");
    return chosen->path;
}

/// With a single directory the controller knows without being told (KIP-858), unless it believes in one that is gone:
/// a replica there may not lead.
void LogPlacement::note_misplaced(const metadata::Partition& partition, const FileWork& work) {
    const Uuid known = partition.directory_of(config_.id);
    const bool is_implied =
        directories_.size() + failed_.size() < 2 && metadata::is_reserved_directory(known);
    if (is_implied && known != metadata::kUnassignedDirectory) return;
    const auto at = std::ranges::find(directories_, work.log_dir, &storage::ServedDirectory::path);
    if (at->directory_id == known) return;
    misplaced_.push_back({work.key, work.log_dir});
}

/// A leader raises the partition epoch by giving up its directory assignment (features/followers/isr_proposer.cc).
void LogPlacement::note_unassigned(const metadata::MetadataImage& previous,
                                   const metadata::Partition& partition,
                                   const broker::PartitionKey& key) {
    if (partition.directory_of(config_.id) != metadata::kUnassignedDirectory) return;
    const metadata::Partition* const before = partition_in(previous, key);
    if (before == nullptr || before->partition_epoch == partition.partition_epoch) return;
    if (before->directory_of(config_.id) == metadata::kUnassignedDirectory) return;
    misplaced_.push_back({key, hosted_.at(key)});
}

bool LogPlacement::is_unplaced(const metadata::MetadataImage& image,
                               const broker::PartitionKey& key) const {
    const metadata::Partition* const partition = partition_in(image, key);
    if (partition == nullptr || !hosted_.contains(key)) return false;
    const Uuid known = partition->directory_of(config_.id);
    return known != metadata::kLostDirectory &&
           std::ranges::count(directories_, known, &storage::ServedDirectory::directory_id) == 0;
}

void LogPlacement::moved(const broker::AssignedLog& log) {
    const auto here = hosted_.find(log.key);
    if (here == hosted_.end()) return;
    count_removal(here->second);
    ++logs_in_directory_[log.log_dir];
    here->second = log.log_dir;
}

}  // namespace ottla::node
