// SPDX-License-Identifier: Apache-2.0
#include "base/recent.h"

#include <gtest/gtest.h>

#include <string>

namespace ottla {
namespace {

TEST(Recent, WhatWasAskedForLongestAgoMakesRoom) {
    Recent<std::string, int> table(2);
    table["a"] = 1;
    table["b"] = 2;
    EXPECT_EQ(table["a"], 1);
    table["c"] = 3;
    EXPECT_EQ(table.size(), 2U);
    EXPECT_EQ(table["a"], 1);
    EXPECT_EQ(table["b"], 0) << "it was gone, and is new";
    EXPECT_EQ(table.size(), 2U);
}

}  // namespace
}  // namespace ottla
