// SPDX-License-Identifier: Apache-2.0
// The sums beside closed segments (segment_sums.h), as one log uses them: they tell what no CRC
// covers, heads of batches behind gaps and indexes. They count only for the very bytes and the
// directory generation that they name; without them everything works, and less is noticed. Errors:
// io_error.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "ottla/task.h"
#include "storage/segment/segment.h"
#include "storage/segment/segment_sums.h"
#include "storage/state/log_state.h"

namespace ottla::storage {

[[nodiscard]] std::string sums_path(const LogState& log, const Segment& segment);
/// Those of a closed segment, if there are any that count.
Task<Result<std::optional<SegmentSums>>> load_sums(const LogState& log,
                                                   std::shared_ptr<Segment> segment);

// The caller holds the log's lane, or is loading the log.
/// The segment's indexes were rebuilt: what its sums say about them is said again.
Task<Status> renew_sums(const LogState& log, std::shared_ptr<Segment> segment);
/// The segment is about to change. Sums never meet other bytes than theirs, not after a crash
/// either.
Task<Status> forget_sums(const LogState& log, const Segment& segment);

}  // namespace ottla::storage
