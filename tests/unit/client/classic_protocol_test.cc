// SPDX-License-Identifier: Apache-2.0
#include "client/classic_protocol.h"

#include <gtest/gtest.h>

namespace ottla::client {
namespace {

std::vector<TopicPartition> partitions(const std::string& topic, std::vector<int32_t> indexes) {
    std::vector<TopicPartition> all;
    for (const int32_t index : indexes) all.push_back({topic, PartitionIndex{index}});
    return all;
}

TEST(ClassicProtocol, RangesAreEqualAndTheFirstMembersGetOneMore) {
    const auto assigned = assign_ranges({{"a", {"t"}}, {"b", {"t"}}, {"c", {"t"}}}, {{"t", 8}});
    EXPECT_EQ(assigned.at("a"), partitions("t", {0, 1, 2}));
    EXPECT_EQ(assigned.at("b"), partitions("t", {3, 4, 5}));
    EXPECT_EQ(assigned.at("c"), partitions("t", {6, 7}));
}

TEST(ClassicProtocol, MembersGetOnlyWhatTheySubscribeToAndSomeNothing) {
    const auto assigned = assign_ranges({{"a", {"t", "gone"}}, {"b", {"t", "u", "u"}}, {"c", {}}},
                                        {{"t", 1}, {"u", 2}});
    EXPECT_EQ(assigned.at("a"), partitions("t", {0}));
    EXPECT_EQ(assigned.at("b"), partitions("u", {0, 1}));
    EXPECT_TRUE(assigned.at("c").empty());
}

TEST(ClassicProtocol, BytesOfOthersAreReadAsFarAsTheyCanBe) {
    EXPECT_EQ(read_subscription(write_subscription({"t", "u"})),
              (std::vector<std::string>{"t", "u"}));
    const auto assigned = partitions("t", {0, 3});
    EXPECT_EQ(read_assignment(write_assignment(assigned)), assigned);
    for (const std::string_view bad : {std::string_view(), std::string_view("\0", 1),
                                       std::string_view("\0\1\x7f\xff\xff\xff", 6)}) {
        EXPECT_TRUE(read_subscription(Buffer::copy_of(bad)).empty());
        EXPECT_TRUE(read_assignment(Buffer::copy_of(bad)).empty());
    }
}

TEST(ClassicProtocol, AnErrorSaysWhatAMemberDoesNext) {
    EXPECT_EQ(after_error(ErrorCode::none), AfterError::go_on);
    EXPECT_EQ(after_error(ErrorCode::rebalance_in_progress), AfterError::rejoin);
    EXPECT_EQ(after_error(ErrorCode::illegal_generation), AfterError::rejoin);
    EXPECT_EQ(after_error(ErrorCode::unknown_member_id), AfterError::join_anew);
    EXPECT_EQ(after_error(ErrorCode::not_coordinator), AfterError::ask_again);
    EXPECT_EQ(after_error(ErrorCode::connection_refused), AfterError::ask_again);
    EXPECT_EQ(after_error(ErrorCode::group_max_size_reached), AfterError::give_up);
    EXPECT_EQ(after_error(ErrorCode::inconsistent_group_protocol), AfterError::give_up);
}

}  // namespace
}  // namespace ottla::client
