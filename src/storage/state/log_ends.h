// SPDX-License-Identifier: Apache-2.0
// LogEnds: the offsets between which a log lives, and how far its records have come on their way to
// the disk.
//
//   log start <= start <= end     durable <= end     synced <= flushed <= end     high watermark <= end
//
//   log start       the first offset that clients may ask for. Up to `start`, records are in the remote store only
//   start           the first offset that the local segments serve (Log::local_log_start)
//   end             assigned, in memory: the next record gets it. Sequence checks and followers see up to here
//   durable         records below it may be acknowledged, with any `acks`. It limits the high watermark, and a follower fetches from it
//   flushed         in the segment file; journal memory above it is pinned
//   synced          the segment file is synced and a checkpoint says so: a replay starts there
//   high watermark  as the partition noted it, for the checkpoint file
//
// `durable` advances, over whole batches and in order, at the first of these events (journal/commit_planner.h tells which
// of them a load gets):
//
//   event                                                        for            the records survive
//   Their group is committed: the journal file is synced, and    every log      a power cut
//   so are the segments that the group has written directly.
//   A shared commit has synced an early copy of their entries.   every log      a power cut
//   An early copy is written to the pending file, unsynced.      relaxed logs   the end of the process (kill -9). They
//                                                                               survive a power cut after their commit.
//
// The first three are the log's shape (journal/log_shape.h), and move only by a journal entry. The start is above
// `durable` only from a restart of the log until its commit.
//
// Invariant: that order, checked where one of them moves. They only rise; a truncation alone takes
// them back, never below the start. pure
#pragma once

#include <algorithm>

#include "ottla/check.h"
#include "ottla/types.h"
#include "storage/journal/log_shape.h"

namespace ottla::storage {

class LogEnds {
public:
    /// Of a log that is made at `start` and has nothing yet.
    explicit LogEnds(Offset start = Offset{0}) : LogEnds(start, start, start) {}
    /// Of one that was loaded: whatever it has is in synced files.
    LogEnds(Offset start, Offset end, Offset high_watermark)
        : shape_(start, start, end, {start, 0}),
          durable_(end),
          flushed_(end),
          synced_(end),
          checkpoint_(end),
          high_watermark_(high_watermark) {
        check_order();
    }

    [[nodiscard]] Offset log_start() const { return shape_.log_start(); }
    [[nodiscard]] bool has_remote_part() const { return log_start() < start(); }
    [[nodiscard]] Offset start() const { return shape_.local_start(); }
    [[nodiscard]] Offset end() const { return shape_.end(); }
    [[nodiscard]] SegmentPosition tail() const { return shape_.tail(); }
    [[nodiscard]] Offset durable() const { return durable_; }
    [[nodiscard]] Offset flushed() const { return flushed_; }
    [[nodiscard]] Offset synced() const { return synced_; }
    [[nodiscard]] Offset high_watermark() const { return high_watermark_; }

    void apply(const JournalEntry& entry) {
        const Offset before = end();
        shape_.apply(entry);
        if (entry.kind == EntryKind::truncate) {
            for (Offset* const one :
                 {&durable_, &flushed_, &synced_, &checkpoint_, &high_watermark_})
                *one = std::min(*one, end());
        } else {
            CHECK(end() >= before, "only a truncation takes the log's end back");
        }
        check_order();
    }
    /// False if it was known to be that far.
    bool advance_durable(Offset durable) {
        if (durable <= durable_) return false;
        durable_ = durable;
        check_order();
        return true;
    }
    void advance_flushed(Offset flushed) {
        flushed_ = flushed;
        check_order();
    }
    /// Of a log that is loading: the records below `offset` are in the remote store only.
    void move_local_start(Offset offset) { apply(starts_entry(log_start(), offset)); }
    void note_high_watermark(Offset high_watermark) {
        high_watermark_ = high_watermark;
        check_order();
    }

    /// A checkpoint will sync what is flushed now, and counts it up to `at_most` ...
    void begin_checkpoint(Offset at_most = Offset{INT64_MAX}) {
        checkpoint_ = std::min(flushed_, at_most);
    }
    /// ... and has, but for what a truncation took meanwhile.
    void end_checkpoint() {
        synced_ = std::max(synced_, checkpoint_);
        check_order();
    }

private:
    void check_order() const {
        CHECK(log_start() <= start() && start() <= end(), "a log starts before its end");
        CHECK(durable_ <= end(), "only records that a log has are durable");
        CHECK(synced_ <= flushed_ && flushed_ <= end(), "what is synced was flushed before");
        CHECK(high_watermark_ <= end(), "a high watermark describes records that the log has");
    }

    LogShape shape_;
    Offset durable_;
    Offset flushed_;
    Offset synced_;
    Offset checkpoint_;
    Offset high_watermark_;
};

}  // namespace ottla::storage
