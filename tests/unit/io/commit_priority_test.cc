// SPDX-License-Identifier: Apache-2.0
#include "io/commit_priority.h"

#include <gtest/gtest.h>

namespace ottla::io {
namespace {

using namespace std::chrono_literals;
using CommitClock = CommitPriority::Clock;

constexpr CommitClock::time_point kCommitTime{std::chrono::hours(1)};

TEST(CommitPriority, CountsOverlappingCommits) {
    CommitPriority priority;
    const auto later = kCommitTime + CommitPriority::kBusyTime;
    priority.begin_commit(0, kCommitTime);
    priority.begin_commit(0, kCommitTime);
    priority.end_commit(kCommitTime, later);
    EXPECT_TRUE(priority.is_busy(later));
    priority.end_commit(kCommitTime, later);
    EXPECT_FALSE(priority.is_busy(later));
    EXPECT_FALSE(priority.is_idle(kCommitTime + CommitPriority::kIdleTime));
    EXPECT_TRUE(priority.is_idle(later + CommitPriority::kIdleTime));
}

/// The steps that a reader gets, of 4,000 that it asks for during 1,000 commits. Those took 1 ms before it came.
size_t steps_beside(size_t commit_bytes, CommitClock::duration commit_time, int warmup = 700) {
    CommitPriority priority;
    CommitClock::time_point now = kCommitTime;
    size_t steps = 0;
    for (int commit = -1000; commit < warmup + 1000; ++commit) {
        if (commit == warmup) steps = 0;
        const CommitClock::time_point began = now;
        priority.begin_commit(commit_bytes, began);
        for (int quarter = 0; quarter < 4; ++quarter) {
            now += (commit < 0 ? CommitClock::duration(1ms) : commit_time) / 4;
            if (commit >= 0 && priority.try_read(CommitPriority::kStepBytes, now) == 0ms) ++steps;
        }
        priority.end_commit(began, now);
    }
    return steps;
}

TEST(CommitPriority, AReaderThatDelaysNoCommitIsNotSlowed) {
    EXPECT_EQ(steps_beside(4096, 1ms), 4000U);
}

TEST(CommitPriority, AReaderThatDelaysCommitsIsSlowedButNotStarved) {
    EXPECT_NEAR(static_cast<double>(steps_beside(4096, 2ms)), 2000.0 / CommitPriority::kMaxSpacing,
                50);
}

TEST(CommitPriority, ReadersOutrunAProducerThatNeverPausesAfterAMinute) {
    EXPECT_NEAR(static_cast<double>(steps_beside(CommitPriority::kStepBytes, 2ms)), 500, 10);
    EXPECT_GE(steps_beside(CommitPriority::kStepBytes, 2ms, 30'000), 1990U);
}

}  // namespace
}  // namespace ottla::io
