// SPDX-License-Identifier: Apache-2.0
// tests/sim/search has the order of holds, reports and releases.
#include "replication/handover_holds.h"

#include <gtest/gtest.h>

namespace ottla::replication {
namespace {

using namespace std::chrono_literals;

class HandoverHoldsTest : public testing::Test {
protected:
    static constexpr int64_t kId = (int64_t{3} << 32U) + 1;

    HandoverHoldsTest() { holds.update({.last_id = kId, .partitions = {{kId, key.first, 0, 7}}}); }

    void lead(int32_t epoch, int64_t high_watermark, int32_t min_isr = 1) {
        const std::vector all{BrokerId{1}, BrokerId{2}, BrokerId{3}};
        const Leadership leadership{.leader = all[0],
                                    .epoch = LeaderEpoch{epoch},
                                    .partition_epoch = epoch,
                                    .replicas = all,
                                    .in_sync_replicas = {all[0], all[1]}};
        replicas.lead(leadership, min_isr, {Offset{10}, Offset{10}, Offset{high_watermark}},
                      Instant{});
    }
    std::vector<int32_t> successors(int64_t log_end) {
        const auto report = holds.report(key, replicas, Offset{log_end}, Instant{});
        return report ? report->successors : std::vector<int32_t>();
    }
    void fetch(int32_t follower, int64_t end) {
        replicas.follower_fetched({.follower = BrokerId{follower}, .end = Offset{end}}, Offset{99},
                                  Instant{});
    }

    const HandoverHolds::Key key{Uuid{{1}}, PartitionIndex{0}};
    ReplicaTerms options;
    ReplicaSet replicas{BrokerId{1}, options};
    HandoverHolds holds{TestFaults()};
};

TEST_F(HandoverHoldsTest, ItReportsOnlyInTheEpochOfTheHandoverAndNeedsNoFetchForWhatIsCommitted) {
    lead(5, 10);
    EXPECT_TRUE(holds.holds(key));
    EXPECT_TRUE(successors(10).empty());
    lead(7, 10);
    EXPECT_EQ(successors(10), std::vector{2});
}

TEST_F(HandoverHoldsTest, BelowMinIsrAFollowerThatIsDownMayHaveWhatIsCommitted) {
    lead(7, 10, /*min_isr=*/3);
    EXPECT_EQ(successors(10), (std::vector{2, 3}));
}

TEST_F(HandoverHoldsTest, RecordsWithAcks0AreAwaitedForABoundedTime) {
    lead(7, 0);
    EXPECT_TRUE(successors(10).empty());
    holds.appended_with_acks_0(key, Offset{20}, Instant{} + 100ms);
    holds.appended_with_acks_0(key, Offset{30}, Instant{} + HandoverHolds::kMaxWaitForAcks0);
    fetch(2, 10);
    fetch(3, 20);
    EXPECT_EQ(successors(30), std::vector{3});
}

TEST_F(HandoverHoldsTest, TheResponseOfADeposedControllerEndsNoHold) {
    holds.applied(Offset{50}, LeaderEpoch{3});
    holds.update({.last_id = int64_t{2} << 32U, .metadata_end = 40});
    EXPECT_TRUE(holds.holds(key));
    holds.update({.last_id = kId, .metadata_end = 50});
    EXPECT_FALSE(holds.holds(key));
}

}  // namespace
}  // namespace ottla::replication
