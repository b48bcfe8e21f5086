// SPDX-License-Identifier: Apache-2.0
// SealedSegment: an immutable value that names whole batches in a SegmentSource. It is all that a reader sees of a segment.
// For the active segment it covers what was flushed when the value was made.
//
// Only a truncation of the log changes those bytes. Readers detect that with LogView::generation or LogView::cuts.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "storage/segment/segment_source.h"

namespace ottla::storage {

class SealedSegment {
public:
    SealedSegment(SourcePtr source, uint64_t size, Offset limit, WallTime max_timestamp)
        : source_(std::move(source)), size_(size), limit_(limit), max_timestamp_(max_timestamp) {
        CHECK(source_ != nullptr, "a segment has a source");
    }

    [[nodiscard]] const SourcePtr& source() const { return source_; }
    [[nodiscard]] Offset base() const { return source_->base(); }
    [[nodiscard]] uint64_t size() const { return size_; }
    /// Every record is below this offset.
    [[nodiscard]] Offset limit() const { return limit_; }
    /// It includes the records of the segment that are not flushed yet.
    [[nodiscard]] WallTime max_timestamp() const { return max_timestamp_; }
    [[nodiscard]] std::string log_path() const { return source_->log_path(); }
    /// After IndexLoader::ensure_checksums. Null if the reader needs none.
    [[nodiscard]] const std::shared_ptr<const SegmentSums>& checksums() const {
        return source_->indexes().checksums();
    }

    Task<Result<Buffer>> read(uint64_t position,
                              size_t length,
                              std::shared_ptr<CrcWalk> walk = nullptr) const {
        return source_->read(position, length, std::move(walk));
    }

private:
    SourcePtr source_;
    uint64_t size_;
    Offset limit_;
    WallTime max_timestamp_;
};

}  // namespace ottla::storage
