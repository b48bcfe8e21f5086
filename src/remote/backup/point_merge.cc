// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/point_merge.h"

#include <fmt/format.h>

#include <memory>
#include <utility>

#include "base/uuid.h"
#include "metadata/extensions.h"
#include "metadata/trash.h"

namespace ottla::remote {

namespace {

bool supersedes(const PartitionBackup& next, const PartitionBackup& before, bool is_leader) {
    if (next.generation != before.generation) return next.generation > before.generation;
    if (next.history_start != before.history_start)
        return is_leader && next.history_start > before.history_start;
    if (next.revision <= before.revision) return false;
    if (!next.has_form_of(before)) return is_leader;
    // A former leader cannot know that the backup is still complete.
    if (!is_leader && next.records_end() == before.records_end() && next.writer == before.writer &&
        next.leader_epoch == before.leader_epoch && next.log_start == before.log_start)
        return false;
    if (before.tail && (next.tail ? next.tail->end < before.tail->end : !is_leader)) return false;
    return next.end >= before.end && (is_leader || next.leader_epoch >= before.leader_epoch);
}

bool has_partition(const metadata::MetadataImage& image, const PartitionId& id) {
    const metadata::TopicPtr topic = image.topic(id.first);
    return topic ? topic->partition(id.second) != nullptr
                 : metadata::is_live_or_in_trash(image, id.first);
}

void drop_tail(PartitionBackupPtr& backup) {
    if (!backup->tail && !backup->is_held_back) return;
    PartitionBackup without = *backup;
    without.tail.reset();
    without.is_held_back = false;
    without.writer = 0;  // So that its leader notices.
    backup = std::make_shared<const PartitionBackup>(std::move(without));
}

}  // namespace

bool is_behind(const metadata::MetadataImage& image, const RestorePoint& point) {
    // Metadata from an old disk has lower offsets too, but its broker has registered since.
    return std::pair(image.epoch, image.end) <
               std::pair(point.metadata_epoch, point.metadata.end) &&
           image.timestamp <= point.metadata.written;
}

std::optional<BackupLoss> find_lost_metadata(const metadata::MetadataImage& image,
                                             const RestorePoint& point,
                                             std::span<const Uuid> topics) {
    const auto loss = [&point](std::string what) {
        return BackupLoss{std::move(what), point.name.time};
    };
    if (image.end < point.metadata.end)
        return loss(fmt::format("the metadata went back from offset {} to {}",
                                point.metadata.end.value(), image.end.value()));
    // An older controller leaves no record of a deletion.
    if (metadata::first_node_below(image, metadata::kTrashLevel) != kNoBroker) return std::nullopt;
    for (const Uuid& id : topics) {
        if (!metadata::is_live_or_in_trash(image, id) &&
            !metadata::TrashEntry(image, id).is_discarded())
            return loss(
                fmt::format("the topic with id {} is gone without a deletion", to_string(id)));
    }
    for (const auto& [id, backup] : point.partitions) {
        if (!has_partition(image, id) && !metadata::TrashEntry(image, id.first).is_discarded())
            return loss(fmt::format("partition {} of the topic with id {} is gone",
                                    id.second.value(), to_string(id.first)));
    }
    return std::nullopt;
}

std::map<Uuid, WallTime> purged_topics(const metadata::MetadataImage& image) {
    std::map<Uuid, WallTime> purged;
    for (const Uuid& id : metadata::TrashEntry::all_ids(image)) {
        const metadata::TrashEntry entry(image, id);
        const auto time = entry.number(metadata::kTrashPurged);
        if (time && entry.is_discarded()) purged.emplace(id, WallTime{*time});
    }
    return purged;
}

std::optional<BackupLoss> merge_reports(RestorePoint& point,
                                        const metadata::MetadataImage& image,
                                        const std::map<uint64_t, BackupReport>& reports) {
    std::erase_if(point.partitions,
                  [&](const auto& one) { return !has_partition(image, one.first); });
    std::optional<BackupLoss> loss;
    std::map<BrokerId, WallTime> reported_at;
    for (const auto& [writer, report] : reports) {
        if (report.name.time >= reported_at[report.broker]) {
            reported_at[report.broker] = report.name.time;
            point.retention[report.broker] = report.retention;
        }
        for (const auto& [id, next] : report.partitions) {
            const metadata::TopicPtr topic = image.topic(id.first);
            const metadata::Partition* const partition =
                topic ? topic->partition(id.second) : nullptr;
            if (partition == nullptr || next->leader_epoch > partition->leader_epoch) continue;
            const bool is_leader =
                partition->leader == report.broker && partition->leader_epoch == next->leader_epoch;
            const PartitionBackupPtr before = point.find(id);
            if (before && !supersedes(*next, *before, is_leader)) continue;
            point.partitions[id] = next;
            if (!before || before->history_start == next->history_start ||
                (loss && loss->written >= before->written))
                continue;
            loss = {fmt::format("{}-{} no longer has all the records below offset {}", topic->name,
                                id.second.value(), before->records_end().value()),
                    before->written};
        }
    }
    std::erase_if(point.retention,
                  [&](const auto& one) { return image.broker(one.first) == nullptr; });
    return loss;
}

void drop_topics_deleted_before(RestorePoint& point,
                                const metadata::MetadataImage& image,
                                WallTime time) {
    std::erase_if(point.partitions, [&](const auto& one) {
        if (image.topic(one.first.first)) return false;
        const auto deleted = metadata::TrashEntry(image, one.first.first).deleted();
        return deleted && deleted->deleted_at <= time;
    });
}

void drop_tails(RestorePoint& point) {
    for (auto& [id, backup] : point.partitions) drop_tail(backup);
}

void drop_tails_of_deleted_topics(RestorePoint& point, const metadata::MetadataImage& image) {
    for (auto& [id, backup] : point.partitions) {
        if (!image.topic(id.first)) drop_tail(backup);
    }
}

}  // namespace ottla::remote
