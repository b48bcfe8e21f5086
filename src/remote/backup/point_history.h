// SPDX-License-Identifier: Apache-2.0
// PointHistory: which restore points stay, and what they name. For each object it keeps only the first
// and the last point that names it, and for each extent in a shared pack the last.
//
// Invariants: it never takes an object for unused that an added point names. The newest point, the
// newest whole one and those that are held never expire.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "remote/backup/part_lists.h"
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
    void add(const RestorePoint& point);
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
    /// The lowest log start of each partition's segments.
    [[nodiscard]] std::map<PartitionId, Offset> log_starts() const;
    /// The named packs that are not among `packs`, which are sorted by key.
    [[nodiscard]] std::set<std::string> missing(const std::vector<ObjectInfo>& packs) const;

    /// A point expires `retention_ms` after the next whole one was written. Before that, all but the latest are
    /// thinned out, to a distance of about an eighth of their age. One that lacks segments also gives way to the
    /// next that lacks only segments. `now`: when the segments were looked for; later points do not count.
    [[nodiscard]] std::vector<BackupName> expired(const PointList& list,
                                                  const std::set<std::string>& missing,
                                                  int64_t retention_ms,
                                                  WallTime now) const;

private:
    struct Span {
        BackupName first;
        BackupName last;
    };

    /// A position, and the serial of the last point that names it.
    using Uses = std::vector<std::pair<uint32_t, uint32_t>>;

    void add_extent(const Extent& extent, const BackupName& point);

    enum class State : uint8_t { corrupt, lacks_segments, has_segments };

    MissingSegments missing_segments_;
    std::map<BackupName, State> points_;
    std::map<std::string, Span> objects_;
    std::map<std::string, Uses> shared_packs_;
    std::map<TailRoot, Span> roots_;
    std::map<std::pair<PartitionId, Offset>, Span> log_starts_;
};

}  // namespace ottla::remote
