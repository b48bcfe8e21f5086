// SPDX-License-Identifier: Apache-2.0
// Groups over the wire of a whole broker: the life of a group in every version of every API that takes
// part in it, and what a restart keeps. What is decided when is told by tests/unit/scenarios/group.
#include "protocol/consumer_group_describe.h"
#include "protocol/delete_groups.h"
#include "protocol/delete_topics.h"
#include "protocol/describe_configs.h"
#include "protocol/describe_groups.h"
#include "protocol/describe_producers.h"
#include "protocol/describe_transactions.h"
#include "protocol/find_coordinator.h"
#include "protocol/heartbeat.h"
#include "protocol/join_group.h"
#include "protocol/leave_group.h"
#include "protocol/list_groups.h"
#include "protocol/offset_commit.h"
#include "protocol/offset_delete.h"
#include "protocol/offset_fetch.h"
#include "protocol/sync_group.h"
#include "server/repeats.h"
#include "tests/unit/broker/broker_world.h"
#include "tests/unit/broker/group_apis.h"
#include "tests/unit/server/served_apis.h"

namespace ottla {
namespace {

using protocol::ApiKey;

class GroupRequestsTest : public test::BrokerWorld {
protected:
    void SetUp() override {
        ASSERT_TRUE(settings_.set("group.initial.rebalance.delay.ms", "0", Settings::Source::file));
        ASSERT_TRUE(settings_.set("offsets.topic.num.partitions", "5", Settings::Source::file));
        ASSERT_TRUE(start());
        raw_ = client();
        id_ = create_topic(*raw_, "t", 3);
        wait_for_coordinator();
    }
    void TearDown() override { stop(); }

    /// `version`, or the nearest that the API has.
    template <class Request>
    typename Request::Response put(int version, Request request) {
        const server::ApiHandler row = test::broker_api(Request::kApiKey);
        version_ = std::clamp(static_cast<int16_t>(version), row.min_version, row.max_version);
        return ask(*raw_, version_, std::move(request));
    }
    void wait_for_coordinator() {
        protocol::FindCoordinatorRequest request;
        request.key = "group";
        EXPECT_EQ(put(0, request).error_code, 0) << "the first request waits for the topic";
    }
    static Task<Status> pause(Runtime& runtime) {
        auto sleep = runtime.sleep_for(std::chrono::milliseconds(100));
        co_return co_await sleep;
    }

    protocol::JoinGroupResponse join(int version, const std::string& member) {
        protocol::JoinGroupRequest request;
        request.group_id = "group";
        request.session_timeout_ms = 10'000;
        request.rebalance_timeout_ms = 10'000;
        request.member_id = member;
        request.protocol_type = "consumer";
        request.protocols.push_back({"range", Buffer::copy_of("about me")});
        return put(version, request);
    }
    int64_t committed(int version, int32_t partition) {
        protocol::OffsetFetchRequest request;
        if (version >= 8) {
            auto& group = request.groups.emplace_back();
            group.group_id = "group";
            group.topics = {{{.name = version >= 10 ? "" : "t",
                              .topic_id = version >= 10 ? id_ : Uuid{},
                              .partition_indexes = {partition}}}};
        } else {
            request.group_id = "group";
            request.topics = {{{"t", {partition}}}};
        }
        const auto response = put(version, request);
        if (version < 8) {
            EXPECT_EQ(response.topics.at(0).name, "t");
            return response.topics.at(0).partitions.at(0).committed_offset;
        }
        const auto& topic = response.groups.at(0).topics.at(0);
        EXPECT_EQ(topic.topic_id, version >= 10 ? id_ : Uuid());
        EXPECT_EQ(topic.name, version >= 10 ? "" : "t");
        return topic.partitions.at(0).committed_offset;
    }
    protocol::OffsetCommitResponse commit(int version,
                                          const std::string& member,
                                          int32_t generation,
                                          int64_t offset) {
        protocol::OffsetCommitRequest request;
        request.group_id = "group";
        request.member_id = member;
        request.generation_id_or_member_epoch = generation;
        auto& topic = request.topics.emplace_back();
        if (version >= 10) topic.topic_id = id_;
        if (version < 10) topic.name = "t";
        topic.partitions = {{0, offset, -1, "noted"}, {7, offset, -1, {}}};
        return put(version, request);
    }
    void live(int version);
    void look(int version, const std::string& member);
    void end(int version);

