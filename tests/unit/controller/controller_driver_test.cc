// SPDX-License-Identifier: Apache-2.0
// The metadata quorum of one on the simulated disk: format, restart, crashes at every event.
#include <gtest/gtest.h>

#include <set>

#include "controller/heartbeat_timing.h"
#include "protocol/update_raft_voter.h"
#include "storage/segment/atomic_file.h"
#include "tests/unit/controller/quorum_bench.h"

namespace ottla::controller {
namespace {

using test::QuorumBench;

TEST(ControllerDriver, FormatsItselfAndLeads) {
    QuorumBench bench(1);
    bench.start();
    EXPECT_TRUE(bench.identity.formatted_now);
    EXPECT_TRUE(bench.driver->is_active());
    EXPECT_EQ(bench.image().metadata_version(), metadata::kNewClusterMetadataVersion);
    EXPECT_EQ(bench.image().kraft_version, 1);
    EXPECT_TRUE(bench.image().is_alive(BrokerId{1}));
    EXPECT_EQ(bench.image().broker(BrokerId{1})->epoch.value(), bench.broker_epoch);
    EXPECT_EQ(bench.driver->raft().epoch(), LeaderEpoch{1});
    // Kafka's file, byte for byte, with one field of ours.
    const auto state = bench.bench.run(
        storage::read_file(bench.ports().files, "/data/a/__cluster_metadata-0/quorum-state", 1000));
    ASSERT_TRUE(state);
    EXPECT_EQ(state->text(), R"({"leaderId":1,"leaderEpoch":1,"votedId":-1,)"
                             R"("votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAAA",)"
                             R"("ottlaFoundedAt":1767225600003,"data_version":1})");
}

TEST(ControllerDriver, TopicsSurviveARestart) {
    QuorumBench bench(2);
    bench.start();
    EXPECT_EQ(bench.bench.run(bench.create("one")), int16_t{0});
    EXPECT_EQ(bench.bench.run(bench.create("two")), int16_t{0});
    EXPECT_EQ(bench.bench.run(bench.remove("one")), int16_t{0});
    const Uuid two = bench.image().topic("two")->id;
    bench.kill();
    bench.start();
    EXPECT_FALSE(bench.identity.formatted_now);
    EXPECT_EQ(bench.image().topic("one"), nullptr);
    ASSERT_NE(bench.image().topic("two"), nullptr);
    EXPECT_EQ(bench.image().topic("two")->id, two);
    EXPECT_EQ(*bench.image().config_value(metadata::ResourceType::topic, "two", "retention.ms"),
              "1000");
}

TEST(ControllerDriver, ARestartAfterKillMovesEveryLeaderEpoch) {
    QuorumBench bench(3);
    bench.start();
    ASSERT_TRUE(bench.bench.run(bench.create("t")));
    const auto leader_epoch = [&bench] {
        const metadata::Partition* partition = bench.image().partition("t", PartitionIndex{1});
        EXPECT_EQ(partition->leader, BrokerId{1});
        EXPECT_EQ(partition->isr, std::vector{BrokerId{1}});
        return partition->leader_epoch.value();
    };
    EXPECT_EQ(leader_epoch(), 0);
    const int64_t first = bench.broker_epoch;
    bench.kill();
    bench.start();  // No wait for a session: the lock proves that the old process is gone.
    EXPECT_EQ(leader_epoch(), 2);
    EXPECT_GT(bench.broker_epoch, first);
    EXPECT_LT(bench.bench.world.now(), std::chrono::seconds(1));
}

TEST(ControllerDriver, ProposalsShareASync) {
    QuorumBench bench(4);
    bench.start();
    const size_t before = bench.images.size();
    std::vector<Task<Result<int16_t>>> tasks;
    for (int i = 0; i < 50; ++i) tasks.push_back(bench.create(fmt::format("t{}", i), 1));
    const auto done = bench.bench.run(when_all(bench.ports().runtime, std::move(tasks)));
    for (const auto& one : done) EXPECT_EQ(one, int16_t{0});
    // The first goes alone, the others meanwhile: far fewer rounds than proposals.
    EXPECT_LE(bench.images.size() - before, 5U);
    EXPECT_EQ(bench.image().topics.size(), 50U);
}

TEST(ControllerDriver, AnAnswerWithoutRecordsWaitsForWhatItRead) {
    QuorumBench bench(5);
    bench.start();
    std::vector<Task<Result<int16_t>>> tasks;
    tasks.push_back(bench.create("t"));
    tasks.push_back(bench.create("t"));  // Decided against a proposal that is not committed yet.
    const auto done = bench.bench.run(when_all(bench.ports().runtime, std::move(tasks)));
    EXPECT_EQ(done[0], int16_t{0});
    EXPECT_EQ(done[1], wire_code(ErrorCode::topic_already_exists));
    EXPECT_NE(bench.image().topic("t"), nullptr);
}

/// Returns the broker's epoch.
Task<Result<int64_t>> register_second_broker(QuorumBench& bench) {
    protocol::BrokerRegistrationRequest request;
    request.broker_id = 2;
    request.cluster_id = bench.identity.cluster_id;
    request.incarnation_id = make_uuid(2, 2);
    request.log_dirs = {make_uuid(2, 3)};
    for (const auto& [name, range] : metadata::supported_features())
        request.features.push_back({name, range.min, range.max});
    CO_TRY(const auto response, co_await bench.driver->ask(request));
    co_return response.broker_epoch;
}

/// The quorum writes that record itself, and does not wait for the controller.
Task<Result<int64_t>> change_voter_address(QuorumBench& bench, Duration delay) {
    (void)co_await bench.ports().runtime.sleep_for(delay);
    protocol::UpdateRaftVoterRequest request;
    request.cluster_id = std::nullopt;
    request.current_leader_epoch = bench.driver->raft().epoch().value();
    request.voter_id = 1;
    request.voter_directory_id = bench.identity.directory_id;
    request.listeners = {{"CONTROLLER", "localhost", 9193}};
    request.kraft_version_feature = {0, 1};
    auto calling = bench.driver->raft_answer(protocol::ApiKey::update_raft_voter, 0,
                                             protocol::encode(0, request).flatten(), "CONTROLLER");
    Result<Buffer> body = co_await std::move(calling);
    CO_TRY(const auto response, read_answer<protocol::UpdateRaftVoterRequest>(std::move(body)));
    co_return response.error_code;
}

TEST(ControllerDriver, ABrokersEpochIsItsRecordsOffsetWheneverTheVotersChange) {
    int refusals = 0;
    for (Duration delay{}; delay < std::chrono::milliseconds(6);
         delay += std::chrono::microseconds(250)) {
        QuorumBench bench(4);
        bench.start();
        // In a large cluster, a worker decides a registration.
        ASSERT_EQ(bench.bench.run(bench.create("large", 1001)), int16_t{0});
        std::vector<Task<Result<int64_t>>> tasks;
        tasks.push_back(register_second_broker(bench));
        tasks.push_back(change_voter_address(bench, delay));
        const auto done = bench.bench.run(when_all(bench.ports().runtime, std::move(tasks)));
        ASSERT_EQ(done[1], int64_t{0});
        Result<int64_t> epoch = done[0];
        if (!epoch) {
            ++refusals;
            EXPECT_EQ(epoch.error().code, ErrorCode::not_controller);
            epoch = bench.bench.run(register_second_broker(bench));
        }
        ASSERT_TRUE(epoch);
        for (const metadata::ImagePtr& image : bench.images)
            EXPECT_EQ(image->broker(BrokerId{2}) != nullptr, image->end.value() > *epoch);
    }
    EXPECT_GT(refusals, 0);
}

TEST(ControllerDriver, SmallSegmentsRollAndAreReadBack) {
    QuorumBench bench(6);
    bench.segment_bytes = 2000;
    bench.start();
    for (int i = 0; i < 60; ++i) {
        ASSERT_EQ(bench.bench.run(bench.create(fmt::format("t{}", i))), int16_t{0});
    }
    const auto files = bench.bench.run(bench.ports().files.list("/data/a/__cluster_metadata-0"));
    ASSERT_TRUE(files);
    EXPECT_GT(files->size(), 20U);
    bench.kill();
    bench.start();
    EXPECT_EQ(bench.image().topics.size(), 60U);
}

TEST(ControllerDriver, AFailedSyncIsFinal) {
    QuorumBench bench(7);
    bench.start();
    sim::PlannedFailure failure;
    failure.file_kind = FileOp::Kind::sync;
    failure.path = "__cluster_metadata-0";
    bench.bench.disk().plan(failure);
    const auto doubtful = bench.bench.run(bench.create("doubtful"));
    ASSERT_FALSE(doubtful);
    ASSERT_EQ(bench.failures.size(), 1U);
    EXPECT_EQ(bench.image().topic("doubtful"), nullptr);
    // The next sync would succeed and prove nothing: nobody may try it.
    const auto late = bench.bench.run(bench.create("late"));
    ASSERT_FALSE(late);
    EXPECT_EQ(late.error().code, ErrorCode::not_controller);
    EXPECT_FALSE(bench.bench.run(bench.driver->close()));
}

TEST(ControllerDriver, CloseFailsWhatIsOpenAndRefusesTheRest) {
    QuorumBench bench(8);
    bench.start();
    ASSERT_TRUE(bench.bench.run(bench.driver->close()));
    const auto late = bench.bench.run(bench.create("late"));
    ASSERT_FALSE(late);
    EXPECT_EQ(late.error().code, ErrorCode::not_controller);
    bench.kill();
    bench.start();
    EXPECT_EQ(bench.image().topic("late"), nullptr);
}

Task<Result<int16_t>> resign(QuorumBench& bench) {
    bench.driver->resign();
    co_return int16_t{0};
}

Task<bool> back_in_office(QuorumBench& bench) {
    while (!bench.driver->is_active())
        (void)co_await bench.ports().runtime.sleep_for(std::chrono::milliseconds(1));
    co_return true;
}

TEST(ControllerDriver, AnswersOfAnEpochThatEndedAreNotReleasedByTheNextOne) {
    QuorumBench bench(9);
    bench.start();
    const LeaderEpoch epoch = bench.driver->raft().epoch();
    std::vector<Task<Result<int16_t>>> tasks;
    tasks.push_back(bench.create("doubtful"));
    tasks.push_back(resign(bench));
    const auto done = bench.bench.run(when_all(bench.ports().runtime, std::move(tasks)));
    ASSERT_FALSE(done[0]);
    EXPECT_EQ(done[0].error().code, ErrorCode::request_timed_out);

    ASSERT_TRUE(bench.bench.run(back_in_office(bench)));
    EXPECT_GT(bench.driver->raft().epoch(), epoch);
    // Who is asked: nobody while it changes, then this node again.
    const std::vector<BrokerId> told{kNoBroker, BrokerId{1}, kNoBroker, BrokerId{1}};
    EXPECT_EQ(bench.controllers, told);
    // The log kept the proposal, and the new term begins with it.
    EXPECT_EQ(bench.bench.run(bench.create("doubtful")),
              wire_code(ErrorCode::topic_already_exists));
    EXPECT_EQ(bench.bench.run(bench.create("after")), int16_t{0});
}

/// From a broker in another process. Returns whether the response asks for more heartbeats.
Task<Result<int16_t>> is_told_of_standby(QuorumBench& bench) {
    protocol::BrokerHeartbeatRequest request;
    request.broker_id = 1;
    request.broker_epoch = bench.broker_epoch;
    declare({.interval = std::chrono::milliseconds(100)}, request);
    CO_TRY(const auto response, co_await bench.driver->ask(request, Asker()));
    EXPECT_EQ(response.error_code, wire_code(ErrorCode::not_controller));
    co_return response.ottla_is_standby ? 1 : 0;
}

TEST(ControllerDriver, AHeartbeatThatWasHeldWhenTheTermEndedGetsAStandbysResponse) {
    QuorumBench bench(9);
    bench.start();
    std::vector<Task<Result<int16_t>>> tasks;
    tasks.push_back(bench.create("uncommitted"));
    tasks.push_back(is_told_of_standby(bench));
    tasks.push_back(resign(bench));
    const auto done = bench.bench.run(when_all(bench.ports().runtime, std::move(tasks)));
    EXPECT_EQ(done[1], int16_t{1});
}

/// What a client was told, and what was on its way when the lights went out.
struct Told {
    std::set<std::string> created;
    std::set<std::string> deleted;
    bool booted = false;
};

Task<bool> work(QuorumBench& bench, Told& told) {
    const Status booted = co_await bench.boot();
    EXPECT_TRUE(booted) << booted.error().detail;
    told.booted = true;
    for (int i = 0; i < 3; ++i) {
        const std::string name = fmt::format("t{}", i);
        const auto made = co_await bench.create(name);
        EXPECT_EQ(made, int16_t{0});
        told.created.insert(name);
    }
    const auto gone = co_await bench.remove("t0");
    EXPECT_EQ(gone, int16_t{0});
    told.deleted.insert("t0");
    co_return true;
}

/// Strikes after `events` events; false when the work was over before.
bool strike(uint64_t seed, uint64_t events, bool power) {
    QuorumBench bench(seed);
    // Every other seed makes snapshots all the time, and keeps nothing else.
    if (seed % 2 == 1) {
        bench.snapshot_bytes = 300;
        bench.retention.bytes = 0;
    }
    Told told;
    const auto done =
        sim::try_run(bench.bench.world, bench.bench.runtime(), work(bench, told), events);
    const std::string cluster = told.booted ? bench.identity.cluster_id : "";
    const int64_t broker_epoch = told.booted ? bench.broker_epoch : -1;
    const int32_t raft_epoch = told.booted ? bench.driver->raft().epoch().value() : 0;
    power ? bench.power_cut() : bench.kill();

    const Status booted = bench.bench.run(bench.boot());
    EXPECT_TRUE(booted) << booted.error().detail;
    if (!booted) return false;
    const metadata::MetadataImage image = bench.image();
    if (told.booted) {
        EXPECT_EQ(bench.identity.cluster_id, cluster);
        EXPECT_GT(bench.broker_epoch, broker_epoch);
        EXPECT_GT(bench.driver->raft().epoch().value(), raft_epoch);
    }
    for (const std::string& name : told.created) {
        if (name != "t0") {
            EXPECT_NE(image.topic(name), nullptr) << name;
        }
    }
    if (told.deleted.contains("t0")) {
        EXPECT_EQ(image.topic("t0"), nullptr);
    }
    for (const auto& [name, topic] : image.topics) {
        EXPECT_EQ(topic->partitions.size(), 2U);  // A topic is there whole or not at all.
        EXPECT_FALSE(image.config(metadata::ResourceType::topic, name).empty());
    }
    EXPECT_EQ(bench.bench.run(bench.create("after")), int16_t{0});
    // What this process only found in the page cache must not depend on it any more.
    const auto known = image.topics;
    bench.power_cut();
    bench.start();
    for (const auto& [name, topic] : known) EXPECT_NE(bench.image().topic(name), nullptr) << name;
    EXPECT_NE(bench.image().topic("after"), nullptr);
    return !done.has_value();
}

TEST(ControllerDriver, TheLogShrinksAndAStartKnowsEverything) {
    QuorumBench bench(31);
    bench.snapshot_bytes = 3000;
    bench.retention.bytes = 10'000;
    bench.start();
    for (int i = 0; i < 200; ++i) {
        const std::string name = fmt::format("t{}", i);
        ASSERT_EQ(bench.bench.run(bench.create(name)), int16_t{0});
        if (i >= 3) {
            ASSERT_EQ(bench.bench.run(bench.remove(name)), int16_t{0});
        }
    }
    EXPECT_GT(bench.snapshots.size(), 10U);
    for (const Status& taken : bench.snapshots) EXPECT_TRUE(taken) << taken.error().detail;
    const auto files = bench.bench.run(bench.ports().files.list("/data/a/__cluster_metadata-0"));
    ASSERT_TRUE(files);
    EXPECT_LT(files->size(), 40U);
    const metadata::MetadataImage before = bench.image();
    bench.kill();
    bench.start();
    EXPECT_EQ(bench.image().topics.size(), 3U);
    for (const auto& [name, topic] : before.topics) {
        const metadata::TopicPtr found = bench.image().topic(name);
        ASSERT_NE(found, nullptr) << name;
        EXPECT_EQ(found->id, topic->id);
        EXPECT_EQ(found->partitions.size(), topic->partitions.size());
        EXPECT_EQ(bench.image().config(metadata::ResourceType::topic, name),
                  before.config(metadata::ResourceType::topic, name));
    }
    EXPECT_EQ(bench.image().features, before.features);
}

TEST(ControllerDriver, ASnapshotInTheMiddleIsPublishedAsWhatItChanges) {
    QuorumBench bench(12);
    bench.start();
    ASSERT_EQ(bench.bench.run(bench.create("kept")), int16_t{0});
    ASSERT_EQ(bench.bench.run(bench.create("gone")), int16_t{0});
    const metadata::MetadataImage before = bench.image();
    // What a leader sends to a follower that was away for long.
    metadata::MetadataDelta meanwhile(before);
    ASSERT_TRUE(meanwhile.replay(protocol::RemoveTopicRecord{before.topic("gone")->id}));
    ASSERT_TRUE(meanwhile.replay(protocol::TopicRecord{"new", make_uuid(7, 7)}));
    raft::Snapshot snapshot;
    snapshot.records = metadata::records_of(meanwhile.after());
    const raft::SnapshotId id{before.end + 1000, before.epoch};
    ASSERT_TRUE(bench.driver->load_snapshot(id, snapshot));
    bench.bench.run(bench.driver->caught_up());

    EXPECT_EQ(bench.image().end, id.end);
    EXPECT_EQ(*bench.image().topic("kept"), *before.topic("kept"));
    EXPECT_EQ(bench.image().topic("gone"), nullptr);
    ASSERT_EQ(bench.last_changes.topics.size(), 2U);
    std::set<std::string> touched;
    for (const metadata::TopicChange& change : bench.last_changes.topics) {
        touched.insert((change.after ? change.after : change.before)->name);
    }
    EXPECT_EQ(touched, (std::set<std::string>{"gone", "new"}));
    EXPECT_TRUE(bench.last_changes.brokers.empty());
}

TEST(ControllerDriver, SurvivesAKillAtEveryEvent) {
    uint64_t events = 0;
    while (strike(11, events, false) && !testing::Test::HasFailure()) ++events;
    EXPECT_GT(events, 100U) << "the work was over at once";
}

TEST(ControllerDriver, SurvivesAPowerCutAtEveryEvent) {
    for (uint64_t seed = 21; seed < 24; ++seed) {
        uint64_t events = 0;
        while (strike(seed, events, true) && !testing::Test::HasFailure()) ++events;
        EXPECT_GT(events, 100U) << "the work was over at once";
        if (testing::Test::HasFailure()) {
            ADD_FAILURE() << "seed " << seed << " event " << events;
            break;
        }
    }
}

}  // namespace
}  // namespace ottla::controller
