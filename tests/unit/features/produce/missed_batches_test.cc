// SPDX-License-Identifier: Apache-2.0
#include "features/produce/missed_batches.h"

#include <gtest/gtest.h>

#include "tests/unit/broker/replica_cluster.h"

namespace ottla::test {
namespace {

using broker::MissedBatches;
using broker::SequencedBatch;

constexpr Instant kStart{};
constexpr size_t kMebibyte = 1 << 20;

SequencedBatch sequenced(int32_t first, int32_t next, int64_t producer = 1) {
    return {
        {ProducerId{producer}, ProducerEpoch{0}, PartitionIndex{0}, kReplicatedTopic}, first, next};
}

TEST(MissedBatches, HoldBackOnlyWhatFollowsWithoutAGap) {
    MissedBatches missed(kMebibyte);
    ASSERT_TRUE(missed.note(sequenced(10, 20), kStart));
    ASSERT_TRUE(missed.note(sequenced(20, 30), kStart));
    EXPECT_FALSE(missed.holds_back(sequenced(0, 10), kStart));
    EXPECT_FALSE(missed.holds_back(sequenced(10, 20), kStart));
    EXPECT_FALSE(missed.holds_back(sequenced(40, 50), kStart));
    for (const int32_t first : {30, 20, 40})
        EXPECT_TRUE(missed.holds_back(sequenced(first, first + 10), kStart)) << first;
    EXPECT_FALSE(missed.holds_back(sequenced(20, 30, 2), kStart));
    SequencedBatch next_epoch = sequenced(20, 30);
    next_epoch.key.epoch = ProducerEpoch{1};
    EXPECT_FALSE(missed.holds_back(next_epoch, kStart));
}

TEST(MissedBatches, FollowASequenceThatWraps) {
    MissedBatches missed(kMebibyte);
    ASSERT_TRUE(missed.note(sequenced(INT32_MAX, 0), kStart));
    EXPECT_TRUE(missed.holds_back(sequenced(0, 5), kStart));
    EXPECT_TRUE(missed.holds_back(sequenced(5, 6), kStart));
    EXPECT_FALSE(missed.holds_back(sequenced(INT32_MAX - 1, INT32_MAX), kStart));
}

TEST(MissedBatches, ExpireAlsoWhileTheyHoldABatchBack) {
    MissedBatches missed(kMebibyte);
    ASSERT_TRUE(missed.note(sequenced(0, 1), kStart));
    EXPECT_TRUE(missed.holds_back(sequenced(1, 2), kStart + (MissedBatches::kLifetime - 1ms)));
    EXPECT_FALSE(missed.holds_back(sequenced(1, 2), kStart + MissedBatches::kLifetime));
    EXPECT_TRUE(missed.empty());
}

TEST(MissedBatches, DropTheOldestAtTheLimit) {
    MissedBatches missed(kMebibyte);
    const auto limit = static_cast<int64_t>(missed.capacity());
    for (int64_t id = 0; id < limit; ++id) ASSERT_TRUE(missed.note(sequenced(0, 1, id), kStart));
    EXPECT_TRUE(missed.note(sequenced(0, 1, 0), kStart));
    EXPECT_FALSE(missed.note(sequenced(0, 1, limit), kStart));
    EXPECT_TRUE(missed.holds_back(sequenced(1, 2, 0), kStart));
    EXPECT_FALSE(missed.holds_back(sequenced(1, 2, 1), kStart));
    EXPECT_TRUE(missed.holds_back(sequenced(1, 2, limit), kStart));
}

TEST(MissedBatches, HaveACapacityThatFollowsTheMemory) {
    EXPECT_LT(MissedBatches(kMebibyte).capacity(), 1000U);
    EXPECT_GT(MissedBatches(32 * kMebibyte).capacity(), 20'000U);
    EXPECT_EQ(MissedBatches(SIZE_MAX).capacity(), MissedBatches::kMaxCapacity);
}

class BatchBehindAMissedOne : public ReplicaCluster {
protected:
    using Values = std::vector<std::string>;

    BatchBehindAMissedOne() : ReplicaCluster({3, 3}) {
        (void)settings_.set("transaction.partition.verification.enable", "false",
                            Settings::Source::file);
        start_all();
    }

    ErrorCode send(int32_t to, int32_t sequence) {
        Codecs codecs;
        BatchBuilder builder(codecs, {.transactional = is_transactional_,
                                      .producer_id = ProducerId{5},
                                      .producer_epoch = ProducerEpoch{0},
                                      .base_sequence = sequence});
        builder.append(WallTime{1000}, std::nullopt, as_bytes(std::to_string(sequence)));
        protocol::ProduceRequest request;
        request.acks = -1;
        request.timeout_ms = 10'000;
        if (is_transactional_) request.transactional_id = "tx";
        auto& data = request.topic_data.emplace_back();
        if (version_ >= 13) data.topic_id = kReplicatedTopic;
        if (version_ < 13) data.name = "t";
        data.partition_data.push_back({0, *builder.finish()});
        run_for(200ms);
        const auto response = ask(*client(to), version_, std::move(request));
        return ErrorCode{response.responses.at(0).partition_responses.at(0).error_code};
    }
    void expect_retry_in_order(int32_t leader) {
        EXPECT_EQ(send(leader, 1), ErrorCode::not_leader_or_follower);
        EXPECT_EQ(send(leader, 2), ErrorCode::not_leader_or_follower);
        for (const int32_t sequence : {0, 1, 2}) EXPECT_EQ(send(leader, sequence), ErrorCode::none);
        EXPECT_EQ(values(leader), (Values{"0", "1", "2"}));
    }
    void assign_to(int32_t id) {
        protocol::PartitionChangeRecord change;
        change.partition_id = 0;
        change.topic_id = kReplicatedTopic;
        change.leader = id;
        change.replicas = change.isr = std::vector{id};
        change.directories.emplace(1);
        metadata_.commit({change});
    }

    int16_t version_ = 9;
    bool is_transactional_ = false;
};

TEST_F(BatchBehindAMissedOne, WaitsIfTheTopicNameWasUnknown) {
    ASSERT_EQ(send(1, 0), ErrorCode::unknown_topic_or_partition);
    create_topic();
    expect_retry_in_order(1);
}

TEST_F(BatchBehindAMissedOne, WaitsIfTheTopicIdWasUnknown) {
    version_ = 13;
    ASSERT_EQ(send(1, 0), ErrorCode::unknown_topic_id);
    create_topic();
    expect_retry_in_order(1);
}

TEST_F(BatchBehindAMissedOne, WaitsIfTheBrokerHadNoReplica) {
    create_topic();
    assign_to(1);
    ASSERT_EQ(send(2, 0), ErrorCode::not_leader_or_follower);
    assign_to(2);
    expect_retry_in_order(2);
}

TEST_F(BatchBehindAMissedOne, WaitsInATransactionIfTheBrokerWasAFollower) {
    is_transactional_ = true;
    create_topic();
    ASSERT_EQ(send(2, 0), ErrorCode::not_leader_or_follower);
    elect(2, {1, 2});
    expect_retry_in_order(2);
}

TEST_F(BatchBehindAMissedOne, IsStoredIfAnotherLeaderHasStoredTheMissedOne) {
    ASSERT_EQ(send(2, 0), ErrorCode::unknown_topic_or_partition);
    create_topic();
    ASSERT_EQ(send(1, 0), ErrorCode::none);
    elect(2, {1, 2});
    EXPECT_EQ(send(2, 1), ErrorCode::none);
    EXPECT_EQ(values(2), (Values{"0", "1"}));
}

}  // namespace
}  // namespace ottla::test
