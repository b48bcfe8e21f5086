// SPDX-License-Identifier: Apache-2.0
// Records of `__consumer_offsets`: the versions that every Kafka 4 reads, and what is made of those that
// other brokers left, served here or not.
#include "features/groups/group_records.h"
#include "features/groups/cluster_facts.h"

#include <gtest/gtest.h>

#include "features/groups/classic/classic_groups.h"
#include "features/groups/consumer/consumer_groups.h"
#include "features/groups/consumer/consumer_records.h"
#include "features/groups/group_settings.h"
#include "features/groups/groups.h"
#include "features/groups/migration.h"
#include "features/groups/offsets/group_offsets.h"
#include "protocol/coordinator_record.h"

namespace ottla::coordinator {
namespace {

class GroupRecords : public testing::Test {
protected:
    Status replay(const StateRecord& record) {
        return groups.replay({Offset{next++}, kNoProducer}, record);
    }
    template <class Key, class Value>
    Status replay(const Key& key, const Value& value) {
        return replay({protocol::encode_record_key(key), protocol::encode_record_value(0, value)});
    }
    template <class Response, class Ask>
    Response ask(Ask ask) {
        Effects effects;
        ask(Turn{{Instant{}, WallTime{1000}}, effects});
        return effects.replies.at(0).answer.template take<Response>();
    }
    std::vector<protocol::ListGroupsResponse::ListedGroup> list() {
        return ask<std::vector<protocol::ListGroupsResponse::ListedGroup>>(
            [this](Turn turn) { groups.list(Ticket{1}, {}, turn); });
    }

    /// A member of the consumer group "g" that speaks the classic protocol and reads no topic.
    Status replay_classic(const std::string& id, const std::vector<std::string>& protocols) {
        const Buffer no_topics = Buffer::copy_of(std::string_view("\0\0\0\0\0\0\0\0\0\0", 10));
        ConsumerMember member(id);
        auto& terms = member.told.classic_member_metadata.emplace();
        for (const auto& name : protocols) terms.supported_protocols.push_back({name, no_topics});
        return replay(member_record("g", member));
    }

