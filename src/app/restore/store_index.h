// SPDX-License-Identifier: Apache-2.0
// StoreIndex: one listing of the whole store. The points are listed first, so in a store that is in use
// it has every object that they name.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "remote/backup/backup_store.h"

namespace ottla::app::restore {

struct ListedSegment {
    std::string topic;
    Offset start;
    std::optional<uint64_t> log_bytes{};
    bool has_indexes = false;
    bool has_manifest = false;

    [[nodiscard]] bool is_whole() const { return log_bytes && has_indexes && has_manifest; }
};

struct StoreIndex {
    remote::PointList points;
    /// The objects under `.ottla/`, with their sizes.
    std::map<std::string, uint64_t> backup;
    std::map<remote::PartitionId, std::map<Uuid, ListedSegment>> segments;

    [[nodiscard]] std::vector<ObjectInfo> below(const std::string& folder) const;
    [[nodiscard]] bool has(const remote::Extent& extent) const;
    /// The key of an object of the segment that is missing or cut off; empty if there is none.
    [[nodiscard]] std::string missing_object(const remote::RemotePartition& partition,
                                             const remote::RemoteSegment& segment) const;
};

Task<Result<StoreIndex>> list_store(remote::BackupStore& store);
/// Adds the objects that the folder has now.
Task<Status> add_listing(remote::BackupStore& store, std::string prefix, StoreIndex& index);

}  // namespace ottla::app::restore
