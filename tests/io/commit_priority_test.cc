// SPDX-License-Identifier: Apache-2.0
#include "io/commit_priority.h"

#include <gtest/gtest.h>

namespace ottla::io {
namespace {

constexpr size_t kReadStep = 256UZ * 1024;

TEST(CommitPriority, AReadWaitsOnlyWhileACommitRuns) {
    CommitPriority priority;
    EXPECT_FALSE(priority.defers_read(kReadStep));
    priority.begin_commit(4096);
    priority.begin_commit(4096);
    priority.end_commit();
    EXPECT_TRUE(priority.defers_read(kReadStep));
    priority.end_commit();
    EXPECT_FALSE(priority.defers_read(kReadStep));
}

TEST(CommitPriority, ReadersOutrunAProducerThatNeverPauses) {
    CommitPriority priority;
    for (int round = 0; round < 100; ++round) {
        priority.begin_commit(kReadStep);
        int64_t reads = 0;
        while (!priority.defers_read(kReadStep)) ++reads;
        ASSERT_EQ(reads, CommitPriority::kReadsPerByte);
    }
}

TEST(CommitPriority, CreditDoesNotPileUpWithoutReaders) {
    CommitPriority priority;
    for (int round = 0; round < 1000; ++round) priority.begin_commit(kReadStep);
    EXPECT_FALSE(priority.defers_read(CommitPriority::kMaxCredit));
    EXPECT_TRUE(priority.defers_read(kReadStep));
}

}  // namespace
}  // namespace ottla::io
