// SPDX-License-Identifier: Apache-2.0
// LogIndexes: the indexes of a log's segments, for whoever reads them: loaded when they are needed,
// doubted when they lead to the wrong place, and rebuilt from the batches.
//
// Those of the active segment are always in memory; those of closed ones while somebody pins them
// and as long as there is room (index_cache.h). Invariant: one builds the indexes of a segment at a
// time, everybody else waits for that or reads from the segment's beginning. Errors:
// offset_out_of_range (the log does not have the segment any more, nor its files), io_error.
#pragma once

#include <memory>
#include <set>
#include <string>

#include "ottla/sync.h"
#include "storage/flush/log_files.h"
#include "storage/read/log_reader.h"
#include "storage/segment/index_cache.h"
#include "storage/segment/offset_index.h"
#include "storage/segment/segment.h"

namespace ottla::storage {

class LogIndexes final : public IndexLoader {
public:
    /// `reader` is not used before the first call.
    LogIndexes(LogFiles& files, LogReader& reader);

    /// They are in memory and stay there while the pin is held; those that cannot be used are built
    /// anew.
    Task<Result<IndexPin>> ensure(SourcePtr source) override;
    Task<Status> ensure_checksums(SourcePtr source) override;
    /// Write or remove the checksum file of a sealed segment.
    Task<Status> save_sums(std::shared_ptr<Segment> segment, SegmentSums sums);
    Task<Status> drop_sums(std::shared_ptr<Segment> segment);
    /// Those of a closed segment may be dropped from now on.
    void keep(SegmentSource& segment) const override { log_.release_indexes(segment); }

    /// Where in `segment` a walk to `offset` may begin; an index that leads to no batch is built
    /// anew.
    Task<Result<OffsetIndex::Entry>> search_start(std::shared_ptr<Segment> segment, Offset offset);
    /// The offset index led somewhere else than it said: all of them are rebuilt, behind the
    /// reader's back.
    void distrust(SourcePtr source, std::string why) override;
    [[nodiscard]] bool is_rebuilding() const { return !rebuilding_.empty(); }

private:
    Task<Status> rebuild(std::shared_ptr<Segment> segment);
    Task<> rebuild_in_background(std::shared_ptr<Segment> segment,
                                 Gate::Pass alive,
                                 Gate::Pass inside);
    /// Whoever waited for them looks again, whatever came of it.
    void end_rebuilding(Offset base);

    const LogState& log_;
    LogFiles& files_;
    LogReader& reader_;
    /// Bases of the segments.
    std::set<Offset> rebuilding_;
    Event rebuilding_ended_;
};

}  // namespace ottla::storage
