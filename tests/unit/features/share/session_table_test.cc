// SPDX-License-Identifier: Apache-2.0
#include "features/share/state/session_table.h"

#include <gtest/gtest.h>

namespace ottla::share {
namespace {

SessionRequest fetch_with(int32_t epoch, uint64_t connection = 1) {
    return {
        .member = {"group", "member"}, .epoch = epoch, .is_fetch = true, .connection = connection};
}

TEST(ShareSessionTable, EpochsCountUpAndARefusedRequestUsesNone) {
    SessionTable table;
    EXPECT_EQ(table.apply(fetch_with(1)).error().code, ErrorCode::share_session_not_found);
    const auto opened = table.apply(fetch_with(0));
    EXPECT_EQ(table.apply(fetch_with(2)).error().code, ErrorCode::invalid_share_session_epoch);
    SessionRequest wide = fetch_with(1);
    for (int32_t i = 0; i <= 10'000; ++i) wide.added.push_back({{}, PartitionIndex{i}});
    EXPECT_EQ(table.apply(wide).error().code, ErrorCode::invalid_request);
    wide.forgotten = {wide.added[0]};
    EXPECT_EQ(table.apply(wide)->partitions->size(), 10'000U);
    EXPECT_TRUE(opened->partitions->empty()) << "a request keeps the view that it got";
    EXPECT_TRUE(table.apply(fetch_with(kClosingEpoch)));
    EXPECT_TRUE(table.close_connection(1).empty());
}

TEST(ShareSessionTable, OnlyTheConnectionThatOpenedASessionEndsIt) {
    SessionTable table;
    const auto replaced = table.apply(fetch_with(0, 1));
    EXPECT_GT(table.apply(fetch_with(0, 2))->member->generation, replaced->member->generation);
    EXPECT_TRUE(table.apply(fetch_with(1, 1)));
    EXPECT_TRUE(table.close_connection(1).empty());
    EXPECT_EQ(table.close_connection(2).size(), 1U);
    EXPECT_EQ(table.size(), 0U);
}

}  // namespace
}  // namespace ottla::share
