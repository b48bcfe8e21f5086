// SPDX-License-Identifier: Apache-2.0
// Cleaning: one compaction of one log.
//
// A first pass over the dirty part puts the newest offset of every key into an OffsetMap. When the map is full and
// cannot grow, the cleaning ends there. A second pass filters every segment from the log's start on (batch_filter.h). A
// segment in which no byte would change stays as it is, unless it is small enough to be merged (cleaning_plan.h). The
// others are copied into new segments, which replace them one group after another (segment_swap.h).
//
// It reads and writes pieces of log.cleaner.io.buffer.size on the bulk I/O threads, and yields after each 64 KiB. It holds
// the map and two pieces, and needs disk space for one new segment. It touches only closed, checkpointed segments; a
// journal entry says before each swap that no older append to them may be replayed. A truncation aborts it. So does a
// move to another directory, whose copy might have a record already and never see the tombstone that removed it.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "storage/log/log_instance.h"
#include "storage/read/segment_reader.h"
#include "storage/segment/segment.h"
#include "storage/upkeep/batch_filter.h"
#include "storage/upkeep/cleaner_lease.h"
#include "storage/upkeep/cleaning_plan.h"

namespace ottla::storage {

/// Not due if `log` is null.
CleaningPlan plan_of(LogInstance* log);
std::string partition_name(const LogInstance& log);

class Cleaning {
public:
    enum class Memory : uint8_t {
        reserved,  ///< another log of this cleaner waits for a loan
        borrowed,  ///< also what the pool can lend at once
        granted,   ///< the log has waited for its loan, and is not deferred again
    };

    /// Counts each swap in `swaps`.
    Cleaning(
        LogInstance& log, CleaningPlan plan, CleanerLease& lease, Memory memory, uint64_t& swaps);

    Task<Status> run();
    /// It has changed nothing, because its keys need memory that is in use.
    [[nodiscard]] bool is_deferred() const { return is_deferred_; }

private:
    Task<Status> clean();
    /// Adds the aborted transactions of the segment at `index` to `transactions`.
    Task<Result<SegmentReader>> open_reader(size_t index, CleanedTransactions& transactions);
    /// Empty at the end. The map is usable after it, as after `give_way`.
    Task<Result<Buffer>> next_piece(SegmentReader& reader);
    Task<Status> read_keys();
    Task<Status> note_piece(Buffer bytes);
    Status note_keys(const BatchView& batch);
    Task<Status> grow_map();
    Task<Status> clean_group(SegmentGroup group);
    /// If the filter changes nothing in that segment, moves the filter past it and returns true.
    Task<Result<bool>> try_keep(size_t index);
    Task<Status> rewrite(SegmentGroup group);
    Task<Status> copy(size_t index, Segment& to);
    Task<Status> write_out(Segment& to);
    Task<Status> swap_in(SegmentGroup group, std::shared_ptr<Segment> fresh);
    Task<Status> put_in_place(SegmentGroup group, std::shared_ptr<Segment> fresh);
    Task<> write_checksums(Segment& fresh);
    [[nodiscard]] bool still_there(SegmentGroup group) const;
    [[nodiscard]] bool was_truncated() const { return log_.state().segments().cuts() != cuts_; }
    [[nodiscard]] bool may_purge() const;
    /// Counts a batch. True if it is time to give way.
    bool ends_step(const BatchView& batch);
    /// Yields, after `bytes` of I/O. An error when the cleaning has to end.
    Task<Status> give_way(size_t bytes);

    LogInstance& log_;
    DirectoryContext& directory_;
    const CleaningPlan plan_;
    CleanerLease& lease_;
    const Memory memory_;
    uint64_t& swaps_;
    std::shared_ptr<OffsetMap> newest_;
    CleanedTransactions seen_;
    /// Behind the last batch whose keys are in the map.
    Offset end_;
    bool full_ = false;
    bool is_deferred_ = false;
    /// As they were when it began; null once they are done.
    std::vector<std::shared_ptr<Segment>> held_;
    std::vector<CleanerSegment> segments_;
    const uint64_t cuts_;
    /// The last data batch of each producer in what the first pass read.
    std::map<ProducerId, Offset> last_data_;
    ActiveProducers producers_;
    std::optional<BatchFilter> filter_;
    GrowingBuffer out_;
    size_t step_bytes_ = 0;
    /// Of the segments that are done: before, those that stayed, and the new ones.
    uint64_t old_bytes_ = 0;
    uint64_t kept_bytes_ = 0;
    uint64_t new_bytes_ = 0;
    /// Of the segment that is being made.
    std::optional<HeadSummer> heads_;
};

}  // namespace ottla::storage
