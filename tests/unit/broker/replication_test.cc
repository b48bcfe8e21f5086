// SPDX-License-Identifier: Apache-2.0
// Three brokers replicate over the network: fetchers, sessions, ISR changes, acks=all.
#include "tests/unit/broker/replica_cluster.h"

namespace ottla::test {
namespace {

using Values = std::vector<std::string>;
const std::vector<BrokerId> kAll{BrokerId{1}, BrokerId{2}, BrokerId{3}};

class Replication : public ReplicaCluster {
protected:
    using ReplicaCluster::ReplicaCluster;
    /// How long the cluster takes to acknowledge one record, as the world's clock has it.
    Duration time_to_produce(RawClient& to, const std::string& value) {
        const Duration before = world_.now();
        EXPECT_EQ(produce(to, value), 0);
        return world_.now() - before;
    }
};

TEST_F(Replication, AnAcknowledgedRecordIsOnEveryReplica) {
    start_all();
    create_topic();
    run_for(100ms);
    auto raw = client(1);
    for (const char* value : {"a", "b", "c"}) ASSERT_EQ(produce(*raw, value), 0);
    for (const int32_t id : {1, 2, 3}) {
        EXPECT_EQ(values(id), (Values{"a", "b", "c"})) << id;
        EXPECT_EQ(partition(id).log().durable_end(), Offset{3}) << id;
    }
}

TEST_F(Replication, AProducerNeverWaitsForTheLongPollOfAQuietCluster) {
    start_all();
    create_topic(20);
    auto raw = client(1);
    for (int i = 0; i < 10; ++i) {
        run_for(1700ms);
        EXPECT_LT(time_to_produce(*raw, "a"), 50ms) << i;
    }
}

TEST_F(Replication, AQuietClusterAsksForNoChanges) {
    start_all();
    create_topic(20);
    run_for(60s);
    EXPECT_EQ(metadata_.isr_requests, 0);
    EXPECT_EQ(isr(), kAll);
}

TEST_F(Replication, ADeadFollowerLeavesTheIsrAndComesBack) {
    start_all();
    create_topic();
    run_for(100ms);
    auto raw = client(1);
    ASSERT_EQ(produce(*raw, "a"), 0);
    process(3).kill();
    EXPECT_LT(time_to_produce(*raw, "b"), 5s);
    EXPECT_EQ(isr(), (std::vector<BrokerId>{BrokerId{1}, BrokerId{2}}));
    for (int i = 0; i < 20; ++i) ASSERT_EQ(produce(*raw, "more"), 0);
    start(3);
    run_for(2s);
    EXPECT_EQ(isr(), kAll);
    EXPECT_EQ(values(3), values(1));
    EXPECT_EQ(partition(3).high_watermark(), Offset{22});
}

TEST_F(Replication, ADeposedLeaderFollowsAndGivesUpWhatNobodyCommitted) {
    start_all();
    create_topic();
    run_for(100ms);
    auto raw = client(1);
    ASSERT_EQ(produce(*raw, "a"), 0);
    process(2).kill();
    process(3).kill();
    EXPECT_EQ(produce(*raw, "lost", 100), wire_code(ErrorCode::request_timed_out));
    process(1).pause();
    start(2);
    start(3);
    elect(2, {2, 3});
    run_for(100ms);
    auto other = client(2);
    EXPECT_LT(time_to_produce(*other, "b"), 100ms);
    process(1).resume();
    run_for(2s);
    EXPECT_EQ(isr().size(), 3U);
    EXPECT_EQ(values(1), (Values{"a", "b"}));
    EXPECT_EQ(produce(*raw, "c"), wire_code(ErrorCode::not_leader_or_follower));
}

TEST_F(Replication, AnotherLeaderIsFollowedAtOnceAlsoByWhoIsParkedElsewhere) {
    start_all();
    create_topic(10);
    run_for(1s);
    for (int round = 0; round < 6; ++round) {
        const int32_t leader = 1 + round % 3;
        elect(leader, {1, 2, 3});
        run_for(1ms);
        auto raw = client(leader);
        EXPECT_LT(time_to_produce(*raw, "a"), 100ms) << round;
    }
}

TEST_F(Replication, WhatAPowerCutTookOfAFollowerComesAgain) {
    start_all();
    create_topic();
    run_for(100ms);
    auto raw = client(1);
    for (int i = 0; i < 30; ++i) ASSERT_EQ(produce(*raw, "a" + std::to_string(i)), 0);
    process(2).machine().power_cut();
    process(2).machine().switch_on();
    start(2);
    ASSERT_EQ(produce(*raw, "z"), 0);
    run_for(3s);
    EXPECT_EQ(values(2), values(1));
    EXPECT_EQ(isr().size(), 3U);
}

TEST_F(Replication, AnIdleConsumerOfAFollowerHearsThatRecordsAreDeleted) {
    start_all();
    create_topic();
    run_for(100ms);
    auto raw = client(1);
    for (int i = 0; i < 5; ++i) ASSERT_EQ(produce(*raw, "a"), 0);
    run_for(1s);
    auto consumer = client(2);
    const auto log_start = [&] {
        protocol::FetchRequest poll{.max_wait_ms = 100, .min_bytes = 1};
        poll.topics.push_back({.topic = "t", .partitions = {{.fetch_offset = 5}}});
        return ask(*consumer, 12, poll).responses.at(0).partitions.at(0).log_start_offset;
    };
    for (int i = 0; i < 4; ++i) EXPECT_EQ(log_start(), 0);
    protocol::DeleteRecordsRequest request;
    request.timeout_ms = 5000;
    request.topics.push_back({"t", {{0, 5}}});
    ASSERT_EQ(ask(*raw, 2, request).topics.at(0).partitions.at(0).error_code, 0);
    EXPECT_EQ(log_start(), 5);
}

TEST_F(Replication, DeletedRecordsAreGoneEverywhereBeforeTheAnswer) {
    start_all();
    create_topic();
    run_for(100ms);
    auto raw = client(1);
    for (int i = 0; i < 5; ++i) ASSERT_EQ(produce(*raw, "a"), 0);
    protocol::DeleteRecordsRequest request;
    request.timeout_ms = 5000;
    request.topics.push_back({"t", {{0, 3}}});
    run_for(100ms);
    const Duration before = world_.now();
    const auto answer = ask(*raw, 2, request).topics.at(0).partitions.at(0);
    EXPECT_LT(world_.now() - before, 50ms) << "nobody waits for a long poll";
    EXPECT_EQ(answer.error_code, 0);
    EXPECT_EQ(answer.low_watermark, 3);
    for (const int32_t id : {1, 2, 3}) EXPECT_EQ(partition(id).log().log_start(), Offset{3}) << id;
}

TEST_F(Replication, DeletedRecordsStayDeletedOnAFollowerThatLosesPower) {
    start_all();
    create_topic();
    run_for(100ms);
    auto raw = client(1);
    for (int i = 0; i < 5; ++i) ASSERT_EQ(produce(*raw, "a"), 0);
    process(2).machine().disk().faults.sync = 50ms;
    protocol::DeleteRecordsRequest request;
    request.timeout_ms = 5000;
    request.topics.push_back({"t", {{0, 3}}});
    ASSERT_EQ(ask(*raw, 2, request).topics.at(0).partitions.at(0).error_code, 0);
    process(1).kill();
    process(2).machine().power_cut(sim::Survival{.kind = sim::Survival::Kind::nothing});
    start(2);
    EXPECT_EQ(partition(2).log().log_start(), Offset{3});
}

TEST_F(Replication, AFollowerWhoseEndTheLeaderHasDeletedBeginsAnewAndJoins) {
    start_all();
    create_topic();
    run_for(100ms);
    auto raw = client(1);
    ASSERT_EQ(produce(*raw, "a"), 0);
    process(3).kill();
    for (int i = 0; i < 5; ++i) ASSERT_EQ(produce(*raw, "b"), 0);
    elect(1, {1, 2});
    protocol::DeleteRecordsRequest request;
    request.timeout_ms = 100;
    request.topics.push_back({"t", {{0, -1}}});
    (void)ask(*raw, 2, request);
    ASSERT_EQ(partition(1).log().log_start(), Offset{6});
    start(3);
    run_for(3s);
    EXPECT_EQ(partition(3).log().log_start(), Offset{6});
    EXPECT_EQ(isr(), kAll);
    ASSERT_EQ(produce(*raw, "c"), 0);
    EXPECT_EQ(values(3), Values{"c"});
}

/// The new leader's log starts where the former leader's uncommitted records end, so it cannot report the divergence.
class DeposedLeaderBelowTheStart : public Replication {
protected:
    /// Broker 1 writes `lost` batches of a producer that nobody commits. Broker 2 writes one other record, and deletes it.
    void diverge(int32_t lost) {
        start_all();
        create_topic();
        run_for(100ms);
        auto raw = client(1);
        ASSERT_EQ(produce(*raw, "a"), 0);
        process(2).kill();
        process(3).kill();
        for (int32_t sequence = 0; sequence < lost; ++sequence) {
            ASSERT_EQ(produce(*raw, "lost", 100, 0, batch_of(sequence)),
                      wire_code(ErrorCode::request_timed_out));
        }
        process(1).kill();
        start(2);
        start(3);
        elect(2, {2, 3});
        run_for(100ms);
        auto other = client(2);
        ASSERT_EQ(produce(*other, "b"), 0);
        protocol::DeleteRecordsRequest request;
        request.timeout_ms = 100;
        request.topics.push_back({"t", {{0, -1}}});
        (void)ask(*other, 2, request);
        ASSERT_EQ(partition(2).log().log_start(), Offset{2});
    }
    /// The producer's retry of its lost batch must be stored, and not be taken for a duplicate.
    void expect_retry_is_stored(Values before) {
        run_for(3s);
        ASSERT_EQ(isr().size(), 3U);
        process(1).kill();
        start(1);
        elect(1, {1, 2, 3});
        run_for(100ms);
        auto raw = client(1);
        EXPECT_EQ(produce(*raw, "retry", 10'000, 0, batch_of(0)), 0);
        before.emplace_back("retry");
        for (const int32_t id : {1, 2, 3}) EXPECT_EQ(values(id), before) << id;
    }

private:
    static BatchOptions batch_of(int32_t sequence) {
        BatchOptions options;
        options.producer_id = ProducerId{7};
        options.producer_epoch = ProducerEpoch{0};
        options.base_sequence = sequence;
        return options;
    }
};

TEST_F(DeposedLeaderBelowTheStart, ForgetsTheProducersOfItsUncommittedRecords) {
    diverge(1);
    start(1);
    expect_retry_is_stored({});
}

TEST_F(DeposedLeaderBelowTheStart, ForgetsThemAfterATruncationToThatStart) {
    diverge(3);
    auto raw = client(2);
    ASSERT_EQ(produce(*raw, "c"), 0);
    start(1);
    expect_retry_is_stored({"c"});
}

TEST_F(Replication, AFollowerKeepsTheProducersOfRecordsThatTheirOwnLeaderDeletes) {
    start_all();
    create_topic();
    run_for(100ms);
    auto raw = client(1);
    BatchOptions options;
    options.producer_id = ProducerId{7};
    options.producer_epoch = ProducerEpoch{0};
    options.base_sequence = 0;
    ASSERT_EQ(produce(*raw, "a", 10'000, 0, options), 0);
    ASSERT_EQ(partition(2).high_watermark(), Offset{0});
    protocol::DeleteRecordsRequest request;
    request.timeout_ms = 5000;
    request.topics.push_back({"t", {{0, -1}}});
    ASSERT_EQ(ask(*raw, 2, request).topics.at(0).partitions.at(0).error_code, 0);
    EXPECT_EQ(partition(2).log().log_start(), Offset{1});
    elect(2, {1, 2, 3});
    run_for(100ms);
    auto other = client(2);
    EXPECT_EQ(produce(*other, "a", 10'000, 0, options), 0);
    EXPECT_EQ(values(2), Values{}) << "the retry is a duplicate";
}

/// Simulation seed quorum 3600001426: it was never asked for again.
TEST_F(Replication, AFollowerBeginsAnewWhereverItsConnectionBreaks) {
    start_all();
    create_topic();
    run_for(100ms);
    for (Duration delay{}; delay < 4ms && !HasFailure(); delay += 50us) {
        auto raw = client(1);
        process(3).kill();
        elect(1, {1, 2});
        run_for(100ms);
        ASSERT_EQ(produce(*raw, "a"), 0);
        protocol::DeleteRecordsRequest request;
        request.timeout_ms = 100;
        request.topics.push_back({"t", {{0, -1}}});
        (void)ask(*raw, 2, request);
        start(3);
        run_for(delay);
        world_.network().reset_connections();
        run_for(3s);
        EXPECT_EQ(isr(), kAll) << delay;
    }
}

TEST_F(Replication, WhereConsumersReadFromFollowersTheseHearOfACommitAtOnce) {
    (void)settings_.set("replica.selector.class", "RackAwareReplicaSelector",
                        Settings::Source::file);
    start_all();
    create_topic();
    run_for(100ms);
    auto raw = client(1);
    ASSERT_EQ(produce(*raw, "a"), 0);
    run_for(20ms);
    EXPECT_EQ(partition(2).high_watermark(), Offset{1});
    EXPECT_EQ(partition(3).high_watermark(), Offset{1});
}

/// KIP-392.
TEST_F(Replication, AConsumerIsSentToTheFollowerInItsRackAndReadsThere) {
    (void)settings_.set("replica.selector.class", "RackAwareReplicaSelector",
                        Settings::Source::file);
    start_all();
    create_topic();
    run_for(100ms);
    auto leader = client(1);
    ASSERT_EQ(produce(*leader, "payload"), 0);
    run_for(20ms);
    // The preferred replica, and whether the record came.
    const auto fetch = [this](RawClient& from, const std::string& rack) {
        protocol::FetchRequest request;
        request.rack_id = rack;
        auto& topic = request.topics.emplace_back();
        topic.topic_id = kReplicatedTopic;
        topic.partitions.emplace_back().partition_max_bytes = 1 << 20;
        const auto response = ask(from, 17, request);
        const auto& answer = response.responses.at(0).partitions.at(0);
        EXPECT_EQ(answer.error_code, 0);
        const bool came =
            answer.records && as_text(answer.records->flatten().span()).contains("payload");
        return std::pair(answer.preferred_read_replica, came);
    };
    EXPECT_EQ(fetch(*leader, "rack-3"), std::pair(3, false));
    auto follower = client(3);
    EXPECT_EQ(fetch(*follower, "rack-3"), std::pair(-1, true));
    EXPECT_EQ(fetch(*leader, "rack-1"), std::pair(-1, true));
    EXPECT_EQ(fetch(*leader, "elsewhere"), std::pair(-1, true));
    process(3).kill();
    elect(1, {1, 2});
    run_for(100ms);
    EXPECT_EQ(fetch(*leader, "rack-3"), std::pair(-1, true)) << "it is not in sync";
}

/// KIP-73: what it lacks comes slowly, and neither it nor anybody else keeps producers waiting.
TEST_F(Replication, AThrottledFollowerCatchesUpAtItsRate) {
    (void)settings_.set("leader.replication.throttled.rate", "100000", Settings::Source::file);
    start_all();
    create_topic();
    metadata_.commit(
        {protocol::ConfigRecord{2, "t", "leader.replication.throttled.replicas", "*"}});
    process(3).kill();
    elect(1, {1, 2});
    run_for(100ms);
    auto raw = client(1);
    const std::string value(100'000, 'x');
    for (int i = 0; i < 30; ++i) ASSERT_EQ(produce(*raw, value), 0);
    run_for(11s);  // The second one was in sync all the time, but its bytes count.
    start(3);
    run_for(5s);
    EXPECT_LT(partition(3).log().log_end(), Offset{30})
        << "a burst of ten seconds' worth is allowed";
    EXPECT_LT(time_to_produce(*raw, "short"), 50ms);
    run_for(30s);
    EXPECT_EQ(partition(3).log().log_end(), Offset{31});
    EXPECT_EQ(isr().size(), 3U);
}

/// Apache Kafka's followers throw the answer away else, and ask for the same again, for ever.
TEST_F(Replication, AFullFetchIsAnsweredWithEveryPartitionAlsoWhenThereIsNoRoomForItsRecords) {
    start_all();
    create_topic(3);
    run_for(100ms);
    auto raw = client(1);
    for (const int32_t index : {0, 1, 2}) ASSERT_EQ(produce(*raw, "a", 10'000, index), 0);
    protocol::FetchRequest request;
    request.replica_state.replica_id = 2;
    request.session_epoch = 0;
    request.max_bytes = 1;
    auto& topic = request.topics.emplace_back();
    topic.topic_id = kReplicatedTopic;
    constexpr int32_t kUnknown = 3;
    for (const int32_t index : {0, 1, 2, kUnknown}) {
        auto& wanted = topic.partitions.emplace_back();
        wanted.partition = index;
        wanted.partition_max_bytes = 1 << 20;
    }
    std::map<int32_t, bool> has_records;
    const auto full = ask(*raw, 17, request);
    for (const auto& answers : full.responses) {
        for (const auto& one : answers.partitions) {
            const bool is_known = one.partition_index != kUnknown;
            has_records[one.partition_index] = one.records && !one.records->empty();
            EXPECT_EQ(ErrorCode{one.error_code},
                      is_known ? ErrorCode::none : ErrorCode::not_leader_or_follower);
            EXPECT_EQ(one.high_watermark, is_known ? 1 : -1);
            EXPECT_EQ(one.last_stable_offset, is_known ? 1 : -1);
            EXPECT_EQ(one.log_start_offset, is_known ? 0 : -1);
        }
    }
    EXPECT_EQ(has_records,
              (std::map<int32_t, bool>{{0, true}, {1, false}, {2, false}, {kUnknown, false}}));

    request.session_id = full.session_id;
    request.session_epoch = 1;
    request.max_bytes = 1 << 20;
    request.topics.clear();
    request.forgotten_topics_data.push_back({.topic_id = kReplicatedTopic, .partitions = {0}});
    has_records.clear();
    for (const auto& answers : ask(*raw, 17, request).responses) {
        for (const auto& one : answers.partitions) {
            has_records[one.partition_index] = one.records && !one.records->empty();
        }
    }
    EXPECT_EQ(has_records, (std::map<int32_t, bool>{{1, true}, {2, true}, {kUnknown, false}}));
}

/// Then partitions of one follower's session lie on several shards of the leader.
class ReplicationOfUnequals : public Replication {
protected:
    ReplicationOfUnequals() : Replication({1, 3, 2}) {}
};

TEST_F(ReplicationOfUnequals, GoesTheLongWayAndLosesNothing) {
    start_all();
    create_topic(8);
    run_for(100ms);
    for (const int32_t leader : {2, 3, 1}) {
        elect(leader, {1, 2, 3});
        run_for(600ms);
        auto raw = client(leader);
        for (int i = 0; i < 5; ++i) EXPECT_LT(time_to_produce(*raw, "a"), 100ms) << leader;
    }
    run_for(1s);
    EXPECT_EQ(isr().size(), 3U);
    EXPECT_EQ(values(1).size(), 15U);
    EXPECT_EQ(values(2), values(1));
    EXPECT_EQ(values(3), values(1));
}

}  // namespace
}  // namespace ottla::test
