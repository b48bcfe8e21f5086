// SPDX-License-Identifier: Apache-2.0
#include "base/rhythm.h"

#include <gtest/gtest.h>

namespace ottla {
namespace {

using namespace std::chrono_literals;

constexpr Duration kLimit = 9s;

Duration timeout_after(std::initializer_list<Duration> intervals) {
    Rhythm rhythm;
    while (!rhythm.is_known()) rhythm.learn(100ms, kLimit);
    for (const Duration interval : intervals) rhythm.learn(interval, kLimit);
    return rhythm.timeout(kLimit);
}

TEST(Rhythm, APeerThatWasLateGetsMoreTime) { EXPECT_EQ(timeout_after({1s}), 1200ms); }

TEST(Rhythm, APeerThatKeepsDroppingOutIsMissedAsSoonEachTime) {
    EXPECT_EQ(timeout_after({4s, 100ms, 4s, 100ms, 4s}), 600ms);
}

TEST(Rhythm, APeerThatHasBecomeSlowIsLearned) { EXPECT_GT(timeout_after({2s, 2s, 2s}), 2s); }

}  // namespace
}  // namespace ottla
