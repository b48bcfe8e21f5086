// SPDX-License-Identifier: Apache-2.0
#include "controller/clocks.h"

#include <gtest/gtest.h>

namespace ottla::controller {
namespace {

using std::chrono::seconds;

constexpr WallTime kTrue{1'000'000'000};
constexpr WallTime kAhead{1'172'800'000};
constexpr WallTime kBehind{827'200'000};

TEST(Clocks, OneWrongClockNeitherExpiresNorStampsAnything) {
    Clocks clocks;
    clocks.heard(BrokerId{2}, kTrue, Instant());
    clocks.heard(BrokerId{3}, kTrue, Instant());
    EXPECT_EQ(clocks.judge(kAhead, Instant(), 1).earliest, kTrue);
    EXPECT_EQ(clocks.judge(kAhead, Instant(), 1).agreed, kTrue);
    EXPECT_EQ(clocks.judge(kBehind, Instant(), 1).earliest, kBehind);
    EXPECT_EQ(clocks.judge(kBehind, Instant(), 1).agreed, kTrue);
    EXPECT_EQ(clocks.worst_skew(BrokerId{1}, kBehind, Instant()).ms, -172'800'000);
    clocks.heard(BrokerId{3}, kAhead, Instant());
    EXPECT_EQ(clocks.judge(kTrue, Instant(), 1).agreed, kTrue);
    EXPECT_EQ(clocks.worst_skew(BrokerId{1}, kTrue, Instant()).node, BrokerId{3});
}

TEST(Clocks, NothingExpiresWithoutRecentWordOfAMajority) {
    Clocks clocks;
    EXPECT_EQ(clocks.judge(kTrue, Instant(), 0).earliest, kTrue);
    EXPECT_EQ(clocks.judge(kTrue, Instant(), 1).earliest, std::nullopt);
    const auto sent = reading_in(make_ask(clock_request(ClockReading{BrokerId{7}, kTrue}), {}));
    ASSERT_TRUE(sent);
    clocks.told(*sent, Instant());
    EXPECT_EQ(clocks.judge(kAhead, Instant(), 0).earliest, kTrue);
    EXPECT_EQ(clocks.judge(kAhead, Instant(), 1).earliest, std::nullopt) << "it is no voter";
    clocks.heard(BrokerId{2}, kTrue, Instant());
    const WallTime later{kTrue.value() + 25'000};
    EXPECT_EQ(clocks.judge(later, Instant() + seconds(20), 1).earliest, later);
    EXPECT_EQ(clocks.worst_skew(BrokerId{1}, later, Instant() + seconds(20)).node, kNoBroker);
    EXPECT_EQ(clocks.judge(later, Instant() + seconds(31), 1).earliest, std::nullopt);
    clocks.heard(BrokerId{3}, std::nullopt, Instant() + seconds(31));
    EXPECT_EQ(clocks.judge(later, Instant() + seconds(31), 1).earliest, later) << "an old version";
}

}  // namespace
}  // namespace ottla::controller
