// SPDX-License-Identifier: Apache-2.0
#include "controller/partitions.h"

#include "tests/unit/controller/controller_fixture.h"

namespace ottla::controller {
namespace {

using protocol::CreatePartitionsRequest;
using protocol::ElectLeadersRequest;

class PartitionsTest : public ControllerTest {
protected:
    using Assignments = std::vector<std::vector<int32_t>>;

    static CreatePartitionsRequest grow(std::string name,
                                        int32_t count,
                                        std::optional<Assignments> assignments = {}) {
        CreatePartitionsRequest request;
        auto& wanted = request.topics.emplace_back();
        wanted.name = std::move(name);
        wanted.count = count;
        if (assignments) {
            wanted.assignments.emplace();
            for (auto& brokers : *assignments) wanted.assignments->push_back({std::move(brokers)});
        }
        return request;
    }
    ErrorCode error_of(const CreatePartitionsRequest& request) const {
        const auto decision = create_partitions(controller.image(), request);
        const auto& result = decision.response.results.at(0);
        EXPECT_EQ(result.error_code == 0, !decision.records.empty());
        EXPECT_EQ(result.error_code == 0, !result.error_message.has_value());
        return ErrorCode{result.error_code};
    }
    void fence(int32_t id, int64_t epoch) { apply(beat(id, epoch, true).records); }
};

TEST_F(PartitionsTest, ATopicGrowsAndLeadersGoOnTakingTurns) {
    for (const int32_t id : {1, 2, 3}) join(id);
    create(topic("t", 2, 2));
    const int32_t second = partition("t", 1).leader.value();
    const auto decision = create_partitions(controller.image(), grow("t", 5));
    ASSERT_EQ(decision.records.size(), 3U);
    apply(decision.records);
    ASSERT_EQ(controller.image().topic("t")->partitions.size(), 5U);
    for (int32_t index = 2; index < 5; ++index) {
        EXPECT_EQ(partition("t", index).replicas.size(), 2U);
        EXPECT_EQ(partition("t", index).leader.value(), (second + index - 2) % 3 + 1);
        EXPECT_FALSE(partition("t", index).directories.at(0).is_zero());
    }
}

TEST_F(PartitionsTest, OrWhereSomebodyWantsThem) {
    join(1);
    join(2);
    create(topic("t"));
    apply(create_partitions(controller.image(), grow("t", 3, {{{2}, {1}}})).records);
    EXPECT_EQ(partition("t", 1).leader, BrokerId{2});
    EXPECT_EQ(partition("t", 2).leader, BrokerId{1});
    const auto bad = ErrorCode::invalid_replica_assignment;
    EXPECT_EQ(error_of(grow("t", 4, Assignments{})), bad) << "one is needed";
    EXPECT_EQ(error_of(grow("t", 4, {{{1}, {2}}})), bad) << "one too many";
    EXPECT_EQ(error_of(grow("t", 4, {{{1, 2}}})), bad) << "the others have one replica";
    EXPECT_EQ(error_of(grow("t", 4, {{{}}})), bad);
    EXPECT_EQ(error_of(grow("t", 4, {{{3}}})), bad) << "nobody knows broker 3";
}

TEST_F(PartitionsTest, RefusesWhatIsNoIncrease) {
    const int64_t one = join(1);
    create(topic("t", 3));
    EXPECT_EQ(error_of(grow("t", 3)), ErrorCode::invalid_partitions);
    EXPECT_EQ(error_of(grow("t", 2)), ErrorCode::invalid_partitions);
    EXPECT_EQ(error_of(grow("t", -1)), ErrorCode::invalid_partitions);
    EXPECT_EQ(error_of(grow("nobody", 3)), ErrorCode::unknown_topic_or_partition);
    EXPECT_EQ(error_of(grow("t", 2'000'000'000)), ErrorCode::policy_violation);
    auto twice = grow("t", 4);
    twice.topics.push_back(twice.topics.front());
    EXPECT_EQ(error_of(twice), ErrorCode::invalid_request);
    EXPECT_EQ(create_partitions(controller.image(), twice).response.results.size(), 1U);
    auto only = grow("t", 4);
    only.validate_only = true;
    const auto decision = create_partitions(controller.image(), only);
    EXPECT_TRUE(decision.records.empty());
    EXPECT_EQ(decision.response.results.at(0).error_code, 0);
    fence(1, one);
    EXPECT_EQ(error_of(grow("t", 4)), ErrorCode::invalid_replication_factor) << "nobody is live";
}

class ElectLeadersTest : public PartitionsTest {
protected:
    auto elect_request(int8_t type, std::optional<std::vector<int32_t>> partitions) const {
        ElectLeadersRequest request;
        request.election_type = type;
        if (partitions) {
            request.topic_partitions.emplace();
            request.topic_partitions->push_back({"t", *std::move(partitions)});
        }
        return elect_leaders(controller.view(), request);
    }
    static ErrorCode code(const Decision<protocol::ElectLeadersResponse>& decision,
                          size_t partition = 0) {
        return ErrorCode{decision.response.replica_election_results.at(0)
                             .partition_result.at(partition)
                             .error_code};
    }
};

TEST_F(ElectLeadersTest, ThePreferredLeaderComesBack) {
    join(1);
    const int64_t two = join(2);
    create(assigned("t", {{0, {2, 1}}, {1, {1, 2}}}));
    fence(2, two);
    EXPECT_EQ(partition("t", 0).leader, BrokerId{1});
    EXPECT_EQ(code(elect_request(0, {{0}})), ErrorCode::preferred_leader_not_available);
    apply(beat(2, two).records);
    EXPECT_EQ(code(elect_request(0, {{0}})), ErrorCode::preferred_leader_not_available)
        << "live and not in sync";
    // As its leader would tell of it.
    protocol::PartitionChangeRecord in_sync;
    in_sync.topic_id = controller.image().topic("t")->id;
    in_sync.partition_id = 0;
    in_sync.isr = {{1, 2}};
    apply({in_sync});
    const auto all = elect_request(0, std::nullopt);
    ASSERT_EQ(all.response.replica_election_results.size(), 1U);
    EXPECT_EQ(all.response.replica_election_results[0].partition_result.size(), 1U)
        << "the other one is fine";
    EXPECT_EQ(code(all), ErrorCode::none);
    apply(all.records);
    EXPECT_EQ(partition("t", 0).leader, BrokerId{2});
    EXPECT_EQ(code(elect_request(0, {{0, 7}}), 0), ErrorCode::election_not_needed);
    EXPECT_EQ(code(elect_request(0, {{0, 7}}), 1), ErrorCode::unknown_topic_or_partition);
}

TEST_F(ElectLeadersTest, AnUncleanOneTakesWhoeverIsLive) {
    join(1);
    const int64_t two = join(2);
    create(assigned("t", {{0, {2, 1}}}));
    protocol::PartitionChangeRecord alone;
    alone.topic_id = controller.image().topic("t")->id;
    alone.partition_id = 0;
    alone.isr = {{2}};
    apply({alone});
    EXPECT_EQ(code(elect_request(1, {{0}})), ErrorCode::election_not_needed);
    fence(2, two);
    EXPECT_EQ(partition("t", 0).leader, kNoBroker);
    const auto decision = elect_request(1, {{0}});
    EXPECT_EQ(code(decision), ErrorCode::none);
    apply(decision.records);
    EXPECT_EQ(partition("t", 0).leader, BrokerId{1});
    EXPECT_EQ(partition("t", 0).isr, std::vector{BrokerId{1}});
    EXPECT_EQ(partition("t", 0).leader_recovery_state, 1);
    EXPECT_EQ(ErrorCode{elect_request(7, {{0}}).response.error_code}, ErrorCode::invalid_request);
}

}  // namespace
}  // namespace ottla::controller
