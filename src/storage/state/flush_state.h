// SPDX-License-Identifier: Apache-2.0
// FlushState: the newest batches of one log, which journal memory holds, and how many of them are
// in their segment files. It plans what one trip to the disk takes, and counts what it brought
// there.
//
//   batches   | in their files, kept for readers |p|   not in their files: pinned    |
//             ^ tail().begin()                   ^ next()                tail().end() ^
//
//   file      ...........|  written  |h|    whole blocks     |rest|
//                                    ^ begin                 ^ end of a direct run
//
// A run is what one trip writes: bytes of one segment, behind each other. One with enough whole
// blocks is written direct; in front of it at most a block's rest (`h`) buffered, where an earlier
// run ended within a block. The rest behind it, less than a block, waits in memory for the next run
// (`p`: a part of the next batch is written), so that runs follow each other without any buffered
// write, unless everything is wanted: then it is a run of its own, buffered like all small ones.
// Direct and buffered writes never touch the same block at once, and nobody reads from files what
// is behind next().
//
// A run that is part of a journal group (`run_through`) is direct throughout: it starts at the block that the
// file ends in, writes the bytes that are there already once more, and is padded with zeros, so it leaves no rest.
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
    uint64_t behind = 0;  ///< behind the last batch that it touches
    uint64_t whole = 0;   ///< behind the last one that is written to its end
    uint32_t part = 0;    ///< of batch `whole`, if that is another: bytes written then
    uint64_t lead = 0;    ///< batches in front of `first` of which bytes are written again
    uint64_t base = 0;    ///< where the first of all these batches begins
    uint64_t begin = 0;
    uint64_t end = 0;
    std::optional<uint64_t> direct_from;
    [[nodiscard]] uint64_t size() const { return end - begin; }
};

struct FlushRules {
    /// No more batches once a run has so many bytes.
    size_t piece_bytes = 0;
    /// So many bytes of whole blocks are worth a write past the page cache; nothing: none are.
    std::optional<size_t> direct_least;
    size_t block_bytes = 4096;
};

/// `size` bytes, after the first `skipped`.
Chain part_of(const Chain& bytes, uint64_t skipped, uint64_t size);

class FlushState {
public:
    explicit FlushState(TestFaults faults = {}) : faults_(faults) {}

    [[nodiscard]] const LogTail& tail() const { return tail_; }
    /// The first batch that is not wholly in its file; null if all are.
    [[nodiscard]] const TailBatch* next() const {
        return next_ == tail_.end() ? nullptr : &tail_.at(next_);
    }
    /// Up to where the file of a segment may be read that has `size` bytes of records.
    [[nodiscard]] uint64_t readable_end(Offset segment_base, uint64_t size) const;
    /// Are `least` durable bytes not in their file yet, or the end of a segment? 0: any.
    [[nodiscard]] bool has_work(size_t least, Offset durable_end) const;

    void append(const TailBatch& batch);

    /// has_work(0) is true.
    [[nodiscard]] FlushRun next_run(const FlushRules& rules) const;
    /// From the block that the file ends in to the last batch of `group`, which is about to be committed. Nothing if
    /// the bytes are not all of one segment. If memory lacks the start of that block, `base` is after `begin`.
    [[nodiscard]] std::optional<FlushRun> run_through(const JournalGroup& group,
                                                      size_t block_bytes) const;
    /// The bytes from `run.begin` to `run.end` that are in memory.
    [[nodiscard]] Chain bytes_of(const FlushRun& run) const;
    void begin(const FlushRun& run);
    /// It failed: nothing of it counts.
    void abandon() { under_way_end_.reset(); }
    /// It is in the file. Behind the last batch that is there wholly now; `run.first` if none is.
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
    /// So many bytes of batch `next_` are in its file: the blocks of the run before reached so far.
    uint32_t written_part_ = 0;
    /// Batches of the run under way count up to here.
    std::optional<uint64_t> under_way_end_;
};

}  // namespace ottla::storage
