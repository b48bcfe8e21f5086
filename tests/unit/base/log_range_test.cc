// SPDX-License-Identifier: Apache-2.0
#include "base/log_range.h"

#include <gtest/gtest.h>

namespace ottla {
namespace {

TEST(LogRange, LagCountsOnlyRecordsThatExistAndAreNotFinished) {
    const LogRange range{Offset{40}, Offset{100}};
    EXPECT_EQ(range.lag(Offset{90}), 10);
    EXPECT_EQ(range.lag(Offset{90}, 3), 7);
    EXPECT_EQ(range.lag(Offset{10}, 3), 60);
    EXPECT_EQ(range.lag(Offset{INT64_MIN}), 60);
    EXPECT_EQ(range.lag(Offset{INT64_MAX}), 0);
}

}  // namespace
}  // namespace ottla
