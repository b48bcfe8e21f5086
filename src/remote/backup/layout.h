// SPDX-License-Identifier: Apache-2.0
// The keys of the backup, below `.ottla/` in the remote store (docs/FORMATS.md):
//
//   owner/<generation>-<id>    the highest names the cluster that may write
//   points/<name>.point        a restore point; the highest is the newest
//   points/<name>.held         why that point stays until the operator releases it
//   reports/<name>.report      what a broker has stored, for the next point
//   packs/<name>.<suffix>      what the points consist of: `metadata`, `shared`, or a topic id
//   processes/...              who runs as each broker (roll_call.h)
//   wake                       changes when idle brokers have to list the store again
//
// No other name is used twice, so a late write harms nothing, without conditional writes. Version 0.3 wrote heads
// and parts under metadata/ and partitions/ instead, of which the highest head in each folder counts.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "ottla/object_store.h"

namespace ottla::remote {

inline constexpr const char* kOwnerFolder = ".ottla/owner/";
inline constexpr const char* kPointsFolder = ".ottla/points/";
inline constexpr const char* kReportsFolder = ".ottla/reports/";
inline constexpr const char* kPacksFolder = ".ottla/packs/";
inline constexpr const char* kProcessesFolder = ".ottla/processes/";
inline constexpr const char* kWakeKey = ".ottla/wake";
inline constexpr std::string_view kSharedPack = "shared";
inline constexpr const char* kClusterBackupFolder = ".ottla/metadata/";
inline constexpr const char* kPartitionsFolder = ".ottla/partitions/";

struct StoreOwner {
    uint32_t generation = 0;  ///< rises with each restore
    /// The topic id of `__remote_log_metadata`. Unlike a configured cluster id, it is lost with the cluster's disks.
    Uuid id;
    auto operator<=>(const StoreOwner&) const = default;
};

struct BackupName {
    uint32_t generation = 0;
    /// Points count through the store's life, and all else through its writer's.
    uint64_t serial = 0;
    WallTime time{0};
    /// Random for each process.
    uint64_t writer = 0;
    auto operator<=>(const BackupName&) const = default;
};

std::string point_key(const BackupName& name);
std::string hold_key(const BackupName& name);
std::string report_key(const BackupName& name);
std::string pack_key(const BackupName& name, std::string_view suffix);
/// Nothing unless the key has the form of one of those.
std::optional<BackupName> backup_name(std::string_view key);
std::string_view key_suffix(std::string_view key);
/// Of a pack of one topic, and of a partition's head or part.
std::optional<Uuid> topic_of_key(std::string_view key);

struct PointList {
    /// With their sizes.
    std::map<BackupName, uint64_t> points;
    std::set<BackupName> held;
};

/// Of a head or a part.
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

std::string backup_folder(const Uuid& topic_id, PartitionIndex index);
std::string head_key(std::string_view folder, const BackupVersion& version);
std::string part_key(std::string_view folder, const BackupVersion& version);
/// Nothing unless the key is that of a head or a part.
std::optional<BackupVersion> version_of(std::string_view key);
/// Of one folder; null without a head.
const ObjectInfo* newest_head(const std::vector<ObjectInfo>& objects);

}  // namespace ottla::remote
