// SPDX-License-Identifier: Apache-2.0
// All that storage/read sees of a log: LogView, through which nothing can be changed, and IndexLoader.
//
// A reader takes SealedSegments from the view, and compares the generation after every wait. While that is unchanged, the
// segments and positions that it has seen are still those of the log.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "storage/read/log_slice.h"
#include "storage/segment/leader_epochs.h"
#include "storage/segment/sealed_segment.h"
#include "storage/state/log_state.h"

namespace ottla::storage {

class LogView {
public:
    explicit LogView(const LogState& log) : log_(log) {}

    [[nodiscard]] uint64_t instance() const { return log_.identity().instance; }
    [[nodiscard]] const std::string& path() const { return log_.identity().path; }
    /// Fails once the log is deleted or offline.
    [[nodiscard]] Status usable() const { return log_.usable(); }
    [[nodiscard]] Offset start() const { return log_.ends().start(); }
    [[nodiscard]] Offset end() const { return log_.ends().end(); }
    [[nodiscard]] Offset synced() const { return log_.ends().synced(); }
    /// This process has written records below `offset` to their file, and the checkpoint that syncs them is to come.
    [[nodiscard]] bool has_unsynced_below(Offset offset) const {
        return !log_.is_loading() && synced() < std::min(offset, log_.ends().flushed());
    }
    [[nodiscard]] bool is_loading() const { return log_.is_loading(); }
    /// The epochs that batches are checked against. Null if they may be wrong themselves.
    [[nodiscard]] const LeaderEpochs* certain_epochs() const { return log_.epochs().certain(); }

    /// Rises whenever segments are added, removed, replaced or truncated.
    [[nodiscard]] uint64_t generation() const { return log_.segments().generation(); }
    /// Rises with truncations only.
    [[nodiscard]] uint64_t cuts() const { return log_.segments().cuts(); }
    /// A compaction is renaming files, and the generation will rise soon.
    [[nodiscard]] bool is_swapping() const { return log_.is_swapping(); }
    /// At least one.
    [[nodiscard]] size_t segment_count() const { return log_.segments().size(); }
    /// Of the last segment whose base offset is at most `offset`, or else the first.
    [[nodiscard]] size_t index_of(Offset offset) const { return log_.segments().index_of(offset); }
    [[nodiscard]] SealedSegment segment(size_t index) const { return log_.flushed_part(index); }

    /// The newest batches are in memory. This is where they begin, if there are any.
    [[nodiscard]] std::optional<Offset> memory_start() const;
    /// The base offset of the first of them that ends at or after `offset`.
    [[nodiscard]] std::optional<Offset> next_in_memory(Offset offset) const;
    /// would_block: the records are only in segments. offset_out_of_range: outside [start, end].
    [[nodiscard]] Result<LogSlice> read_memory(const Wanted& wanted) const;

    /// The log has the offset, but only in a segment.
    [[nodiscard]] bool is_cold(Offset offset) const {
        return offset < memory_start().value_or(end()) && offset >= start();
    }
    [[nodiscard]] bool holds(const SegmentSource& one) const { return log_.segments().holds(one); }
    [[nodiscard]] bool holds(const SealedSegment& one) const { return holds(*one.source()); }
    /// SegmentList::with_aborts.
    [[nodiscard]] auto with_aborts() const { return log_.segments().with_aborts(); }

private:
    const LogState& log_;
};

/// Loads the indexes and checksums of the view's segments, and rebuilds indexes that are corrupt.
class IndexLoader {
public:
    /// offset_out_of_range: the segment was deleted meanwhile.
    virtual Task<Result<IndexPin>> ensure(SourcePtr segment) = 0;
    /// Loads the checksums that a reader needs. The reader holds an IndexPin.
    virtual Task<Status> ensure_checksums(SourcePtr segment) = 0;
    /// Counts what is loaded in the index cache, which may drop it once it is not pinned.
    virtual void keep(SegmentSource& segment) const = 0;
    /// An index entry was wrong. The indexes are rebuilt in the background.
    virtual void distrust(SourcePtr segment, std::string why) = 0;

protected:
    ~IndexLoader() = default;
};

}  // namespace ottla::storage
