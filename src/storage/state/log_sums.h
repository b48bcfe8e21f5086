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

namespace ottla::storage {

struct LogParts;

[[nodiscard]] std::string sums_path(const LogParts& log, const Segment& segment);
/// Those of a closed segment, if there are any that count.
Task<Result<std::optional<SegmentSums>>> load_sums(LogParts& log, std::shared_ptr<Segment> segment);
/// Those that a reader of `segment`, who holds a pin of it, needs are there afterwards.
Task<Status> ensure_sums(LogParts& log, std::shared_ptr<Segment> segment);
Task<Status> save_sums(LogParts& log, std::shared_ptr<Segment> segment, SegmentSums sums);
Task<Status> drop_sums(LogParts& log, std::shared_ptr<Segment> segment);

// The caller holds the log's lane, or is loading the log.
/// The segment's indexes were rebuilt: what its sums say about them is said again.
Task<Status> renew_sums(LogParts& log, std::shared_ptr<Segment> segment);
/// The segment is about to change. Sums never meet other bytes than theirs, not after a crash
/// either.
Task<Status> forget_sums(LogParts& log, const Segment& segment);

}  // namespace ottla::storage
