// SPDX-License-Identifier: Apache-2.0
// Groups of the consumer protocol over the wire of a whole broker, in every version. What is decided when is told by
// tests/unit/scenarios/group.
#include "protocol/consumer_group_describe.h"
#include "protocol/consumer_group_heartbeat.h"
#include "protocol/find_coordinator.h"
#include "protocol/list_groups.h"
#include "protocol/offset_commit.h"
#include "protocol/offset_fetch.h"
#include "tests/unit/broker/broker_world.h"
#include "tests/unit/broker/group_apis.h"
#include "tests/unit/server/served_apis.h"

namespace ottla {
namespace {

using Heartbeat = protocol::ConsumerGroupHeartbeatRequest;

class ConsumerGroupRequestsTest : public test::BrokerWorld {
protected:
    void SetUp() override {
        ASSERT_TRUE(settings_.set("offsets.topic.num.partitions", "3", Settings::Source::file));
        ASSERT_TRUE(
            settings_.set("group.consumer.assignment.interval.ms", "0", Settings::Source::file));
        ASSERT_TRUE(start());
        raw_ = client();
        topic_ = create_topic(*raw_, "t", 3);
        protocol::FindCoordinatorRequest request;
        request.coordinator_keys = {"group"};
        while (ask(*raw_, 6, request).coordinators.at(0).error_code == 15) {
            (void)run(pause(laptop_.runtime(0)));
        }
    }
    void TearDown() override { stop(); }
    static Task<Status> pause(Runtime& runtime) {
        auto sleep = runtime.sleep_for(std::chrono::milliseconds(100));
        co_return co_await sleep;
    }

    static Heartbeat joining(const std::string& member) {
        Heartbeat request{.group_id = "group", .member_id = member};
        request.rebalance_timeout_ms = 10'000;
        request.subscribed_topic_names = {"t"};
        request.topic_partitions.emplace();
        return request;
    }
    protocol::ConsumerGroupDescribeResponse::DescribedGroup describe(int16_t version) {
        protocol::ConsumerGroupDescribeRequest request{{"group"}, true};
        return ask(*raw_, version, request).groups.at(0);
    }

    std::unique_ptr<test::RawClient> raw_;
    Uuid topic_;
};

TEST_F(ConsumerGroupRequestsTest, AMemberLivesInEveryVersion) {
    for (const protocol::ApiKey key : test::kConsumerGroupApis) {
        EXPECT_EQ(test::broker_api(key).max_version, 1);
    }
    for (int16_t version = 0; version <= 1; ++version) {
        SCOPED_TRACE(version);
        // Before version 1 the coordinator makes the id.
        const std::string id = version == 0 ? "" : "mine";
        const auto joined = ask(*raw_, version, joining(id));
        ASSERT_EQ(joined.error_code, 0) << joined.error_message.value_or("");
        EXPECT_EQ(joined.member_id->size(), version == 0 ? 22U : 4U);
        EXPECT_GT(joined.member_epoch, 0);
        EXPECT_EQ(joined.heartbeat_interval_ms, 5'000);
        ASSERT_TRUE(joined.assignment);
        EXPECT_EQ(joined.assignment->topic_partitions.at(0).topic_id, topic_);
        EXPECT_EQ(joined.assignment->topic_partitions[0].partitions, (std::vector{0, 1, 2}));

        const auto described = describe(version);
        EXPECT_EQ(described.group_state, "Stable");
        EXPECT_EQ(described.assignor_name, "uniform");
        EXPECT_GT(described.authorized_operations, 0);
        EXPECT_EQ(described.members.at(0).member_type, version == 0 ? -1 : 1);
        EXPECT_EQ(described.members[0].assignment.topic_partitions.at(0).topic_name, "t");

        Heartbeat leaving{.group_id = "group", .member_id = *joined.member_id, .member_epoch = -1};
        EXPECT_EQ(ask(*raw_, version, leaving).error_code, 0);
        EXPECT_EQ(describe(version).group_state, "Empty");
    }
}

TEST_F(ConsumerGroupRequestsTest, OffsetsAreCommittedAndFetchedWithTheMembersEpoch) {
    const auto joined = ask(*raw_, 1, joining("mine"));
    protocol::OffsetCommitRequest commit;
    commit.group_id = "group";
    commit.member_id = "mine";
    commit.generation_id_or_member_epoch = joined.member_epoch;
    commit.topics.push_back({.topic_id = topic_, .partitions = {{0, 42, -1, {}}}});
    EXPECT_EQ(ask(*raw_, 10, commit).topics.at(0).partitions.at(0).error_code, 0);
    commit.generation_id_or_member_epoch = joined.member_epoch + 1;
    EXPECT_EQ(ask(*raw_, 10, commit).topics.at(0).partitions.at(0).error_code, 113);

    protocol::OffsetFetchRequest fetch;
    auto& group = fetch.groups.emplace_back();
    group.group_id = "group";
    group.member_id = "mine";
    group.member_epoch = joined.member_epoch;
    group.topics = {{{.topic_id = topic_, .partition_indexes = {0}}}};
    EXPECT_EQ(ask(*raw_, 10, fetch).groups.at(0).topics.at(0).partitions.at(0).committed_offset,
              42);
    group.member_epoch = 99;
    EXPECT_EQ(ask(*raw_, 10, fetch).groups.at(0).error_code, 113);
}

TEST_F(ConsumerGroupRequestsTest, MembersOutliveTheBroker) {
    const auto joined = ask(*raw_, 1, joining("mine"));
    kill();
    ASSERT_TRUE(start());
    raw_ = client();
    const Heartbeat alive{"group", "mine", joined.member_epoch};
    int16_t code = 14;
    while (code == 14 || code == 16) {
        (void)run(pause(laptop_.runtime(0)));
        code = ask(*raw_, 1, alive).error_code;
    }
    EXPECT_EQ(code, 0);
    const auto listed = ask(*raw_, 5, protocol::ListGroupsRequest{{}, {"consumer"}});
    ASSERT_EQ(listed.groups.size(), 1U);
    EXPECT_EQ(listed.groups[0].group_type, "consumer");
}

TEST_F(ConsumerGroupRequestsTest, AnswersOfAClusterWithoutGroupVersionOne) {
    stop();
    ASSERT_TRUE(
        settings_.set("group.coordinator.rebalance.protocols", "classic", Settings::Source::file));
    ASSERT_TRUE(start());
    raw_ = client();
    EXPECT_EQ(ask(*raw_, 1, joining("mine")).error_code, 35);
    EXPECT_EQ(describe(1).error_code, 35);
}

}  // namespace
}  // namespace ottla
