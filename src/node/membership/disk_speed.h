// SPDX-License-Identifier: Apache-2.0
// DiskSpeed: whether one disk has turned slow for its load, from what it did in each interval of half a second (docs/adr/0240).
//
// A disk is slow when its commits take far longer than they usually do, although it carries less than it has carried with
// ease. An overloaded disk also has long commits, but it carries more than ever. A disk that was always slow has no
// shorter usual commit. Long commits of a process that was itself late say nothing about the disk.
//
// Invariants: a disk does not become slow within one interval. It stays slow until its commits have been short for the
// hold time, which doubles with each relapse. Time is counted in intervals.
// pure
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <vector>

#include "ottla/test_faults.h"
#include "ottla/types.h"
#include "storage/journal/disk_activity.h"

namespace ottla::node {

class DiskSpeed {
public:
    static constexpr Duration kInterval = std::chrono::milliseconds(500);
    static constexpr Duration kFirstHold = std::chrono::seconds(8);
    /// The limit of the alert OttlaSyncsAreSlow.
    static constexpr Duration kLongSync = std::chrono::milliseconds(250);

    explicit DiskSpeed(TestFaults faults = {}) : faults_(faults) {}

    /// `own_delay`: the longest that a thread of this process was late in this interval.
    void note_interval(storage::DiskActivity activity, Instant now, Duration own_delay = {});

    [[nodiscard]] bool is_slow() const { return slow_commit_ > Duration(); }
    /// The typical commit of its last slow interval; zero unless it is slow.
    [[nodiscard]] Duration slow_commit() const { return slow_commit_; }
    [[nodiscard]] Duration usual_commit() const { return usual_commit_; }
    /// What the controller compares; zero if the last interval had no commit. Stalls of shared storage do not reach all
    /// brokers at the same moment, so every doubt counts against a difference. A slow disk gives the shorter mean of its
    /// last two intervals, or zero unless these would make it slow again. Any other disk gives its slowest commit of the
    /// last three seconds, or the longest mean that has lasted for two intervals in the last half minute.
    [[nodiscard]] Duration compared_commit() const;
    /// Several commits of the last half minute took longer than kLongSync, for whatever reason.
    [[nodiscard]] bool has_long_syncs() const;

private:
    /// Consecutive intervals with long commits. Intervals without any commit do not interrupt it.
    struct Streak {
        Duration length{};
        /// In these two, each interval counts half as much as the one after it.
        double work_bytes = 0;
        double busy_seconds = 0;
    };

    /// With the commit that is pending. Both are zero without any commit.
    struct Interval {
        Duration slowest_commit{};
        Duration mean_commit{};
    };

    /// The shorter mean of each two consecutive intervals that had commits, the newest first.
    [[nodiscard]] std::vector<Duration> lasting_commits() const;
    [[nodiscard]] Duration long_commit() const;
    [[nodiscard]] bool is_explained_by_load() const;
    void learn(const storage::DiskActivity& activity, Duration mean);
    void note_long_interval(const storage::DiskActivity& activity, Duration mean);
    void note_calm_interval();

    TestFaults faults_;
    Duration time_{};
    Duration last_delay_{};
    /// The newest is the first.
    std::deque<Interval> intervals_;
    std::deque<Duration> long_syncs_;

    int64_t learned_commits_ = 0;
    Duration usual_commit_{};
    /// In bytes of work a second: the recent rate in intervals with short commits, and the highest value of that.
    double easy_rate_ = 0;
    double max_easy_rate_ = 0;

    Streak streak_;
    Duration slow_commit_{};
    Duration calm_time_{};
    Duration hold_{};
};

}  // namespace ottla::node
