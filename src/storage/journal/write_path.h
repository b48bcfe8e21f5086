// SPDX-License-Identifier: Apache-2.0
// WritePath: decides from the duration of a journal's commits whether its device has a backlog (docs/adr/0107). While the
// device has room, batches go through the journal, which is one write to wait for. Under a backlog they go straight
// to their segments, which is about three, but takes half the bytes.
//
// Times are multiples of the device's latency, the duration of a small commit, so the rules hold on any device.
// pure
#pragma once

#include <cstddef>

#include "ottla/types.h"

namespace ottla::storage {

class WritePath {
public:
    struct Commit {
        size_t bytes = 0;
        /// Of those, what went straight to segments.
        size_t direct_bytes = 0;
        Duration took{};
        /// More would have had to wait for the next commit.
        bool is_full = false;
        /// Else it has waited for the file system's own journal, as a direct write does.
        bool is_zeroed = true;
    };

    explicit WritePath(size_t min_run_bytes)
        : smallest_run_bytes_(min_run_bytes), min_run_bytes_(min_run_bytes) {}

    void note_commit(const Commit& commit, Instant now);
    /// Zero before the first commit.
    [[nodiscard]] Duration latency() const { return latency_; }
    [[nodiscard]] bool has_backlog(Instant now) const { return has_backlog_ && now < idle_at_; }
    /// So many bytes of one log are worth a write of their own. It rises on a device that is short of operations.
    [[nodiscard]] size_t min_run_bytes() const { return min_run_bytes_; }

private:
    /// The commits since the last decision.
    struct Period {
        Instant began{};
        Duration busy{};
        size_t commits = 0;
        size_t slow_commits = 0;
        size_t bytes = 0;
        size_t direct_bytes = 0;
    };

    void measure_latency(const Commit& commit);
    void decide(Instant now);
    void adapt_min_run();

    const size_t smallest_run_bytes_;
    size_t min_run_bytes_;
    Duration latency_{};
    Duration fastest_ = Duration::max();
    /// Of the small commits in a row.
    Duration fastest_small_ = Duration::max();
    size_t small_commits_ = 0;
    Period period_;
    bool has_backlog_ = false;
    Instant idle_at_{};
    /// A load that fits the device only if it is written once has no backlog then. So the journal is tried again
    /// when the rate falls, or else after a time that grows with each failure.
    Duration hold_{};
    Instant held_until_{};
    Instant relapse_until_{};
    double min_held_rate_ = 0;
    /// Bytes for each second of commits, through the journal of a device with a backlog.
    double journal_speed_ = 0;
    size_t losing_periods_ = 0;
    size_t periods_since_change_ = 0;
};

}  // namespace ottla::storage
