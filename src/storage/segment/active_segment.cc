// SPDX-License-Identifier: Apache-2.0
#include "storage/segment/active_segment.h"

#include <algorithm>

namespace ottla::storage {

void ActiveSegment::set_limits(const SegmentLimits& limits) {
    const int64_t jitter = limits_.jitter_ms;
    limits_ = limits;
    limits_.jitter_ms = std::min(jitter, limits.segment_ms);
}

bool ActiveSegment::must_roll(size_t bytes, Offset last, WallTime timestamp, WallTime now) const {
    if (last - indexes_.base() > INT32_MAX) return true;
    // The successor of an empty segment would have the same base offset.
    if (extent_.bytes == 0) return false;
    if (static_cast<int64_t>(extent_.bytes + bytes) > limits_.segment_bytes) return true;
    // As in Kafka, the wall clock counts only if the first batch has no timestamp.
    const int64_t first = extent_.first_timestamp.value_or(kNoTimestamp).value();
    const int64_t age = first >= 0 ? std::max(timestamp.value(), int64_t{-1}) - first
                                   : now.value() - created_.value();
    if (age > limits_.segment_ms - limits_.jitter_ms) return true;
    return indexes_.offsets().is_full() || indexes_.times().is_full();
}

void ActiveSegment::note_append(const BatchView& batch) {
    CHECK(indexes_.is_loaded(), "a segment whose indexes are dropped does not grow");
    if (!extent_.first_timestamp) extent_.first_timestamp = batch.max_timestamp();
    note_largest_time(batch.max_timestamp(), batch.last_offset());
    if (extent_.bytes_since_index_entry > limits_.index_interval_bytes) {
        indexes_.add_position(batch.last_offset(), extent_.bytes);
        index_largest_time();
        extent_.bytes_since_index_entry = 0;
    }
    extent_.bytes_since_index_entry += static_cast<int64_t>(batch.size());
    extent_.bytes += batch.size();
    indexes_.set_finished(false);
}

void ActiveSegment::note_found(const BatchView& batch, uint64_t position) {
    CHECK(position >= extent_.bytes, "batches are found in order");
    extent_.bytes = position;
    const bool can_index = position <= INT32_MAX && batch.last_offset() < indexes_.reach();
    if (can_index) return note_append(batch);
    extent_.bytes += batch.size();
}

void ActiveSegment::note_largest_time(WallTime time, Offset offset) {
    if (time <= extent_.max_timestamp) return;
    extent_.max_timestamp = time;
    extent_.offset_of_max_timestamp = offset;
}

void ActiveSegment::index_largest_time() {
    indexes_.add_time(extent_.max_timestamp, extent_.offset_of_max_timestamp);
}

void ActiveSegment::truncate(Offset offset, uint64_t position) {
    CHECK(position <= extent_.bytes, "a truncation goes back");
    indexes_.truncate(offset);
    const TimeIndex::Entry last = indexes_.times().last();
    extent_ = {.bytes = position,
               .max_timestamp = last.timestamp,
               .offset_of_max_timestamp = last.offset,
               .first_timestamp = position == 0 ? std::nullopt : extent_.first_timestamp};
}

}  // namespace ottla::storage
