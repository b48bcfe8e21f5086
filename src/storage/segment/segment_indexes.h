// SPDX-License-Identifier: Apache-2.0
// SegmentIndexes: the offset, time and transaction indexes of one segment in memory, and its checksums. All of them are
// derived from the batches, so those of a sealed segment can be dropped, loaded again, or rebuilt.
//
// Invariants: only loaded indexes change, and every change makes them unfinished. `version` rises whenever entries are
// removed or replaced, so a task that has waited can tell whether the entries that it saw still exist.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "ottla/buffer.h"
#include "ottla/result.h"
#include "storage/segment/offset_index.h"
#include "storage/segment/segment_sums.h"
#include "storage/segment/time_index.h"
#include "storage/segment/transaction_index.h"

namespace ottla::storage {

/// The contents of Kafka's three index files, and the size of the segment that they describe.
struct IndexBytes {
    Buffer offsets;
    Buffer times;
    Buffer transactions;
    uint64_t log_bytes = 0;
};

class SegmentIndexes {
public:
    /// Loaded and empty. `max_bytes`: segment.index.bytes.
    SegmentIndexes(Offset base, int64_t max_bytes)
        : base_(base), offsets_(base, max_bytes), times_(base, max_bytes) {}

    [[nodiscard]] Offset base() const { return base_; }
    /// Index entries cannot hold an offset from here on.
    [[nodiscard]] Offset reach() const;
    [[nodiscard]] const OffsetIndex& offsets() const { return offsets_; }
    [[nodiscard]] const TimeIndex& times() const { return times_; }
    [[nodiscard]] const TransactionIndex& transactions() const { return transactions_; }
    [[nodiscard]] uint64_t version() const { return version_; }

    void add_position(Offset offset, uint64_t position);
    void add_time(WallTime timestamp, Offset offset);
    void add_aborted(const AbortedTransaction& aborted);
    void truncate(Offset end);
    /// Takes the entries of `rebuilt`, which covers the whole segment.
    void replace(SegmentIndexes& rebuilt);
    /// Takes the offsets and times of `rebuilt`, and keeps its own from `position` and `offset` on.
    void replace_below(SegmentIndexes& rebuilt, uint64_t position, Offset offset);
    void reset(bool is_loaded);

    /// The stored copy describes every batch of the segment.
    [[nodiscard]] bool is_finished() const { return is_finished_; }
    void set_finished(bool is_finished) { is_finished_ = is_finished; }
    /// A scan of one segment cannot find its aborted transactions: that needs the producer state.
    [[nodiscard]] bool lacks_transactions() const { return lacks_transactions_; }
    void set_lacks_transactions(bool lacks) { lacks_transactions_ = lacks; }

    [[nodiscard]] bool is_loaded() const { return is_loaded_; }
    /// `corrupt` if the bytes are invalid or do not match `checksums`. Nothing is loaded then.
    Status load(const IndexBytes& bytes, const std::optional<SegmentSums>& checksums);
    void drop();
    /// Frees the capacity that was kept for growth.
    void trim();
    [[nodiscard]] size_t memory_bytes() const;

    /// Null if there are none, or readers do not need them.
    [[nodiscard]] const std::shared_ptr<const SegmentSums>& checksums() const { return checksums_; }
    [[nodiscard]] bool checksums_were_sought() const { return checksums_were_sought_; }
    void take_checksums(std::shared_ptr<const SegmentSums> checksums);

private:
    void note_change();
    void clear();
    void forget_checksums();

    const Offset base_;
    OffsetIndex offsets_;
    TimeIndex times_;
    TransactionIndex transactions_;
    uint64_t version_ = 0;
    bool is_loaded_ = true;
    bool is_finished_ = false;
    bool lacks_transactions_ = false;
    bool checksums_were_sought_ = false;
    std::shared_ptr<const SegmentSums> checksums_;
};

/// Whether an index or catalogue entry that failed to load with this error can be rebuilt from the batches.
bool is_rebuildable(const Error& why);

}  // namespace ottla::storage
