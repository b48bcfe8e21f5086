// SPDX-License-Identifier: Apache-2.0
// DeliveryWindow: which records of one partition a share group has in flight, and who holds them.
//
//   finished | start ... runs of offsets in the same state ... end | never delivered
//
//   available -> acquired       a fetch: the delivery count rises and a lock starts
//   acquired  -> acknowledged   accept
//   acquired  -> available      release, the end of the lock or of the share session
//   acquired  -> archived       reject, or a release at the delivery limit. With a dead-letter topic
//                               the record is archiving until its dead letter is written
//
// A change takes effect at once and is never rolled back. `take_changes` gives what has to be stored,
// and the shell responds to an acknowledgement when `version()` as of then is stored. Acquisition
// is not stored.
//
// Invariants: the runs cover [start, end) exactly, and the first is unfinished; an offset has at most
// one holder; a finished record stays finished; no record is acquired beyond the delivery limit; what
// is stored for an offset only rises in the order of stored_state.h.
// pure
#pragma once

#include <map>
#include <span>
#include <vector>

#include "features/share/state/acknowledgements.h"
#include "features/share/state/stored_state.h"
#include "ottla/test_faults.h"

namespace ottla::share {

/// A member, within one window.
using Holder = Id<struct HolderTag, uint64_t>;

struct DeliveryOptions {
    Duration lock_duration = std::chrono::seconds(30);
    int16_t delivery_limit = 5;
    /// No new batch is started this far from the start offset.
    int64_t max_locks = 2000;
    bool may_renew = true;
    bool has_dead_letters = false;
    bool operator==(const DeliveryOptions&) const = default;
};

struct LogBatch {
    Offset first;
    Offset end;
    size_t bytes = 0;
    /// False for transaction markers, aborted records, and batches that compaction emptied.
    bool is_deliverable = true;
};

/// What one ShareFetch may still take, over all of its partitions.
struct FetchBudget {
    int64_t records = 0;
    size_t bytes = 0;
    /// The first batch may be larger than `bytes`.
    bool may_exceed = true;
    /// KIP-1206: `records` is not rounded up to the end of a batch.
    bool is_exact = false;
    /// An acquired range ends at the first batch boundary after so many records.
    int64_t range_size = INT64_MAX;
    bool has_taken = false;
    bool is_spent = false;
};

struct AcquiredRange {
    Offset first;
    Offset end;
    int16_t deliveries = 0;
};

/// What one ShareFetch has taken from one partition.
struct Acquisition {
    Holder holder;
    Instant lock_end;
    std::vector<AcquiredRange> ranges;
    /// It continues here, so that its ranges ascend.
    Offset cursor{0};
    /// The end of the last batch that the response has.
    Offset batches_end{0};
    bool is_done = false;
};

struct DeliveryCounters {
    int64_t redeliveries = 0;
    int64_t accepted = 0;
    int64_t released = 0;
    int64_t rejected = 0;
    int64_t expired_locks = 0;
    int64_t dead_letters = 0;
};

struct DeadRecord {
    Offset offset;
    int16_t deliveries = 0;
    /// Otherwise it reached the delivery limit.
    bool was_rejected = false;
};

class DeliveryWindow {
public:
    /// A larger batch is acquired in parts. This bounds the runs, and so the stored state.
    static constexpr int64_t kMaxWidth = 20'000;

    /// `stored` has a start offset. `counters` and `faults` outlive the window.
    DeliveryWindow(const StoredState& stored,
                   const DeliveryOptions& options,
                   DeliveryCounters& counters,
                   const TestFaults& faults);
    void configure(const DeliveryOptions& options);

    /// The first offset at or above `from` that may be acquired if the log has it, or kNoOffset.
    [[nodiscard]] Offset next_available(Offset from) const;
    /// `batches` are consecutive in the log, and none is missing between `taken.cursor` and them.
    /// Returns the indexes of those that the response needs.
    std::vector<size_t> acquire(std::span<const LogBatch> batches,
                                FetchBudget& budget,
                                Acquisition& taken);
    /// The records were not sent, so the delivery does not count.
    void cancel(const Acquisition& taken);
    /// Applies all of them or none. Errors: invalid_record_state, invalid_request.
    Status acknowledge(Holder holder, std::span<const AckRange> ranges, Instant now);
    void release_all(Holder holder);
    void expire_locks(Instant now);
    /// Available records below it are gone. Acquired ones can still be acknowledged.
    void set_log_start(Offset log_start);

    /// The first records that wait for their dead letters.
    [[nodiscard]] std::vector<DeadRecord> archiving(size_t max_records) const;
    void finish_archiving(std::span<const DeadRecord> records);

    /// Rises with every change that has to be stored.
    [[nodiscard]] uint64_t version() const { return version_; }
    /// Asks for a write although nothing has changed.
    void touch() { ++version_; }
    /// The start offset, and the ranges that have changed since the last call. Without epochs.
    StoredState take_changes();

    [[nodiscard]] Offset start() const { return start_; }
    [[nodiscard]] Offset end() const { return end_; }
    [[nodiscard]] Instant next_lock_end() const { return totals_.next_lock_end; }
    [[nodiscard]] int64_t in_flight() const { return totals_.acquired; }
    [[nodiscard]] int64_t complete_count() const { return totals_.finished; }
    [[nodiscard]] bool has_archiving() const { return totals_.has_archiving; }

private:
    struct Delivery {
        RecordState state = RecordState::available;
        int16_t count = 0;
        bool is_dirty = false;
        bool was_rejected = false;
        Holder holder;
        Instant lock_end;
        bool operator==(const Delivery&) const = default;
    };
    struct Run {
        Offset first;
        Delivery delivery;
    };
    /// By end, so that `upper_bound(offset)` is the run that has the offset.
    using Runs = std::map<Offset, Run>;
    struct Totals {
        int64_t acquired = 0;
        int64_t finished = 0;
        bool has_archiving = false;
        Instant next_lock_end = kNever;
    };
    struct Slice {
        Runs::iterator from;
        Runs::iterator to;
        [[nodiscard]] Runs::iterator begin() const { return from; }
        [[nodiscard]] Runs::iterator end() const { return to; }
    };

    /// Splits runs, so that the part of [first, end) that is inside the window is whole runs.
    Slice slice(Offset first, Offset end);
    void extend(Offset end, const Delivery& delivery);
    void change(Delivery& delivery, RecordState state);
    void give_up(Delivery& delivery, bool was_rejected);
    void release(Delivery& delivery);
    void archive_available(Offset first, Offset end);
    /// Acquires one run of `batch` from `first` on, or ends the acquisition.
    void take(const LogBatch& batch, Offset first, FetchBudget& budget, Acquisition& taken);
    /// How many records of a batch that failed so often are delivered together; 0 for no limit.
    [[nodiscard]] int64_t suspect_limit(int16_t deliveries, int64_t batch_records) const;
    [[nodiscard]] Status check_held(Holder holder, const AckRange& range) const;
    void advance_start();
    /// Ends every change: joins equal runs and recomputes the totals.
    void settle();

    DeliveryOptions options_;
    DeliveryCounters& counters_;
    const TestFaults& faults_;
    Offset start_;
    Offset end_;
    Runs runs_;
    Totals totals_;
    uint64_t version_ = 0;
};

}  // namespace ottla::share
