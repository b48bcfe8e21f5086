// SPDX-License-Identifier: Apache-2.0
#include "app/cli/move_progress.h"

#include <gtest/gtest.h>

namespace ottla::app {
namespace {

Instant at_second(int second) { return Instant() + std::chrono::seconds(second); }

TEST(MoveProgress, TheEstimateUsesOnlyWhatThisRunCopied) {
    constexpr int64_t kMiB = 1 << 20;
    CopyMeter meter;
    EXPECT_EQ(meter.describe({4024 * kMiB, 924 * kMiB}, at_second(0)),
              "924.0 MiB of 3.9 GiB copied");
    EXPECT_EQ(meter.describe({4024 * kMiB, 1024 * kMiB}, at_second(10)),
              "1.0 GiB of 3.9 GiB copied, 10.0 MiB/s, about 5 min left");
}

TEST(MoveProgress, AMoveThatWillNotEndGetsNoEstimate) {
    CopyMeter meter;
    meter.describe({900, 0}, at_second(0));
    EXPECT_EQ(meter.describe({900, 300}, at_second(30)),
              "300 B of 900 B copied, 10 B/s, about 60 s left");
    EXPECT_EQ(meter.describe({900, 300}, at_second(60)),
              "300 B of 900 B copied, no progress for 30 s");
    EXPECT_EQ(meter.describe({990, 330}, at_second(90)),
              "330 B of 990 B copied, 1 B/s, not catching up with the producers");
    EXPECT_TRUE(
        meter.describe({990, 0, {4}}, at_second(92)).starts_with("stalled: waiting for broker 4"));
    EXPECT_EQ(meter.describe({990, 330}, at_second(94)), "330 B of 990 B copied");
}

TEST(MoveProgress, RatesHaveBinarySuffixes) {
    EXPECT_EQ(parse_rate("500").value(), 500);
    EXPECT_EQ(parse_rate("2MiB").value(), 2 << 20);
    for (const char* bad : {"", "0", "-1", "1.5M", "M", "1T", "99999999999G"})
        EXPECT_FALSE(parse_rate(bad)) << bad;
}

}  // namespace
}  // namespace ottla::app
