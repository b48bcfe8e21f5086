// SPDX-License-Identifier: Apache-2.0
#include "app/cli/doctor_checks.h"

#include <gtest/gtest.h>

namespace ottla::app {
namespace {

TEST(DoctorChecks, ASlowResponseIsNoClockSkew) {
    EXPECT_EQ(judge_clock(1, 50'000, 10'000, 90'000).state, Finding::State::ok);
    const Finding behind = judge_clock(1, 100'000, 10'000, 90'000);
    EXPECT_EQ(behind.state, Finding::State::warning);
    EXPECT_TRUE(behind.detail.contains("10 s behind")) << behind.detail;
    const Finding ahead = judge_clock(1, 0, 7'200'000, 7'200'001);
    EXPECT_EQ(ahead.state, Finding::State::problem);
    EXPECT_TRUE(ahead.detail.contains("7200 s ahead")) << ahead.detail;
}

TEST(DoctorChecks, ADiskWarnsAtATenthAndFailsAtTheReserve) {
    constexpr int64_t kGiB = int64_t{1} << 30;
    EXPECT_EQ(judge_disk(1, "/d", 100 * kGiB, 11 * kGiB).state, Finding::State::ok);
    EXPECT_EQ(judge_disk(1, "/d", 100 * kGiB, 9 * kGiB).state, Finding::State::warning);
    EXPECT_EQ(judge_disk(1, "/d", 100 * kGiB, kGiB / 4).state, Finding::State::problem);
    EXPECT_EQ(judge_disk(1, "/d", 2 * kGiB, kGiB / 2).detail,
              "broker 1: /d has 512.0 MiB of 2.0 GiB free");
}

TEST(DoctorChecks, TheFileLimitHasToGrowWithTheReplicas) {
    EXPECT_EQ(judge_file_limit(1, 4096, 200).state, Finding::State::ok);
    EXPECT_EQ(judge_file_limit(1, 4096, 5000).state, Finding::State::warning);
}

}  // namespace
}  // namespace ottla::app
