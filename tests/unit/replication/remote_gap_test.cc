// SPDX-License-Identifier: Apache-2.0
#include "replication/remote_gap.h"

#include <gtest/gtest.h>

#include <memory>
#include <utility>
#include <vector>

namespace ottla::replication {
namespace {

/// Broker 1 leads with the records in [600, 800). Brokers 2 and 3 follow.
class RemoteGap : public testing::Test {
protected:
    void lead(std::vector<BrokerId> isr) {
        ActiveBrokers active;
        for (const BrokerId id : isr) active.by_id[id] = {BrokerEpoch{1}, ""};
        const Leadership leadership{.leader = BrokerId{1},
                                    .epoch = LeaderEpoch{1},
                                    .partition_epoch = ++partition_epoch_,
                                    .replicas = {BrokerId{1}, BrokerId{2}, BrokerId{3}},
                                    .in_sync_replicas = std::move(isr),
                                    .eligible = {},
                                    .active = std::make_shared<const ActiveBrokers>(active)};
        (void)replicas_.lead(leadership, 1, {kEnd, kEnd, kEnd}, Instant());
    }
    void report(int32_t follower, int64_t start, Offset end = kEnd) {
        (void)replicas_.follower_fetched({BrokerId{follower}, BrokerEpoch{1}, end, Offset{start}},
                                         kEnd, Instant());
    }
    [[nodiscard]] GapStep step() const { return next_gap_step(replicas_, Offset{600}); }

private:
    static constexpr Offset kEnd{800};
    ReplicaTerms options_;
    ReplicaSet replicas_{BrokerId{1}, options_};
    int32_t partition_epoch_ = 0;
};

TEST_F(RemoteGap, TheStartMovesOnceNoReplicaHasMore) {
    lead({BrokerId{1}, BrokerId{2}});
    report(2, 700);
    EXPECT_EQ(step(), GapStep::wait) << "broker 3 is down";
    report(3, 600, Offset{0});
    EXPECT_EQ(step(), GapStep::move_start);
}

TEST_F(RemoteGap, TheLeaderGivesWayToAnInSyncReplicaWithMore) {
    lead({BrokerId{1}, BrokerId{2}});
    report(2, 200);
    EXPECT_EQ(step(), GapStep::give_way);
}

TEST_F(RemoteGap, AReplicaThatReturnsWithMoreIsAwaited) {
    lead({BrokerId{1}, BrokerId{2}});
    report(2, 600);
    report(3, 0);
    EXPECT_EQ(step(), GapStep::wait);
    lead({BrokerId{1}, BrokerId{2}, BrokerId{3}});
    EXPECT_EQ(step(), GapStep::give_way);
}

}  // namespace
}  // namespace ottla::replication
