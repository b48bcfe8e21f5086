// SPDX-License-Identifier: Apache-2.0
// A restore point: all that a cluster comes back with, by reference and with checksums, so that a
// missing part is known to be missing. docs/FORMATS.md lists the fields.
//
// Errors: corrupt, unsupported_version.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "metadata/image.h"
#include "remote/backup/layout.h"

namespace ottla::remote {

/// A restore raises the epochs, so a higher one is corrupt.
inline constexpr LeaderEpoch kMaxStoredEpoch{INT32_MAX - 1'000'000};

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

/// A whole object of a tail.
struct TailPart {
    Extent extent;
    /// 0: it has record batches. Otherwise it is a list of parts of the level below.
    int32_t level = 0;
    auto operator<=>(const TailPart&) const = default;
};

/// The committed batches of a log that is not compacted, from where its backup's `end` is: behind the remote
/// segments, or from the log start. log_tail.h has the rules.
struct LogTail {
    /// Where the first extent begins, if that is a recent one. It may have records that were deleted since.
    Offset start{0};
    Offset end{0};
    LeaderEpoch last_epoch = kNoLeaderEpoch;
    /// When the log last had no record behind `end`. The leader of an idle log renews this (findings.h).
    WallTime complete_at = kNoTimestamp;
    std::vector<TailPart> parts;
    /// Behind the parts, in shared packs.
    std::vector<Extent> recent;
    bool operator==(const LogTail&) const = default;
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
    /// A copy has no such producers, and stores its backlog here (`set_complete_at`).
    std::vector<ProducerId> aborted;
    std::vector<Extent> extents;
    // Of format 2.
    /// Never with the kind `batches`.
    std::optional<LogTail> tail;
    /// It has the positions of groups, which wait for a barrier (offset_barrier.h).
    bool is_held_back = false;

    [[nodiscard]] uint64_t content_bytes() const;
    /// With the tail.
    [[nodiscard]] Offset records_end() const { return tail ? tail->end : end; }
    /// Their ends can be compared.
    [[nodiscard]] bool has_form_of(const PartitionBackup& other) const {
        return kind == other.kind &&
               (kind != Kind::none || tail.has_value() == other.tail.has_value());
    }
    /// Also those of the tail, but not what its lists name.
    template <class Visit>
    void for_each_extent(Visit visit) const {
        for (const Extent& extent : extents) visit(extent);
        if (!tail) return;
        for (const TailPart& part : tail->parts) visit(part.extent);
        for (const Extent& extent : tail->recent) visit(extent);
    }
    [[nodiscard]] auto version() const { return std::tuple(writer, leader_epoch, revision); }
};

/// When the backup last had all of its log. kNoTimestamp if it never had, or has only remote segments.
WallTime complete_at(const PartitionBackup& backup);
/// After the last change of `written`. It has no effect on a backup that has only remote segments.
void set_complete_at(PartitionBackup& backup, WallTime time);
/// The log had more records when it was written. Only leaders from version 0.6 on keep to that.
bool has_backlog(const PartitionBackup& backup);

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
    // Of format 2.
    /// The barrier that this broker has passed, or 0, and for which leaderships (offset_barrier.h).
    uint64_t passed_barrier = 0;
    uint64_t leaderships = 0;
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

    // Of format 2 (offset_barrier.h).
    /// Earlier backups of groups' positions, which a restore takes instead of those in `partitions`.
    PartitionBackups safe_offsets;
    /// They replace those once all brokers have passed `barrier`. It is 0 without any.
    PartitionBackups awaited_offsets;
    uint64_t barrier = 0;

    [[nodiscard]] PartitionBackupPtr find(const PartitionId& id) const;
    /// What a restore brings back.
    [[nodiscard]] PartitionBackupPtr find_restorable(const PartitionId& id) const;
    /// The lowest log start of the partition's segments in any point.
    [[nodiscard]] Offset kept_start(const PartitionId& id) const;
};
using RestorePointPtr = std::shared_ptr<const RestorePoint>;

/// Without the names. They have format 1 unless they need more.
Buffer encode_point(const RestorePoint& point);
Buffer encode_report(const BackupReport& report);
Result<RestorePoint> decode_point(const Buffer& bytes);
Result<BackupReport> decode_report(const Buffer& bytes);
Buffer encode_part_list(const std::vector<TailPart>& parts);
/// Also corrupt unless all parts are of the level below `level`.
Result<std::vector<TailPart>> decode_part_list(const Buffer& bytes, int32_t level);

}  // namespace ottla::remote
