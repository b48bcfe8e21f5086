// SPDX-License-Identifier: Apache-2.0
#include "node/partitions/partition_inventory.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <set>

#include "metadata/trash.h"
#include "metadata/undelete.h"
#include "node/partitions/tiered_topics.h"
#include "storage/disk/offset_checkpoint.h"

namespace ottla::node {

const metadata::Partition* partition_in(const metadata::MetadataImage& image,
                                        const broker::PartitionKey& key) {
    const metadata::TopicPtr topic = image.topic(key.topic_id);
    return topic ? topic->partition(key.index) : nullptr;
}

void PartitionInventory::add(const std::vector<storage::FoundLog>& logs,
                             std::vector<storage::FoundCopy> copies) {
    CHECK(unclaimed_.empty() && copies_.empty(), "the directories are listed once");
    copies_ = std::move(copies);
    for (const storage::FoundLog& log : logs) unclaimed_.emplace(log.name, log);
}

bool PartitionInventory::has_copy(const TopicPartition& name) const {
    return std::ranges::count(copies_, name, &storage::FoundCopy::name) != 0;
}

std::optional<ObsoleteLog::Fate> PartitionInventory::fate_of(const metadata::MetadataImage& image,
                                                             const storage::FoundLog& log) const {
    using Fate = ObsoleteLog::Fate;
    const PartitionIndex index = log.name.partition;
    const metadata::Partition* const named = image.partition(log.name.topic, index);
    const bool has_name = named != nullptr &&
                          storage::may_be_damaged_id(log.topic_id, image.topic(log.name.topic)->id);
    if (has_name && named->has_replica(config_.id)) return std::nullopt;
    const metadata::LogFate fate = evidence_.fate(image, config_.id, log.topic_id, index);
    if (fate == metadata::LogFate::assigned) return Fate::rename;
    if (fate == metadata::LogFate::reassigned) {
        if (partition_in(image, {log.topic_id, index})->leader != kNoBroker) return Fate::remove;
        return has_name ? std::nullopt : std::optional(Fate::unexplained);
    }
    const metadata::TrashEntry entry(image, log.topic_id);
    if (entry.is_discarded() && entry.number(metadata::kTrashPurged)) return Fate::remove;
    // Metadata that was lost may have undeleted it.
    if (!evidence_.trusts_trash) return Fate::unexplained;
    if (entry.deleted()) return Fate::trash;
    return fate == metadata::LogFate::deleted || entry.is_discarded() ? Fate::remove
                                                                      : Fate::unexplained;
}

Task<std::vector<ObsoleteLog>> PartitionInventory::take_obsolete(
    const metadata::MetadataImage& image, TimeSlice& slice) {
    std::vector<ObsoleteLog> logs;
    for (auto at = unclaimed_.begin(); at != unclaimed_.end();) {
        if (slice.is_over()) co_await slice.yield();
        const auto entry = at++;
        if (const auto fate = fate_of(image, entry->second))
            logs.push_back({std::move(unclaimed_.extract(entry).mapped()), *fate});
    }
    if (unclaimed_.empty()) evidence_ = {};
    co_return logs;
}

std::vector<storage::FoundLog> PartitionInventory::take_unambiguous() {
    std::vector<storage::FoundLog> logs;
    for (auto at = unclaimed_.begin(); at != unclaimed_.end();) {
        const auto entry = at++;
        if (unclaimed_.count(entry->first) == 1)
            logs.push_back(std::move(unclaimed_.extract(entry).mapped()));
    }
    return logs;
}

void PartitionInventory::claim_log(FileWork& work) {
    const auto [first, last] = unclaimed_.equal_range(work.name);
    if (first == last) return;
    const auto is_own = [&work](const auto& one) {
        return storage::may_be_damaged_id(one.second.topic_id, work.key.topic_id);
    };
    const auto own = std::find_if(first, last, is_own);
    if (own == last) return;
    storage::FoundLog& log = work.found.emplace(std::move(unclaimed_.extract(own).mapped()));
    log.rewrite_topic_id = log.topic_id != work.key.topic_id;
    log.topic_id = work.key.topic_id;
}

void PartitionInventory::take_copies(FileWork& work) {
    std::erase_if(copies_, [&work](storage::FoundCopy& copy) {
        const bool of_it = copy.name == work.name &&
                           (copy.topic_id.is_zero() || copy.topic_id == work.key.topic_id);
        if (of_it) work.copies.push_back(std::move(copy));
        return of_it;
    });
}

MissingLogs PartitionInventory::add_missing(const metadata::MetadataImage& image,
                                            std::vector<storage::FoundLog> absent,
                                            std::span<const storage::ServedDirectory> directories) {
    // Both directories of a move may list a log, and only one of them with all its records.
    std::ranges::sort(absent, std::greater(), [](const storage::FoundLog& log) {
        return log.end.value_or(log.recovery_point);
    });
    std::set<Uuid> online;
    for (const storage::ServedDirectory& one : directories) {
        if (!one.failure) online.insert(one.directory_id);
    }
    // An undelete may have given a log another name than the one that a catalogue still lists.
    std::set<broker::PartitionKey> renamed;
    if (!absent.empty()) {
        for (const auto& [name, log] : unclaimed_) renamed.insert({log.topic_id, name.partition});
    }
    MissingLogs missing;
    for (const storage::FoundLog& log : absent) {
        if (renamed.contains({log.topic_id, log.name.partition})) continue;
        const metadata::Partition* const partition =
            partition_in(image, {log.topic_id, log.name.partition});
        if (partition == nullptr || !partition->has_replica(config_.id) ||
            unclaimed_.contains(log.name))
            continue;
        // The entry may be that of a future replica, or older than a move. Such a replica stays offline.
        if (online.size() < directories.size() &&
            (has_copy(log.name) || !online.contains(partition->directory_of(config_.id)))) {
            missing.names.insert(log.name);
            continue;
        }
        log_.write(LogLevel::warning,
                   fmt::format("{}/{}-{} had records but is missing: recreating it without them; "
                               "other replicas are preferred as leader",
                               log.log_dir, log.name.topic, log.name.partition.value()));
        // Any other replica may have been taken away and given back.
        if (!partition->in_isr(config_.id) &&
            std::ranges::count(partition->eligible, config_.id) == 0 &&
            std::ranges::count(partition->last_known_eligible, config_.id) == 0)
            continue;
        missing.names.insert(log.name);
        missing.has_lost_any = true;
        const bool keeps_offsets =
            !metadata::must_withdraw({image, log.topic_id}, *partition, config_.id) &&
            image.topic(log.topic_id)->name == log.name.topic &&
            (!config_.object_stores.empty() || !is_tiered(image, log.name.topic));
        if (keeps_offsets) unclaimed_.emplace(log.name, log);
    }
    return missing;
}

Status PartitionInventory::refuse_tiered_logs(const metadata::MetadataImage& image) {
    if (!config_.object_stores.empty()) return {};
    Status refused;
    std::erase_if(unclaimed_, [&](const auto& found) {
        const auto& [name, log] = found;
        if (!is_tiered(image, name.topic)) return false;
        if (refused) refused = std::unexpected(tiered_log_error(log.log_dir, name));
        return true;
    });
    return refused;
}

void PartitionInventory::report_strays() const {
    for (const auto& [name, found] : unclaimed_) {
        log_.write(LogLevel::warning,
                   fmt::format("{}/{}-{} is not a replica of this broker; keeping it until the "
                               "partition has a leader",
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
