// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/electable_history.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace ottla::sim {
namespace {

using testing::HasSubstr;

class ElectableHistoryTest : public testing::Test {
protected:
    void SetUp() override {
        protocol::PartitionRecord partition;
        partition.partition_id = 0;
        partition.topic_id = id_;
        partition.replicas = {1, 2, 3};
        partition.isr = {1, 2};
        partition.leader = 1;
        partition.leader_epoch = 0;
        ASSERT_EQ(commit({protocol::TopicRecord{"t", id_}, partition}), "");
        ASSERT_EQ(durable(1, 10) + durable(2, 10) + durable(3, 4) + committed(10), "");
    }
    std::string commit(const std::vector<protocol::MetadataRecord>& records) {
        return history_.metadata_committed(records);
    }
    std::string durable(int32_t broker, int64_t end, int32_t epoch = 1) {
        return history_.records_durable({BrokerId{broker}, id_, name_, LeaderEpoch{1}}, Offset{end},
                                        LeaderEpoch{epoch});
    }
    std::string committed(int64_t end) {
        return history_.records_committed({BrokerId{1}, id_, name_, LeaderEpoch{0}}, Offset{end},
                                          LeaderEpoch{1});
    }
    [[nodiscard]] protocol::PartitionChangeRecord with_isr(std::vector<int32_t> isr) const {
        return {.partition_id = 0, .topic_id = id_, .isr = std::move(isr)};
    }

    const Uuid id_{{7}};
    const TopicPartition name_{"t", PartitionIndex{0}};
    ElectableHistory history_;
};

TEST_F(ElectableHistoryTest, ACommitWithoutAMemberOfTheIsrIsAViolation) {
    EXPECT_EQ(durable(1, 12), "");
    EXPECT_THAT(committed(12), HasSubstr("broker 2 is in the ISR"));
}

TEST_F(ElectableHistoryTest, AReplicaThatJoinsWithoutCommittedRecordsIsAViolation) {
    EXPECT_THAT(commit({with_isr({1, 2, 3})}), HasSubstr("broker 3 is in the ISR"));
}

TEST_F(ElectableHistoryTest, ALongerLogOfAnOlderEpochLacksTheRecords) {
    EXPECT_EQ(durable(3, 20, 0), "");
    EXPECT_THAT(commit({with_isr({1, 2, 3})}), HasSubstr("broker 3 is in the ISR"));
}

TEST_F(ElectableHistoryTest, EligibleLeaderReplicasCount) {
    auto change = with_isr({1});
    change.eligible_leader_replicas = std::vector{2};
    EXPECT_EQ(commit({change}) + durable(1, 12), "");
    EXPECT_THAT(committed(12), HasSubstr("broker 2 is in the ELR"));
}

TEST_F(ElectableHistoryTest, OnlyADamagedDiskMayLoseRecords) {
    EXPECT_THAT(durable(2, 5), HasSubstr("broker 2 is in the ISR"));
    history_.disk_damaged(BrokerId{2});
    EXPECT_EQ(durable(2, 5), "");
}

TEST_F(ElectableHistoryTest, AnUncleanElectionIsExemptWhereTheTopicAllowsIt) {
    auto election = with_isr({3});
    election.leader = 3;
    election.leader_recovery_state = 1;
    ElectableHistory not_allowed = history_;
    EXPECT_THAT(not_allowed.metadata_committed({{election}}), HasSubstr("broker 3 is in the ISR"));
    const protocol::ConfigRecord allow{2, "t", "unclean.leader.election.enable", "true"};
    EXPECT_EQ(commit({allow, election}), "");
    EXPECT_EQ(committed(11), "") << "the deposed leader's commits do not count either";
}

}  // namespace
}  // namespace ottla::sim
