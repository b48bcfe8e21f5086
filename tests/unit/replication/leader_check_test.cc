// SPDX-License-Identifier: Apache-2.0
#include "replication/leader_check.h"

#include <gtest/gtest.h>

#include "replication/repair.h"

namespace ottla::replication {
namespace {

using Verdict = LeaderCheck::Verdict;

TEST(LeaderCheck, WithTwoPeersOneResponseIsEnough) {
    LeaderCheck check;
    check.begin(LeaderEpoch{3}, Offset{10});
    EXPECT_EQ(check.verdict(), Verdict::unknown);
    check.on_records(kNoOffset, Offset{100}, 2);
    EXPECT_EQ(check.verdict(), Verdict::complete);
}

TEST(LeaderCheck, AFollowerIsRefilledAtOnceAlsoAfterItsLeadersLackedRecords) {
    metadata::Partition partition;
    partition.replicas = partition.isr = {BrokerId{1}, BrokerId{2}, BrokerId{3}};
    partition.leader = BrokerId{3};
    const Instant now{};
    Repair repair;
    repair.set_missing(Offset{0}, Verdict::incomplete);
    for (int i = 0; i < 5; ++i) repair.going_online(now + std::chrono::minutes(1));
    EXPECT_EQ(repair.next(partition, BrokerId{1}, 2, now), Repair::Step::wait);
    repair.set_missing(Offset{0}, Verdict::complete);
    EXPECT_EQ(repair.next(partition, BrokerId{1}, 2, now), Repair::Step::go_offline);
}

TEST(LeaderCheck, TheOnlyPeerIsReadToItsHighWatermark) {
    LeaderCheck check;
    check.begin(LeaderEpoch{3}, Offset{10});
    check.on_records(Offset{50}, Offset{100}, 1);
    check.on_records(kNoOffset, Offset{100}, 1);
    check.begin(LeaderEpoch{3}, Offset{10});
    EXPECT_EQ(check.verdict(), Verdict::reading);
    EXPECT_EQ(check.next(), Offset{50});
    check.on_records(Offset{100}, Offset{100}, 1);
    EXPECT_EQ(check.verdict(), Verdict::complete);
}

TEST(LeaderCheck, AVerdictHoldsForOneLeaderEpoch) {
    LeaderCheck check;
    check.begin(LeaderEpoch{3}, Offset{10});
    check.on_records(Offset{50}, Offset{100}, 1);
    check.on_unreadable();
    EXPECT_EQ(check.verdict(), Verdict::incomplete);
    check.begin(LeaderEpoch{4}, Offset{10});
    EXPECT_EQ(check.verdict(), Verdict::unknown);
    EXPECT_EQ(check.next(), Offset{10});
}

TEST(LeaderCheck, ACheckThatFailedIsRepeatedFromALaterOffset) {
    LeaderCheck check;
    check.begin(LeaderEpoch{3}, Offset{10});
    check.on_unreadable();
    check.begin(LeaderEpoch{3}, Offset{10});
    EXPECT_EQ(check.verdict(), Verdict::incomplete);
    check.begin(LeaderEpoch{3}, Offset{20});
    EXPECT_EQ(check.verdict(), Verdict::unknown);
    EXPECT_EQ(check.next(), Offset{20});
}

TEST(LeaderCheck, ItContinuesAtTheLeadersLogStart) {
    LeaderCheck check;
    check.begin(LeaderEpoch{3}, Offset{10});
    check.on_out_of_range(Offset{40});
    EXPECT_EQ(check.verdict(), Verdict::unknown);
    EXPECT_EQ(check.next(), Offset{40});
}

}  // namespace
}  // namespace ottla::replication