    ClusterFacts cluster;
    Groups groups{GroupSettings{}, cluster};
    int64_t next = 0;
};

TEST_F(GroupRecords, AnOffsetIsVersionFourOrOneWhenItExpiresByItself) {
    CommittedOffset offset{5, 2, false, "noted", WallTime{7}, std::nullopt, {}, {}};
    offset.topic_id.bytes.fill('i');
    // type, "g", "t", partition; version, offset, epoch, metadata, commit time, the id as tag 0
    const StateRecord record = offset_record("g", "t", 1, offset);
    EXPECT_EQ(record.key.text(), std::string_view("\0\1\0\1g\0\1t\0\0\0\1", 12));
    EXPECT_EQ(record.value->text(), std::string_view("\0\4\0\0\0\0\0\0\0\5\0\0\0\2\6noted"
                                                     "\0\0\0\0\0\0\0\7\1\0\20iiiiiiiiiiiiiiii",
                                                     47));
    offset.expires_at = WallTime{9};
    const auto stored = protocol::decode_record_value<protocol::OffsetCommitValue>(
        *offset_record("g", "t", 1, offset).value);
    EXPECT_EQ(stored->version, 1);
    EXPECT_EQ(stored->value.expire_timestamp, 9);
    EXPECT_EQ(offset_tombstone("g", "t", 1).value, std::nullopt);
}

TEST_F(GroupRecords, AGroupComesBackAsItWasWrittenDown) {
    ClassicGroup group("g", WallTime{5});
    ClassicMember member{.id = "m", .instance_id = "i", .client_id = "c", .client_host = "/h"};
    member.protocols = {{"range", Buffer::copy_of("about")}, {"other", Buffer::copy_of("x")}};
    member.session_timeout_ms = 10;
    member.rebalance_timeout_ms = 20;
    group.add(member, "connect", std::nullopt);
    group.next_generation(WallTime{6});
    const ClassicGroup::Assignments assignments{{"m", Buffer::copy_of("yours")}};
    ASSERT_TRUE(replay(group_record(group, &assignments)));
    const ClassicGroup* loaded = std::as_const(groups).find("g");
    ASSERT_NE(loaded, nullptr);
    EXPECT_TRUE(loaded->is(ClassicGroup::State::stable));
    EXPECT_EQ(loaded->to_record(nullptr), group.to_record(&assignments));
    EXPECT_EQ(loaded->member_of_instance("i"), "m");
    ASSERT_TRUE(replay(group_tombstone("g")));
    EXPECT_EQ(groups.size(), 0U);
}

TEST_F(GroupRecords, AStoredMemberThatNamesAProtocolTwiceIsDowngraded) {
    ASSERT_TRUE(replay_classic("m", {"range", "range"}));
    const auto records = downgraded(*groups.find_consumer("g"), cluster, WallTime{5});
    ASSERT_TRUE(records);
    for (const StateRecord& record : *records) ASSERT_TRUE(replay(record));
    ASSERT_NE(std::as_const(groups).find("g"), nullptr);
    EXPECT_EQ(std::as_const(groups).find("g")->protocol(), "range");
}

TEST_F(GroupRecords, StoredMembersThatShareNoProtocolStayAConsumerGroup) {
    ASSERT_TRUE(replay_classic("m", {"range"}));
    ASSERT_TRUE(replay_classic("n", {"sticky"}));
    Effects effects;
    groups.loaded({{Instant{}, WallTime{0}}, effects});
    EXPECT_TRUE(effects.writes.empty());
    EXPECT_EQ(effects.notes.size(), 1U);
}

TEST_F(GroupRecords, RecordsThatNoLogWouldTakeAreNotMade) {
    const std::string group(30'000, 'g');
    ASSERT_TRUE(replay(offset_record(group, "t", 0, {.offset = 5})));
    const auto filled = [&group](auto request) {
        request.group_id = group;
        request.topics.emplace_back().name = "t";
        request.topics.back().partitions.resize(3'000);
        return request;
    };
    Effects effects;
    const Turn turn{{Instant{}, WallTime{1000}}, effects};
    groups.commit(Ticket{1}, 9, filled(protocol::OffsetCommitRequest{}), turn);
    groups.commit_in_transaction(Ticket{2}, 5, filled(protocol::TxnOffsetCommitRequest{}), turn);
    groups.delete_offsets(Ticket{3}, filled(protocol::OffsetDeleteRequest{}), turn);
    EXPECT_TRUE(effects.writes.empty());
    ASSERT_EQ(effects.replies.size(), 3U);
    EXPECT_EQ(effects.replies[2].answer.take<protocol::OffsetDeleteResponse>().error_code, -1);
}

// Each compared with each, these take minutes.
TEST_F(GroupRecords, AJoinWithVeryManyProtocolsIsAnswered) {
    std::vector<std::string> known;
    protocol::JoinGroupRequest request{.group_id = "g", .protocol_type = "consumer"};
    for (int i = 0; i < 100'000; ++i) {
        known.push_back("known-" + std::to_string(i));
        request.protocols.push_back({"other-" + std::to_string(i), {}});
    }
    ASSERT_TRUE(replay_classic("m", known));
    const auto join = [&](Turn turn) { groups.join(Ticket{1}, {.version = 4}, request, turn); };
    EXPECT_EQ(ask<protocol::JoinGroupResponse>(join).error_code, 23);
    request.group_id = "classic";
    EXPECT_EQ(ask<protocol::JoinGroupResponse>(join).error_code, 79);
}

TEST_F(GroupRecords, GroupsOfOtherProtocolsKeepTheirOffsetsAndTheirName) {
    ASSERT_TRUE(replay(offset_record("new", "t", 0, {.offset = 5})));
    ASSERT_TRUE(replay(protocol::ShareGroupMetadataKey{"new"},
                       protocol::ShareGroupMetadataValue{.epoch = 3}));
    ASSERT_TRUE(replay(protocol::ShareGroupMemberMetadataKey{"new", "m"},
                       protocol::ShareGroupMemberMetadataValue{}));
    ASSERT_EQ(list().size(), 1U);
    EXPECT_EQ(list()[0].group_type, "share");
    EXPECT_NE(groups.offsets().find("new", "t", 0), nullptr);
    protocol::JoinGroupRequest request{.group_id = "new", .protocol_type = "consumer"};
    request.protocols.push_back({"range", {}});
    const auto joined = ask<protocol::JoinGroupResponse>(
        [&](Turn turn) { groups.join(Ticket{1}, {.client_id = "c"}, request, turn); });
    EXPECT_EQ(joined.error_code, 23);
    using Deleted = std::vector<protocol::DeleteGroupsResponse::DeletableGroupResult>;
    const auto deleted =
        ask<Deleted>([this](Turn turn) { groups.delete_groups(Ticket{1}, {"new"}, turn); });
    EXPECT_EQ(deleted.at(0).error_code, 68);
}

TEST_F(GroupRecords, RecordsOfUnknownTypesAreNeverWrittenOver) {
    // Type, group, member.
    const std::string key{'\0', 99, '\0', '\1', 'c', '\0', '\1', 'm'};
    ASSERT_TRUE(replay({Buffer::copy_of(key), Buffer::copy_of("from the future")}));
    ASSERT_TRUE(replay(offset_record("c", "t", 0, {.offset = 5})));
    Effects effects;
    groups.loaded({{Instant{}, WallTime{0}}, effects});
    const Turn late{{Instant{std::chrono::hours(10'000)}, WallTime{1LL << 50}}, effects};
    groups.expire(late);
    // Only what is ours expires: the offset of the simple group, and that group.
    ASSERT_EQ(effects.writes.size(), 1U);
    const std::vector<StateRecord> ours{offset_tombstone("c", "t", 0), group_tombstone("c")};
    EXPECT_EQ(effects.writes[0].records, ours);
}

TEST_F(GroupRecords, UnknownTypesAreLeftAloneAndNewerVersionsAreRefused) {
    EXPECT_TRUE(replay(
        {Buffer::copy_of(std::string_view("\0\x63whatever", 10)), Buffer::copy_of("anything")}));
    StateRecord newer = offset_record("g", "t", 0, {.offset = 5});
    newer.value = Buffer::copy_of(std::string_view("\0\x9", 2));
    const Status refused = replay(newer);
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, ErrorCode::unsupported_version);
}

}  // namespace
}  // namespace ottla::coordinator
