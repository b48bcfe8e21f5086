// SPDX-License-Identifier: Apache-2.0
// PointHistory: which restore points stay, and what they name. For each object it keeps only the first
// and the last point that names it, and for each extent in a shared pack the last.
//
// Invariants: it never takes an object for unused that a restore of an added point, or an undelete, needs. The
// newest point, the newest whole one and those that are held never expire.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "ottla/test_faults.h"
#include "remote/backup/packs.h"
#include "remote/backup/part_lists.h"
#include "remote/backup/removal_history.h"
#include "remote/backup/restore_point.h"

namespace ottla::remote {

/// From the first to the last segment of a partition that the store lacks.
struct MissingRange {
    Offset start;
    Offset end;
    Uuid last_segment;
    bool operator==(const MissingRange&) const = default;
};
using MissingSegments = std::map<PartitionId, MissingRange>;

/// The first of them that the point needs, or the end.
MissingSegments::const_iterator first_needed(const MissingSegments& missing,
                                             const RestorePoint& point);

class PointHistory {
public:
    /// If they have changed, it forgets all points.
    void set_missing_segments(const MissingSegments& missing);
    /// Returns false, and forgets all points, if it already has a later one.
    bool add(const RestorePointPtr& point, TopicPoliciesPtr topics);
    /// It cannot be read, so it names nothing and is not whole.
    void add_corrupt(const BackupName& name);
    [[nodiscard]] bool knows(const BackupName& name) const { return points_.contains(name); }
    /// Forgets all other points.
    void keep_only(const PointList& list);

    [[nodiscard]] bool names(const std::string& key) const { return objects_.contains(key); }
    /// The lists of tails that the points name.
    [[nodiscard]] std::vector<TailRoot> roots() const;
    /// The positions in a shared pack that a held point may name, or one from the serial `oldest` on, in
    /// their order. Nothing unless an earlier point, or that one, has named the pack.
    [[nodiscard]] std::optional<std::vector<uint32_t>> used_positions(const std::string& key,
                                                                      const PointList& list,
                                                                      uint64_t oldest) const;
    /// Whether the pack is to be rewritten with only those positions. An extent that a merge has replaced has
    /// the same records as its replacement, so it waits until some of them are removed, or for a day.
    bool is_erasure_due(const ObjectInfo& pack,
                        const std::vector<uint32_t>& kept,
                        uint64_t oldest,
                        WallTime now);
    void note_erasure(const std::string& key, const std::vector<uint32_t>& kept);
    /// The lowest log start of each partition's segments.
    [[nodiscard]] std::map<PartitionId, Offset> log_starts() const;
    /// The named packs that are not among `packs`, which are sorted by key.
    [[nodiscard]] std::set<std::string> missing(const std::vector<ObjectInfo>& packs) const;

    /// A point expires `retention_ms` after the next whole one was written. Before that, all but the latest are
    /// thinned out, to a distance of about an eighth of their age, as far as RemovalHistory allows. The distance
    /// stays below a 64th of the retention, because a removed record can stay that much longer. A point that
    /// lacks segments also gives way to the next that lacks only segments.
    /// `now`: when the segments were looked for; later points do not count.
    [[nodiscard]] std::vector<BackupName> expired(const PointList& list,
                                                  const std::set<std::string>& missing,
                                                  int64_t retention_ms,
                                                  WallTime now,
                                                  TestFaults faults = {}) const;

private:
    struct Span {
        BackupName first;
        BackupName last;
    };

    struct SharedExtent {
        uint32_t position = 0;
        /// Of the last point that names it.
        uint32_t serial = 0;
        uint32_t partition = 0;
        /// Its records are not below this offset.
        Offset from;
    };
    struct SharedPack {
        std::vector<SharedExtent> extents;
        /// The size that it would have with only those.
        uint64_t known_bytes = kEmptyPackBytes;
        /// It has no others that have yet to be erased.
        bool is_known = false;
        std::optional<WallTime> has_replaced_since;
    };

    void add_backup(const PartitionId& id, const PartitionBackup& backup, const BackupName& point);
    void add_extent(const Extent& extent, const BackupName& point, SharedExtent use);

    enum class State : uint8_t { corrupt, lacks_segments, has_segments };

    MissingSegments missing_segments_;
    std::map<BackupName, State> points_;
    RemovalHistory removals_;
    std::map<std::string, Span> objects_;
    std::map<std::string, SharedPack> shared_packs_;
    std::map<TailRoot, Span> roots_;
    std::map<std::pair<PartitionId, Offset>, Span> log_starts_;
};

}  // namespace ottla::remote
