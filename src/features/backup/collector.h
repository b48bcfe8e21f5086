// SPDX-License-Identifier: Apache-2.0
// Collector: expires restore points, deletes what no point names, and erases in the shared packs that stay
// what no point names there, and purged topics. Tiering deletes the segments.
//
// A pass has two phases. `plan` runs between two points of the same writer, so it limits the time of its reads.
// `delete_planned` can take minutes, so the writer goes on with its points meanwhile. Passes do not overlap.
//
// Invariants: it deletes nothing before it has read every point and its lists, and a point before its packs. A pack that no
// point has named yet goes only when a later report of its writer has dropped it, or after an hour.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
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

class DeletionGuard {
public:
    virtual ~DeletionGuard() = default;
    /// Returns when the next deletion or erasure may start. It fails once this broker may no longer delete.
    virtual Task<Status> admit_deletion() = 0;
};

class Collector {
public:
    Collector(const broker::Services& services, remote::BackupStore& store)
        : services_(services), store_(store) {}

    Task<> add(const remote::RestorePoint& point);
    /// `list` was made after `reports` were read, and loses the points that expire.
    /// Returns whether the plan has all the work that is due.
    Task<Result<bool>> plan(remote::PointList& list,
                            const remote::RestorePoint& newest,
                            const Reports& reports,
                            SegmentAudit audit,
                            WallTime now,
                            Duration interval);
    /// Follows each `plan`, also a failed one. It touches nothing that `add` and the accessors use.
    Task<Status> delete_planned(DeletionGuard& guard);
    /// How many intervals to wait after a pass. Each lists all packs.
    [[nodiscard]] int64_t pace() const { return pace_; }

    /// Nothing until it has read all these points.
    [[nodiscard]] std::optional<std::map<remote::PartitionId, Offset>> log_starts(
        const remote::PointList& list) const;
    /// As of the last pass.
    [[nodiscard]] const std::set<std::string>& missing_packs() const { return missing_; }

private:
    /// What the reports name that a point may still take.
    struct Reported {
        std::set<std::pair<std::string_view, uint32_t>> extents;
        std::set<std::string_view> unfinished_packs;
        std::vector<remote::TailRoot> roots;

        Reported(const Reports& reports, const remote::RestorePoint& newest);
        [[nodiscard]] bool names(std::string_view key) const;
    };
    struct Erasure {
        ObjectInfo pack;
        /// The positions that stay. Nothing: all but those of purged topics.
        std::optional<std::vector<uint32_t>> kept;
    };

    [[nodiscard]] bool is_purged(const std::string& key) const;
    Task<Result<bool>> read_points(const remote::PointList& list);
    [[nodiscard]] std::vector<remote::TailRoot> all_roots(const Reported& reported) const;
    Task<Result<bool>> read_lists(const Reported& reported);
    Task<Status> read_list(remote::TailPart list, Instant deadline);
    void find_missing(const std::vector<ObjectInfo>& packs);
    Task<Status> expire_points(remote::PointList& list,
                               std::vector<ObjectInfo>& packs,
                               int64_t retention_ms,
                               WallTime audited_at);
    /// Leaves the others in `packs`.
    std::vector<std::string> take_unused(std::vector<ObjectInfo>& packs,
                                         const Reports& reports,
                                         const Reported& reported,
                                         uint32_t generation,
                                         WallTime now);
    void advance_horizon(const remote::PointList& list, Duration interval);
    std::vector<Erasure> find_erasures(const std::vector<ObjectInfo>& packs,
                                       const remote::PointList& list,
                                       const Reported& reported);
    Task<Status> erase_in(const Erasure& erasure, DeletionGuard& guard, Status& first_damage);
    Task<Status> plan_head_removals(const remote::PointList& list,
                                    int64_t retention_ms,
                                    WallTime now);

    const broker::Services& services_;
    remote::BackupStore& store_;
    remote::PointHistory history_;
    std::set<std::string> missing_;
    std::map<Uuid, WallTime> purged_;
    /// Shared packs that have none of those topics.
    std::set<std::string> erased_;
    remote::PartLists lists_;
    /// The serial of the oldest point, as it was at least an interval ago. A new leader may still continue
    /// what a point that has just expired has.
    uint64_t horizon_ = 0;
    uint64_t next_horizon_ = 0;
    Instant next_horizon_at_;
    /// By shared pack: how many extents its last erasure has left.
    std::map<std::string, size_t> kept_counts_;
    std::vector<std::string> planned_removals_;
    std::vector<Erasure> planned_erasures_;
    int64_t pace_ = 1;
    bool may_have_heads_ = true;
};

}  // namespace ottla::backup
