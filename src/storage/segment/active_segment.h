// SPDX-License-Identifier: Apache-2.0
// ActiveSegment: the segment that is appended to. It places each batch, and decides on index entries and on rolling by the
// rules of Kafka's LogSegment. It touches no file: the bytes reach the SegmentFile later, or are already there when a scan
// rebuilds the indexes.
//
// Invariant: its indexes are loaded, and describe the batches below `extent().bytes`.
#pragma once

#include <cstdint>
#include <optional>

#include "records/batch.h"
#include "storage/segment/segment_indexes.h"

namespace ottla::storage {

struct SegmentLimits {
    int64_t segment_bytes = 1024LL * 1024 * 1024;
    int64_t segment_ms = 7LL * 24 * 60 * 60 * 1000;
    /// This segment's share of segment.jitter.ms: it rolls so much earlier.
    int64_t jitter_ms = 0;
    int64_t index_bytes = 10LL * 1024 * 1024;
    int64_t index_interval_bytes = 4096;
};

/// What the batches of a segment add up to.
struct SegmentExtent {
    uint64_t bytes = 0;
    WallTime max_timestamp = kNoTimestamp;
    Offset offset_of_max_timestamp{0};
    /// The max timestamp of the first batch.
    std::optional<WallTime> first_timestamp;
    int64_t bytes_since_index_entry = 0;
};

class ActiveSegment {
public:
    ActiveSegment(SegmentIndexes& indexes, const SegmentLimits& limits, WallTime created)
        : indexes_(indexes),
          limits_(limits),
          created_(created),
          extent_{.offset_of_max_timestamp = indexes.base()} {}

    [[nodiscard]] const SegmentExtent& extent() const { return extent_; }
    [[nodiscard]] SegmentIndexes& indexes() { return indexes_; }
    [[nodiscard]] const SegmentLimits& limits() const { return limits_; }
    /// A segment keeps the jitter that it began with.
    void set_limits(const SegmentLimits& limits);

    /// Whether a batch of `bytes` that ends with offset `last` has to begin another segment.
    [[nodiscard]] bool must_roll(size_t bytes, Offset last, WallTime timestamp, WallTime now) const;
    void note_append(const BatchView& batch);
    /// A scan has found `batch` at `position`. Any bytes before it that were not noted are corrupt.
    void note_found(const BatchView& batch, uint64_t position);
    void note_largest_time(WallTime time, Offset offset);
    /// Adds the last entry of the time index.
    void index_largest_time();
    /// Forgets the batches from `offset` on, which lies at `position`. The max timestamp is that of
    /// the last index entry, until note_largest_time corrects it.
    void truncate(Offset offset, uint64_t position);
    /// Continues behind batches that an earlier process has written.
    void resume(const SegmentExtent& extent) { extent_ = extent; }

private:
    SegmentIndexes& indexes_;
    SegmentLimits limits_;
    const WallTime created_;
    SegmentExtent extent_;
};

}  // namespace ottla::storage
