// SPDX-License-Identifier: Apache-2.0
// PointReader: reads restore points into plans, and finds out whether each is whole.
//
// A metadata head of version 0.3 counts as a point too. A partition's head of that version replaces what
// a point has if a later leader wrote it, as in a rolling upgrade.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "app/restore/restore_plan.h"
#include "app/restore/store_index.h"
#include "remote/format/segment_objects.h"

namespace ottla::app::restore {

inline constexpr size_t kParallelReads = 32;

struct ListedPoint {
    /// Of a head, only the generation and the time.
    remote::BackupName name;
    std::string key;
};

struct ReadPoint {
    remote::PartitionBackups partitions;
    /// Empty if it cannot be read.
    remote::RestorePoint point;
    /// Nothing without its metadata. The secrets are still sealed.
    std::optional<RestorePlan> plan;
    /// The first thing that is missing or corrupt; empty if it is whole.
    std::string damage;
};

class PointReader {
public:
    PointReader(remote::BackupStore& store, std::optional<WallTime> at) : store_(store), at_(at) {}

    /// First. It fails if the store has no backup.
    Task<Status> open();
    /// Later reads are those of a restore with this `--at`.
    void set_time(std::optional<WallTime> at) { at_ = at; }
    [[nodiscard]] bool has_time() const { return at_.has_value(); }
    /// Later reads leave out all other topics, unless `topics` is empty. `with_state`: but not those of groups and schemas.
    void select(std::set<std::string> topics, bool with_state) {
        selection_ = std::move(topics);
        has_state_ = with_state;
    }
    [[nodiscard]] Runtime& runtime() const { return store_.runtime(); }
    /// The oldest first.
    [[nodiscard]] const std::vector<ListedPoint>& points() const { return points_; }
    [[nodiscard]] const StoreIndex& index() const { return index_; }
    Task<Result<ReadPoint>> read(ListedPoint listed);
    /// Only the point and its metadata, so the plan has no partitions.
    Task<Result<ReadPoint>> read_outline(ListedPoint listed);
    /// Also downloads the copies and the tails, each extent once, to compare their checksums.
    Task<Result<ReadPoint>> read_and_verify(ListedPoint listed);
    /// Finds the `records` of its head's tail.
    Task<Status> read_tail(RestoredPartition& partition);
    /// Empty unless the point is held.
    Task<Result<std::string>> why_held(remote::BackupName name);
    /// Below the store's own prefix if the segment is there.
    [[nodiscard]] remote::SegmentKeys keys_of(const remote::RemotePartition& partition,
                                              const remote::RemoteSegment& segment) const;

private:
    Task<Status> read_into(ReadPoint& found, ListedPoint listed);
    Task<Status> read_partitions(ReadPoint& found);
    Task<Result<RestorePlan>> read_metadata(remote::Extent stored);
    [[nodiscard]] bool is_selected(const metadata::MetadataImage& image,
                                   const std::string& topic) const;
    Task<Status> read_partition(RestoredPartition& partition, const remote::RestorePoint& point);
    Task<Status> read_current_head(RestoredPartition& partition, uint32_t generation);
    Task<Status> read_head(RestoredPartition& partition, uint32_t generation);
    Task<Status> read_segments(RestoredPartition& partition, remote::Extent extent);
    Task<Status> verify_pack(std::vector<remote::Extent> extents);

    remote::BackupStore& store_;
    std::optional<WallTime> at_;
    StoreIndex index_;
    std::vector<ListedPoint> points_;
    std::map<Uuid, WallTime> purged_;
    std::set<std::string> selection_;
    bool has_state_ = true;
    // Most points share these.
    RestorePlan last_metadata_;
    std::map<remote::Extent, Buffer> lists_;
    remote::PartLists part_lists_;
    /// By key and position; empty if the extent is intact.
    std::map<std::pair<std::string, uint32_t>, std::string> copy_damage_;
    std::map<std::string, bool> exists_elsewhere_;
};

}  // namespace ottla::app::restore
