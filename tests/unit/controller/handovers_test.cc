// SPDX-License-Identifier: Apache-2.0
// Covers controller/handover_table and controller/election_cause. The scenario `handover` and tests/sim/search have the rest.
#include "controller/handovers.h"

#include "controller/partitions.h"
#include "controller/reassignments.h"
#include "controller/slow_disks.h"
#include "controller/upkeep.h"
#include "metadata/directory_ids.h"
#include "metadata/extensions.h"
#include "metadata/new_addresses.h"
#include "metadata/slow_disks.h"
#include "tests/unit/controller/controller_fixture.h"

namespace ottla::controller {
namespace {

using namespace std::chrono_literals;
using Listing = protocol::BrokerHeartbeatResponse::OttlaHandovers;
using Reports = std::vector<BrokerHeartbeatRequest::OttlaHandoverReport>;

/// Three brokers that take part in handovers. Broker 1 leads both partitions of "t".
class HandoversTest : public ControllerTest {
protected:
    void SetUp() override {
        ControllerTest::SetUp();
        for (const int32_t id : {1, 2, 3}) {
            auto request = registration(id, 1);
            request.features.push_back(
                {std::string(metadata::kOttlaVersion), 0, metadata::kSlowDisksLevel});
            apply(controller.register_broker(request, OldIncarnation::is_gone, end).records);
            apply(beat(id, epoch_of(id)).records);
            hear(id, epoch_of(id), true);
        }
        controller.set_handovers(HandoverTable(LeaderEpoch{1}));
        create(assigned("t", {{0, {1, 2, 3}}, {1, {1, 3, 2}}}));
    }

    void hear(int32_t id, int64_t epoch, bool hands_over) {
        controller.sessions().heard(BrokerId{id}, BrokerEpoch{epoch},
                                    {.in_this_process = true, .hands_over = hands_over});
    }
    int64_t epoch_of(int32_t id) { return controller.image().broker(BrokerId{id})->epoch.value(); }
    void commit(const Changes& changes) {
        apply(changes.records);
        HandoverTable table = controller.handovers();
        table.apply(changes.handovers);
        controller.set_handovers(table);
        for (const auto& [kind, tally] : changes.elections) counts[kind] += tally.count;
    }
    void pass(Duration span) {
        for (const Instant until = now + span; now < until;) {
            now = now + 50ms;
            controller.sessions().advance(now);
        }
    }
    Listing heartbeat(Reports reports = {}) {
        BrokerHeartbeatRequest request;
        request.broker_id = 1;
        request.broker_epoch = epoch_of(1);
        request.want_shut_down = is_stopping;
        request.ottla_hands_over = true;
        request.ottla_handover_reports = std::move(reports);
        const auto decision = controller.heartbeat(request);
        commit(decision);
        return decision.response.ottla_handovers;
    }
    /// Announces the handovers and starts their deadlines. Returns the id of the first.
    int64_t announce() {
        heartbeat();
        return heartbeat().partitions.at(0).id;
    }
    auto reassign(std::optional<std::vector<int32_t>> replicas) {
        protocol::AlterPartitionReassignmentsRequest request;
        request.topics.push_back({"t", {{0, std::move(replicas)}}});
        auto decision = alter_partition_reassignments(controller.view(), request);
        commit(decision);
        return decision;
    }
    auto elect_preferred() {
        protocol::ElectLeadersRequest request;
        request.topic_partitions = {{{"t", {0}}}};
        auto decision = elect_leaders(controller.view(), request);
        commit(decision);
        return decision;
    }
    void set_isr(std::vector<int32_t> isr) {
        protocol::PartitionChangeRecord record;
        record.topic_id = controller.image().topic("t")->id;
        record.partition_id = 0;
        record.isr = std::move(isr);
        apply({record});
    }
    void mark_slow(int32_t id) {
        apply({protocol::ConfigRecord{static_cast<int8_t>(metadata::ResourceType::topic),
                                      std::string(metadata::kSlowDisksResource),
                                      to_string(make_uuid(static_cast<uint64_t>(id), 77)),
                                      std::to_string(id) + "," + std::to_string(epoch_of(id))}});
    }
    void set_new_address(int32_t id, bool is_new) {
        auto request = registration(id, 1);
        if (is_new) request.features.push_back({std::string(metadata::kNewAddressFeature), 0, 1});
        commit(controller.register_broker(request, OldIncarnation::may_live, end));
    }
    int32_t leader(int32_t index = 0) { return partition("t", index).leader.value(); }
    uint64_t count(ElectionOutcome outcome, Cause cause) { return counts[{outcome, cause}]; }

