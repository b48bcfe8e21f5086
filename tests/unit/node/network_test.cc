// SPDX-License-Identifier: Apache-2.0
// Whole nodes on a network that is not loopback, in simulated time: long round trips, resets, slow controllers, slow
// DNS, and the settings that name timeouts.
// It covers base/round_trip, client/connector, features/followers/fetch_connections,
// broker/peer_options and controller/heartbeat_timing.
#include "tests/unit/node/cluster_world.h"

namespace ottla::test {
namespace {

class SlowNetwork : public ClusterWorld {
protected:
    void SetUp() override {
        world_.network().faults.stall = 0;
        add_machines();
    }
    void configure(std::string_view name, const std::string& value) {
        ASSERT_TRUE(settings_.set(name, value, Settings::Source::file));
    }
    void set_round_trip(Duration trip) {
        for (int32_t from = 1; from <= kObserver; ++from) {
            for (int32_t to = 1; to <= kObserver; ++to) {
                if (from != to) world_.network().set_distance(host(from), host(to), trip / 2);
            }
        }
    }
    void start(Duration round_trip = {}) {
        set_round_trip(round_trip);
        for (int32_t id = 1; id <= kObserver; ++id) boot(id);
        world_.run_for(20s);
    }
    void pause_for(int32_t id, Duration length) {
        process(id).pause();
        world_.run_for(length);
        process(id).resume();
    }
    /// The error code, and how long the response took.
    std::pair<int16_t, Duration> timed_create(const std::string& topic) {
        protocol::CreateTopicsRequest request;
        request.timeout_ms = 60'000;
        request.topics.push_back({topic, 1, 1});
        const Duration began = world_.now();
        const int16_t error = ask_node(kObserver, 7, request).topics.at(0).error_code;
        return {error, world_.now() - began};
    }
    [[nodiscard]] int64_t fences() const { return lines_with("was fenced"); }
};

TEST_F(SlowNetwork, ResetsCauseNoFenceAndNoElection) {
    start();
    const int32_t epoch = quorum().leader_epoch;
    for (const Duration trip : {1ms, 30ms, 70ms, 150ms}) {
        set_round_trip(trip);
        world_.run_for(3s);
        for (int32_t id = 1; id <= kObserver; ++id) {
            world_.network().reset_connections(host(id));
            world_.run_for(3s);
        }
    }
    EXPECT_EQ(fences(), 0);
    EXPECT_EQ(quorum().leader_epoch, epoch);
}

TEST_F(SlowNetwork, ASlowMetadataFsyncFencesNobody) {
    start(70ms);
    for (int round = 0; round < 10; ++round) {
        sim::DiskFaults& faults = disk(quorum().leader_id).faults;
        faults.slow_under = "/data";
        faults.slow_by = round < 5 ? 750ms : 1500ms;  // Of the write and of the sync.
        const auto [error, took] = timed_create(fmt::format("t{}", round));
        EXPECT_GE(took, 1500ms);
        faults.slow_under.clear();
        world_.run_for(20s + round * 37ms);
    }
    EXPECT_EQ(fences(), 0);
}

TEST_F(SlowNetwork, AKilledBrokerIsFencedWithinAFewRoundTrips) {
    start(150ms);
    // Half a round trip for the close, one for the probe and one for the commit. That waits for up to
    // another one if the voters' fetches are on their way, so the kills meet every phase of those.
    for (int round = 1; round <= 8; ++round) {
        process(kObserver).kill();
        world_.run_for(550ms);
        EXPECT_EQ(fences(), round);
        boot(kObserver);
        world_.run_for(10s + round * 31ms);
    }
}

TEST_F(SlowNetwork, APausedBrokerIsFencedLongBeforeItsSessionEnds) {
    start(150ms);
    pause_for(kObserver, 2500ms);
    EXPECT_EQ(fences(), 1);
}

TEST_F(SlowNetwork, AConfiguredSessionTimeoutIsObeyed) {
    configure("broker.session.timeout.ms", "60000");
    start();
    for (int32_t id = 1; id <= kObserver; ++id) {
        pause_for(id, 1500ms);
        world_.run_for(5s);
    }
    pause_for(kObserver, 59s);
    world_.run_for(5s);
    EXPECT_EQ(fences(), 0);
    pause_for(kObserver, 61s);
    EXPECT_EQ(fences(), 1);
    world_.run_for(5s);
    process(quorum().leader_id).kill();
    world_.run_for(50ms);
    EXPECT_EQ(fences(), 2) << "a refused connection fences at once";
}

TEST_F(SlowNetwork, ASessionTimeoutThatIsSetOnTheBrokerAloneIsObeyed) {
    start();
    process(kObserver).kill();
    configure("broker.session.timeout.ms", "20000");
    boot(kObserver);
    world_.run_for(5s);
    const int64_t before = fences();
    pause_for(kObserver, 15s);
    EXPECT_EQ(fences(), before);
}

TEST_F(SlowNetwork, TheIdleIntervalWritesNoOpRecords) {
    configure("metadata.max.idle.interval.ms", "250");
    start();
    const int64_t before = quorum().high_watermark;
    world_.run_for(10s);
    EXPECT_NEAR(static_cast<double>(quorum().high_watermark - before), 40, 2);
}

TEST_F(SlowNetwork, AnIdleClusterOfOurOwnBrokersWritesNothingByDefault) {
    start();
    const int64_t before = quorum().high_watermark;
    world_.run_for(10s);
    EXPECT_EQ(quorum().high_watermark, before);
}

TEST_F(SlowNetwork, TheControllerSocketTimeoutLimitsAForwardedRequest) {
    configure("controller.socket.timeout.ms", "700");
    start();
    ASSERT_EQ(timed_create("first").first, 0);
    for (const int32_t id : {1, 2, 3}) process(id).pause();
    const auto [error, took] = timed_create("second");
    EXPECT_EQ(error, wire_code(ErrorCode::request_timed_out));
    EXPECT_EQ(took / 100ms, 7);
}

TEST_F(SlowNetwork, TheRequestTimeoutLimitsTheSearchForAController) {
    configure("request.timeout.ms", "3000");
    start();
    for (const int32_t id : {1, 2, 3}) process(id).kill();
    world_.run_for(1s);
    const auto [error, took] = timed_create("t");
    EXPECT_NE(error, 0);
    EXPECT_EQ(took / 100ms, 30);
}

TEST_F(SlowNetwork, AHandshakeMayTakeAsLongAsTheSetupTimeout) {
    configure("socket.connection.setup.timeout.ms", "4000");
    configure("broker.session.timeout.ms", "60000");
    start();
    process(kObserver).pause();  // Its kernel still accepts connections.
    protocol::CreateTopicsRequest request;
    request.topics.push_back({"t", -1, -1, {{0, {kObserver, 1}}}});
    ASSERT_EQ(ask_node(1, 7, request).topics.at(0).error_code, 0);
    world_.run_for(3900ms);
    EXPECT_EQ(lines_with("cannot replicate"), 0);
    world_.run_for(200ms);
    EXPECT_EQ(lines_with("within 4000 ms (socket.connection.setup.timeout.ms)"), 1);
}

TEST_F(SlowNetwork, ALeaderWithDistantFollowersServesWithoutAQuorum) {
    start(150ms);
    const int32_t kept = quorum().leader_id % 3 + 1;
    create("t", {kObserver, kept});
    for (const int32_t id : {1, 2, 3}) {
        if (id != kept) process(id).kill();
    }
    for (int round = 0; round < 30; ++round) {
        world_.run_for(2s + round * 25ms);
        EXPECT_EQ(write(kObserver, "t", {"a"}), 0) << round;
    }
}

TEST_F(SlowNetwork, ANewPartitionIsReplicatedWithoutAHandshakeOrTheEndOfALongPoll) {
    start(40ms);
    create("first", {1, 2, 3});
    world_.run_for(2s);
    for (int round = 0; round < 10; ++round) {
        const std::string topic = fmt::format("t{}", round);
        const uint64_t before = world_.network().connections_made();
        create(topic, {1, 2, 3});
        const Duration began = world_.now();
        EXPECT_EQ(write(1, topic, {"a"}), 0);
        EXPECT_LT(world_.now() - began, 90ms);
        if (round > 0)
            EXPECT_EQ(world_.network().connections_made() - before, 2U) << "the client's";
    }
}

TEST_F(SlowNetwork, SlowDnsDelaysNeitherANewTopicNorAnElection) {
    start();
    for (int32_t id = 1; id <= kObserver; ++id) {
        world_.network().add_name_fault({.asker = host(id), .delay = 5s});
    }
    const int32_t lost = quorum().leader_id;
    const Duration began = world_.now();
    create("t", {lost % 3 + 1, lost, (lost + 1) % 3 + 1});
    process(lost).kill();
    EXPECT_EQ(write(lost % 3 + 1, "t", {"a"}), 0);
    EXPECT_LT(world_.now() - began, 1s);
    EXPECT_EQ(fences(), 1);
}

TEST_F(SlowNetwork, AHungLookupDoesNotDelayAStop) {
    start();
    const int32_t other = quorum().leader_id % 3 + 1;
    create("t", {other, kObserver});
    shut_down(kObserver);
    world_.network().add_name_fault({.asker = host(kObserver), .name = host(other), .delay = 1h});
    boot(kObserver);
    world_.run_for(3s);
    const Duration began = world_.now();
    shut_down(kObserver);
    EXPECT_LT(world_.now() - began, 500ms);
}

}  // namespace
}  // namespace ottla::test
