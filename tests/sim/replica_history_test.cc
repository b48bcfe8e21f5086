// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/replica_history.h"

#include <gtest/gtest.h>

namespace ottla::sim {
namespace {

class ReplicaHistoryTest : public testing::Test {
protected:
    bool may_lead(int32_t node, int32_t epoch, int64_t log_end) {
        return history_.led(replica(node, epoch), Offset{log_end}).empty();
    }
    bool may_commit(int32_t node, int32_t epoch, int64_t end, int32_t last_epoch) {
        return history_.committed(replica(node, epoch), Offset{end}, LeaderEpoch{last_epoch})
            .empty();
    }

private:
    WitnessedReplica replica(int32_t node, int32_t epoch) {
        return {BrokerId{node}, topic_id_, name_, LeaderEpoch{epoch}};
    }
    Uuid topic_id_;
    TopicPartition name_{"orders", PartitionIndex{0}};
    ReplicaHistory history_;
};

TEST_F(ReplicaHistoryTest, AnEpochIsLedOnce) {
    EXPECT_TRUE(may_lead(1, 0, 0));
    EXPECT_FALSE(may_lead(2, 0, 0));
    EXPECT_FALSE(may_lead(1, 0, 0));
}

TEST_F(ReplicaHistoryTest, ALeaderHasWhatEarlierEpochsCommitted) {
    EXPECT_TRUE(may_commit(1, 3, 10, 3));
    EXPECT_TRUE(may_lead(2, 2, 4)) << "a broker whose metadata is behind";
    EXPECT_TRUE(may_lead(2, 4, 10));
    EXPECT_FALSE(may_lead(3, 5, 9));
}

TEST_F(ReplicaHistoryTest, ReplicasAgreeAboutTheEpochsOfCommittedRecords) {
    EXPECT_TRUE(may_commit(1, 3, 10, 2));
    EXPECT_TRUE(may_commit(2, 4, 10, 2));
    EXPECT_FALSE(may_commit(3, 4, 10, 1));
    EXPECT_FALSE(may_commit(3, 4, 12, 1));
    EXPECT_FALSE(may_commit(3, 4, 8, 3));
}

}  // namespace
}  // namespace ottla::sim
