// SPDX-License-Identifier: Apache-2.0
#include "app/cli/date_time.h"

#include <gtest/gtest.h>

namespace ottla::app {
namespace {

TEST(DateTime, IsUtcUnlessItNamesAZone) {
    constexpr int64_t kNoon = 1'766'000'000'000;  // 2025-12-17T19:33:20Z
    EXPECT_EQ(parse_date_time("2025-12-17T19:33:20.000"), WallTime{kNoon});
    EXPECT_EQ(parse_date_time("2025-12-17T19:33:20"), WallTime{kNoon});
    EXPECT_EQ(parse_date_time("2025-12-17T19:33:20Z"), WallTime{kNoon});
    EXPECT_EQ(parse_date_time("2025-12-17T20:33:20.25+01:00"), WallTime{kNoon + 250});
    EXPECT_EQ(parse_date_time("2025-12-17T14:03:20-0530"), WallTime{kNoon});
    EXPECT_EQ(parse_date_time("2025-12-17T20:33:20+01"), WallTime{kNoon});
    EXPECT_EQ(parse_date_time("2025-12-17 20:33:20.123 +01:00"), WallTime{kNoon + 123});
    EXPECT_EQ(parse_date_time("2025-12-17 19:33:20 UTC"), WallTime{kNoon});
    EXPECT_EQ(parse_time_bound("", "2025-12-17 14:03:20 -05:30", WallTime{0}), kNoon);
    EXPECT_EQ(parse_date_time("1970-01-01T00:00"), WallTime{0});
    EXPECT_EQ(parse_date_time("2024-02-29T00:00:00.123456789"), WallTime{1'709'164'800'123});
}

TEST(DateTime, RefusesWhatIsNoTime) {
    for (const char* bad :
         {"", "2025", "2025-12-17", "2025-13-17T00:00", "2025-02-29T00:00", "2025-12-17 00:00 CET",
          "2025-12-17T24:00", "2025-12-17T00:00:60", "2025-12-17T00:00:00.", "2025-12-17T00:00x",
          "2025-12-17T00:00+", "2025-12-17T00:00+1", "2025-12-17T-1:00", "12345-12-17T00:00",
          "2025-12-17T00:00:00.1234567890", "+025-12-17T00:00"}) {
        EXPECT_FALSE(parse_date_time(bad)) << bad;
    }
}

TEST(Duration, IsWhatJavaReads) {
    using std::chrono::milliseconds;
    EXPECT_EQ(parse_duration("PT1H30M"), milliseconds{5'400'000});
    EXPECT_EQ(parse_duration("P7D"), milliseconds{604'800'000});
    EXPECT_EQ(parse_duration("P1DT10.5S"), milliseconds{86'410'500});
    EXPECT_EQ(parse_duration("PT-5M"), milliseconds{-300'000});
    EXPECT_EQ(parse_duration("PT0S"), milliseconds{0});
}

TEST(Duration, RefusesWhatIsNone) {
    for (const char* bad : {"", "P", "PT", "1h", "P1H", "PT1D", "PT1.5H", "PTH", "PT1", "P1DT",
                            "PT1e9S", "P99999999999999999999D", "PT1H garbage", "PT--1S"}) {
        EXPECT_FALSE(parse_duration(bad)) << bad;
    }
}

}  // namespace
}  // namespace ottla::app
