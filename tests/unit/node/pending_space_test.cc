// SPDX-License-Identifier: Apache-2.0
#include "node/partitions/pending_space.h"

#include <gtest/gtest.h>

namespace ottla::node {
namespace {

constexpr Instant kRemovedAt{std::chrono::hours(1)};

PendingSpace after_removing(int64_t bytes, int64_t free_bytes) {
    PendingSpace space;
    EXPECT_EQ(space.observe(free_bytes, kRemovedAt), 0);
    space.expect(bytes, kRemovedAt);
    return space;
}

TEST(PendingSpace, RemovedBytesCountUntilTheDiskShowsThem) {
    PendingSpace space = after_removing(950, 700);
    EXPECT_EQ(space.observe(300, kRemovedAt), 950);
    EXPECT_EQ(space.observe(1000, kRemovedAt), 250);
    EXPECT_EQ(space.observe(1300, kRemovedAt), 0);
}

TEST(PendingSpace, BytesThatNeverComeBackStopCounting) {
    PendingSpace space = after_removing(950, 700);
    EXPECT_EQ(space.observe(700, kRemovedAt + PendingSpace::kTimeout / 2), 950);
    EXPECT_EQ(space.observe(700, kRemovedAt + PendingSpace::kTimeout), 0);
}

TEST(PendingSpace, ManySmallLogsOfOneRemovalOutlastSmallWrites) {
    PendingSpace space = after_removing(10, 700);
    for (int i = 1; i < 50; ++i) space.expect(10, kRemovedAt);
    space.end_removal();
    EXPECT_EQ(space.observe(600, kRemovedAt), 500);
}

TEST(PendingSpace, RemovalsThatWritesHideDoNotAddUp) {
    PendingSpace space;
    for (int64_t free_bytes = 10'000; free_bytes > 0; free_bytes -= 10) {
        EXPECT_LE(space.observe(free_bytes, kRemovedAt), 10);
        space.expect(15, kRemovedAt);
        space.end_removal();
        EXPECT_LE(space.observe(free_bytes + 5, kRemovedAt), 20);
    }
}

}  // namespace
}  // namespace ottla::node
