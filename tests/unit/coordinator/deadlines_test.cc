// SPDX-License-Identifier: Apache-2.0
#include "coordinator/deadlines.h"

#include <gtest/gtest.h>

namespace ottla::coordinator {
namespace {

TEST(Deadlines, WhatIsSetWhileTheyAreTakenIsDueLater) {
    const Instant now{std::chrono::hours(1)};
    Deadlines<int> deadlines;
    deadlines.set(1, now);
    ASSERT_EQ(deadlines.take_due(now), 1);
    deadlines.set(1, now);
    deadlines.set(2, Instant{});
    EXPECT_EQ(deadlines.take_due(now), std::nullopt);
    EXPECT_GT(deadlines.next(), now);
    deadlines.set(3, now);
    EXPECT_EQ(deadlines.take_due(now), 3);
}

}  // namespace
}  // namespace ottla::coordinator
