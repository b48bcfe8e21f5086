// SPDX-License-Identifier: Apache-2.0
// SegmentList: the segments of one log. The last one is active: it grows, the others are sealed.
//
// Invariants: bases rise; a log that was loaded always has one. `generation` moves with every
// change that makes an earlier look at segments or positions wrong: a reader compares it after each
// wait. Segments are shared with those readers: one may be truncated away or deleted under them.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "storage/segment/segment.h"

namespace ottla::storage {

class SegmentList {
public:
    using Shared = std::shared_ptr<Segment>;

    [[nodiscard]] size_t size() const { return segments_.size(); }
    [[nodiscard]] bool empty() const { return segments_.empty(); }
    [[nodiscard]] auto begin() const { return segments_.begin(); }
    [[nodiscard]] auto end() const { return segments_.end(); }
    [[nodiscard]] const Shared& front() const { return segments_.front(); }
    [[nodiscard]] const Shared& back() const { return segments_.back(); }
    [[nodiscard]] const Shared& operator[](size_t index) const { return segments_[index]; }
    [[nodiscard]] const std::vector<Shared>& all() const { return segments_; }

    [[nodiscard]] Segment& active() const { return *segments_.back(); }
    /// The segment that would hold `offset`: the last with base <= it, or the first.
    [[nodiscard]] size_t index_of(Offset offset) const;
    /// This very segment, not another one of its base.
    [[nodiscard]] bool holds(const SegmentSource& segment) const;
    /// A copy of those from `offset` on, for who waits while segments come and go.
    [[nodiscard]] std::vector<Shared> from(Offset offset) const;
    /// Of all records, flushed or not. Not for a log that is loading, whose sealed segments still change.
    [[nodiscard]] uint64_t size_bytes() const;
    /// The sealed segments that have aborted transactions, and the active one. All readers share one list, which never changes.
    [[nodiscard]] std::shared_ptr<const std::vector<Shared>> with_aborts() const;
    /// The indexes of a segment were built again.
    void note_rebuilt_indexes() const { with_aborts_.reset(); }

    [[nodiscard]] uint64_t generation() const { return generation_; }
    /// Counts truncations.
    [[nodiscard]] uint64_t cuts() const { return cuts_; }

    void add(Shared segment);
    Shared take_first();
    Shared take_last();
    /// A truncation: `last` is the active one again. Those behind it, the newest first.
    std::vector<Shared> cut_behind(const Segment& last);
    /// `fresh` takes the place of `old`, which are closed neighbours.
    void replace(const std::vector<Shared>& old, Shared fresh);
    void clear();

private:
    void begin_generation();

    std::vector<Shared> segments_;
    /// Both are computed at most once in a generation, so that a request costs the same however long the log is.
    mutable std::optional<uint64_t> sealed_bytes_;
    mutable std::shared_ptr<const std::vector<Shared>> with_aborts_;
    uint64_t generation_ = 0;
    uint64_t cuts_ = 0;
};

}  // namespace ottla::storage
