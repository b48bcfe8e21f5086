// SPDX-License-Identifier: Apache-2.0
// Leaders and coordinators that know less than the controller: a request is late, the metadata is stuck, or the process
// was paused.
// It covers features/followers/isr_proposer, features/produce/acknowledgements, features/followers/directory_assignment,
// replication/partition_metadata and raft/quorum_contact.
#include "protocol/add_partitions_to_txn.h"
#include "protocol/end_txn.h"
#include "protocol/incremental_alter_configs.h"
#include "protocol/init_producer_id.h"
#include "tests/unit/node/cluster_world.h"

namespace ottla::test {
namespace {

/// Topic "t" is on brokers that are no controllers: 5 leads.
class StaleLeader : public ClusterWorld {
protected:
    static constexpr int32_t kLeader = 5;
    static constexpr int32_t kFollower = 6;

    void SetUp() override { world_.network().faults.stall = 0; }
    void begin(Ids replicas, const char* min_isr, const char* max_lag_ms = "2000") {
        ASSERT_TRUE(settings_.set("replica.lag.time.max.ms", max_lag_ms, Settings::Source::file));
        ClusterWorld::SetUp();
        boot(add_machine());
        boot(add_machine());
        world_.run_for(10s);
        create("t", std::move(replicas), {{"min.insync.replicas", min_isr}});
        ASSERT_EQ(write(kLeader, "t", {"first"}), 0);
    }
    void cut_from_controllers(int32_t id) {
        for (const int32_t controller : {1, 2, 3}) {
            world_.network().block_both(host(id), host(controller));
        }
    }
    void run_until_logged(std::string_view part) {
        const Duration deadline = world_.now() + 20s;
        while (lines_with(part) == 0 && world_.now() < deadline) world_.run_for(1ms);
        ASSERT_GT(lines_with(part), 0) << part;
    }
    int16_t write_acks_1(int32_t id) {
        auto request = produce_request(9, "t", {}, 0, batch_of({"acks=1"}), 1);
        request.timeout_ms = 3000;
        return ask_node(id, 9, request).responses.at(0).partition_responses.at(0).error_code;
    }
    bool is_in_isr(int32_t id) { return std::ranges::count(state("t").isr_nodes, id) > 0; }

    /// The request to add the follower arrives after its retry was refused and the leader has gone on alone.
    void send_late_request() {
        constexpr Duration kDelay = 12s;
        process(kFollower).pause();
        world_.run_for(5s);
        ASSERT_FALSE(is_in_isr(kFollower));
        world_.network().faults.late = {static_cast<int16_t>(protocol::ApiKey::alter_partition),
                                        1'000'000, kDelay, kDelay};
        process(kFollower).resume();
        run_until_logged("expands the ISR");
        const Duration sent = world_.now();
        world_.run_for(10ms);
        world_.network().faults.late = {};
        process(kFollower).pause();
        ASSERT_EQ(write(kLeader, "t", {"without the follower"}), 0);
        EXPECT_LT(world_.now() - sent, 5500ms) << "a dead follower stalls one attempt's timeout";
        world_.network().block_both(host(kLeader), host(kFollower));
        ASSERT_EQ(write(kLeader, "t", {"never copied"}), 0);
        process(kFollower).resume();
        world_.run_for(sent + kDelay - 100ms - world_.now());
        for (int i = 0; i < 100 && !has_joined_; ++i) {
            world_.run_for(5ms);
            has_joined_ = is_in_isr(kFollower);
        }
    }

