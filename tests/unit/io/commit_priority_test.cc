// SPDX-License-Identifier: Apache-2.0
#include "io/commit_priority.h"

#include <gtest/gtest.h>

namespace ottla::io {
namespace {

using std::chrono::microseconds;

constexpr size_t kReadStep = 256UZ * 1024;
constexpr CommitPriority::Clock::time_point kCommitTime{std::chrono::hours(1)};

TEST(CommitPriority, CountsOverlappingCommits) {
    CommitPriority priority;
    EXPECT_FALSE(priority.is_committing());
    priority.begin_commit(4096, kCommitTime);
    priority.begin_commit(4096, kCommitTime);
    priority.end_commit();
    EXPECT_TRUE(priority.is_committing());
    priority.end_commit();
    EXPECT_FALSE(priority.is_committing());
}

TEST(CommitPriority, AReaderPausesOnlyWhileProducersWrite) {
    CommitPriority priority;
    const microseconds read(100);
    EXPECT_EQ(priority.pause_after_read(kCommitTime - read, kCommitTime), microseconds(0));
    priority.begin_commit(4096, kCommitTime);
    priority.end_commit();
    EXPECT_EQ(priority.pause_after_read(kCommitTime, kCommitTime + read),
              CommitPriority::kPauseFactor * read);
    const auto later = kCommitTime + CommitPriority::kBusyTime;
    EXPECT_EQ(priority.pause_after_read(later, later + read), microseconds(0));
}

TEST(CommitPriority, AProducerThatWritesRarelyStillKeepsReadsSmall) {
    CommitPriority priority;
    EXPECT_TRUE(priority.is_idle(kCommitTime));
    priority.begin_commit(4096, kCommitTime);
    EXPECT_FALSE(priority.is_idle(kCommitTime + 2 * CommitPriority::kIdleTime));
    priority.end_commit();
    EXPECT_FALSE(priority.is_idle(kCommitTime + CommitPriority::kIdleTime));
    EXPECT_TRUE(priority.is_idle(kCommitTime + 2 * CommitPriority::kIdleTime));
}

TEST(CommitPriority, ASlowDiskDoesNotLengthenThePause) {
    CommitPriority priority;
    priority.begin_commit(4096, kCommitTime);
    EXPECT_EQ(priority.pause_after_read(kCommitTime, kCommitTime + std::chrono::seconds(1)),
              CommitPriority::kMaxPause);
}

TEST(CommitPriority, ReadersOutrunAProducerThatNeverPauses) {
    CommitPriority priority;
    for (int round = 0; round < 100; ++round) {
        priority.begin_commit(kReadStep, kCommitTime);
        int64_t reads = 0;
        while (priority.take_credit(kReadStep)) ++reads;
        ASSERT_EQ(reads, CommitPriority::kReadsPerByte);
    }
}

TEST(CommitPriority, CreditDoesNotPileUpWithoutReaders) {
    CommitPriority priority;
    for (int round = 0; round < 1000; ++round) priority.begin_commit(kReadStep, kCommitTime);
    EXPECT_TRUE(priority.take_credit(CommitPriority::kMaxCredit));
    EXPECT_FALSE(priority.take_credit(kReadStep));
}

}  // namespace
}  // namespace ottla::io
