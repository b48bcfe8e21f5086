// SPDX-License-Identifier: Apache-2.0
#include "base/rates.h"

#include <gtest/gtest.h>

namespace ottla {
namespace {

using namespace std::chrono_literals;

constexpr RateWindows kWindows;  // Kafka's defaults: ten whole seconds and the present one.

Instant at(Duration time) { return {1h + time}; }

TEST(RateMeter, ABurstWithinTenSecondsWorthIsNoExcess) {
    RateMeter meter;
    meter.record(1000, at(0s), kWindows);
    EXPECT_EQ(meter.time_to_reach(100, at(0s), kWindows), Duration());
    meter.record(1, at(0s), kWindows);
    EXPECT_GT(meter.time_to_reach(100, at(0s), kWindows), Duration());
}

TEST(RateMeter, TheWaitBringsTheRateDownToTheLimit) {
    RateMeter meter;
    meter.record(1500, at(0s), kWindows);
    // 150 a second over ten seconds are 100 a second over fifteen.
    EXPECT_EQ(meter.time_to_reach(100, at(0s), kWindows), 5s);
    meter.record(500, at(2s), kWindows);
    // 2000 within 10 seconds: eight quiet windows and the two that went by.
    EXPECT_EQ(meter.time_to_reach(100, at(2s), kWindows), 10s);
}

TEST(RateMeter, ASteadyClientAtItsLimitNeverWaits) {
    RateMeter meter;
    for (int second = 0; second < 100; ++second) {
        meter.record(100, at(second * 1s), kWindows);
        EXPECT_EQ(meter.time_to_reach(100.1, at(second * 1s + 999ms), kWindows), Duration())
            << second;
    }
    meter.record(300, at(100s), kWindows);
    EXPECT_GT(meter.time_to_reach(100, at(100s), kWindows), 1s);
}

TEST(RateMeter, ForgetsWhatIsOlderThanItsWindows) {
    RateMeter meter;
    meter.record(5000, at(0s), kWindows);
    EXPECT_GT(meter.time_to_reach(100, at(10s), kWindows), Duration());
    EXPECT_EQ(meter.time_to_reach(100, at(11s), kWindows), Duration());
}

TEST(RateMeter, WhatIsTakenBackNeverHappened) {
    RateMeter meter;
    meter.record(900, at(0s), kWindows);
    meter.record(400, at(1s), kWindows);
    EXPECT_GT(meter.time_to_reach(100, at(1s), kWindows), Duration());
    meter.record(-400, at(1s), kWindows);
    EXPECT_EQ(meter.time_to_reach(100, at(1s), kWindows), Duration());
}

TEST(RateMeter, ALimitOfNothingIsADayAndNoEndlessWait) {
    RateMeter meter;
    meter.record(1, at(0s), kWindows);
    EXPECT_EQ(meter.time_to_reach(0, at(0s), kWindows), 24h);
    EXPECT_EQ(meter.time_to_reach(-1, at(0s), kWindows), Duration(24h));
}

TEST(TokenBucket, BeginsFullAndMayBeOverdrawnOnce) {
    TokenBucket bucket;
    EXPECT_EQ(bucket.time_to_fill(2, at(0s), kWindows), Duration());
    bucket.spend(30, 2, at(0s), kWindows);  // It holds 22.
    EXPECT_EQ(bucket.time_to_fill(2, at(0s), kWindows), 4s);
    EXPECT_EQ(bucket.time_to_fill(2, at(3s), kWindows), 1s);
    EXPECT_EQ(bucket.time_to_fill(2, at(4s), kWindows), Duration());
}

TEST(TokenBucket, NeverHoldsMoreThanItsWindowsBring) {
    TokenBucket bucket;
    bucket.spend(0, 2, at(0s), kWindows);
    bucket.spend(23, 2, at(1000s), kWindows);
    EXPECT_EQ(bucket.time_to_fill(2, at(1000s), kWindows), 500ms);
}

}  // namespace
}  // namespace ottla
