// SPDX-License-Identifier: Apache-2.0
// BacklogDetector: the part of CommitPlanner that decides whether the device's bandwidth limits the load (docs/adr/0107).
// It judges periods of at least eight commits. A period is saturated if all of these hold:
//
//  - Its commits take longer than direct writes would: three latencies of the device, and at least 2 ms. That applies to
//    their average, and to at least a fifth of them.
//  - The shard mostly slept during them. If it was running, its CPU is the limit.
//  - The journal had work for nine tenths of the time, or its commits take four times longer still. If it was idle between
//    shorter commits, the clients are the limit.
//
// A backlog begins with two saturated periods in a row, or with one that has no fast commit. It ends with a period that fails
// one of the first two conditions, or after about a thousand latencies without a large commit. But a load that fits the device
// only if it is written once makes its commits fast by that alone. So if a backlog returns soon after it has ended, it is held
// for a time that grows with each return, or until the rate falls.
// pure
#pragma once

#include <cstddef>

#include "ottla/types.h"
#include "storage/journal/device_model.h"

namespace ottla::storage {

class BacklogDetector {
public:
    /// `device` outlives it. Commits below `min_run_bytes` are ignored, because they could not write directly.
    BacklogDetector(const DeviceModel& device, size_t min_run_bytes)
        : device_(device), smallest_run_bytes_(min_run_bytes), min_run_bytes_(min_run_bytes) {}

    /// The commit has ended at `now`, and the device model knows it.
    void note_commit(const CommitSample& commit, Instant now);

    [[nodiscard]] bool has_backlog(Instant now) const { return has_backlog_ && now < idle_at_; }
    /// So many bytes of one log are worth a write of their own. The size rises on a device that is short of operations.
    [[nodiscard]] size_t min_run_bytes() const { return min_run_bytes_; }

private:
    /// The commits since the last decision.
    struct Period {
        Instant began{};
        Duration idle{};
        Duration busy{};
        Duration shard_busy{};
        size_t commits = 0;
        size_t slow_commits = 0;
        size_t direct_commits = 0;
        size_t bytes = 0;
    };

    /// The unit of its times: the device's latency, with a lower bound.
    [[nodiscard]] Duration latency() const;
    [[nodiscard]] bool is_slow(const CommitSample& commit) const;
    [[nodiscard]] bool is_saturated(Instant now) const;
    void decide(Instant now);
    void adapt_min_run();

    const DeviceModel& device_;
    const size_t smallest_run_bytes_;
    size_t min_run_bytes_;
    Period period_;
    bool was_saturated_ = false;
    bool has_backlog_ = false;
    Instant idle_at_{};
    Duration hold_{};
    Instant held_until_{};
    /// A backlog that begins before this time is the return of the previous one.
    Instant relapse_until_{};
    /// In bytes per second. A lower rate ends the hold.
    double min_held_rate_ = 0;
    /// The bytes per second of commit time in the last saturated period through the journal. A device that is not saturated
    /// may be many times faster for a moment, so its speed is no measure for direct commits.
    double saturated_journal_rate_ = 0;
    /// Periods in a row in which direct commits were much slower than those through the journal.
    size_t losing_periods_ = 0;
    size_t periods_since_change_ = 0;
};

}  // namespace ottla::storage