    Instant now{};
    bool is_stopping = false;
    std::map<std::pair<ElectionOutcome, Cause>, uint64_t> counts;
};

TEST_F(HandoversTest, ARequestedElectionWaitsForThePreferredReplicaAndNoOther) {
    reassign({{2, 1, 3}});
    auto decision = elect_preferred();
    const int64_t id = announce();
    pass(1s);
    heartbeat({{id, {3}}});
    EXPECT_EQ(leader(), 1);
    EXPECT_TRUE(heartbeat({{id, {2, 3}}}).partitions.empty());
    EXPECT_EQ(leader(), 2);
    EXPECT_EQ(count(ElectionOutcome::elected, Cause::requested), 1U);
    decision.conclude(controller.image(), decision.response);
    EXPECT_EQ(decision.response.replica_election_results[0].partition_result[0].error_code, 0);
}

TEST_F(HandoversTest, ABrokerWithANewAddressSucceedsAFailedLeaderOnlyIfNoOtherCan) {
    set_new_address(2, true);
    commit(beat(1, epoch_of(1), /*fence=*/true));
    EXPECT_EQ(leader(), 3);
    commit(beat(3, epoch_of(3), /*fence=*/true));
    EXPECT_EQ(leader(), 2);
}

TEST_F(HandoversTest, ABrokerWithANewAddressSucceedsAStoppingLeaderOnlyToSaveRecords) {
    set_new_address(2, true);
    is_stopping = true;
    const int64_t id = announce();
    pass(4s);
    heartbeat({{id, {2}}});
    EXPECT_EQ(leader(), 1);
    pass(1s);
    heartbeat({{id, {2}}});
    EXPECT_EQ(leader(), 2);
}

TEST_F(HandoversTest, ABrokerWithANewAddressGetsNoPreferredOrNewPartition) {
    set_new_address(2, true);
    reassign({{2, 1, 3}});
    EXPECT_EQ(elect_preferred().response.replica_election_results[0].partition_result[0].error_code,
              wire_code(ErrorCode::preferred_leader_not_available));
    EXPECT_TRUE(balance_leaders(controller.view(), true).empty());
    create(assigned("new", {{0, {2, 3}}}));
    EXPECT_EQ(partition("new", 0).leader, BrokerId{3});
    create(assigned("alone", {{0, {2}}}));
    EXPECT_EQ(partition("alone", 0).leader, BrokerId{2});
}

TEST_F(HandoversTest, AReassignmentToANewAddressEndsWhenClientsCanFindIt) {
    set_new_address(2, true);
    reassign({{2}});
    Upkeep maintenance;
    maintenance.begin_term(now);
    EXPECT_TRUE(maintenance.next(controller, now).empty());
    EXPECT_FALSE(heartbeat().is_pending);
    set_new_address(2, false);
    commit(maintenance.next(controller, now));
    heartbeat({{announce(), {2}}});
    EXPECT_EQ(partition("t", 0).replicas, std::vector{BrokerId{2}});
    EXPECT_EQ(leader(), 2);
}

TEST_F(HandoversTest, ALeaderWithANewAddressHandsOverToABrokerThatClientsFind) {
    set_new_address(1, true);
    Upkeep maintenance;
    maintenance.begin_term(now);
    commit(maintenance.next(controller, now));
    heartbeat({{announce(), {2, 3}}});
    EXPECT_EQ(leader(), 2);
}

TEST_F(HandoversTest, AnAmendedRegistrationDoesNotEndAControlledShutdown) {
    is_stopping = true;
    announce();
    set_new_address(1, false);
    EXPECT_TRUE(controller.image().broker(BrokerId{1})->in_controlled_shutdown);
}

TEST_F(HandoversTest, AnOptionalMoveIsDroppedAndALateReportElectsNobody) {
    reassign({{2, 1, 3}});
    auto decision = elect_preferred();
    const int64_t id = announce();
    pass(2s);
    EXPECT_FALSE(heartbeat().is_pending);
    EXPECT_EQ(count(ElectionOutcome::dropped, Cause::requested), 1U);
    decision.conclude(controller.image(), decision.response);
    EXPECT_EQ(decision.response.replica_election_results[0].partition_result[0].error_code,
              wire_code(ErrorCode::preferred_leader_not_available));

    elect_preferred();
    announce();
    heartbeat({{id, {2}}});
    EXPECT_EQ(leader(), 1);
}

TEST_F(HandoversTest, AReportIsVoidOnceThePartitionHasChanged) {
    reassign({{2, 1, 3}});
    elect_preferred();
    const int64_t id = announce();
    set_isr({1, 3});
    set_isr({1, 3, 2});
    const int64_t next = heartbeat({{id, {2}}}).partitions.at(0).id;
    EXPECT_EQ(leader(), 1);
    heartbeat({{next, {2}}});
    EXPECT_EQ(leader(), 2);
}

TEST_F(HandoversTest, AReassignmentIsTriedAgainAlsoByTheNextController) {
    reassign({{2, 3}});
    announce();
    pass(2s);
    EXPECT_TRUE(heartbeat().partitions.empty());
    pass(5s);
    EXPECT_EQ(heartbeat().partitions.size(), 1U);

    controller.set_handovers(HandoverTable(LeaderEpoch{2}));
    Upkeep maintenance;
    maintenance.begin_term(now);
    commit(maintenance.next(controller, now));
    EXPECT_EQ(leader(), 1);
    heartbeat({{announce(), {2, 3}}});
    EXPECT_EQ(partition("t", 0).replicas, (std::vector{BrokerId{2}, BrokerId{3}}));
    EXPECT_EQ(count(ElectionOutcome::elected, Cause::reassignment), 1U);
}

TEST_F(HandoversTest, ACancellationWaitsForANewReplicaThatLeads) {
    protocol::PartitionChangeRecord moving;
    moving.topic_id = controller.image().topic("t")->id;
    moving.partition_id = 0;
    moving.isr = {1, 2};
    moving.adding_replicas = {1, 3};
    apply({moving});
    auto dropped = reassign(std::nullopt);
    announce();
    pass(2s);
    heartbeat();
    dropped.conclude(controller.image(), dropped.response);
    EXPECT_EQ(dropped.response.responses[0].partitions[0].error_code,
              wire_code(ErrorCode::request_timed_out));

    auto done = reassign(std::nullopt);
    heartbeat({{announce(), {2}}});
    done.conclude(controller.image(), done.response);
    EXPECT_EQ(done.response.responses[0].partitions[0].error_code, 0);
    EXPECT_EQ(partition("t", 0).replicas, std::vector{BrokerId{2}});
}

TEST_F(HandoversTest, AShutdownTakesAnySuccessorAfterAMomentAndGoesOnAfterItsTimeout) {
    is_stopping = true;
    const int64_t id = announce();
    heartbeat({{id, {3}}});
    EXPECT_EQ(leader(), 1);
    pass(300ms);
    heartbeat({{id, {3}}});
    EXPECT_EQ(leader(), 3);
    pass(4s);
    heartbeat();
    EXPECT_EQ(leader(1), 1);
    pass(1s);
    heartbeat();
    EXPECT_EQ(leader(1), 3);
    EXPECT_EQ(count(ElectionOutcome::elected, Cause::shutdown), 2U);
    EXPECT_EQ(count(ElectionOutcome::forced, Cause::shutdown), 1U);
}

TEST_F(HandoversTest, APartitionThatWaitsForASlowReplicaDelaysNoOther) {
    mark_slow(2);
    set_isr({1, 3});
    is_stopping = true;
    const Listing listing = heartbeat();
    ASSERT_EQ(listing.partitions.size(), 1U);
    heartbeat({{listing.partitions[0].id, {3}}});
    EXPECT_EQ(leader(1), 3);
    EXPECT_EQ(leader(), 1);

    pass(kMaxWaitForSlowReplicas);
    heartbeat({{announce(), {3}}});
    EXPECT_EQ(leader(), 3);
    EXPECT_EQ(count(ElectionOutcome::forced, Cause::shutdown), 1U);
}

TEST_F(HandoversTest, AnotherBrokersFailureDoesNotReplaceAStoppingLeader) {
    is_stopping = true;
    announce();
    commit(beat(3, epoch_of(3), /*fence=*/true));
    EXPECT_EQ(leader(), 1);
    EXPECT_EQ(partition("t", 0).isr, (std::vector{BrokerId{1}, BrokerId{2}}));
}

/// Broker 3 is down, and both partitions need brokers 1 and 2 for their min ISR.
TEST_F(HandoversTest, ASlowDiskIsMarkedAfterASecondIfOnlyHalfOfTheOthersAreFaster) {
    const auto report = [this](int32_t id, int32_t slow_commit_ms, int32_t slowest_commit_ms) {
        const Uuid disk = controller.image().broker(BrokerId{id})->log_dirs.at(0);
        controller.sessions().heard(
            BrokerId{id}, BrokerEpoch{epoch_of(id)},
            {.in_this_process = true, .disk_speeds = {{disk, slow_commit_ms, slowest_commit_ms}}});
    };
    const auto marks = [this] { return update_slow_disks(controller.view()).size(); };
    report(1, 280, 280);
    report(2, 0, 3);
    report(3, 0, 3);
    EXPECT_EQ(marks(), 1U);
    report(2, 0, 280);
    pass(950ms);
    EXPECT_EQ(marks(), 0U);
    pass(50ms);
    EXPECT_EQ(marks(), 1U);
}

class LastFollowerTest : public HandoversTest {
protected:
    void SetUp() override {
        HandoversTest::SetUp();
        apply({protocol::FeatureLevelRecord{std::string(metadata::kEligibleReplicasVersion), 1},
               protocol::ConfigRecord{static_cast<int8_t>(metadata::ResourceType::topic), "t",
                                      "min.insync.replicas", "2"}});
        commit(beat(3, epoch_of(3), /*fence=*/true));
        is_stopping = true;
    }
};

TEST_F(LastFollowerTest, AShutdownWaitsForAFollowerThatIsFencedMeanwhile) {
    announce();
    commit(beat(2, epoch_of(2), /*fence=*/true));
    pass(2s);
    const int64_t id = announce();
    commit(beat(2, epoch_of(2)));
    heartbeat();
    EXPECT_EQ(leader(), 1);
    heartbeat({{id, {2}}});
    EXPECT_EQ(leader(), 2);
    EXPECT_EQ(count(ElectionOutcome::forced, Cause::shutdown), 0U);
}

TEST_F(LastFollowerTest, AnEligibleReplicaThatStaysAwayIsAFailureUnlessItHasTheRecords) {
    commit(beat(2, epoch_of(2), /*fence=*/true));
    heartbeat({{announce(), {2, 3}}});
    EXPECT_EQ(leader(), -1);
    pass(4900ms);
    heartbeat();
    EXPECT_EQ(leader(1), 1);
    pass(100ms);
    EXPECT_FALSE(heartbeat().is_pending);
    EXPECT_EQ(count(ElectionOutcome::forced, Cause::shutdown), 1U);
    EXPECT_EQ(partition("t", 1).eligible, (std::vector{BrokerId{2}, BrokerId{1}}));
}

TEST_F(LastFollowerTest, AnEligibleReplicaThatHasShutDownIsNotAwaited) {
    commit(beat(2, epoch_of(2), false, /*shut_down=*/true));
    heartbeat({{announce(), {2}}});
    EXPECT_EQ(leader(), -1);
    pass(1s);
    EXPECT_FALSE(heartbeat().is_pending);
    EXPECT_EQ(count(ElectionOutcome::forced, Cause::shutdown), 1U);
}

TEST_F(LastFollowerTest, AnUncleanElectionDoesNotTrustTheReport) {
    commit(beat(2, epoch_of(2), /*fence=*/true));
    commit(beat(3, epoch_of(3)));
    apply({protocol::ConfigRecord{static_cast<int8_t>(metadata::ResourceType::topic), "t",
                                  "unclean.leader.election.enable", "true"}});
    heartbeat({{announce(), {2, 3}}});
    EXPECT_EQ(leader(), 1);
}

TEST_F(HandoversTest, AnOnlyReplicaStopsAtOnce) {
    create(assigned("single", {{0, {1}}}));
    is_stopping = true;
    heartbeat();
    EXPECT_EQ(partition("single", 0).leader, kNoBroker);
    EXPECT_EQ(count(ElectionOutcome::forced, Cause::shutdown), 0U);
}

TEST_F(HandoversTest, AFenceDoesNotWaitForAHandover) {
    reassign({{2, 3}});
    announce();
    commit(beat(1, epoch_of(1), /*fence=*/true));
    EXPECT_EQ(leader(), 2);
    EXPECT_EQ(count(ElectionOutcome::elected, Cause::failure), 2U);
    EXPECT_TRUE(controller.handovers().of(BrokerId{1}).empty());
}

TEST_F(HandoversTest, ALeaderOfKafkaOrAnOlderVersionIsReplacedAtOnce) {
    hear(1, epoch_of(1), false);
    reassign({{2, 1, 3}});
    EXPECT_TRUE(elect_preferred().handovers.empty());
    EXPECT_EQ(leader(), 2);
    commit(beat(1, epoch_of(1), false, /*shut_down=*/true));
    EXPECT_EQ(leader(1), 3);
}

TEST_F(HandoversTest, ALeaderWithAFullDiskGoesOfflineOnlyAfterItsHandover) {
    protocol::AssignReplicasToDirsRequest request;
    request.broker_id = 1;
    request.broker_epoch = epoch_of(1);
    request.directories = {
        {metadata::kLostDirectory, {{controller.image().topic("t")->id, {{0}}}}}};
    request.ottla_is_disk_full = true;
    commit(controller.assign_replicas_to_dirs(request));
    EXPECT_EQ(leader(), 1);
    heartbeat({{announce(), {2}}});
    EXPECT_EQ(count(ElectionOutcome::elected, Cause::full_disk), 1U);
    commit(controller.assign_replicas_to_dirs(request));
    EXPECT_EQ(partition("t", 0).isr, (std::vector{BrokerId{2}, BrokerId{3}}));
}

TEST_F(HandoversTest, ALargeShutdownGoesInPortionsWithTheLeadershipsFirst) {
    create(topic("large", 7'500, 3));
    is_stopping = true;
    Listing listing = heartbeat();
    EXPECT_EQ(listing.partitions.size(), 2'000U);
    for (int beats = 0; listing.is_pending; ++beats) {
        ASSERT_LT(beats, 5);
        Reports reports;
        for (const auto& one : listing.partitions) reports.push_back({one.id, {2, 3}});
        listing = heartbeat(std::move(reports));
    }
    EXPECT_FALSE(leads_any(controller.image(), BrokerId{1}));
    for (const auto& [index, one] : controller.image().topic("large")->partitions)
        ASSERT_FALSE(one->in_isr(BrokerId{1}));
}

}  // namespace
}  // namespace ottla::controller
