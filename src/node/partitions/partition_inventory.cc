// SPDX-License-Identifier: Apache-2.0
// The logs that a start finds on the disks, compared with the metadata: which are missing, which
// belong to deleted topics, and which the cluster does not know.
#include <fmt/format.h>

#include <algorithm>

#include "base/settings/logs.h"
#include "base/uuid.h"
#include "config/node_facts.h"
#include "metadata/directory_ids.h"
#include "node/partitions/lost_replicas.h"
#include "node/partitions/partition_manager.h"
#include "node/partitions/tiered_topics.h"

namespace ottla::node {

void PartitionManager::found(const std::vector<storage::FoundLog>& logs,
                             std::vector<storage::FoundCopy> copies,
                             std::vector<storage::ServedDirectory> directories) {
    copies_ = std::move(copies);
    for (const storage::FoundLog& log : logs) unclaimed_.emplace(log.name, log);
    for (storage::ServedDirectory& directory : directories) {
        logs_in_directory_.emplace(directory.path, 0);
        (directory.failure ? failed_ : directories_).push_back(std::move(directory));
    }
}

bool PartitionManager::is_lost(const TopicPartition& name, const Uuid& directory) const {
    const bool served =
        std::ranges::find(directories_, directory, &storage::ServedDirectory::directory_id) !=
        directories_.end();
    return !metadata::is_reserved_directory(directory) && !served && !unclaimed_.contains(name) &&
           failed_directory(directory) == nullptr;
}

const storage::ServedDirectory* PartitionManager::failed_directory(const Uuid& id) const {
    constexpr auto kId = &storage::ServedDirectory::directory_id;
    if (metadata::is_reserved_directory(id) || std::ranges::count(directories_, id, kId) != 0) {
        return nullptr;
    }
    auto found = std::ranges::find(failed_, id, kId);
    if (found == failed_.end()) found = std::ranges::find(failed_, Uuid{}, kId);
    if (found == failed_.end()) return nullptr;
    const std::vector<std::string> given_up = facts_.settings.list(setting::kOttlaLostDirectories);
    return std::ranges::count(given_up, to_string(id)) == 0 ? &*found : nullptr;
}

// An empty log in its place could become the leader, and so could one that a move has left behind.
bool PartitionManager::plan_offline(const metadata::Partition& partition,
                                    const FileWork& work,
                                    RoleChange& role) {
    if (failed_.empty()) return false;
    const Uuid assigned = partition.directory_of(facts_.id);
    const storage::ServedDirectory* directory = failed_directory(assigned);
    if (directory == nullptr) {
        // The metadata names the target of a move before the log is there.
        const bool is_moving =
            std::ranges::count(copies_, work.name, &storage::FoundCopy::name) != 0;
        if (work.found || (!is_moving && !metadata::is_reserved_directory(assigned))) return false;
        directory = &failed_.front();
        role.must_report_offline = true;
    }
    role.is_offline = true;
    ++logs_in_directory_[directory->path];
    hosted_.emplace(work.key, directory->path);
    return true;
}

Result<std::string> PartitionManager::check_lost_logs(const metadata::MetadataImage& image) const {
    const std::vector<std::string> given_up = facts_.settings.list(setting::kOttlaLostDirectories);
    std::map<Uuid, std::vector<TopicPartition>> lost;
    for (const auto& [name, topic] : image.topics) {
        for (const auto& [index, partition] : topic->partitions) {
            const Uuid directory = partition->directory_of(facts_.id);
            if (is_lost({name, index}, directory)) lost[directory].push_back({name, index});
        }
    }
    std::vector<std::string> rebuilt;
    for (const auto& [directory, logs] : lost) {
        const std::string id = to_string(directory);
        if (std::ranges::find(given_up, id) != given_up.end()) continue;
        if (facts_.settings.flag(setting::kOttlaRebuildLostDirectories)) {
            TRY(std::string blocker, rebuild_blocker(image, facts_.id, directory, logs));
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

bool PartitionManager::report_missing(const metadata::MetadataImage& image,
                                      const std::vector<storage::FoundLog>& absent) const {
    bool any = false;
    for (const storage::FoundLog& log : absent) {
        const metadata::Partition* const partition =
            partition_in(image, {log.topic_id, log.name.partition});
        if (partition == nullptr || unclaimed_.contains(log.name)) continue;
        // Any other replica may have been taken away and given back.
        if (!partition->in_isr(facts_.id) &&
            std::ranges::count(partition->eligible, facts_.id) == 0)
            continue;
        any = true;
        log_.write(LogLevel::warning,
                   fmt::format("{}/{}-{} had records but is missing: recreating it empty; other "
                               "replicas are preferred as leader",
                               log.log_dir, log.name.topic, log.name.partition.value()));
    }
    return any;
}

Status PartitionManager::refuse_tiered_logs(const metadata::MetadataImage& image) {
    if (!facts_.object_stores.empty()) return {};
    Status refused;
    std::erase_if(unclaimed_, [&](const auto& found) {
        const auto& [name, log] = found;
        if (!is_tiered(image, name.topic)) return false;
        if (refused) refused = std::unexpected(tiered_log_error(log.log_dir, name));
        return true;
    });
    return refused;
}

void PartitionManager::plan_unclaimed(FileWork::Kind kind,
                                      storage::FoundLog log,
                                      FilesByShard& works) const {
    FileWork work;
    work.kind = kind;
    work.key = {log.topic_id, log.name.partition};
    work.name = log.name;
    work.found = std::move(log);
    works[broker::owner_of(work.key, facts_.shard_count)].push_back(std::move(work));
}

void PartitionManager::finish_deletions(const std::set<Uuid>& former_topics) {
    const auto is_obsolete = [&](const storage::FoundLog& log) {
        if (image_->topic(log.topic_id) == nullptr) return former_topics.contains(log.topic_id);
        const metadata::Partition* const now =
            partition_in(*image_, {log.topic_id, log.name.partition});
        return now != nullptr && !now->has_replica(facts_.id) && now->leader != kNoBroker;
    };
    FilesByShard works;
    for (auto at = unclaimed_.begin(); at != unclaimed_.end();) {
        if (!is_obsolete(at->second)) {
            ++at;
            continue;
        }
        plan_unclaimed(FileWork::Kind::discard, std::move(at->second), works);
        at = unclaimed_.erase(at);
    }
    work_behind(std::move(works));
}

void PartitionManager::report_strays() const {
    for (const auto& [name, found] : unclaimed_) {
        log_.write(LogLevel::warning,
                   fmt::format("{}/{}-{} does not belong to any topic of this cluster; ignoring it",
                               found.log_dir, name.topic, name.partition.value()));
    }
    for (const storage::FoundCopy& copy : copies_) {
        log_.write(
            LogLevel::warning,
            fmt::format("{} is a future replica of a partition that this broker does not have; if "
                        "a crash left it behind, the next clean shutdown removes it",
                        copy.path));
    }
}

}  // namespace ottla::node
