// SPDX-License-Identifier: Apache-2.0
// DeliveryWindow: the Window of a group without queue settings. Its work is per run of offsets, never per record.
//
//   finished | start ... runs of offsets in the same state ... end | never delivered
//
// Invariant: the runs cover [start, end) exactly, and the first is unfinished.
// pure
#pragma once

#include <map>
#include <span>
#include <vector>

#include "features/share/state/window.h"
#include "ottla/test_faults.h"

namespace ottla::share {

class DeliveryWindow final : public Window {
public:
    /// A larger batch is acquired in parts. This bounds the runs, and so the stored state.
    static constexpr int64_t kMaxWidth = 20'000;

    /// `stored` has a start offset. `counters` and `faults` outlive the window.
    DeliveryWindow(const StoredState& stored,
                   const DeliveryOptions& options,
                   DeliveryCounters& counters,
                   const TestFaults& faults);

    void configure(const DeliveryOptions& options) override;
    [[nodiscard]] Offset next_available(Offset from) const override;
    std::vector<size_t> acquire(std::span<const LogBatch> batches,
                                FetchBudget& budget,
                                Acquisition& taken) override;
    void cancel(const Acquisition& taken) override;
    Status acknowledge(Holder holder, std::span<const AckRange> ranges, Instant now) override;
    void release_all(Holder holder) override;
    void advance(Instant now, WallTime wall) override;
    void set_log_start(Offset log_start) override;
    [[nodiscard]] std::vector<DeadRecord> archiving(size_t max_records) const override;
    void finish_archiving(std::span<const DeadRecord> records) override;
    StoredState take_changes() override;
    [[nodiscard]] Offset start() const override { return start_; }
    [[nodiscard]] Offset end() const override { return end_; }
    [[nodiscard]] Instant next_deadline() const override { return totals_.next_lock_end; }
    [[nodiscard]] int64_t in_flight() const override { return totals_.acquired; }
    [[nodiscard]] int64_t complete_count() const override { return totals_.finished; }
    [[nodiscard]] bool has_archiving() const override { return totals_.has_archiving; }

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
};

}  // namespace ottla::share
