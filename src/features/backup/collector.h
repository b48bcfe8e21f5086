// SPDX-License-Identifier: Apache-2.0
// Collector: expires restore points, deletes what no point names, and erases purged topics. It runs between
// two points of the same writer, in passes of bounded length. Tiering deletes the segments.
//
// Invariants: it deletes nothing before it has read every point, and a point before its packs. A pack that no
// point has named yet goes only when a later report of its writer has dropped it, or after an hour.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "features/backup/segment_audit.h"
#include "remote/backup/backup_store.h"
#include "remote/backup/point_history.h"
#include "shard/services.h"

namespace ottla::backup {

/// The latest of each writer.
using Reports = std::map<uint64_t, remote::BackupReport>;

/// After this, a report that is merged and a pack that nothing names are left over from a dead process.
inline constexpr int64_t kLeftoverAgeMs = 3'600'000;

class Collector {
public:
    Collector(const broker::Services& services, remote::BackupStore& store)
        : services_(services), store_(store) {}

    Task<> add(const remote::RestorePoint& point);
    /// `list` was made after `reports` were read, and loses the points that expire. Returns whether all is done.
    Task<Result<bool>> run(remote::PointList& list,
                           const remote::RestorePoint& newest,
                           const Reports& reports,
                           SegmentAudit audit,
                           WallTime now);

    /// Nothing until it has read all these points.
    [[nodiscard]] std::optional<std::map<remote::PartitionId, Offset>> log_starts(
        const remote::PointList& list) const;
    /// As of the last pass.
    [[nodiscard]] const std::set<std::string>& missing_packs() const { return missing_; }

private:
    [[nodiscard]] bool is_purged(const std::string& key) const;
    Task<Result<bool>> read_points(const remote::PointList& list);
    Task<Status> expire_points(remote::PointList& list,
                               std::vector<ObjectInfo>& packs,
                               int64_t retention_ms,
                               WallTime audited_at);
    /// Leaves the others in `packs`.
    std::vector<std::string> take_unused(std::vector<ObjectInfo>& packs,
                                         const Reports& reports,
                                         WallTime now) const;
    Task<Result<bool>> erase_purged(const std::vector<ObjectInfo>& packs);
    Task<Status> erase_in(ObjectInfo pack);
    Task<Status> remove_heads(const remote::PointList& list, int64_t retention_ms, WallTime now);

    const broker::Services& services_;
    remote::BackupStore& store_;
    remote::PointHistory history_;
    std::set<std::string> missing_;
    std::map<Uuid, WallTime> purged_;
    /// Shared packs that have none of those topics.
    std::set<std::string> erased_;
    bool may_have_heads_ = true;
};

}  // namespace ottla::backup
