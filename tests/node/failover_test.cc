// SPDX-License-Identifier: Apache-2.0
// What a silent active controller costs, in simulated time. It covers base/rhythm and replication/isolation.
#include "protocol/init_producer_id.h"
#include "protocol/metadata.h"
#include "tests/node/cluster_world.h"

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
            EXPECT_EQ(lines_with("is gone"), round + 1) << "no healthy broker is fenced";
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
    EXPECT_EQ(lines_with("is gone"), 0);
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
    EXPECT_EQ(lines_with("is gone"), 0);
}

}  // namespace
}  // namespace ottla::test
