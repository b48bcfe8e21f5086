// SPDX-License-Identifier: Apache-2.0
// SegmentSource: where the bytes and the stored indexes of one segment are. Segment (segment.h) is the source in a log
// directory. Another tier implements the virtual functions, and shares the index cache.
//
// A source is also the identity of a segment: after a truncation or a compaction, another one may have the same base offset.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "ottla/file.h"
#include "ottla/task.h"
#include "storage/segment/crc_walk.h"
#include "storage/segment/index_cache.h"
#include "storage/segment/segment_indexes.h"

namespace ottla::storage {

class SegmentFile;

class SegmentSource : public KeptIndexes {
public:
    [[nodiscard]] Offset base() const { return indexes_.base(); }
    /// What messages call it.
    [[nodiscard]] virtual std::string log_path() const = 0;
    /// At most `length` bytes at `position`; fewer only at the end. A source may run `walk` over them
    /// on another thread, which saves the caller those checksums.
    virtual Task<Result<Buffer>> read(uint64_t position,
                                      size_t length,
                                      std::shared_ptr<CrcWalk> walk = nullptr) = 0;
    /// For sendfile. Null if the bytes are not in a local file.
    [[nodiscard]] virtual SegmentFile* local_file() { return nullptr; }

    /// They stay loaded across a wait only under an IndexPin.
    [[nodiscard]] SegmentIndexes& indexes() { return indexes_; }
    [[nodiscard]] const SegmentIndexes& indexes() const { return indexes_; }
    /// Does nothing if they are loaded. `corrupt` if they are invalid or do not match `checksums`.
    Task<Status> load_indexes(std::optional<SegmentSums> checksums = {});
    /// Does nothing while they are pinned, or could not be loaded again.
    void drop_indexes() final;
    void trim_indexes() final { indexes_.trim(); }
    [[nodiscard]] size_t index_bytes() const final { return indexes_.memory_bytes(); }

protected:
    SegmentSource(Offset base, int64_t max_index_bytes) : indexes_(base, max_index_bytes) {}

private:
    virtual Task<Result<IndexBytes>> read_indexes() = 0;
    /// `read_indexes` would return what is in memory.
    [[nodiscard]] virtual bool has_stored_indexes() const = 0;
    virtual void on_indexes_loaded() {}

    SegmentIndexes indexes_;
};
using SourcePtr = std::shared_ptr<SegmentSource>;

/// Keeps the indexes of a segment in memory, once they are loaded.
class IndexPin {
public:
    IndexPin() = default;
    explicit IndexPin(SourcePtr segment) : segment_(std::move(segment)) { segment_->pin(); }
    IndexPin(IndexPin&& other) noexcept = default;
    IndexPin& operator=(IndexPin&& other) noexcept {
        std::swap(segment_, other.segment_);
        return *this;
    }
    ~IndexPin() {
        if (segment_ != nullptr) segment_->unpin();
    }

    [[nodiscard]] const OffsetIndex& offsets() const { return loaded().offsets(); }
    [[nodiscard]] const TimeIndex& times() const { return loaded().times(); }
    [[nodiscard]] const TransactionIndex& transactions() const { return loaded().transactions(); }

private:
    [[nodiscard]] const SegmentIndexes& loaded() const {
        CHECK(segment_ != nullptr && segment_->indexes().is_loaded(),
              "indexes are loaded before use");
        return segment_->indexes();
    }

    SourcePtr segment_;
};

}  // namespace ottla::storage
