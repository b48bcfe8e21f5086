// SPDX-License-Identifier: Apache-2.0
// LogShape: where a log starts and ends. It changes only by `apply`, which takes a journal entry. A served log applies
// each entry that it adds to the journal (state/log_state.h), and a replay each one that it reads
// (directory/journaled_log.h), so the two cannot disagree about what an entry means.
//
// A replay begins in the middle of a log's life. It knows an offset only once an entry has told it, and has kNoOffset
// until then.
//
// Invariants: neither start goes back. Only a truncation takes the end back, and never below the local start.
// pure
#pragma once

#include <cstdint>

#include "ottla/types.h"
#include "storage/journal/journal_format.h"

namespace ottla::storage {

/// A byte position in the segment of that base offset.
struct SegmentPosition {
    Offset base{0};
    uint64_t bytes = 0;
    bool operator==(const SegmentPosition&) const = default;
};

class LogShape {
public:
    LogShape() = default;
    LogShape(Offset log_start, Offset local_start, Offset end, SegmentPosition tail)
        : log_start_(log_start), local_start_(local_start), end_(end), tail_(tail) {}

    /// The first offset that clients may request.
    [[nodiscard]] Offset log_start() const { return log_start_; }
    /// The first offset of the local segments. The records below it are in the remote store only.
    [[nodiscard]] Offset local_start() const { return local_start_; }
    [[nodiscard]] Offset end() const { return end_; }
    /// Where the active segment ends. It is known together with `end`.
    [[nodiscard]] SegmentPosition tail() const { return tail_; }

    /// Returns whether the entry tells where the log ends. An append holds exactly one batch.
    bool apply(const JournalEntry& entry);

private:
    Offset log_start_ = kNoOffset;
    Offset local_start_ = kNoOffset;
    Offset end_ = kNoOffset;
    SegmentPosition tail_;
};

/// The entry after which a log has these two starts.
JournalEntry starts_entry(Offset log_start, Offset local_start);
/// The entry of that kind, `truncate` or `intent`, after which a log ends there.
JournalEntry end_entry(EntryKind kind, Offset end, SegmentPosition tail);

}  // namespace ottla::storage
