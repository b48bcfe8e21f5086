// SPDX-License-Identifier: Apache-2.0
#include "app/restore/store_index.h"

#include "features/tiering/state/segment_id.h"
#include "remote/format/segment_objects.h"

namespace ottla::app::restore {

std::vector<ObjectInfo> StoreIndex::below(const std::string& folder) const {
    std::vector<ObjectInfo> objects;
    for (auto at = backup.lower_bound(folder); at != backup.end() && at->first.starts_with(folder);
         ++at)
        objects.push_back({at->first, at->second, {}});
    return objects;
}

bool StoreIndex::has(const remote::Extent& extent) const {
    const auto found = backup.find(extent.key);
    return found != backup.end() && found->second >= uint64_t{extent.position} + extent.size;
}

std::string StoreIndex::missing_object(const remote::RemotePartition& partition,
                                       const remote::RemoteSegment& segment) const {
    const auto folder = segments.find({partition.topic_id, partition.index});
    const ListedSegment absent{};
    const ListedSegment& listed = folder != segments.end() && folder->second.contains(segment.id)
                                      ? folder->second.at(segment.id)
                                      : absent;
    // Another writer may have compressed it.
    const bool has_log = listed.log_bytes && (listed.log_bytes == segment.size ||
                                              !tiering::has_index_checksum(segment.id));
    if (has_log && listed.is_whole()) return {};
    const remote::SegmentKeys keys = remote::keys_of(partition, segment);
    if (!has_log) return keys.log;
    return listed.has_indexes ? keys.manifest : keys.indexes;
}

Task<Result<StoreIndex>> list_store(remote::BackupStore& store) {
    StoreIndex index;
    CO_TRY(index.points, co_await store.list_points());
    CO_TRY_STATUS(co_await add_listing(store, "", index));
    co_return index;
}

Task<Status> add_listing(remote::BackupStore& store, std::string prefix, StoreIndex& index) {
    ObjectPage page;
    do {
        CO_TRY(page, co_await store.list_page(prefix, page.next));
        for (const ObjectInfo& object : page.objects) {
            if (object.key.starts_with(".ottla/")) index.backup.emplace(object.key, object.size);
            const auto name = remote::parse_segment_key(object.key);
            if (!name) continue;
            auto& folder = index.segments[{name->partition.topic_id, name->partition.index}];
            ListedSegment& segment =
                folder.emplace(name->id, ListedSegment{name->partition.topic, name->start})
                    .first->second;
            if (object.key.ends_with(".log")) segment.log_bytes = object.size;
            if (object.key.ends_with(".indexes")) segment.has_indexes = true;
            if (object.key.ends_with(".rsm-manifest")) segment.has_manifest = true;
        }
    } while (!page.next.empty());
    co_return Status();
}

}  // namespace ottla::app::restore
