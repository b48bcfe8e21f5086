// SPDX-License-Identifier: Apache-2.0
// A slow disk together with other features. The scenario `slow-disk` has the rest.
#include "node/membership/disk_speed.h"
#include "protocol/elect_leaders.h"
#include "tests/unit/http/http_client.h"
#include "tests/unit/node/cluster_world.h"

namespace ottla::test {
namespace {

class SlowDisk : public ClusterWorld {
protected:
    static constexpr uint64_t kReserve = 8U << 20U;

    void SetUp() override {}
    void boot_all() {
        world_.network().faults.stall = 0;
        ClusterWorld::SetUp();
    }
    void start(std::string_view setting = "ottla.disk.reserve.bytes",
               const std::string& value = std::to_string(kReserve)) {
        ASSERT_TRUE(settings_.set(setting, value, Settings::Source::file));
        boot_all();
        create("t", {kObserver, 1, 2});
        keep_writing(3s);
        disk(kObserver).faults.slow_under = "/data";
        keep_writing(4s);
    }
    /// To whoever leads; returns the longest time without an acknowledgement.
    Duration keep_writing(Duration span) {
        Duration longest{};
        for (Duration last = world_.now(), end = last + span; world_.now() < end;) {
            const int32_t leader = partition().leader_id;
            const bool is_taken = leader > 0 && write(leader, "t", {"a"}) == 0;
            longest = std::max(longest, world_.now() - last);
            if (is_taken) last = world_.now();
            world_.run_for(20ms);
        }
        return longest;
    }
    protocol::DescribeTopicPartitionsResponse::DescribeTopicPartitionsResponsePartition
    partition() {
        return state("t", 3);
    }
};

TEST_F(SlowDisk, IsOnlyReportedIfTheHandoverIsOff) {
    start("ottla.slow.disk.handover.enable", "false");
    EXPECT_EQ(lines_with("is slow: a commit takes"), 1);
    EXPECT_EQ(partition().leader_id, kObserver);
    EXPECT_EQ(partition().isr_nodes.size(), 3U);
}

TEST_F(SlowDisk, GetsItsLeadershipBackSoonAfterItHasRecovered) {
    start();
    EXPECT_EQ(partition().isr_nodes, (Ids{1, 2}));
    disk(kObserver).faults.slow_under.clear();
    EXPECT_LT(keep_writing(15s), 100ms);
    EXPECT_EQ(partition().leader_id, kObserver);
    EXPECT_EQ(lines_with("was fenced"), 0);
}

TEST_F(SlowDisk, TakesThePlaceOfAFullOne) {
    start();
    disk(1).set_capacity(disk(1).capacity() - disk(1).free_space() + kReserve / 2);
    EXPECT_LT(keep_writing(10s), 4s);
    EXPECT_EQ(partition().isr_nodes, (Ids{2, kObserver}));
}

TEST_F(SlowDisk, DoesNotWinAPreferredElectionWhileItIsNeeded) {
    start();
    process(2).kill();
    world_.run_for(3s);
    keep_writing(5s);
    ASSERT_EQ(partition().isr_nodes, (Ids{1, kObserver}));
    protocol::ElectLeadersRequest request;
    request.topic_partitions.emplace().push_back({"t", {0}});
    EXPECT_EQ(
        ask_node(1, 2, request).replica_election_results.at(0).partition_result.at(0).error_code,
        wire_code(ErrorCode::preferred_leader_not_available));
}

TEST_F(SlowDisk, DoesNotDelayTheOtherDiskOfItsFollowerWhileItIsNeeded) {
    ASSERT_TRUE(settings_.set("log.dirs", "/data,/second", Settings::Source::file));
    boot_all();
    create("t", {1, 2, kObserver}, {{"min.insync.replicas", "3"}});
    create("healthy", {1, 2, kObserver});
    keep_writing(3s);
    disk(kObserver).faults.slow_under = "/data";
    keep_writing(6s);
    ASSERT_EQ(lines_with("is slow: its replicas leave"), 1);
    ASSERT_EQ(partition().isr_nodes.size(), 3U);
    for (int i = 0; i < 20; ++i) {
        auto request = produce_request(9, "t", {}, 0, batch_of({"a"}));
        request.acks = 1;
        (void)ask_node(1, 9, request);
        world_.run_for(i * 1ms);
        const Duration began = world_.now();
        ASSERT_EQ(write(1, "healthy", {"a"}), 0);
        EXPECT_LT(world_.now() - began, 10ms) << i;
        world_.run_for(1s);
    }
    EXPECT_EQ(state("healthy").isr_nodes.size(), 3U);
}

TEST_F(SlowDisk, DoesNotDelayTheOtherDiskWhileFetchedRecordsWaitForItsJournal) {
    ASSERT_TRUE(settings_.set("log.dirs", "/data,/second", Settings::Source::file));
    ASSERT_TRUE(settings_.set("ottla.commit.window.bytes", "16384", Settings::Source::file));
    boot_all();
    // The directories take turns, so these are on the first one.
    const std::vector<std::string> slow{"t", "u", "v", "w", "x", "y", "z"};
    for (const std::string& topic : slow) {
        create(topic, {1, 2, kObserver}, {{"min.insync.replicas", "3"}});
        create("healthy-" + topic, {1, 2, kObserver});
    }
    keep_writing(3s);
    disk(kObserver).faults.slow_under = "/data";
    keep_writing(6s);
    ASSERT_EQ(lines_with("is slow: its replicas leave"), 1);
    for (int round = 0; round < 5; ++round) {
        for (const std::string& topic : slow) {
            auto request = produce_request(9, topic, {}, 0, batch_of({std::string(100'000, 'a')}));
            request.acks = 1;
            (void)ask_node(1, 9, request);
            const Duration began = world_.now();
            ASSERT_EQ(write(1, "healthy-" + topic, {"a"}), 0);
            EXPECT_LT(world_.now() - began, 30ms) << topic;
        }
        // All three replicas have the queued records when this is acknowledged.
        for (const std::string& topic : slow) ASSERT_EQ(write(1, topic, {"a"}), 0);
    }
    EXPECT_EQ(state("healthy-z").isr_nodes.size(), 3U);
}

TEST_F(SlowDisk, StaysOutThroughAnElectionOfTheController) {
    start();
    const int32_t active = quorum().leader_id;
    process(active).kill();
    boot(active);
    world_.run_for(5s);
    keep_writing(10s);
    EXPECT_EQ(partition().isr_nodes.size(), 2U);
    EXPECT_EQ(lines_with("no longer counts as slow"), 0);
}

TEST_F(SlowDisk, KeepsItsNodeReadyWhileThatResignsAsController) {
    boot_all();
    const int32_t active = quorum().leader_id;
    create("t", {kObserver, active, (active % 3) + 1});
    keep_writing(3s);
    disk(active).faults.slow_under = "/data";
    for (const Duration end = world_.now() + 20s; world_.now() < end;) {
        keep_writing(1ms);
        const std::string request = "GET /health/ready HTTP/1.1\r\nConnection: close\r\n\r\n";
        const auto response = run(converse(laptop_.ports(0), {host(active), 9644}, request, 5s));
        ASSERT_TRUE(response.answer.starts_with("HTTP/1.1 200")) << response.answer;
    }
    EXPECT_NE(quorum().leader_id, active);
}

TEST_F(SlowDisk, OfTheActiveControllerLosesItsPartitionsBeforeThatResigns) {
    boot_all();
    const int32_t active = quorum().leader_id;
    create("t", {active, kObserver, (active % 3) + 1});
    keep_writing(3s);
    disk(active).faults.slow_under = "/data";
    while (lines_with("is slow: a commit takes") == 0) {
        keep_writing(1ms);
        ASSERT_LT(world_.now(), 60s);
    }
    while (lines_with("resigns as the active controller") == 0) {
        world_.run_for(5ms);
        ASSERT_LT(world_.now(), 60s);
    }
    EXPECT_NE(state("t", active).leader_id, active) << "it still holds the producers";
}

TEST_F(SlowDisk, OfTheActiveControllerDoesNotWaitForOtherChangesBeforeThatResigns) {
    boot_all();
    const int32_t active = quorum().leader_id;
    create("t", {kObserver, active, (active % 3) + 1});
    keep_writing(3s);
    disk(active).faults.slow_under = "/data";
    while (lines_with("is slow: its replicas leave") == 0) {
        keep_writing(1ms);
        ASSERT_LT(world_.now(), 60s);
    }
    world_.run_for(node::DiskSpeed::kInterval);
    EXPECT_EQ(lines_with("resigns as the active controller"), 1);
}

TEST_F(SlowDisk, IsNotTakenForAHungOneWhenItsNodeRecordsAnElection) {
    // One operation is within the timeout, and the several ones for the quorum's state are not.
    start("ottla.disk.timeout.ms", "2000");
    const int32_t active = quorum().leader_id;
    disk(kObserver).faults.slow_by = 700ms;
    keep_writing(3s);
    const int32_t writer = active == 1 ? 2 : 1;
    process(active).kill();
    for (const Duration end = world_.now() + 20s; world_.now() < end;) {
        // With acks=1, so that nothing waits for the slow node.
        RawClient raw(laptop_.ports(0), {host(writer), 9092});
        ASSERT_TRUE(run(raw.connect()));
        auto request = produce_request(9, "t", {}, 0, batch_of({"a"}));
        request.acks = 1;
        request.timeout_ms = 100;
        (void)ask(raw, 9, std::move(request));
        raw.close();
        world_.run_for(100ms);
    }
    EXPECT_EQ(lines_with("has not completed for"), 0);
}

TEST_F(SlowDisk, DoesNotMakeItsLeaderFeelCutOffWhileThereIsNoController) {
    start();
    process(2).kill();
    world_.run_for(3s);
    keep_writing(5s);
    ASSERT_EQ(partition().isr_nodes, (Ids{1, kObserver}));
    disk(kObserver).faults.slow_by = 900ms;
    process(3).kill();
    for (int i = 0; i < 20; ++i) {
        ASSERT_EQ(write(1, "t", {"a"}), 0) << i;
        world_.run_for(i * 50ms);
    }
}

}  // namespace
}  // namespace ottla::test
