// SPDX-License-Identifier: Apache-2.0
// FlushState: the newest batches of one log, which journal memory holds, and how many of them are
// in their segment files. It plans what one trip to the disk takes, and counts what it brought
// there.
//
//   batches   | in their files, kept for readers |   not in their files: pinned    |
//             ^ tail().begin()                   ^ next()             tail().end() ^
//
// A run is what one trip writes: whole batches of one segment, behind each other, from next() on.
// Nobody reads from files what is behind next().
//
// Invariants: next() lies within the tail or at its end; only batches in front of it leave memory;
// at most one run is under way, and what a truncation takes of it meanwhile does not count. pure
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "ottla/test_faults.h"
#include "storage/state/log_tail.h"

namespace ottla::storage {

/// What one trip to the disk takes: positions in the file of one segment, numbers of the tail.
struct FlushRun {
    uint64_t first = 0;
    uint64_t behind = 0;  ///< behind its last batch
    uint64_t begin = 0;
    uint64_t end = 0;
    [[nodiscard]] uint64_t size() const { return end - begin; }
};

class FlushState {
public:
    explicit FlushState(TestFaults faults = {}) : faults_(faults) {}

    [[nodiscard]] const LogTail& tail() const { return tail_; }
    /// The first batch that is not in its file; null if all are.
    [[nodiscard]] const TailBatch* next() const {
        return next_ == tail_.end() ? nullptr : &tail_.at(next_);
    }
    /// Up to where the file of a segment may be read that has `size` bytes of records.
    [[nodiscard]] uint64_t readable_end(Offset segment_base, uint64_t size) const;
    /// Are `least` durable bytes not in their file yet, or the end of a segment? 0: any.
    [[nodiscard]] bool has_work(size_t least, Offset durable_end) const;

    void append(const TailBatch& batch);

    /// The durable batches that follow, until they have `piece_bytes`. has_work(0) is true.
    [[nodiscard]] FlushRun next_run(size_t piece_bytes) const;
    /// Up to the last batch of `group`, which is about to be committed. Nothing if the bytes are not all of one segment.
    [[nodiscard]] std::optional<FlushRun> run_through(const JournalGroup& group) const;
    [[nodiscard]] Chain bytes_of(const FlushRun& run) const {
        return tail_.gather(run.first, run.behind);
    }
    void begin(const FlushRun& run);
    /// It failed: nothing of it counts.
    void abandon() { under_way_end_.reset(); }
    /// It is in the file. Behind the last batch that counts; `run.first` if none is.
    uint64_t finish(const FlushRun& run);
    [[nodiscard]] bool is_under_way() const { return under_way_end_.has_value(); }

    /// The chunk's memory goes.
    void forget_chunk(const Chunk& chunk);
    /// Of segments below it that were cleaned: positions in their old files mean nothing any more.
    void forget_below(Offset segment_base);
    /// Batches from `boundary` on are cut: those that were not in their files, the newest first.
    std::vector<TailBatch> truncate(Offset boundary);
    /// The log is deleted: what was not in its files.
    std::vector<TailBatch> clear();

private:
    void forget_front();

    const TestFaults faults_;
    LogTail tail_;
    uint64_t next_ = 0;
    /// At least the bytes from batch `next_` on; kSeveralSegments or more if they may be of several
    /// segments. It spares `has_work`, which runs for every log of every commit, reading the tail.
    uint64_t max_pending_bytes_ = 0;
    /// Batches of the run under way count up to here.
    std::optional<uint64_t> under_way_end_;
};

}  // namespace ottla::storage
