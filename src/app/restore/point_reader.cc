// SPDX-License-Identifier: Apache-2.0
#include "app/restore/point_reader.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/coordinator_topics.h"
#include "base/printable.h"
#include "controller/topic_names.h"
#include "metadata/extensions.h"
#include "ottla/fan_out.h"
#include "remote/backup/saved_metadata.h"
#include "remote/format/metadata_events.h"

namespace ottla::app::restore {

namespace {

/// Other errors are those of the store, and end the restore.
Status note_if_damage(std::string& damage, const Status& outcome) {
    if (outcome || !remote::is_damage(outcome.error())) return outcome;
    if (damage.empty()) damage = outcome.error().detail;
    return {};
}

/// The restore makes folders of these names, and relies on the rest.
Status check_topic(const metadata::Topic& topic) {
    int32_t next = 0;
    bool is_valid = controller::check_topic_characters(topic.name) && topic.partitions.size() > 0;
    for (const auto& [index, partition] : topic.partitions) {
        const std::set<BrokerId> replicas(partition->replicas.begin(), partition->replicas.end());
        is_valid = is_valid && index.value() == next++ && !replicas.empty() &&
                   replicas.size() == partition->replicas.size() &&
                   *replicas.begin() >= BrokerId{0} &&
                   partition->leader_epoch <= remote::kMaxStoredEpoch;
    }
    if (is_valid) return {};
    return fail(ErrorCode::corrupt, "the metadata has the invalid topic " + in_quotes(topic.name));
}

std::vector<remote::Extent> extents_with_batches(const RestoredPartition& partition) {
    std::vector<remote::Extent> extents;
    if (partition.is_copy()) extents = partition.head.extents;
    extents.insert(extents.end(), partition.records.begin(), partition.records.end());
    return extents;
}

}  // namespace

Task<Status> PointReader::open() {
    CO_TRY(index_, co_await list_store(store_));
    for (const auto& [name, size] : index_.points.points)
        points_.push_back({name, remote::point_key(name)});
    WallTime time{0};
    for (const ObjectInfo& object : index_.below(remote::kClusterBackupFolder)) {
        const auto version = remote::version_of(object.key);
        if (!version) continue;
        const auto head = co_await store_.read_cluster_head(object);
        if (!head && !remote::is_damage(head.error())) co_return std::unexpected(head.error());
        if (head) time = std::max(time, head->written);
        const auto is_later = [&](const ListedPoint& other) {
            return std::pair(other.name.generation, other.name.time) >
                   std::pair(version->generation, time);
        };
        points_.insert(std::ranges::find_if(points_, is_later),
                       {{version->generation, 0, time, 0}, object.key});
    }
    if (points_.empty())
        co_return fail(
            ErrorCode::not_found,
            "it has no backup under .ottla/; check the bucket and the prefix, or the folder");
    CO_TRY(const remote::RestorePointPtr newest, co_await store_.read_newest_point(index_.points));
    if (newest) purged_ = newest->purged;
    co_return Status();
}

Task<Result<std::string>> PointReader::why_held(remote::BackupName name) {
    constexpr size_t kMaxLength = 1000;
    if (!index_.points.held.contains(name)) co_return std::string();
    CO_TRY(const Buffer text, co_await store_.read(remote::hold_key(name), {0, kMaxLength}));
    co_return "afterwards, " + printable(text.text(), kMaxLength);
}

remote::SegmentKeys PointReader::keys_of(const remote::RemotePartition& partition,
                                         const remote::RemoteSegment& segment) const {
    const auto recorded = remote::recorded_keys_of(partition, segment);
    return recorded && !index_.missing_object(partition, segment).empty()
               ? *recorded
               : remote::keys_of(partition, segment);
}

Task<Result<ReadPoint>> PointReader::read(ListedPoint listed) {
    CO_TRY(ReadPoint found, co_await read_outline(std::move(listed)));
    if (found.plan) CO_TRY_STATUS(co_await read_partitions(found));
    co_return found;
}

Task<Result<ReadPoint>> PointReader::read_outline(ListedPoint listed) {
    ReadPoint found;
    const Status outcome = co_await read_into(found, std::move(listed));
    CO_TRY_STATUS(note_if_damage(found.damage, outcome));
    co_return found;
}

Task<Result<ReadPoint>> PointReader::read_and_verify(ListedPoint listed) {
    constexpr size_t kParallelPacks = 8;
    constexpr uint64_t kMaxSkippedBytes = 256U << 10U;
    CO_TRY(ReadPoint found, co_await read(std::move(listed)));
    if (!found.damage.empty()) co_return found;
    std::set<remote::Extent> unread;
    for (const RestoredPartition& partition : found.plan->partitions) {
        for (const remote::Extent& extent : extents_with_batches(partition)) {
            if (!copy_damage_.contains({extent.key, extent.position})) unread.insert(extent);
        }
    }
    // One request has the extents that are close to each other in a pack.
    std::vector<std::vector<remote::Extent>> ranges;
    for (const remote::Extent& extent : unread) {
        const remote::Extent* const last = ranges.empty() ? nullptr : &ranges.back().back();
        if (last == nullptr || last->key != extent.key ||
            uint64_t{last->position} + last->size + kMaxSkippedBytes < extent.position)
            ranges.emplace_back();
        ranges.back().push_back(extent);
    }
    auto verify = [&](size_t i) { return verify_pack(std::move(ranges[i])); };
    CO_TRY_STATUS(co_await fan_out(store_.runtime(), ranges.size(), kParallelPacks, verify));
    for (const RestoredPartition& partition : found.plan->partitions) {
        for (const remote::Extent& extent : extents_with_batches(partition)) {
            const std::string& damage = copy_damage_[{extent.key, extent.position}];
            if (found.damage.empty() && !damage.empty())
                found.damage = partition.label() + ": " + damage;
        }
    }
    co_return found;
}

Task<Status> PointReader::verify_pack(std::vector<remote::Extent> extents) {
    const size_t first = extents.front().position;
    const ObjectRange range{
        first, std::max<size_t>(extents.back().position - first + extents.back().size, 1)};
    const Result<Buffer> bytes = co_await store_.read(extents.front().key, range);
    for (const remote::Extent& extent : extents) {
        std::string& damage = copy_damage_[{extent.key, extent.position}];
        const size_t position = extent.position - first;
        if (bytes && position + extent.size <= bytes->size() &&
            remote::content_hash(bytes->slice(position, extent.size)) == extent.hash)
            continue;
        // The transfer may be at fault.
        const Result<Buffer> again = co_await store_.read_extent(extent);
        if (!again) CO_TRY_STATUS(note_if_damage(damage, std::unexpected(again.error())));
    }
    co_return Status();
}

Task<Status> PointReader::read_into(ReadPoint& found, ListedPoint listed) {
    const bool is_head = listed.key.starts_with(remote::kClusterBackupFolder);
    std::optional<remote::BackupName> name;
    for (const auto& [other, size] : index_.points.points) {
        if (is_head ? other.generation == listed.name.generation && other.time <= listed.name.time
                    : other == listed.name)
            name = other;
    }
    remote::RestorePoint& point = found.point;
    if (name) {
        CO_TRY(point, co_await store_.read_point(*name, index_.points.points.at(*name)));
    }
    point.name = listed.name;
    if (is_head) {
        point.metadata.key = listed.key;
        point.metadata.size = static_cast<uint32_t>(index_.backup.at(listed.key));
    }
    found.partitions = point.partitions;
    if (last_metadata_.metadata_key.empty() || last_metadata_.metadata_key != point.metadata.key) {
        CO_TRY(last_metadata_, co_await read_metadata(point.metadata));
    }
    RestorePlan& plan = found.plan.emplace(last_metadata_);
    for (const auto& [id, start] : point.kept_starts) plan.known_topics.insert(id.first);
    plan.point_key = listed.key;
    plan.point = point.name;
    plan.time = point.name.time;
    plan.retention = remote::longest_retention(point.retention);
    co_return Status();
}

Task<Status> PointReader::read_partitions(ReadPoint& found) {
    RestorePlan& plan = *found.plan;
    for (const auto& [name, topic] : plan.image.topics) {
        for (const auto& [index, ignored] : topic->partitions)
            plan.partitions.emplace_back().name = {name, topic->id, index};
    }
    auto read_one = [&](size_t i) { return read_partition(plan.partitions[i], found.point); };
    CO_TRY_STATUS(
        co_await fan_out(store_.runtime(), plan.partitions.size(), kParallelReads, read_one));
    found.partitions.clear();
    for (const RestoredPartition& partition : plan.partitions) {
        if (partition.stored) found.partitions.emplace(partition.id(), partition.stored);
        if (found.damage.empty() && !partition.damage.empty())
            found.damage = partition.label() + ": " + partition.damage;
    }
    co_return Status();
}

bool PointReader::is_selected(const metadata::MetadataImage& image,
                              const std::string& topic) const {
    return selection_.empty() || selection_.contains(topic) || topic == remote::kMetadataTopic ||
           (has_state_ && (find_coordinator_topic(topic) != nullptr ||
                           metadata::is_registry_topic(image, topic)));
}

Task<Result<RestorePlan>> PointReader::read_metadata(remote::Extent stored) {
    const ObjectInfo object{stored.key, stored.size, {}};
    CO_TRY(const remote::ClusterHead head, co_await store_.read_cluster_head(object));
    RestorePlan plan;
    metadata::MetadataDelta delta(plan.image);
    if (const Status replayed = remote::replay_saved_metadata(head.records, delta); !replayed) {
        const bool is_newer = replayed.error().code == ErrorCode::unsupported_version;
        co_return fail(is_newer ? ErrorCode::unsupported_version : ErrorCode::corrupt,
                       stored.key + ": " + replayed.error().detail);
    }
    plan.known_topics.insert(head.topics.begin(), head.topics.end());
    for (const auto& [id, time] : purged_) plan.known_topics.insert(id);
    const metadata::MetadataImage all = delta.after();
    for (const auto& [name, topic] : all.topics) {
        CO_TRY_STATUS(check_topic(*topic));
        if (purged_.contains(topic->id) || !is_selected(all, name))
            CO_TRY_STATUS(delta.replay(protocol::RemoveTopicRecord{topic->id}));
    }
    plan.image = delta.after();
    plan.metadata_key = stored.key;
    plan.selection = selection_;
    plan.cluster_id = head.cluster_id;
    plan.sealed_secrets = head.secrets;
    plan.lost_secrets = head.secret_count;
    const metadata::TopicPtr events = plan.image.topic(remote::kMetadataTopic);
    if (!events) co_return fail(ErrorCode::corrupt, "the backup lacks __remote_log_metadata");
    co_return plan;
}

Task<Status> PointReader::read_partition(RestoredPartition& partition,
                                         const remote::RestorePoint& point) {
    partition.stored = point.find(partition.id());
    const Status has_head = co_await read_current_head(partition, point.name.generation);
    CO_TRY_STATUS(note_if_damage(partition.damage, has_head));
    if (!partition.stored) co_return Status();
    partition.head = *partition.stored;
    if (const auto safe = point.safe_offsets.find(partition.id());
        safe != point.safe_offsets.end() && partition.stored == point.find(partition.id())) {
        partition.head = *safe->second;
        std::ranges::copy_if(partition.stored->extents, std::back_inserter(partition.records),
                             [&](const auto& extent) { return extent.end > partition.head.end; });
    }
    if (partition.head.tail) CO_TRY_STATUS(co_await read_tail(partition));
    for (const remote::Extent& extent : partition.records) {
        if (partition.damage.empty() && !index_.has(extent))
            partition.damage = extent.key + " is missing or cut off";
    }
    for (const remote::Extent& extent : partition.head.extents) {
        Status outcome;
        if (!index_.has(extent)) {
            outcome = fail(ErrorCode::not_found, extent.key + " is missing or cut off");
        } else if (!partition.is_copy()) {
            outcome = co_await read_segments(partition, extent);
        }
        CO_TRY_STATUS(note_if_damage(partition.damage, outcome));
    }
    co_return Status();
}

Task<Status> PointReader::read_tail(RestoredPartition& partition) {
    using State = remote::PartLists::State;
    constexpr size_t kParallelLists = 8;
    const remote::LogTail& tail = *partition.head.tail;
    std::vector<remote::TailPart> unread;
    const auto note = [&](const remote::TailPart& part, State state) {
        if (state == State::records) partition.records.push_back(part.extent);
        if (state == State::unread_list) unread.push_back(part);
        if (state == State::damaged_list && partition.damage.empty())
            partition.damage = part.extent.key + " is missing or corrupt";
    };
    auto read_list = [&](size_t i) { return store_.read_part_list(unread[i], part_lists_); };
    do {
        CO_TRY_STATUS(co_await fan_out(store_.runtime(), unread.size(), kParallelLists, read_list));
        unread.clear();
        partition.records.clear();
        for (const remote::TailPart& part : tail.parts)
            part_lists_.walk(part, partition.head.end, note);
    } while (!unread.empty());
    partition.records.insert(partition.records.end(), tail.recent.begin(), tail.recent.end());
    co_return Status();
}

/// A running broker of version 0.3 may have replaced the head since the store was listed.
Task<Status> PointReader::read_current_head(RestoredPartition& partition, uint32_t generation) {
    constexpr int kMaxListings = 5;
    const std::string folder = remote::backup_folder(partition.name.topic_id, partition.name.index);
    Status outcome = co_await read_head(partition, generation);
    int listings = 0;
    while (!outcome && outcome.error().code == ErrorCode::not_found && listings++ < kMaxListings) {
        const size_t known = index_.below(folder).size();
        CO_TRY_STATUS(co_await add_listing(store_, folder, index_));
        if (index_.below(folder).size() == known) break;
        outcome = co_await read_head(partition, generation);
    }
    if (!outcome || listings == 0) co_return outcome;
    // The new head may name new segments.
    const std::string log = remote::keys_of(partition.name, remote::RemoteSegment()).log;
    co_return co_await add_listing(store_, log.substr(0, log.rfind('/') + 1), index_);
}

Task<Status> PointReader::read_head(RestoredPartition& partition, uint32_t generation) {
    const std::string folder = remote::backup_folder(partition.name.topic_id, partition.name.index);
    std::vector<ObjectInfo> objects = index_.below(folder);
    const remote::PartitionBackupPtr stored = partition.stored;
    std::erase_if(objects, [&](const ObjectInfo& object) {
        const auto version = remote::version_of(object.key);
        return !version || version->generation > generation ||
               (stored && version->writer() <=
                              std::pair(stored->generation,
                                        static_cast<uint32_t>(stored->leader_epoch.value())));
    });
    const ObjectInfo* const object = remote::newest_head(objects);
    if (object == nullptr && !objects.empty() && !stored)
        co_return fail(ErrorCode::not_found, folder + " has parts, but no head");
    if (object == nullptr) co_return Status();
    CO_TRY(remote::PartitionBackup head, co_await store_.read_partition_head(*object));
    const bool is_later = at_ && head.written > *at_;
    if (stored && is_later) co_return Status();
    partition.is_later_than_requested = is_later;
    partition.stored = std::make_shared<const remote::PartitionBackup>(std::move(head));
    co_return Status();
}

Task<Status> PointReader::read_segments(RestoredPartition& partition, remote::Extent extent) {
    if (!lists_.contains(extent)) {
        CO_TRY(Buffer bytes, co_await store_.read_extent(extent));
        lists_.emplace(extent, std::move(bytes));
    }
    std::vector<remote::RemoteSegment> segments;
    CO_TRY_STATUS(remote::decode_segment_list(lists_.at(extent), segments));
    for (remote::RemoteSegment& segment : segments) {
        if (segment.end <= partition.head.log_start) continue;
        const std::string missing = index_.missing_object(partition.name, segment);
        // Keys from a segment's custom metadata may lie outside the listing.
        if (!missing.empty() && !segment.custom_metadata.empty() &&
            !exists_elsewhere_.contains(missing)) {
            const std::string log = keys_of(partition.name, segment).log;
            const std::string key =
                log.substr(0, log.rfind('.')) + missing.substr(missing.rfind('.'));
            const Result<Buffer> byte = co_await store_.read(key, {0, 1});
            if (!byte && !remote::is_damage(byte.error())) co_return std::unexpected(byte.error());
            exists_elsewhere_[missing] = byte.has_value();
        }
        if (missing.empty() || exists_elsewhere_[missing]) {
            partition.segments.push_back(std::move(segment));
        } else if (partition.damage.empty()) {
            partition.damage = missing + " is missing or cut off";
        }
    }
    co_return Status();
}

}  // namespace ottla::app::restore
