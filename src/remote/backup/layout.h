// SPDX-License-Identifier: Apache-2.0
// The keys of the backup, below `.ottla/` in the remote store (docs/FORMATS.md):
//
//   owner/<generation>-<id>                              the highest names the cluster that may write
//   metadata/<version>.head                              topics, settings and ACLs
//   partitions/<topic id>/<partition>/<version>.head     what a partition comes back with
//   partitions/<topic id>/<partition>/<version>.part     its older content, which later heads share
//
// In each folder the highest head counts. So a late write of a deposed leader changes nothing, without conditional writes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "ottla/object_store.h"

namespace ottla::remote {

inline constexpr const char* kOwnerFolder = ".ottla/owner/";
inline constexpr const char* kClusterBackupFolder = ".ottla/metadata/";
inline constexpr const char* kPartitionsFolder = ".ottla/partitions/";

struct StoreOwner {
    uint32_t generation = 0;  ///< rises with each restore
    /// The topic id of `__remote_log_metadata`. Unlike a configured cluster id, it is lost with the cluster's disks.
    Uuid id;
    auto operator<=>(const StoreOwner&) const = default;
};

struct BackupVersion {
    uint32_t generation = 0;
    uint32_t leader_epoch = 0;
    uint64_t serial = 0;  ///< of a part: the hash of its content
    auto operator<=>(const BackupVersion&) const = default;
    /// Identifies a partition's leader.
    [[nodiscard]] std::pair<uint32_t, uint32_t> writer() const {
        return {generation, leader_epoch};
    }
};

std::string owner_key(const StoreOwner& owner);
std::optional<StoreOwner> newest_owner(const std::vector<ObjectInfo>& objects);

std::string backup_folder(const Uuid& topic_id);
std::string backup_folder(const Uuid& topic_id, PartitionIndex index);
std::string head_key(std::string_view folder, const BackupVersion& version);
std::string part_key(std::string_view folder, const BackupVersion& version);
/// Nothing unless the key is that of a head or a part.
std::optional<BackupVersion> version_of(std::string_view key);
/// Of one folder; null without a head.
const ObjectInfo* newest_head(const std::vector<ObjectInfo>& objects);

}  // namespace ottla::remote