    std::unique_ptr<test::RawClient> raw_;
    Uuid id_;
    int16_t version_ = 0;
};

void GroupRequestsTest::live(int version) {
    protocol::JoinGroupResponse joined = join(version, "");
    if (version >= 4) {
        EXPECT_EQ(joined.error_code, 79);
        EXPECT_TRUE(joined.member_id.starts_with("raw-"));
        joined = join(version, joined.member_id);
    }
    const std::string member = joined.member_id;
    ASSERT_EQ(joined.error_code, 0);
    EXPECT_EQ(joined.leader, member);
    EXPECT_EQ(joined.protocol_name, "range");
    EXPECT_EQ(joined.protocol_type.has_value(), version >= 7);
    ASSERT_EQ(joined.members.size(), 1U);
    EXPECT_EQ(joined.members[0].metadata.text(), "about me");
    const int32_t generation = joined.generation_id;

    protocol::SyncGroupRequest sync{.group_id = "group", .generation_id = generation};
    sync.member_id = member;
    if (version >= 5) sync.protocol_type = "consumer";
    if (version >= 5) sync.protocol_name = "range";
    sync.assignments.push_back({member, Buffer::copy_of("yours")});
    const auto synced = put(version, sync);
    EXPECT_EQ(synced.error_code, 0);
    EXPECT_EQ(synced.assignment.text(), "yours");

    EXPECT_EQ(put(version, protocol::HeartbeatRequest{"group", generation, member, {}}).error_code,
              0);
    EXPECT_EQ(put(version, protocol::HeartbeatRequest{"group", 99, member, {}}).error_code, 22);
    const auto done = commit(std::max(version, 2), member, generation, 100 + version);
    int answered = 0;
    for (const auto& topic : done.topics) {
        for (const auto& one : topic.partitions) {
            EXPECT_EQ(one.error_code, one.partition_index == 0 ? 0 : 3);
            ++answered;
        }
    }
    EXPECT_EQ(answered, 2);
    EXPECT_EQ(committed(std::max(version, 1), 0), 100 + version);
    EXPECT_EQ(committed(std::max(version, 1), 1), -1);
    look(version, member);

    protocol::LeaveGroupRequest leave{.group_id = "group"};
    if (version < 3) leave.member_id = member;
    if (version >= 3) leave.members.push_back({.member_id = member});
    const auto left = put(version, leave);
    EXPECT_EQ(left.error_code, 0);
    EXPECT_EQ(left.members.size(), version < 3 ? 0U : 1U);
    const auto again = put(version, leave);
    EXPECT_EQ(version < 3 ? again.error_code : again.members.at(0).error_code, 25);
    end(version);
}

void GroupRequestsTest::look(int version, const std::string& member) {
    const auto listed = put(version, protocol::ListGroupsRequest{});
    EXPECT_EQ(listed.error_code, 0);
    ASSERT_EQ(listed.groups.size(), 1U);
    EXPECT_EQ(listed.groups[0].group_id, "group");
    EXPECT_EQ(listed.groups[0].protocol_type, "consumer");
    EXPECT_EQ(listed.groups[0].group_state, version_ < 4 ? "" : "Stable");
    EXPECT_EQ(listed.groups[0].group_type, version_ < 5 ? "" : "classic");
    const auto described =
        put(version, protocol::DescribeGroupsRequest{{"group", "nobody"}, version >= 3}).groups;
    ASSERT_EQ(described.size(), 2U);
    EXPECT_EQ(described[0].group_state, "Stable");
    EXPECT_EQ(described[0].members.at(0).member_id, member);
    EXPECT_EQ(described[0].members.at(0).member_assignment.text(), "yours");
    EXPECT_TRUE(described[0].members.at(0).client_host.starts_with("/"));
    EXPECT_EQ(described[0].authorized_operations > 0, version_ >= 3);
    EXPECT_EQ(described[1].group_state, "Dead");
    EXPECT_EQ(described[1].error_code, version_ < 6 ? 0 : 69);
}

void GroupRequestsTest::end(int version) {
    protocol::OffsetDeleteRequest forget{"group", {{"t", {{0}, {9}}}}};
    const auto forgotten = put(version, forget);
    EXPECT_EQ(forgotten.error_code, 0);
    EXPECT_EQ(committed(std::max(version, 1), 0), -1);
    const auto deleted = put(version, protocol::DeleteGroupsRequest{{"group", "nobody"}});
    ASSERT_EQ(deleted.results.size(), 2U);
    EXPECT_EQ(deleted.results[0].error_code, 0);
    EXPECT_EQ(deleted.results[1].error_code, 69);
    EXPECT_TRUE(put(version, protocol::ListGroupsRequest{}).groups.empty());
}

TEST_F(GroupRequestsTest, AGroupLivesInEveryVersionOfItsApis) {
    int16_t last = 0;
    for (const ApiKey key : test::kGroupApis) {
        last = std::max(last, test::broker_api(key).max_version);
    }
    for (int version = 0; version <= last; ++version) {
        SCOPED_TRACE(version);
        live(version);
        if (HasFailure()) return;
    }
}

TEST_F(GroupRequestsTest, FindCoordinatorNamesTheLeaderOfTheGroupsPartition) {
    for (int16_t version = 0; version <= 6; ++version) {
        protocol::FindCoordinatorRequest request;
        if (version < 4) request.key = "group";
        if (version >= 4) request.coordinator_keys = {"group", "other"};
        const auto response = put(version, request);
        if (version < 4) {
            EXPECT_EQ(response.node_id, 1);
            EXPECT_EQ(response.host, "server");
            continue;
        }
        ASSERT_EQ(response.coordinators.size(), 2U);
        EXPECT_EQ(response.coordinators[1].key, "other");
        EXPECT_EQ(response.coordinators[1].port, 9092);
        EXPECT_EQ(response.coordinators[1].error_code, 0);
    }
}

TEST_F(GroupRequestsTest, MembersAndOffsetsOutliveTheBroker) {
    const std::string member = join(3, "").member_id;
    protocol::SyncGroupRequest sync{.group_id = "group", .generation_id = 1, .member_id = member};
    sync.assignments.push_back({member, Buffer::copy_of("yours")});
    EXPECT_EQ(put(3, sync).error_code, 0);
    (void)commit(8, member, 1, 42);
    kill();
    ASSERT_TRUE(start());
    raw_ = client();
    const protocol::HeartbeatRequest alive{"group", 1, member, {}};
    while (put(3, alive).error_code != 0) (void)run(pause(laptop_.runtime(0)));
    EXPECT_EQ(committed(8, 0), 42);
    EXPECT_EQ(put(3, sync).assignment.text(), "yours");
}

TEST_F(GroupRequestsTest, OffsetsOfADeletedTopicAreGone) {
    EXPECT_EQ(commit(8, "", -1, 5).topics.size(), 1U);
    EXPECT_EQ(committed(8, 0), 5);
    protocol::DeleteTopicsRequest request;
    request.topics.push_back({"t", {}});
    EXPECT_EQ(ask(*raw_, 6, request).responses.at(0).error_code, 0);
    id_ = create_topic(*raw_, "t", 3);
    EXPECT_EQ(committed(8, 0), -1);
}

TEST_F(GroupRequestsTest, AnOffsetThatIsAskedForAgainAndAgainIsToldAFewTimes) {
    (void)commit(8, "", -1, 5);
    protocol::OffsetFetchRequest request;
    auto& group = request.groups.emplace_back();
    group.group_id = "group";
    group.topics = {{{.name = "t", .partition_indexes = std::vector<int32_t>(100, 0)},
                     {.name = "t", .partition_indexes = {0, 1, 1}}}};
    request.groups.resize(100, request.groups.front());
    const auto response = put(8, request);
    ASSERT_EQ(response.groups.size(), server::kMostMentions);
    const auto& topics = response.groups.back().topics;
    ASSERT_EQ(topics.size(), 2U);
    ASSERT_EQ(topics[0].partitions.size(), server::kMostMentions);
    EXPECT_EQ(topics[0].partitions.back().metadata, "noted");
    ASSERT_EQ(topics[1].partitions.size(), 2U);
    EXPECT_EQ(topics[1].partitions[0].partition_index, 1);
}

TEST_F(GroupRequestsTest, WhatIsNamedAgainAndAgainIsDescribedAFewTimes) {
    constexpr size_t kAnswers = server::kMostMentions + 1;
    std::vector<std::string> names(100, "group");
    names.emplace_back("other");
    EXPECT_EQ(put(5, protocol::DescribeGroupsRequest{.groups = names}).groups.size(), kAnswers);
    const protocol::ConsumerGroupDescribeRequest consumers{.group_ids = names};
    EXPECT_EQ(put(1, consumers).groups.size(), kAnswers);
    const protocol::DescribeTransactionsRequest transactions{.transactional_ids = names};
    EXPECT_EQ(put(0, transactions).transaction_states.size(), kAnswers);
    protocol::DescribeProducersRequest producers;
    producers.topics.push_back({"t", std::vector<int32_t>(100, 0)});
    producers.topics[0].partition_indexes.push_back(1);
    EXPECT_EQ(put(0, producers).topics.at(0).partitions.size(), kAnswers);
    protocol::DescribeConfigsRequest configs;
    for (const std::string& name : names) configs.resources.push_back({2, name, {}});
    EXPECT_EQ(put(4, configs).results.size(), kAnswers);
}

TEST_F(GroupRequestsTest, SettingsAreNotToldOfAnyNumberOfGroups) {
    protocol::DescribeConfigsRequest request;
    const std::vector<std::string> keys{"consumer.session.timeout.ms"};
    for (int i = 0; i <= 10'000; ++i) request.resources.push_back({32, std::to_string(i), keys});
    const auto response = put(4, request);
    EXPECT_EQ(response.results.at(9'999).configs.size(), 1U);
    EXPECT_EQ(response.results.at(10'000).error_code, 42);
}

// Each compared with each, these take minutes.
TEST_F(GroupRequestsTest, ACommitOfVeryManyTopicsIsAnswered) {
    constexpr size_t kTopics = 50'000;
    protocol::OffsetCommitRequest request{.group_id = "group"};
    for (size_t i = 0; i < kTopics; ++i) {
        request.topics.push_back({.name = std::to_string(i), .partitions = {{0, 1, -1, {}}}});
        request.topics.push_back({.name = "t", .partitions = {{0, 1, -1, {}}}});
    }
    const auto response = put(8, request);
    ASSERT_EQ(response.topics.size(), kTopics + 1);
    EXPECT_EQ(response.topics.back().partitions.size(), kTopics);
}

TEST_F(GroupRequestsTest, AClientThatGoesAwayLeavesNoQuestionBehind) {
    const std::string member = join(3, "").member_id;
    auto impatient = client();
    protocol::JoinGroupRequest request{.group_id = "group", .session_timeout_ms = 10'000};
    request.rebalance_timeout_ms = 300'000;
    request.protocol_type = "consumer";
    request.protocols.push_back({"range", {}});
    // It waits for the other member, which does not come.
    ASSERT_TRUE(run(impatient->send(protocol::request_frame(1, "raw", 3, request))));
    (void)run(pause(laptop_.runtime(0)));
    impatient->close();
    const Duration before = world_.now();
    stop();
    EXPECT_LT(world_.now() - before, std::chrono::seconds(5));
    ASSERT_TRUE(start());
}

/// It covers coordinator/gather.
TEST_F(GroupRequestsTest, ThousandsOfGroupsAreDescribedInTheOrderOfTheRequest) {
    protocol::DescribeGroupsRequest request;
    for (int i = 0; i < 2000; ++i) request.groups.push_back("group-" + std::to_string(i));
    std::vector<std::string> described;
    for (const auto& group : put(5, request).groups) described.push_back(group.group_id);
    EXPECT_EQ(described, request.groups);
}

}  // namespace
}  // namespace ottla
