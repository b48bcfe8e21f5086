// SPDX-License-Identifier: Apache-2.0
// Stories of one partition and its replicas.
#include "tests/unit/replication/replicas_bench.h"
#include "tests/unit/storage/restart_bench.h"

namespace ottla::replication::test {
namespace {

using namespace std::chrono_literals;
using Values = std::vector<std::string>;

Task<> keep_status(Task<Status> task, std::optional<Status>& into) {
    Status status = co_await std::move(task);
    into.emplace(std::move(status));
}

TEST_F(ReplicasTest, WhatEveryInSyncReplicaHasOnItsDiskIsCommitted) {
    lead(1, {1, 2, 3});
    append("a");
    at(1).sync();
    fetch(2);
    EXPECT_FALSE(partition(2).may_fetch()) << "its next fetch would say that it is durable";
    at(2).sync();
    EXPECT_TRUE(partition(2).may_fetch());
    catch_up(2);
    EXPECT_EQ(partition(1).high_watermark(), Offset{0}) << "the third one lacks it";
    catch_up(3);
    EXPECT_EQ(partition(1).high_watermark(), Offset{1});
    fetch(2);
    EXPECT_EQ(partition(2).high_watermark(), Offset{1});
    EXPECT_EQ(values(2), Values{"a"});
}

TEST_F(ReplicasTest, BelowTheHighWatermarkAFollowerAsksForMoreWhileItSyncs) {
    lead(1, {1, 2});
    for (const char* value : {"a", "b"}) append(value);
    catch_up(2);
    fetch(3, 1);
    ASSERT_EQ(partition(3).position().from, Offset{1});
    EXPECT_TRUE(partition(3).may_fetch());
    fetch(3);
    EXPECT_FALSE(partition(3).may_fetch()) << "from here it would join the ISR";
    EXPECT_FALSE(partition(1).isr_proposal());
    at(3).sync();
    EXPECT_TRUE(partition(3).may_fetch());
}

TEST_F(ReplicasTest, ALogStartThatIsToldOnceCountsWhenTheRecordsBeforeItAreDurable) {
    lead(1, {1, 2});
    for (const char* value : {"a", "b", "c"}) append(value);
    catch_up(2);
    fetch(3);
    partition(3).learn_ends(leadership_.epoch, Offset{3}, Offset{2});
    EXPECT_EQ(at(3).log->log_start(), Offset{0});
    at(3).bench.bench.world.run_for(1s);
    EXPECT_EQ(at(3).log->log_start(), Offset{2});
}

TEST_F(ReplicasTest, ALateFetchMakesTheOneThatWaitsReportAgain) {
    lead(1, {1, 2});
    append("a");
    catch_up(2);
    FetchWaiter waiter(at(1).bench.ports().runtime);
    FetchWatch parked;
    parked.waiter = &waiter;
    ASSERT_TRUE(partition(1).watch(parked, {.isolation = FetchIsolation::log_end,
                                            .readable_end = Offset{1},
                                            .log_start = Offset{0},
                                            .current_leader_epoch = leadership_.epoch,
                                            .high_watermark = Offset{1}}));
    fetch(2);
    EXPECT_FALSE(waiter.is_due());
    FetchAsk late;
    late.from = late.replica_log_start = Offset{0};
    late.replica = BrokerId{2};
    late.replica_epoch = BrokerEpoch{1};
    (void)at(1).bench.bench.run(partition(1).fetch(late));
    EXPECT_TRUE(waiter.is_due()) << "else it lags for ever, as far as the leader knows";
}

TEST_F(ReplicasTest, AFollowerThatCatchesUpJoinsTheIsr) {
    lead(1, {1, 2});
    for (const char* value : {"a", "b", "c"}) append(value);
    catch_up(2);
    EXPECT_EQ(partition(1).high_watermark(), Offset{3});
    EXPECT_FALSE(partition(1).isr_proposal());
    catch_up(3);
    ASSERT_TRUE(partition(1).isr_proposal());
    EXPECT_EQ(partition(1).isr_proposal()->members.size(), 3U);
    set_isr({1, 2, 3});
    EXPECT_FALSE(partition(1).isr_proposal());
}

/// It lost its place, and looks at the leader's records before it begins its log anew there.
TEST_F(ReplicasTest, AFollowerThatDoesNotTellWhereItsLogStartsIsNotTakenToHaveWhatIsBefore) {
    lead(1, {1, 2});
    append("a");
    catch_up(2);
    FetchAsk ask;
    ask.from = Offset{1};
    ask.current_leader_epoch = leadership_.epoch;
    ask.replica = BrokerId{3};
    ask.replica_epoch = BrokerEpoch{1};
    const FetchAnswer answer = at(1).bench.bench.run(partition(1).fetch(ask));
    EXPECT_EQ(answer.error, ErrorCode::none);
    EXPECT_EQ(answer.high_watermark, Offset{1});
    EXPECT_FALSE(partition(1).isr_proposal()) << "the third one has nothing yet";
}

TEST_F(ReplicasTest, AProducerWaitsUntilTheSilentReplicaHasLeftTheIsr) {
    lead(1, {1, 2, 3});
    catch_up(2);
    catch_up(3);
    const Offset end = append("a");
    std::optional<Status> acknowledged;
    Runtime& runtime = at(1).bench.ports().runtime;
    auto waiting = partition(1).wait_committed(end, leadership_.epoch, runtime.now() + 1h);
    runtime.spawn(keep_status(std::move(waiting), acknowledged));
    catch_up(2);
    at(1).bench.run_for(31s);
    catch_up(2);
    EXPECT_FALSE(acknowledged);
    partition(1).review_replicas();
    ASSERT_TRUE(partition(1).isr_proposal());
    EXPECT_EQ(partition(1).isr_proposal()->members.size(), 2U);
    set_isr({1, 2});
    at(1).bench.run_for(1ms);
    ASSERT_TRUE(acknowledged);
    EXPECT_TRUE(*acknowledged);
}

TEST_F(ReplicasTest, WithTooFewInSyncNothingIsTakenOrCommitted) {
    set_min_in_sync(2);
    lead(1, {1, 2, 3});
    append("a");
    catch_up(2);
    set_isr({1});
    AppendAsk ask;
    ask.records = storage::test::make_batch(at(1).bench.codecs, "b");
    const auto refused = partition(1).append_as_leader(ask, WallTime{1000}, at(1).bench.codecs);
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().error.code, ErrorCode::not_enough_replicas);
    ask.acks = 1;
    EXPECT_TRUE(partition(1).append_as_leader(ask, WallTime{1000}, at(1).bench.codecs));
    at(1).sync();
    EXPECT_EQ(partition(1).high_watermark(), Offset{0}) << "strict min ISR (KIP-966)";
}

TEST_F(ReplicasTest, ANewLeadersFollowerGivesUpWhatNobodyCommitted) {
    lead(1, {1, 2, 3});
    append("a");
    catch_up(2);
    catch_up(3);
    append("lost");
    append("lost, too");
    at(1).sync();
    lead(2, {2, 3});
    append("b");
    catch_up(3);
    catch_up(1);
    EXPECT_EQ(values(1), (Values{"a", "b"}));
    EXPECT_EQ(values(3), (Values{"a", "b"}));
}

/// KIP-279: a step back for each epoch that the other one does not know.
TEST_F(ReplicasTest, SeveralEpochsOfDivergenceAreTakenBackStepByStep) {
    lead(1, {1, 2, 3});
    append("common");
    catch_up(2);
    catch_up(3);
    append("of 1");
    at(1).sync();
    lead(2, {2});  // The others are away.
    append("of 2");
    append("of 2 again");
    at(2).sync();
    lead(1, {1});
    append("of 1, later");
    at(1).sync();
    lead(2, {2});
    append("of 2, at last");
    EXPECT_EQ(fetch(1).diverging, (storage::EpochEnd{LeaderEpoch{1}, Offset{3}}));
    EXPECT_EQ(at(1).log->log_end(), Offset{2});
    EXPECT_EQ(fetch(1).diverging, (storage::EpochEnd{LeaderEpoch{0}, Offset{1}}));
    catch_up(1);
    catch_up(3);
    const Values kept{"common", "of 2", "of 2 again", "of 2, at last"};
    EXPECT_EQ(values(1), kept);
    EXPECT_EQ(values(3), kept);
}

/// The second epoch began after the last checkpoint, so only the removed segment had it.
TEST_F(ReplicasTest, ALeaderThatHasLostAnEpochWithItsSegmentMakesNoFollowerTruncate) {
    for (const char* const value : {"a", "b"}) {
        lead(1, {1, 2, 3});
        append(value);
        catch_up(2);
        catch_up(3);
        if (at(1).log->log_end() == Offset{1}) storage::test::forget(at(1).bench);
    }
    at(1).close();
    at(1).bench.kill();
    ASSERT_TRUE(at(1).bench.bench.disk().unlink(storage::test::kDirectory +
                                                "/t-0/00000000000000000000.log"));
    for (int starts = 0; starts < 2; ++starts) {
        at(1).open();
        lead(1, {1, 2, 3});
        EXPECT_EQ(fetch(2).error, ErrorCode::kafka_storage_error);
        ASSERT_EQ(values(2), (Values{"a", "b"}));
        storage::test::checkpoint(at(1).bench);
        at(1).close();
        at(1).bench.kill();
    }
    at(1).open();
    ASSERT_TRUE(at(1).bench.bench.run(at(1).log->truncate_to(Offset{0})));
    lead(2, {2, 3});
    catch_up(1);
    EXPECT_EQ(values(1), (Values{"a", "b"}));
}

TEST_F(ReplicasTest, AFollowerBelowTheLeadersStartBeginsAnewWithTheBatchThatHoldsIt) {
    set_active(BrokerId{3}, false);
    lead(1, {1, 2});
    append("a");
    catch_up(3);
    Replica& leader = at(1);
    AppendAsk ask;
    ask.records = storage::test::make_batch(leader.bench.codecs, "four", {}, WallTime{1000}, 4);
    ASSERT_TRUE(partition(1).append_as_leader(ask, WallTime{1000}, leader.bench.codecs));
    append("z");
    catch_up(2);
    ASSERT_EQ(partition(1).high_watermark(), Offset{6});
    const Instant soon = leader.bench.ports().runtime.now() + 1s;
    set_active(BrokerId{2}, false);
    lead(1, {1});  // As a member of the ISR it would be waited for.
    const auto deleted = leader.bench.bench.run(partition(1).delete_records(Offset{3}, soon));
    ASSERT_TRUE(deleted) << deleted.error().detail;
    EXPECT_EQ(fetch(3).error, ErrorCode::offset_out_of_range);
    FetchAsk from_start;
    from_start.from = Offset{3};
    from_start.max_bytes = 1 << 20;
    const FetchAnswer found = leader.bench.bench.run(partition(1).fetch(from_start));
    auto beginning = partition(3).begin_anew(leadership_.epoch, Offset{3}, found.records.flatten());
    const Status begun = at(3).bench.bench.run(std::move(beginning));
    ASSERT_TRUE(begun) << begun.error().detail;
    EXPECT_EQ(at(3).log->log_start(), Offset{1}) << "a batch is kept whole";
    at(3).sync();
    catch_up(3);
    fetch(3);
    EXPECT_EQ(at(3).log->log_start(), Offset{3});
    EXPECT_EQ(at(3).log->log_end(), Offset{6});
}

TEST_F(ReplicasTest, APowerCutTakesOnlyWhatAFollowerHasNotReported) {
    lead(1, {1, 2});
    append("a");
    catch_up(2);
    append("b");
    fetch(2);
    at(2).power_cut();
    EXPECT_LE(partition(1).high_watermark(), at(2).log->durable_end());
    partition(2).apply(leadership_, at(2).config);
    catch_up(2);
    EXPECT_EQ(values(2), (Values{"a", "b"}));
    EXPECT_EQ(partition(1).high_watermark(), Offset{2});
}

TEST_F(ReplicasTest, AnAcknowledgementIsOfTheEpochThatWroteTheRecords) {
    lead(1, {1, 2, 3});
    const LeaderEpoch written = leadership_.epoch;
    const Offset end = append("lost");
    lead(2, {2, 3});
    append("another");
    catch_up(3);
    catch_up(1);
    lead(1, {1, 2, 3});
    catch_up(2);
    catch_up(3);
    ASSERT_GE(partition(1).high_watermark(), end) << "another record is committed there";
    Runtime& runtime = at(1).bench.ports().runtime;
    auto waiting = partition(1).wait_committed(end, written, runtime.now() + 1s);
    const Status told = at(1).bench.bench.run(std::move(waiting));
    ASSERT_FALSE(told);
    EXPECT_EQ(told.error().code, ErrorCode::not_leader_or_follower);
}

TEST_F(ReplicasTest, ANewLeaderSaysThatItDoesNotKnowTheEndYet) {
    lead(1, {1, 2, 3});
    append("a");
    catch_up(2);
    catch_up(3);
    ASSERT_EQ(partition(1).high_watermark(), Offset{1});
    ASSERT_EQ(partition(2).high_watermark(), Offset{0}) << "it has not heard of it";
    lead(2, {2, 3});
    ListOffsetsAsk latest;
    latest.timestamp = -1;
    auto listed = at(2).bench.bench.run(partition(2).list_offsets(latest));
    ASSERT_FALSE(listed);
    EXPECT_EQ(listed.error().code, ErrorCode::offset_not_available);
    latest.replica = BrokerId{3};
    EXPECT_TRUE(at(2).bench.bench.run(partition(2).list_offsets(latest))) << "followers see it all";
    latest.replica = kNoBroker;
    catch_up(3);
    listed = at(2).bench.bench.run(partition(2).list_offsets(latest));
    ASSERT_TRUE(listed);
    EXPECT_EQ(listed->offset, Offset{1});
}

TEST_F(ReplicasTest, AFollowerReportsItsLogEndOnlyToTheDebuggingReplicaId) {
    lead(1, {1, 2, 3});
    append("a");
    catch_up(2);
    ListOffsetsAsk latest;
    latest.timestamp = -1;
    latest.replica = BrokerId{-2};
    auto listed = at(2).bench.bench.run(partition(2).list_offsets(latest));
    ASSERT_TRUE(listed);
    EXPECT_EQ(listed->offset, Offset{1});
    latest.replica = kNoBroker;
    listed = at(2).bench.bench.run(partition(2).list_offsets(latest));
    ASSERT_FALSE(listed);
    EXPECT_EQ(listed.error().code, ErrorCode::not_leader_or_follower);
}

TEST_F(ReplicasTest, ABatchOfALeaderThatTheMetadataHasNotShownIsLeftAlone) {
    lead(1, {1, 2});
    const Buffer batch = storage::test::make_batch(at(1).bench.codecs, "a");
    std::vector<std::byte> bytes(batch.span().begin(), batch.span().end());
    assign_offsets(bytes, Offset{0}, LeaderEpoch{leadership_.epoch.value() + 1});
    EXPECT_TRUE(partition(2).append_as_follower(leadership_.epoch, Buffer::copy_of(bytes)));
    EXPECT_EQ(at(2).log->log_end(), Offset{0}) << "KAFKA-18723";
    bytes.back() ^= std::byte{1};
    const Status damaged =
        partition(2).append_as_follower(leadership_.epoch, Buffer::copy_of(bytes));
    EXPECT_FALSE(damaged);
}

TEST_F(ReplicasTest, ConsumersReadFromAFollowerUpToWhatItKnowsToBeCommitted) {
    lead(1, {1, 2, 3});
    append("a");
    catch_up(2);
    catch_up(3);
    append("b");
    at(1).sync();
    fetch(2);
    at(2).sync();
    FetchAsk ask;
    ask.max_bytes = 1 << 20;
    EXPECT_EQ(at(2).bench.bench.run(partition(2).fetch(ask)).error,
              ErrorCode::not_leader_or_follower);
    ask.from_any = true;
    const FetchAnswer answer = at(2).bench.bench.run(partition(2).fetch(ask));
    EXPECT_EQ(answer.error, ErrorCode::none);
    EXPECT_EQ(answer.high_watermark, Offset{1});
    BatchCursor cursor(answer.records.pieces().at(0).span());
    EXPECT_EQ(cursor.next(), BatchStep::batch);
    EXPECT_EQ(cursor.next(), BatchStep::end);
}

}  // namespace
}  // namespace ottla::replication::test
