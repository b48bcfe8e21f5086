// SPDX-License-Identifier: Apache-2.0
// A scan over the batches of a segment, which stops at the first one that is not valid.
#pragma once

#include <cstdint>
#include <optional>

#include "records/batch.h"
#include "storage/segment/segment_source.h"

namespace ottla::storage {

/// Where a walk over a segment ended: behind its last whole batch.
struct SegmentEnd {
    uint64_t position = 0;
    /// Behind the last record; the segment's base if there is none.
    Offset offset;
    /// Why it stopped before the end of the file; nothing if it did not.
    std::optional<Error> damage;
};

/// Sees the batches of a walk in order; views are valid during the call.
class BatchVisitor {
public:
    virtual void visit(const BatchView& batch, uint64_t position) = 0;

protected:
    ~BatchVisitor() = default;
};

class SkipBatches final : public BatchVisitor {
public:
    void visit(const BatchView& /*batch*/, uint64_t /*position*/) override {}
};

/// Visits the whole batches from position `from` to `limit` or the end. A batch whose offsets go
/// back, or cannot be in this segment, counts as corrupt.
Task<Result<SegmentEnd>> scan_segment(SegmentSource& segment,
                                      uint64_t from,
                                      BatchCursor::Crc crc,
                                      BatchVisitor& visitor,
                                      uint64_t limit = UINT64_MAX);
Task<Result<bool>> has_zeros_only(SegmentSource& segment, uint64_t from);

}  // namespace ottla::storage
