// SPDX-License-Identifier: Apache-2.0
// What a node costs that dies, falls silent or has trouble with its disk, in simulated time. It covers base/rhythm, replication/isolation,
// broker/departures and server/handlers/failover.
#include "protocol/api_versions.h"
#include "protocol/elect_leaders.h"
#include "protocol/init_producer_id.h"
#include "protocol/metadata.h"
#include "tests/unit/node/cluster_world.h"

namespace ottla::test {
namespace {

class Failover : public ClusterWorld {
protected:
    /// A punctual network: every late packet lengthens the timeouts for some seconds.
    void SetUp() override {
        world_.network().faults.stall = 0;
        ClusterWorld::SetUp();
        world_.run_for(10s);
    }
    /// At different moments between two heartbeats, and with each node in turn.
    void lose_controllers(const std::function<void(int32_t)>& silence) {
        for (int round = 0; round < 8 && !HasFailure(); ++round) {
            const int32_t lost = quorum().leader_id;
            const std::string topic = fmt::format("t{}", round);
            create(topic, {lost, kObserver, lost % 3 + 1});
            world_.run_for(round * 13ms);
            silence(lost);
            const Duration began = world_.now();
            while (write(kObserver, topic, {"a"}) != 0 && world_.now() < began + 5s) {
                world_.run_for(10ms);
            }
            EXPECT_LT((world_.now() - began) / 1ms, 1000) << round;
            world_.run_for(4s);
            if (process(lost).is_paused()) process(lost).resume();
            world_.network().heal_all();
            world_.run_for(15s);
            EXPECT_EQ(lines_with("was fenced"), round + 1) << "no healthy broker is fenced";
            EXPECT_EQ(state(topic).isr_nodes.size(), 3U);
        }
    }
};

TEST_F(Failover, APausedControllerCostsLessThanASecond) {
    lose_controllers([this](int32_t lost) { process(lost).pause(); });
}

TEST_F(Failover, AControllerThatIsCutOffCostsLessThanASecond) {
    lose_controllers([this](int32_t lost) {
        for (int32_t id = 1; id <= kObserver; ++id)
            world_.network().block_both(host(lost), host(id));
    });
}

TEST_F(Failover, ALeaderThatIsCutOffSendsItsProducersAwayWithinASecond) {
    for (const int32_t lost : {quorum().leader_id, kObserver}) {
        create(host(lost), {lost, lost % 3 + 1, (lost + 1) % 3 + 1});
        for (int32_t id = 1; id <= kObserver; ++id)
            world_.network().block_both(host(lost), host(id));
        const Duration began = world_.now();
        EXPECT_EQ(write(lost, host(lost), {"a"}), wire_code(ErrorCode::not_leader_or_follower));
        EXPECT_LT((world_.now() - began) / 1ms, 1000) << lost;
        world_.network().heal_all();
        world_.run_for(15s);
    }
}

TEST_F(Failover, ALeaderWithFollowersServesWithoutAQuorum) {
    const int32_t kept = quorum().leader_id % 3 + 1;
    create("t", {kObserver, kept});
    for (const int32_t id : {1, 2, 3}) {
        if (id != kept) process(id).kill();
    }
    world_.run_for(5s);
    disk(kept).faults.sync = 150ms;
    EXPECT_EQ(write(kObserver, "t", {"a"}), 0);
}

TEST_F(Failover, AClientThatAsksRightAfterAKillIsToldTheNewLeader) {
    const int32_t lost = quorum().leader_id;
    create("t", {lost, kObserver, lost % 3 + 1});
    ASSERT_EQ(write(lost, "t", {"a"}), 0);
    process(lost).kill();
    world_.run_for(1ms);
    protocol::MetadataRequest request;
    request.topics.reset();
    EXPECT_EQ(ask_node(kObserver, 12, request).topics.at(0).partitions.at(0).leader_id, kObserver);
}

TEST_F(Failover, LibrdkafkaHearsOfNewLeadersBeforeItHearsThatABrokerIsGone) {
    const int32_t lost = quorum().leader_id % 3 + 1;
    // The second time the broker has only just come back.
    for (const auto& [topic, listed] : {std::pair{"first", 4U}, std::pair{"second", 3U}}) {
        create(topic, {lost, kObserver, lost % 3 + 1});
        RawClient raw(laptop_.ports(0), {host(kObserver), 9092});
        ASSERT_TRUE(run(raw.connect()));
        const protocol::ApiVersionsRequest hello{.client_software_name = "librdkafka",
                                                 .client_software_version = "2.16.2"};
        ASSERT_EQ(ask(raw, 3, hello).error_code, 0);
        world_.run_for(1s);
        // Its request overtakes the end of the dead process's other connections.
        world_.schedule_in(2ms, sim::EventKind::fault, [this, lost] { process(lost).kill(); });
        protocol::MetadataRequest request;
        request.topics.emplace().push_back({.name = topic});
        const auto answer = ask(raw, 12, request);
        EXPECT_EQ(answer.topics.at(0).partitions.at(0).leader_id, kObserver);
        EXPECT_EQ(answer.brokers.size(), listed);
        world_.run_for(1s);
        EXPECT_EQ(ask(raw, 12, request).brokers.size(), 3U);
        raw.close();
        boot(lost);
        world_.run_for(2s);
    }
}

TEST_F(Failover, AKilledLeaderIsReplacedWithinFiftyMilliseconds) {
    const int32_t controller = quorum().leader_id;
    for (const int32_t lost : {controller % 3 + 1, controller}) {
        create(host(lost), {lost, kObserver, lost % 3 + 1});
        process(lost).kill();
        world_.run_for(50ms);
        EXPECT_EQ(state(host(lost)).leader_id, kObserver) << lost;
        boot(lost);
        world_.run_for(5s);
    }
}

TEST_F(Failover, ABrokerWhoseConnectionsAreResetIsNotTakenForDead) {
    world_.network().reset_connections(host(kObserver));
    world_.run_for(5s);
    EXPECT_EQ(lines_with("was fenced"), 0);
}

TEST_F(Failover, ARequestToAPausedControllerGoesToItsSuccessor) {
    process(quorum().leader_id).pause();
    const Duration began = world_.now();
    protocol::InitProducerIdRequest request;
    request.transactional_id = std::nullopt;
    EXPECT_EQ(ask_node(kObserver, 1, request).error_code, 0);
    EXPECT_LT((world_.now() - began) / 1ms, 1000);
}

TEST_F(Failover, APauseOfAllNodesAtOnceChangesNothing) {
    const auto before = quorum();
    for (const Duration span : {400ms, 700ms, 1500ms}) {
        for (int32_t id = 1; id <= kObserver; ++id) process(id).pause();
        world_.schedule_in(span, sim::EventKind::control, [] {});  // Or the idle world skips ahead.
        world_.run_for(span);
        for (int32_t id = 1; id <= kObserver; ++id) {
            if (id != before.leader_id) process(id).resume();
        }
        world_.run_for(100ms);
        process(before.leader_id).resume();
        world_.run_for(15s);
    }
    EXPECT_EQ(quorum().leader_epoch, before.leader_epoch);
    EXPECT_EQ(lines_with("was fenced"), 0);
}

TEST_F(Failover, AControllerThatOftenStallsIsGivenMoreTime) {
    const auto before = quorum();
    for (const Duration span : {300ms, 500ms, 900ms, 1200ms, 1200ms}) {
        process(before.leader_id).pause();
        world_.run_for(span);
        process(before.leader_id).resume();
        world_.run_for(500ms);
    }
    EXPECT_EQ(quorum().leader_epoch, before.leader_epoch);
    EXPECT_EQ(lines_with("was fenced"), 0);
}

TEST_F(Failover, AControllerWhoseDiskHangsIsReplaced) {
    const int32_t hung = quorum().leader_id;
    disk(hung).faults.slow_under = "/data";
    disk(hung).faults.slow_by = 1min;
    protocol::CreateTopicsRequest request;
    request.timeout_ms = 30'000;
    request.topics.push_back({"first", 1, 1});
    const Duration began = world_.now();
    (void)ask_node(kObserver, 7, request);
    create("t", {kObserver});
    EXPECT_LT(world_.now() - began, 3s);
    EXPECT_NE(quorum().leader_id, hung);
}

class HungDisk : public Failover {
protected:
    /// Every operation that begins within the next ten seconds takes twenty.
    void hang(int32_t id) {
        disk(id).faults.slow_under = "/data";
        disk(id).faults.slow_by = 20s;
        world_.schedule_in(10s, sim::EventKind::fault,
                           [this, id] { disk(id).faults.slow_under.clear(); });
    }
    Status produce_at(int32_t id, const std::string& topic) {
        RawClient raw(laptop_.ports(0), {host(id), 9092});
        TRY_STATUS(run(raw.connect()));
        auto request = produce_request(9, topic, {}, 0, batch_of({"a"}));
        request.timeout_ms = 30'000;
        const auto answer = run(raw.ask(9, std::move(request)));
        raw.close();
        TRY_STATUS(answer);
        const auto code = ErrorCode{answer->responses.at(0).partition_responses.at(0).error_code};
        return code == ErrorCode::none ? Status() : fail(code);
    }
};

TEST_F(HungDisk, ALeaderGivesWayAndComesBack) {
    const int32_t active = quorum().leader_id;
    for (const int32_t hung : {active % 3 + 1, active}) {
        create(host(hung), {hung, kObserver, hung % 3 + 1});
        hang(hung);
        const Duration began = world_.now();
        EXPECT_FALSE(produce_at(hung, host(hung))) << "the producer is sent away";
        EXPECT_FALSE(produce_at(hung, host(hung))) << "and so is one that comes later";
        // A new controller elects the first member of the ISR that it has heard from.
        const int32_t successor = state(host(hung), kObserver).leader_id;
        ASSERT_NE(successor, hung);
        EXPECT_TRUE(produce_at(successor, host(hung)));
        // The active controller notices its own disk only when it writes the fence, and resigns 2 s later.
        EXPECT_LT((world_.now() - began) / 1ms, hung == active ? 9000 : 7000);
        world_.run_for(40s);
        EXPECT_EQ(state(host(hung), hung).isr_nodes.size(), 3U);
    }
}

TEST_F(HungDisk, AFollowerLeavesTheIsrLongBeforeItsLagTimeIsOver) {
    create("t", {kObserver, 1, 2, 3});
    hang(quorum().leader_id % 3 + 1);
    const Duration began = world_.now();
    EXPECT_TRUE(produce_at(kObserver, "t"));
    EXPECT_LT((world_.now() - began) / 1ms, 7000);
}

TEST_F(HungDisk, ABrokerThatCannotLearnOfItsFirstPartitionGivesWayToo) {
    const int32_t hung = quorum().leader_id % 3 + 1;
    hang(hung);
    create("t", {hung, kObserver, hung % 3 + 1});
    world_.run_for(7s);
    EXPECT_TRUE(produce_at(kObserver, "t"));
}

TEST_F(HungDisk, ABrokerThatNobodyCanReplaceStays) {
    create("t", {kObserver});
    hang(kObserver);
    EXPECT_TRUE(produce_at(kObserver, "t"));
    EXPECT_EQ(lines_with("has not completed for"), 1);
    EXPECT_EQ(lines_with("was fenced"), 0);
}

TEST_F(Failover, AnUncleanElectionThatSomebodyAsksForIsLogged) {
    const int32_t lagging = quorum().leader_id % 3 + 1;
    create("t", {kObserver, lagging}, {{"min.insync.replicas", "1"}});
    for (const int32_t id : {lagging, kObserver}) {
        process(id).kill();
        world_.run_for(2s);
    }
    boot(lagging);
    world_.run_for(5s);
    protocol::ElectLeadersRequest request;
    request.election_type = 1;
    request.topic_partitions.emplace().push_back({"t", {0}});
    (void)ask_node(lagging, 2, request);
    EXPECT_EQ(lines_with("unclean leader election"), 1);
}

TEST_F(HungDisk, ADiskThatIsOnlySlowKeepsItsPartitions) {
    create("t", {kObserver, 1, 2});
    disk(kObserver).faults.sync = 1s;
    for (int i = 0; i < 20; ++i) EXPECT_TRUE(produce_at(kObserver, "t"));
    EXPECT_EQ(lines_with("was fenced"), 0);
}

class FullDisk : public Failover {
protected:
    static constexpr uint64_t kReserve = 8U << 20U;
    void SetUp() override {
        const std::string reserve = std::to_string(kReserve);
        ASSERT_TRUE(settings_.set("ottla.disk.reserve.bytes", reserve, Settings::Source::file));
        Failover::SetUp();
        create("t", {1, 2, 3});
        ASSERT_EQ(write(1, "t", {"a"}), 0);
    }
    /// Up to the middle of the reserve.
    void fill(int32_t id) {
        disk(id).set_capacity(disk(id).capacity() - disk(id).free_space() + kReserve / 2);
    }
    /// For ten seconds, to whoever leads; the longest time without an acknowledgement.
    Duration keep_writing() {
        Duration longest{};
        for (Duration last = world_.now(), end = last + 10s; world_.now() < end;) {
            const int32_t leader = state("t").leader_id;
            const bool is_taken = leader > 0 && write(leader, "t", {"b"}) == 0;
            longest = std::max(longest, world_.now() - last);
            if (is_taken) last = world_.now();
            world_.run_for(20ms);
        }
        return longest;
    }
};

TEST_F(FullDisk, OfTheLeaderOrOfAFollowerCostsWritersLessThanASecond) {
    for (const int32_t full : {1, 3}) {
        fill(full);
        EXPECT_LT(keep_writing(), 1s) << full;
        EXPECT_EQ(state("t").offline_replicas, Ids{full});
        disk(full).set_capacity(uint64_t{1} << 40U);
        EXPECT_LT(keep_writing(), 1s) << full;
        EXPECT_EQ(state("t").isr_nodes.size(), 3U);
    }
}

/// Simulation seed quorum 3740002889: it stayed for a minute.
TEST_F(FullDisk, ThatWasNeededForAMomentGoesAgain) {
    fill(3);
    EXPECT_LT(keep_writing(), 1s);
    shut_down(2);
    world_.run_for(1s);
    ASSERT_EQ(state("t").isr_nodes.size(), 1U);
    EXPECT_EQ(state("t").offline_replicas, Ids{2});
    boot(2);
    EXPECT_LT(keep_writing(), 4s);
    EXPECT_EQ(state("t").offline_replicas, Ids{3});
}

TEST_F(FullDisk, OnEveryNodeLeavesEnoughReplicasInSync) {
    for (const int32_t id : {1, 2, 3}) fill(id);
    EXPECT_GT(keep_writing(), 5s);
    EXPECT_GE(state("t").isr_nodes.size(), 2U);
    for (const int32_t id : {1, 2, 3}) disk(id).set_capacity(uint64_t{1} << 40U);
    EXPECT_LT(keep_writing(), 3s);
    EXPECT_EQ(state("t").isr_nodes.size(), 3U);
}

}  // namespace
}  // namespace ottla::test
