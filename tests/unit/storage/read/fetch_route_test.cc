// SPDX-License-Identifier: Apache-2.0
#include "storage/read/fetch_route.h"

#include <gtest/gtest.h>

namespace ottla::storage::test {
namespace {

TEST(FetchRoute, OnlySyncedRecordsOfAnIntactDirectoryGoUnreadToAPlainSocket) {
    Wanted wanted{.from = Offset{10}, .upper = Offset{50}, .can_send_file = true};
    EXPECT_EQ(mappable_end(wanted, Offset{0}, Offset{30}, false), Offset{30});
    EXPECT_EQ(mappable_end(wanted, Offset{10}, Offset{90}, false), Offset{50});
    EXPECT_FALSE(mappable_end(wanted, Offset{0}, Offset{10}, false));
    EXPECT_FALSE(mappable_end(wanted, Offset{11}, Offset{30}, false));
    EXPECT_FALSE(mappable_end(wanted, Offset{0}, Offset{30}, true));
    wanted.can_send_file = false;
    EXPECT_FALSE(mappable_end(wanted, Offset{0}, Offset{30}, false));
}

TEST(FetchRoute, OnlyAScanOfTheDiskIsReadAheadAndLeavesAQuarterOfTheBudget) {
    EXPECT_EQ(read_ahead_limit({true, true, true}, 400), 300U);
    EXPECT_EQ(read_ahead_limit({false, true, true}, 400), 0U);
    EXPECT_EQ(read_ahead_limit({true, false, true}, 400), 0U);
    EXPECT_EQ(read_ahead_limit({true, true, false}, 400), 0U);
}

}  // namespace
}  // namespace ottla::storage::test
