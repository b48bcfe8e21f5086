// SPDX-License-Identifier: Apache-2.0
// LogCleaner: compaction of the logs of one directory of a shard (KIP-58, 354, 534).
//
// One log at a time, the dirtiest that is due (cleaning_plan.h): a first pass over its dirty part
// puts the newest offset of every key into an OffsetMap, a second one copies what stays
// (batch_filter.h) of every segment from the log's start on into new segments, which take the place
// of the old ones one group after another (segment_swap.h). When the map is full the cleaning ends
// there and the rest is the next one's.
//
// It reads and writes pieces of log.cleaner.io.buffer.size on the bulk I/O threads, at most
// log.cleaner.io.max.bytes.per.second, and gives way to everything else after each 64 KiB, so it
// holds never more than the map and two pieces and no turn of the run loop for long. It touches
// only closed, checkpointed segments; a journal entry says before each swap that no older append to
// them may be replayed. Truncation and a swap exclude each other; whoever changed the log meanwhile
// wins, and the cleaning is given up; so it is when the log begins to move to another directory, whose
// copy might have a record already and never see the tombstone that took it.
//
// Replaced segments are closed after each swap, so a cleaning needs disk space for one new segment. A cleaning that
// fails is reported and retried with backoff.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "ottla/sync.h"
#include "ottla/task.h"
#include "storage/log/log_instance.h"
#include "storage/read/segment_reader.h"
#include "storage/segment/segment.h"
#include "storage/upkeep/batch_filter.h"
#include "storage/upkeep/cleaning_plan.h"

namespace ottla::storage {

class LogCleaner {
public:
    explicit LogCleaner(LogHost& host);

    /// Until the directory closes or fails.
    Task<> run();
    /// Tries the dirtiest log that is due; false if there is none.
    Task<bool> clean_dirtiest();
    /// Its settings are others: a long rest of the old ones ends.
    void settings_changed() { changed_.notify_all(); }
    /// Segments rewritten since the start.
    [[nodiscard]] uint64_t swaps() const { return swaps_; }
    /// Why the last compaction of that log failed, while it waits for a retry.
    [[nodiscard]] std::optional<Error> failure_of(uint64_t instance) const;

private:
    struct Cleaning;

    struct Retry {
        Instant at;
        std::optional<Error> error;
        /// In a row; an aborted cleaning does not count.
        uint32_t failures = 0;
    };

    Task<> find_due_logs();
    void note_outcome(LogInstance& log, const Status& outcome);
    void forget_retry(uint64_t instance);
    Task<Status> clean(LogInstance& log, CleaningPlan plan);
    /// Adds the aborted transactions of the segment at `index` to `transactions`.
    Task<Result<SegmentReader>> open_reader(Cleaning& cleaning,
                                            size_t index,
                                            CleanedTransactions& transactions);
    Task<Status> read_keys(Cleaning& cleaning);
    Status note_keys(Cleaning& cleaning, const BatchView& batch);
    Task<Status> rewrite(Cleaning& cleaning, SegmentGroup group);
    Task<Status> copy(Cleaning& cleaning, size_t index, Segment& to);
    Task<Status> write_out(Cleaning& cleaning, Segment& to);
    Task<Status> swap_in(Cleaning& cleaning, SegmentGroup group, std::shared_ptr<Segment> fresh);
    Task<Status> put_in_place(Cleaning& cleaning,
                              SegmentGroup group,
                              std::shared_ptr<Segment> fresh);
    Task<> write_sums(Cleaning& cleaning, Segment& fresh);
    [[nodiscard]] static bool still_there(const Cleaning& cleaning, SegmentGroup group);
    /// Room for others; an error when the cleaning has to end.
    Task<Status> give_way(LogInstance& log, size_t bytes);
    Task<> slow_down(size_t bytes);

    DirectoryContext& home_;
    const LogRegistry<LogInstance>& logs_;
    Event changed_;
    uint64_t swaps_ = 0;
    /// The logs that were due at the last scan and have not been tried yet, the dirtiest last.
    std::vector<uint64_t> due_;
    std::map<uint64_t, Retry> retries_;
};

}  // namespace ottla::storage
