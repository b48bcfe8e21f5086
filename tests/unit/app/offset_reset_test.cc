// SPDX-License-Identifier: Apache-2.0
#include "app/cli/offset_reset.h"

#include <gtest/gtest.h>

namespace ottla::app {
namespace {

using Kind = ResetTo::Kind;

Result<ResetTo> read(std::vector<std::string> words) {
    Arguments arguments(std::move(words));
    return take_reset_to(arguments);
}

/// A log from 100 to 200, read up to 150.
Result<NewOffset> reset(Kind kind, int64_t value = 0) {
    return new_offset(
        {kind, value},
        {.start = Offset{100}, .end = Offset{200}, .committed = Offset{150}, .at_time = {}});
}

TEST(OffsetReset, GoesWhereItIsTold) {
    EXPECT_EQ(reset(Kind::earliest)->offset, Offset{100});
    EXPECT_EQ(reset(Kind::latest)->offset, Offset{200});
    EXPECT_EQ(reset(Kind::current)->offset, Offset{150});
    EXPECT_EQ(reset(Kind::offset, 120)->offset, Offset{120});
    EXPECT_EQ(reset(Kind::shift, -30)->offset, Offset{120});
    EXPECT_EQ(reset(Kind::shift, 50)->note, "");
}

TEST(OffsetReset, WhatIsNotInTheLogBecomesTheNearestOffsetAndSaysSo) {
    for (const auto& [kind, value, offset] :
         {std::tuple{Kind::offset, int64_t{7}, 100}, std::tuple{Kind::offset, int64_t{999}, 200},
          std::tuple{Kind::shift, int64_t{-51}, 100}, std::tuple{Kind::shift, INT64_MAX, 200},
          std::tuple{Kind::shift, INT64_MIN, 100}}) {
        const auto to = reset(kind, value);
        ASSERT_TRUE(to);
        EXPECT_EQ(to->offset, Offset{offset}) << value;
        EXPECT_NE(to->note, "") << value;
    }
}

TEST(OffsetReset, ATimeThatNoRecordHasReachedIsTheEnd) {
    const KnownOffsets found{
        .start = Offset{100}, .end = Offset{200}, .committed = {}, .at_time = Offset{130}};
    EXPECT_EQ(new_offset({Kind::time, 1}, found)->offset, Offset{130});
    const KnownOffsets none{
        .start = Offset{100}, .end = Offset{200}, .committed = {}, .at_time = kNoOffset};
    EXPECT_EQ(new_offset({Kind::back, 1}, none)->offset, Offset{200});
}

TEST(OffsetReset, WithoutACommittedOffsetNothingCanBeShiftedAndCurrentIsTheEnd) {
    const KnownOffsets fresh{.start = Offset{0}, .end = Offset{9}, .committed = {}, .at_time = {}};
    EXPECT_EQ(new_offset({Kind::shift, 1}, fresh).error().code, ErrorCode::invalid_argument);
    EXPECT_EQ(new_offset({Kind::current}, fresh)->offset, Offset{9});
}

TEST(OffsetReset, TheGoalIsSaidExactlyOnce) {
    EXPECT_EQ(read({"--to-earliest"})->kind, Kind::earliest);
    EXPECT_EQ(read({"--shift-by", "-5"})->value, -5);
    EXPECT_EQ(read({"--to-datetime", "1970-01-01T00:00:01"})->value, 1000);
    EXPECT_EQ(read({"--by-duration", "PT1M"})->value, 60'000);
    EXPECT_FALSE(read({}));
    EXPECT_FALSE(read({"--to-earliest", "--to-latest"}));
    EXPECT_FALSE(read({"--to-offset", "-1"}));
    EXPECT_FALSE(read({"--to-datetime", "yesterday"}));
}

TEST(OffsetReset, TopicsAreChosenWholeOrByPartition) {
    EXPECT_EQ(parse_topic_choice("orders")->topic, "orders");
    EXPECT_TRUE(parse_topic_choice("orders")->partitions.empty());
    EXPECT_EQ(parse_topic_choice("orders:0,2")->partitions,
              (std::vector<PartitionIndex>{PartitionIndex{0}, PartitionIndex{2}}));
    for (const char* bad : {"", ":1", "orders:", "orders:x", "orders:-1", "orders:1;2"}) {
        EXPECT_FALSE(parse_topic_choice(bad)) << bad;
    }
}

}  // namespace
}  // namespace ottla::app