    bool has_joined_ = false;
};

TEST_F(StaleLeader, ALateAlterPartitionAddsNoFollowerThatLacksRecords) {
    begin({kLeader, kFollower, kObserver}, "2");
    send_late_request();
    EXPECT_FALSE(has_joined_);
    EXPECT_EQ(lines_with("cancels an earlier request"), 1);
}

TEST_F(StaleLeader, NorIfTheLeaderIsAloneInTheIsr) {
    begin({kLeader, kFollower}, "1");
    send_late_request();
    EXPECT_FALSE(has_joined_);
    EXPECT_EQ(lines_with("ignored an unchanged ISR"), 0);
}

TEST_F(StaleLeader, NorUnderAControllerThatIgnoresAnUnchangedIsr) {
    faults_.ignore_unchanged_isr = true;
    begin({kLeader, kFollower}, "1");
    send_late_request();
    EXPECT_FALSE(has_joined_);
    EXPECT_EQ(lines_with("ignored an unchanged ISR"), 1);
}

#ifdef OTTLA_PLANTED_BUGS
TEST_F(StaleLeader, TheLateRequestIsAcceptedIfTheLeaderForgetsIt) {
    faults_.bug = "forget-uncertain-proposal";
    begin({kLeader, kFollower}, "1");
    send_late_request();
    EXPECT_TRUE(has_joined_) << "else the tests above show nothing";
}
#endif

class StaleMinIsr : public StaleLeader {
protected:
    /// The leader's heartbeats and AlterPartition requests pass, its metadata fetches do not. Returns the error code.
    int16_t write_after_min_isr_was_raised() {
        begin({kLeader, kFollower}, "1");
        world_.network().block_both(host(kLeader), host(kFollower));
        world_.network().faults.late = {
            static_cast<int16_t>(protocol::ApiKey::fetch), 1'000'000, 60s, 60s, 0, host(kLeader)};
        world_.run_for(150ms);
        protocol::IncrementalAlterConfigsRequest raise;
        raise.resources.push_back({2, "t", {{"min.insync.replicas", 0, "2"}}});
        EXPECT_EQ(ask_node(kObserver, 1, raise).responses.at(0).error_code, 0);
        const int16_t code = write(kLeader, "t", {"only on the leader"});
        world_.run_for(100ms);  // The node that is asked may learn of the ISR after the leader.
        EXPECT_FALSE(is_in_isr(kFollower));
        EXPECT_GT(lines_with("shrinks the ISR"), 0);
        return code;
    }
};

TEST_F(StaleMinIsr, ALeaderCommitsNothingAloneByTheOldMinIsr) {
    EXPECT_NE(write_after_min_isr_was_raised(), 0);
}

#ifdef OTTLA_PLANTED_BUGS
TEST_F(StaleMinIsr, ItDoesIfItTakesTheIsrFromTheResponse) {
    faults_.bug = "take-isr-from-response";
    EXPECT_EQ(write_after_min_isr_was_raised(), 0) << "else the test above shows nothing";
}
#endif

TEST_F(StaleLeader, APausedLeaderAcknowledgesNothingThatWasQueuedWhileItWasReplaced) {
    begin({kLeader, kFollower, kObserver}, "2");
    ASSERT_EQ(write_acks_1(kLeader), 0);
    RawClient producer(laptop_.ports(0), {host(kLeader), 9092});
    ASSERT_TRUE(run(producer.connect()));
    for (const int32_t controller : {1, 2, 3}) {
        world_.network().set_distance(host(controller), host(kLeader), 20ms);
    }
    world_.run_for(5s);
    process(kLeader).pause();
    world_.schedule_in(12s, sim::EventKind::fault, [this] { process(kLeader).resume(); });
    const auto response = ask(producer, 9, produce_request(9, "t", {}, 0, batch_of({"queued"}), 1));
    producer.close();
    ASSERT_NE(state("t").leader_id, kLeader);
    EXPECT_EQ(response.responses.at(0).partition_responses.at(0).error_code,
              wire_code(ErrorCode::not_leader_or_follower));
}

TEST_F(StaleLeader, ALeaderThatIsCutOffAcknowledgesNothingThatItAloneHas) {
    begin({kLeader, kFollower, kObserver}, "2");
    cut_from_controllers(kLeader);
    world_.run_for(12s);
    ASSERT_NE(state("t").leader_id, kLeader);
    EXPECT_NE(write_acks_1(kLeader), 0);
}

TEST_F(StaleLeader, WritesWithAcksOneGoOnWhileAllControllersAreDown) {
    begin({kLeader, kFollower, kObserver}, "2");
    for (const int32_t id : {1, 2, 3}) process(id).kill();
    world_.run_for(30s);
    const Duration began = world_.now();
    EXPECT_EQ(write_acks_1(kLeader), 0);
    EXPECT_LT(world_.now() - began, 50ms);
}

TEST_F(StaleLeader, WithCurrentMetadataAcksOneDoesNotWaitForFollowers) {
    begin({kLeader, kFollower}, "2", "30000");  // With a short lag, FollowerPacing waits once.
    process(kLeader).pause();
    world_.run_for(450ms);
    process(kLeader).resume();
    world_.network().block_both(host(kLeader), host(kFollower));
    for (int i = 0; i < 100; ++i) {
        const Duration began = world_.now();
        ASSERT_EQ(write_acks_1(kLeader), 0);
        EXPECT_LT(world_.now() - began, i == 0 ? 400ms : 20ms) << i;
        world_.run_for(37ms);
    }
}

TEST_F(StaleLeader, ADeposedTransactionCoordinatorFailsNoProducerFromOldState) {
    begin({kLeader, kFollower}, "1");
    create("__transaction_state", {kLeader, kFollower, kObserver}, {{"cleanup.policy", "compact"}});
    cut_from_controllers(kLeader);
    world_.run_for(12s);
    protocol::InitProducerIdRequest init;
    init.transactional_id = "payments";
    init.transaction_timeout_ms = 60'000;
    const auto producer = ask_node(kFollower, 4, init);
    ASSERT_EQ(producer.error_code, 0);
    const auto add_partition = [&](int32_t coordinator, int64_t producer_id) {
        protocol::AddPartitionsToTxnRequest add;
        add.v3_and_below_transactional_id = "payments";
        add.v3_and_below_producer_id = producer_id;
        add.v3_and_below_producer_epoch = producer.producer_epoch;
        add.v3_and_below_topics.push_back({"t", {0}});
        const auto results = ask_node(coordinator, 3, add).results_by_topic_v3_and_below;
        return ErrorCode{results.at(0).results_by_partition.at(0).partition_error_code};
    };
    EXPECT_EQ(add_partition(kLeader, producer.producer_id), ErrorCode::coordinator_not_available);
    EXPECT_EQ(add_partition(kFollower, producer.producer_id), ErrorCode::none);
    EXPECT_EQ(add_partition(kFollower, producer.producer_id + 1),
              ErrorCode::invalid_producer_id_mapping);
}

/// A producer of transaction version 1, whose requests are the same in each of its transactions.
class DeposedCoordinator : public StaleLeader {
protected:
    void SetUp() override {
        StaleLeader::SetUp();
        begin({kLeader, kFollower}, "1");
        create("__transaction_state", {kLeader, kFollower, kObserver},
               {{"cleanup.policy", "compact"}});
        world_.run_for(1s);
        protocol::InitProducerIdRequest init;
        init.transactional_id = "payments";
        init.transaction_timeout_ms = 60'000;
        producer_ = ask_node(kLeader, 4, init);
        ASSERT_EQ(add(kLeader), ErrorCode::none);
    }
    void depose() {
        world_.run_for(1s);
        cut_from_controllers(kLeader);
        world_.run_for(12s);
    }
    ErrorCode add(int32_t coordinator) {
        protocol::AddPartitionsToTxnRequest request;
        request.v3_and_below_transactional_id = "payments";
        request.v3_and_below_producer_id = producer_.producer_id;
        request.v3_and_below_producer_epoch = producer_.producer_epoch;
        request.v3_and_below_topics.push_back({"t", {0}});
        const auto results = ask_node(coordinator, 3, request).results_by_topic_v3_and_below;
        return ErrorCode{results.at(0).results_by_partition.at(0).partition_error_code};
    }
    ErrorCode commit(int32_t coordinator) {
        protocol::EndTxnRequest request;
        request.transactional_id = "payments";
        request.producer_id = producer_.producer_id;
        request.producer_epoch = producer_.producer_epoch;
        request.committed = true;
        return ErrorCode{ask_node(coordinator, 3, request).error_code};
    }

private:
    protocol::InitProducerIdResponse producer_;
};

TEST_F(DeposedCoordinator, DoesNotTakeTheNextCommitForARetry) {
    ASSERT_EQ(commit(kLeader), ErrorCode::none);
    depose();
    ASSERT_EQ(add(kFollower), ErrorCode::none);
    EXPECT_EQ(commit(kLeader), ErrorCode::coordinator_not_available);
    EXPECT_EQ(commit(kFollower), ErrorCode::none);
    EXPECT_EQ(commit(kFollower), ErrorCode::none) << "a true retry";
}

TEST_F(DeposedCoordinator, DoesNotTakeTheNextPartitionForARetry) {
    depose();
    ASSERT_EQ(commit(kFollower), ErrorCode::none);
    EXPECT_EQ(add(kLeader), ErrorCode::coordinator_not_available);
    EXPECT_EQ(add(kFollower), ErrorCode::none);
    EXPECT_EQ(add(kFollower), ErrorCode::none) << "a true retry";
}

TEST_F(StaleLeader, OnlyTheLeaderJudgesTheFirstSequenceOfATransaction) {
    begin({kLeader, kFollower}, "1");
    create("__transaction_state", {kLeader, kFollower, kObserver}, {{"cleanup.policy", "compact"}});
    world_.run_for(1s);
    protocol::InitProducerIdRequest init;
    init.transactional_id = "payments";
    init.transaction_timeout_ms = 60'000;
    const auto producer = ask_node(kLeader, 5, init);
    ASSERT_EQ(producer.error_code, 0);
    const auto write_second_batch = [&](int32_t id) {
        Codecs codecs;
        BatchBuilder builder(codecs, {.transactional = true,
                                      .producer_id = ProducerId{producer.producer_id},
                                      .producer_epoch = ProducerEpoch{producer.producer_epoch},
                                      .base_sequence = 1});
        builder.append(WallTime{1000}, std::nullopt, as_bytes("second"));
        auto request = produce_request(12, "t", {}, 0, *builder.finish());
        request.transactional_id = "payments";
        const auto response = ask_node(id, 12, request);
        return ErrorCode{response.responses.at(0).partition_responses.at(0).error_code};
    };
    EXPECT_EQ(write_second_batch(kFollower), ErrorCode::not_leader_or_follower);
    EXPECT_EQ(write_second_batch(kLeader), ErrorCode::out_of_order_sequence_number);
}

TEST_F(StaleLeader, ATransactionalBatchBehindARejectedOneGetsARetriableError) {
    begin({kLeader, kObserver}, "1");
    create("__transaction_state", {kFollower},
           {{"cleanup.policy", "compact"}, {"min.insync.replicas", "1"}});
    world_.run_for(1s);
    protocol::InitProducerIdRequest init;
    init.transactional_id = "payments";
    init.transaction_timeout_ms = 600'000;
    const auto producer = ask_node(kFollower, 5, init);
    ASSERT_EQ(producer.error_code, 0);
    const auto write = [&](int32_t sequence) {
        Codecs codecs;
        BatchBuilder builder(codecs, {.transactional = true,
                                      .producer_id = ProducerId{producer.producer_id},
                                      .producer_epoch = ProducerEpoch{producer.producer_epoch},
                                      .base_sequence = sequence});
        builder.append(WallTime{1000}, std::nullopt, as_bytes("payment"));
        auto request = produce_request(12, "t", {}, 0, *builder.finish());
        request.transactional_id = "payments";
        const auto response = ask_node(kLeader, 12, request);
        return ErrorCode{response.responses.at(0).partition_responses.at(0).error_code};
    };
    world_.network().block_both(host(kLeader), host(kFollower));
    ASSERT_EQ(write(0), ErrorCode::not_enough_replicas);
    world_.network().heal_all();
    world_.run_for(15s);
    EXPECT_EQ(write(1), ErrorCode::kafka_storage_error);
    EXPECT_EQ(write(0), ErrorCode::none);
    EXPECT_EQ(write(1), ErrorCode::none);
    EXPECT_EQ(write(3), ErrorCode::out_of_order_sequence_number) << "a real gap";
}

TEST_F(StaleLeader, WithoutAControllerOnlyAGapInASequenceIsRetriable) {
    begin({kLeader, kFollower}, "1");
    const auto write = [&](int32_t sequence, int records) {
        Codecs codecs;
        BatchBuilder builder(codecs, {.producer_id = ProducerId{7},
                                      .producer_epoch = ProducerEpoch{0},
                                      .base_sequence = sequence});
        for (int i = 0; i < records; ++i)
            builder.append(WallTime{1000}, std::nullopt, as_bytes("x"));
        const auto response =
            ask_node(kLeader, 9, produce_request(9, "t", {}, 0, *builder.finish()));
        return ErrorCode{response.responses.at(0).partition_responses.at(0).error_code};
    };
    ASSERT_EQ(write(0, 1), ErrorCode::none);
    ASSERT_EQ(write(1, 1), ErrorCode::none);
    EXPECT_EQ(write(3, 1), ErrorCode::out_of_order_sequence_number);
    for (const int32_t controller : {1, 2, 3}) process(controller).pause();
    world_.run_for(3s);
    EXPECT_EQ(write(3, 1), ErrorCode::not_leader_or_follower);
    // The next batch would be stored before a retry of this one, and a client may then report both as delivered.
    EXPECT_EQ(write(0, 2), ErrorCode::out_of_order_sequence_number);
    EXPECT_EQ(write(2, 1), ErrorCode::none);
}

TEST_F(StaleLeader, ATransactionalBatchWaitsForACoordinatorThatMoves) {
    begin({kLeader, kObserver}, "1");
    create("__transaction_state", {kFollower, kObserver, kLeader}, {{"cleanup.policy", "compact"}});
    world_.run_for(1s);
    protocol::InitProducerIdRequest init;
    init.transactional_id = "payments";
    init.transaction_timeout_ms = 60'000;
    const auto producer = ask_node(kFollower, 5, init);
    ASSERT_EQ(producer.error_code, 0);
    process(kFollower).kill();
    Codecs codecs;
    BatchBuilder builder(codecs, {.transactional = true,
                                  .producer_id = ProducerId{producer.producer_id},
                                  .producer_epoch = ProducerEpoch{producer.producer_epoch},
                                  .base_sequence = 0});
    builder.append(WallTime{1000}, std::nullopt, as_bytes("first"));
    auto request = produce_request(12, "t", {}, 0, *builder.finish());
    request.transactional_id = "payments";
    EXPECT_EQ(ask_node(kLeader, 12, request).responses.at(0).partition_responses.at(0).error_code,
              0);
}

TEST_F(StaleLeader, AShutdownDoesNotWaitForRecordsThatNoFollowerWillFetch) {
    ASSERT_TRUE(settings_.set("controlled.shutdown.enable", "false", Settings::Source::file));
    begin({kLeader, kFollower}, "2", "30000");
    process(kFollower).pause();
    RawClient producer(laptop_.ports(0), {host(kLeader), 9092});
    ASSERT_TRUE(run(producer.connect()));
    auto request = produce_request(9, "t", {}, 0, batch_of({"in flight"}));
    request.timeout_ms = 120'000;
    ASSERT_TRUE(run(producer.send(protocol::request_frame(1, "raw", 9, request))));
    world_.run_for(100ms);

    const Duration began = world_.now();
    shut_down(kLeader);
    EXPECT_LT(world_.now() - began, 5s);
    producer.close();
}

}  // namespace
}  // namespace ottla::test
