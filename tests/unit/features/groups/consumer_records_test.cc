// SPDX-License-Identifier: Apache-2.0
// Byte for byte what Apache Kafka 4.3.1 writes (GroupCoordinatorRecordHelpers and GroupCoordinatorRecordSerde).
#include "features/groups/consumer/consumer_records.h"

#include <gtest/gtest.h>

#include <fmt/format.h>

namespace ottla::coordinator {
namespace {

constexpr Uuid kTopic{{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16}};

std::string hex(const StateRecord& record) {
    std::string text;
    const auto add = [&text](const Buffer& bytes) {
        for (const std::byte byte : bytes.span()) text += fmt::format("{:02x}", byte);
    };
    add(record.key);
    text += ' ';
    if (record.value) add(*record.value);
    return text;
}

ConsumerMember static_member() {
    ConsumerMember member("m");
    member.told.instance_id = "i";
    member.told.rack_id = "r";
    member.told.client_id = "c";
    member.told.client_host = "/h";
    member.told.rebalance_timeout_ms = 300'000;
    member.told.subscribed_topic_names = {"a", "b"};
    member.told.server_assignor = "uniform";
    member.epoch = 5;
    member.previous_epoch = 4;
    member.state = ConsumerMember::State::unrevoked;
    member.assigned[kTopic] = {{1, 3}};
    member.revoking[kTopic] = {{2, 4}};
    return member;
}

TEST(ConsumerRecords, AMemberIsWrittenAsKafkaWritesIt) {
    const ConsumerMember member = static_member();
    EXPECT_EQ(hex(member_record("g", member)),
              "000500016700016d "
              "0000026902720263032f68030261026201000493e008756e69666f726d01000100");
    EXPECT_EQ(
        hex(current_record("g", member)),
        "000800016700016d 0000000000050000000401020102030405060708090a0b0c0d0e0f10020000000101"
        "00050200000003020102030405060708090a0b0c0d0e0f100200000002010005020000000400");
}

TEST(ConsumerRecords, AMemberOfTheClassicProtocolBringsItsTerms) {
    ConsumerMember member("k");
    member.told.client_id = "c";
    member.told.client_host = "/h";
    member.told.rebalance_timeout_ms = 5;
    member.told.subscribed_topic_names = {"a"};
    member.told.classic_member_metadata.emplace();
    member.told.classic_member_metadata->session_timeout_ms = 9;
    member.told.classic_member_metadata->supported_protocols = {
        {"range", Buffer::copy_of(std::string_view("\1\2", 2))}};
    member.epoch = 1;
    member.previous_epoch = 0;
    EXPECT_EQ(hex(member_record("g", member)),
              "000500016700016b "
              "000000000263032f680202610100000005000100110100000009020672616e67650301020000");
    EXPECT_EQ(hex(current_record("g", member)), "000800016700016b 0000000000010000000000010100");
}

TEST(ConsumerRecords, AGroupIsWrittenAsKafkaWritesIt) {
    EXPECT_EQ(hex(group_epoch_record("g", 5, 77)), "0003000167 000000000005010008000000000000004d");
    EXPECT_EQ(hex(group_epoch_record("g", 5, 0)), "0003000167 00000000000500");
    EXPECT_EQ(hex(target_record("g", "m", {{kTopic, {1, 2}}})),
              "000700016700016d 0000020102030405060708090a0b0c0d0e0f100300000001000000020000");
    EXPECT_EQ(hex(target_epoch_record("g", 5, WallTime{1000})),
              "0006000167 00000000000501000800000000000003e8");
    EXPECT_EQ(hex(expression_record("g", "a.*", {{"aa", "ab"}, 7, WallTime{1000}})),
              "00100001670003612e2a 000003036161036162000000000000000700000000000003e800");
    EXPECT_EQ(hex(partition_metadata_tombstone("g")), "0004000167 ");
}

TEST(ConsumerRecords, AGroupComesBackAsItWasWrittenAndGoesWithEverything) {
    ConsumerGroup group("g");
    const ConsumerMember member = static_member();
    int64_t next = 0;
    const auto replay = [&](int16_t type, const StateRecord& record) {
        ASSERT_TRUE(group.replay({Offset{next++}}, type, record));
    };
    replay(5, member_record("g", member));
    replay(3, group_epoch_record("g", 6, 77));
    replay(7, target_record("g", "m", {{kTopic, {1}}}));
    replay(6, target_epoch_record("g", 5, WallTime{1000}));
    replay(8, current_record("g", member));
    replay(16, expression_record("g", "a.*", {{"aa"}, 7, WallTime{1000}}));
    ASSERT_NE(group.find("m"), nullptr);
    EXPECT_EQ(*group.find("m"), member);
    EXPECT_EQ(group.find_instance("i"), group.find("m"));
    EXPECT_EQ(group.target_of("m"), (Assignment{{kTopic, {1}}}));
    EXPECT_EQ(*group.owner_of(kTopic, 2), "m");
    EXPECT_EQ(group.owner_of(kTopic, 3), nullptr);
    EXPECT_EQ(group.state(), ConsumerGroup::State::assigning);
    EXPECT_TRUE(group.reads_topic("aa"));
    EXPECT_EQ(group.changed(), Offset{6});
    std::vector<StateRecord> tombstones;
    add_group_tombstones(group, tombstones);
    EXPECT_EQ(tombstones.size(), 7U);
    EXPECT_EQ(hex(tombstones.back()), "0003000167 ");
}

TEST(ConsumerRecords, PartitionsOfOlderKafkasAreTheMembersSinceItsEpoch) {
    // No assignment epochs: the tagged field is not there.
    std::string value("\0\0\0\0\0\5\0\0\0\4\0\2", 12);
    value.append(reinterpret_cast<const char*>(kTopic.bytes.data()), kTopic.bytes.size());
    value += std::string("\2\0\0\0\1\0\1\0", 8);
    ConsumerGroup group("g");
    const StateRecord record{current_record("g", ConsumerMember("m")).key, Buffer::copy_of(value)};
    ASSERT_TRUE(group.replay({Offset{0}}, 8, record));
    EXPECT_EQ(group.find("m")->owner_since(kTopic, 1), 5);
}

}  // namespace
}  // namespace ottla::coordinator
