// SPDX-License-Identifier: Apache-2.0
// A restore point: all that a cluster comes back with, by reference and with checksums, so that a
// missing part is known to be missing. docs/FORMATS.md lists the fields.
//
// Errors: corrupt, unsupported_version.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "metadata/image.h"
#include "remote/backup/layout.h"

namespace ottla::remote {

/// A range of an object.
struct Extent {
    std::string key;
    uint32_t position = 0;
    uint32_t size = 0;
    uint64_t hash = 0;
    /// With the extents before it, it has the partition up to this offset.
    Offset end;
    /// When that was the end of the log, or 0.
    WallTime written{0};
    auto operator<=>(const Extent&) const = default;
};

struct PartitionBackup {
    /// What the extents have: a list of remote segments, or record batches.
    enum class Kind : uint8_t { segments, batches, none };

    Kind kind = Kind::none;
    // Its writer, and a number above that of the backup which it follows.
    uint32_t generation = 0;
    LeaderEpoch leader_epoch{0};
    uint64_t writer = 0;
    int64_t revision = 0;
    /// When the log last went back, by a restore or an accident. Older segments do not continue it.
    WallTime history_start{0};
    WallTime written = kNoTimestamp;
    Offset log_start{0};
    Offset end{0};
    /// Of the offset before `end`.
    LeaderEpoch last_epoch = kNoLeaderEpoch;
    /// For segments: the producers whose transaction is open at `end` and was aborted later.
    std::vector<ProducerId> aborted;
    std::vector<Extent> extents;

    [[nodiscard]] uint64_t content_bytes() const;
    [[nodiscard]] auto version() const { return std::tuple(writer, leader_epoch, revision); }
};

using PartitionId = std::pair<Uuid, PartitionIndex>;
using PartitionBackupPtr = std::shared_ptr<const PartitionBackup>;
using PartitionBackups = std::map<PartitionId, PartitionBackupPtr>;

struct BackupReport {
    BackupName name;
    /// kNoBroker: a restore says what its generation begins with.
    BrokerId broker = kNoBroker;
    metadata::ConfigValues retention;
    /// Those that the newest point does not have yet.
    PartitionBackups partitions;
    /// Of copies that are under way.
    std::set<std::string> unfinished_packs;
};

struct RestorePoint {
    BackupName name;
    Uuid owner;
    /// A ClusterHead. Its `end` and `written` are the offset and the time in the metadata log.
    Extent metadata;
    LeaderEpoch metadata_epoch{0};
    /// Since the last point with other metadata (metadata_changes.h).
    std::vector<std::string> changes;
    /// The defaults in effect on each broker (saved_metadata.h).
    std::map<BrokerId, metadata::ConfigValues> retention;
    PartitionBackups partitions;
    /// Topics that no earlier point may bring back, with the time of their purge.
    std::map<Uuid, WallTime> purged;

    // The rest is for the brokers.
    /// Where an earlier point has segments that this one has not, its log start.
    std::map<PartitionId, Offset> kept_starts;
    /// Their content has to be stored again.
    std::set<std::string> missing_packs;

    [[nodiscard]] PartitionBackupPtr find(const PartitionId& id) const;
    /// The lowest log start of the partition's segments in any point.
    [[nodiscard]] Offset kept_start(const PartitionId& id) const;
};
using RestorePointPtr = std::shared_ptr<const RestorePoint>;

/// Without the names.
Buffer encode_point(const RestorePoint& point);
Buffer encode_report(const BackupReport& report);
Result<RestorePoint> decode_point(const Buffer& bytes);
Result<BackupReport> decode_report(const Buffer& bytes);

}  // namespace ottla::remote
