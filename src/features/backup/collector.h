// SPDX-License-Identifier: Apache-2.0
// Collector: expires restore points, deletes what no point names, and erases in the shared packs that stay
// what no point names there, and purged topics. Tiering deletes the segments.
//
// A pass can take minutes, so it runs beside the writer of the points, on a snapshot of the reports and the points.
// No later point names what that snapshot has given up. Passes do not overlap.
//
// Invariants: it deletes nothing before it has read every point and its lists, and a point before its packs. A pack
// that no point names stays until it is as old as the retention, because a rehearsal may be reading a thinned point.
// It also stays until a later report of its writer has dropped it, or for an hour.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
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

struct CollectionPass {
    Reports reports;
    /// Listed after the reports were read.
    remote::PointList list;
    remote::RestorePointPtr newest;
    SegmentAudit audit;
    /// What has expired goes by this time (controller/clocks.h).
    WallTime now;
    Duration interval{};
};

/// What a pass has found out for the next points.
struct CollectorFindings {
    std::set<std::string> missing_packs;
    /// The lowest log start of each partition's segments, in the points up to `last_point`.
    std::map<remote::PartitionId, Offset> log_starts;
    remote::BackupName last_point;
};

class Collector {
public:
    Collector(const broker::Services& services, remote::BackupStore& store)
        : services_(services), store_(store) {}

    /// At any time. It saves the next pass from downloading a point and the `records` of its metadata.
    void note_written(const remote::RestorePointPtr& point, const Buffer& records);

    // The steps of a pass, in their order.
    Task<Result<std::vector<remote::BackupName>>> find_expired(CollectionPass pass);
    /// `latest`: the points as the writer knows them, which may change during the call.
    Task<Result<CollectorFindings>> plan(std::vector<remote::BackupName> removed,
                                         const remote::PointList& latest);
    /// Returns the time until the next pass is due.
    Task<Result<Duration>> delete_planned(DeletionGuard& guard);

private:
    /// What the reports name that a point may still take.
    struct Reported {
        std::set<std::pair<std::string_view, uint32_t>> extents;
        std::set<std::string_view> unfinished_packs;
        std::vector<remote::TailRoot> roots;

        Reported() = default;
        Reported(const Reports& reports, const remote::RestorePoint& newest);
        [[nodiscard]] bool names(std::string_view key) const;
    };
    struct Erasure {
        ObjectInfo pack;
        /// The positions that stay. Nothing: all but those of purged topics.
        std::optional<std::vector<uint32_t>> kept;
    };

    [[nodiscard]] bool is_purged(const std::string& key) const;
    [[nodiscard]] int64_t retention_ms() const;
    Task<Status> read_points(remote::PointList list);
    /// Returns false if the history has to be read again.
    Task<Result<bool>> read_point(remote::BackupName name, uint64_t size);
    Task<Status> read_topics(const remote::Extent& metadata, Buffer records);
    Task<> note_purges();
    [[nodiscard]] std::vector<remote::TailRoot> all_roots() const;
    Task<Status> read_lists();
    void find_missing();
    /// Leaves the others in `packs_`.
    std::vector<std::string> take_unused(int64_t min_age_ms);
    void advance_horizon();
    std::vector<Erasure> find_erasures();
    Task<Status> erase_in(const Erasure& erasure, DeletionGuard& guard, Status& first_damage);
    Task<Status> plan_head_removals();

    const broker::Services& services_;
    remote::BackupStore& store_;
    std::map<remote::BackupName, std::pair<remote::RestorePointPtr, Buffer>> written_;
    remote::PointHistory history_;
    /// Of the point that was added last.
    std::string topics_key_;
    remote::TopicPoliciesPtr topics_;
    std::map<Uuid, WallTime> purged_;
    /// Shared packs that have none of those topics.
    std::set<std::string> erased_;
    remote::PartLists lists_;
    /// The serial of the oldest point, as it was at least an interval ago. A new leader may still continue
    /// what a point that has just expired has.
    uint64_t horizon_ = 0;
    uint64_t next_horizon_ = 0;
    Instant next_horizon_at_;
    bool may_have_heads_ = true;

    // Of the current pass.
    CollectionPass pass_;
    Reported reported_;
    std::vector<ObjectInfo> packs_;
    std::set<std::string> missing_;
    std::vector<std::string> planned_removals_;
    std::vector<Erasure> planned_erasures_;
    Duration pause_{};
};

}  // namespace ottla::backup
