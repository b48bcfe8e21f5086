// SPDX-License-Identifier: Apache-2.0
#include "controller/reassignments.h"

#include <map>

#include "controller/upkeep.h"
#include "tests/unit/controller/controller_fixture.h"

namespace ottla::controller {
namespace {

using protocol::AlterPartitionReassignmentsRequest;
using protocol::ListPartitionReassignmentsRequest;

/// Brokers 1 to 4, and t-0 on 1 and 2.
class ReassignmentsTest : public ControllerTest {
protected:
    void SetUp() override {
        ControllerTest::SetUp();
        for (const int32_t id : {1, 2, 3, 4}) join(id);
        create(assigned("t", {{0, {1, 2}}}));
    }
    static AlterPartitionReassignmentsRequest request_for(
        std::optional<std::vector<int32_t>> replicas, int32_t index = 0) {
        AlterPartitionReassignmentsRequest request;
        request.topics.push_back({"t", {{index, std::move(replicas)}}});
        return request;
    }
    ErrorCode move(const AlterPartitionReassignmentsRequest& request) {
        const auto decision = alter_partition_reassignments(controller.view(), request);
        apply(decision.records);
        return ErrorCode{decision.response.responses.at(0).partitions.at(0).error_code};
    }
    ErrorCode move_to(std::vector<int32_t> replicas) {
        return move(request_for(std::move(replicas)));
    }
    /// As the leader would tell of it; whoever finished its way in, changes the replicas with it.
    void sync(const std::vector<int32_t>& isr) {
        PartitionGoal goal(partition("t", 0), Cause::reassignment);
        goal.isr.clear();
        for (const int32_t id : isr) goal.isr.emplace_back(id);
        const auto change = change_partition(controller.view(), *controller.image().topic("t"),
                                             PartitionIndex{0}, partition("t", 0), std::move(goal))
                                .record;
        ASSERT_TRUE(change);
        apply({*change});
    }
    static std::vector<BrokerId> ids(const std::vector<int32_t>& numbers) {
        std::vector<BrokerId> ids;
        for (const int32_t number : numbers) ids.emplace_back(number);
        return ids;
    }
    auto listed() const {
        return list_partition_reassignments(controller.image(), ListPartitionReassignmentsRequest{})
            .response.topics;
    }
};

TEST_F(ReassignmentsTest, NewReplicasAreInSyncBeforeOldOnesGo) {
    EXPECT_EQ(move_to({3, 2}), ErrorCode::none);
    const metadata::Partition moving = partition("t", 0);
    EXPECT_EQ(moving.replicas, ids({3, 2, 1}));
    EXPECT_EQ(moving.adding_replicas, ids({3}));
    EXPECT_EQ(moving.removing_replicas, ids({1}));
    EXPECT_EQ(moving.leader, BrokerId{1});
    EXPECT_EQ(moving.directory_of(BrokerId{3}), make_uuid(3, 77));
    ASSERT_EQ(listed().size(), 1U);
    EXPECT_EQ(listed()[0].partitions.at(0).adding_replicas, std::vector<int32_t>{3});
    const int32_t epoch = moving.leader_epoch.value();
    sync({1, 2, 3});
    const metadata::Partition& moved = partition("t", 0);
    EXPECT_EQ(moved.replicas, ids({3, 2}));
    EXPECT_EQ(moved.isr, ids({2, 3}));
    EXPECT_EQ(moved.leader, BrokerId{3});
    EXPECT_EQ(moved.leader_epoch.value(), epoch + 1);
    EXPECT_EQ(moved.directories.size(), 2U);
    EXPECT_TRUE(listed().empty());
}

TEST_F(ReassignmentsTest, DoesNotFinishIfThatWouldLeaveFewerCopiesThanMinIsr) {
    apply({protocol::ConfigRecord{static_cast<int8_t>(metadata::ResourceType::topic), "t",
                                  "min.insync.replicas", "2"}});
    EXPECT_EQ(move_to({3, 2}), ErrorCode::none);
    sync({1, 3});
    EXPECT_EQ(partition("t", 0).isr, ids({1, 3})) << "3 alone would hold what is acknowledged";
    sync({1, 3, 2});
    EXPECT_EQ(partition("t", 0).replicas, ids({3, 2}));
}

TEST_F(ReassignmentsTest, WhatIsThereAlreadyChangesNothing) {
    const auto decision = alter_partition_reassignments(controller.view(), request_for({{1, 2}}));
    EXPECT_EQ(decision.response.responses.at(0).partitions.at(0).error_code, 0);
    EXPECT_TRUE(decision.records.empty());
    EXPECT_EQ(move_to({2, 1}), ErrorCode::none) << "another order: another preferred leader";
    EXPECT_EQ(partition("t", 0).replicas, ids({2, 1}));
    EXPECT_EQ(partition("t", 0).leader, BrokerId{1});
    EXPECT_EQ(move_to({2}), ErrorCode::none) << "who stays is in sync: the other one goes at once";
    EXPECT_EQ(partition("t", 0).replicas, ids({2}));
    EXPECT_EQ(partition("t", 0).leader, BrokerId{2});
}

TEST_F(ReassignmentsTest, IsCancelledWhileThePartitionWaitsForAnOldReplica) {
    apply({protocol::FeatureLevelRecord{std::string(metadata::kEligibleReplicasVersion), 1}});
    EXPECT_EQ(move_to({3, 4}), ErrorCode::none);
    const auto epoch_of = [this](int32_t id) {
        return controller.image().broker(BrokerId{id})->epoch.value();
    };
    for (const int32_t id : {2, 1}) apply(beat(id, epoch_of(id), true).records);
    ASSERT_TRUE(partition("t", 0).isr.empty());
    EXPECT_EQ(move(request_for(std::nullopt)), ErrorCode::none);
    EXPECT_EQ(partition("t", 0).replicas, ids({1, 2}));
    apply(beat(1, epoch_of(1)).records);
    EXPECT_EQ(partition("t", 0).leader, BrokerId{1});
    EXPECT_EQ(partition("t", 0).leader_recovery_state, 0);
}

TEST_F(ReassignmentsTest, IsNotCancelledWhileThePartitionWaitsForANewReplica) {
    apply({protocol::FeatureLevelRecord{std::string(metadata::kEligibleReplicasVersion), 1}});
    EXPECT_EQ(move_to({3, 4}), ErrorCode::none);
    sync({1, 3});
    for (const int32_t id : {1, 3}) {
        apply(beat(id, controller.image().broker(BrokerId{id})->epoch.value(), true).records);
    }
    EXPECT_EQ(move(request_for(std::nullopt)), ErrorCode::invalid_replica_assignment);
}

TEST_F(ReassignmentsTest, GoesBackToReplicasThatLagOnlyWhereElectionsMayBeUnclean) {
    EXPECT_EQ(move_to({3, 4}), ErrorCode::none);
    sync({3});
    EXPECT_EQ(move(request_for(std::nullopt)), ErrorCode::invalid_replica_assignment);
    apply({protocol::ConfigRecord{static_cast<int8_t>(metadata::ResourceType::topic), "t",
                                  "unclean.leader.election.enable", "true"}});
    EXPECT_EQ(move(request_for(std::nullopt)), ErrorCode::none);
    EXPECT_EQ(partition("t", 0).isr, ids({1}));
    EXPECT_EQ(partition("t", 0).leader_recovery_state, 1);
}

TEST_F(ReassignmentsTest, IsCancelledOrGoesElsewhere) {
    EXPECT_EQ(move(request_for(std::nullopt)), ErrorCode::no_reassignment_in_progress);
    EXPECT_EQ(move_to({3, 4}), ErrorCode::none);
    EXPECT_EQ(move_to({1, 4}), ErrorCode::none);
    EXPECT_EQ(partition("t", 0).adding_replicas, ids({4}));
    EXPECT_EQ(partition("t", 0).removing_replicas, ids({2}));
    EXPECT_EQ(partition("t", 0).replicas, ids({1, 4, 2})) << "3 would count towards min ISR";
    EXPECT_EQ(move_to({1, 2}), ErrorCode::none) << "back where it was";
    EXPECT_EQ(partition("t", 0).replicas, ids({1, 2}));
    EXPECT_TRUE(listed().empty());
    EXPECT_EQ(move_to({3, 4}), ErrorCode::none);
    EXPECT_EQ(move(request_for(std::nullopt)), ErrorCode::none);
    EXPECT_EQ(partition("t", 0).replicas, ids({1, 2}));
    EXPECT_EQ(partition("t", 0).isr, ids({1, 2}));
    EXPECT_TRUE(listed().empty());
}

TEST_F(ReassignmentsTest, RefusesWhatCannotBe) {
    const auto bad = ErrorCode::invalid_replica_assignment;
    EXPECT_EQ(move_to({}), bad);
    EXPECT_EQ(move_to({1, 1}), bad);
    EXPECT_EQ(move_to({1, 9}), bad);
    EXPECT_EQ(move_to({-1}), bad);
    EXPECT_EQ(move(request_for({{1}}, 5)), ErrorCode::unknown_topic_or_partition);
    auto fixed = request_for({{3}});
    fixed.allow_replication_factor_change = false;
    EXPECT_EQ(move(fixed), ErrorCode::invalid_replication_factor);
    fixed = request_for({{3, 4}});
    fixed.allow_replication_factor_change = false;
    EXPECT_EQ(move(fixed), ErrorCode::none);
    ListPartitionReassignmentsRequest other;
    other.topics = {{{"t", {1}}, {"nobody", {0}}}};
    EXPECT_TRUE(list_partition_reassignments(controller.image(), other).response.topics.empty());
}

TEST_F(ReassignmentsTest, EveryBrokerLeadsItsShareOfAnInternalTopicThatGrew) {
    create(
        assigned("__consumer_offsets",
                 {{0, {1}}, {1, {1}}, {2, {1}}, {3, {1}}, {4, {1}}, {5, {1}}, {6, {1}}, {7, {1}}}));
    apply(grow_internal_topics(controller.view(), controller.settings()).records);
    std::map<BrokerId, int> preferred;
    std::map<BrokerId, int> replicas;
    for (int32_t index = 0; index < 8; ++index) {
        const metadata::Partition& grown = partition("__consumer_offsets", index);
        EXPECT_EQ(grown.replicas.size(), 3U);
        EXPECT_EQ(grown.leader, BrokerId{1}) << "until the others are in sync";
        ++preferred[grown.replicas.front()];
        for (const BrokerId replica : grown.replicas) ++replicas[replica];
    }
    EXPECT_EQ(preferred.size(), 4U);
    for (const auto& [broker, count] : preferred) EXPECT_EQ(count, 2) << broker.value();
    EXPECT_EQ(replicas.size(), 4U);
    EXPECT_TRUE(grow_internal_topics(controller.view(), controller.settings()).empty());
}

TEST_F(ReassignmentsTest, APartitionThatIsNamedTwiceIsChangedOnce) {
    AlterPartitionReassignmentsRequest request = request_for(std::vector{2});
    request.topics[0].partitions.push_back({0, std::vector{1}});
    const auto decision = alter_partition_reassignments(controller.view(), request);
    apply(decision.records);
    EXPECT_EQ(decision.response.responses.at(0).partitions.at(1).error_code, 42);
    EXPECT_EQ(partition("t", 0).replicas, ids({2}));
    EXPECT_EQ(partition("t", 0).leader, BrokerId{2});
}

}  // namespace
}  // namespace ottla::controller
