// SPDX-License-Identifier: Apache-2.0
// What retention and uploads to the remote store need of a log's segments. Nothing is held between two calls, so a slow
// store delays no truncation, move or deletion.
//
// Errors: would_block if the segment is not flushed yet, or the log no longer has it as it was.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "storage/log/log.h"
#include "storage/segment/segment_indexes.h"
#include "storage/upkeep/retention.h"

namespace ottla::storage {

/// True of the log when the call returns.
Task<Result<std::vector<SegmentFacts>>> list_segments(LogInstance& log);
Task<Result<std::vector<SegmentFacts>>> list_segments(Log& log);

/// Of the first batch in the active segment, if it has one.
std::optional<WallTime> first_active_timestamp(Log& log);

struct SegmentSideFiles {
    IndexBytes indexes;
    Buffer producer_snapshot;  ///< at the segment's end
};

Task<Result<SegmentSideFiles>> read_side_files(Log& log, ClosedSegment segment);

/// Verified batches from `position`, where the batches before offset `floor` end. `corrupt` is also reported as damage.
Task<Result<LogSlice>> read_closed_segment(Log& log,
                                           ClosedSegment segment,
                                           uint64_t position,
                                           Offset floor);

}  // namespace ottla::storage
