// SPDX-License-Identifier: Apache-2.0
// Who stays an eligible leader over a crash.
#include "tests/unit/node/cluster_world.h"

namespace ottla::test {
namespace {

class EligibleReplica : public ClusterWorld {
protected:
    /// Node 1 is killed and becomes eligible; then the leader goes for good.
    void lose_both(Configs configs = {}) {
        create("t", {kObserver, 1}, std::move(configs));
        ASSERT_EQ(write(kObserver, "t", {"kept"}), 0);
        for (const int32_t id : {1, kObserver}) {
            process(id).kill();
            world_.run_for(2s);
        }
        ASSERT_EQ(state("t", 2).eligible_leader_replicas, (Ids{1, kObserver}));
    }
    /// A machine that is off refuses no connection, so its broker is not fenced at once (ADR 97).
    void cut_power(Duration off = {}) {
        process(1).machine().power_cut();
        if (off > Duration{}) world_.run_for(off);
        process(1).machine().switch_on();
        set_boot_id(1, "second");
    }
    bool leads_after_a_start() {
        boot(1);
        world_.run_for(12s);
        return state("t", 1).leader_id == 1;
    }
    const Configs relaxed_{{"flush.messages", "9223372036854775807"}};
};

TEST_F(EligibleReplica, LeadsAfterAPowerCut) {
    lose_both();
    cut_power();
    EXPECT_TRUE(leads_after_a_start());
}

TEST_F(EligibleReplica, LeadsAfterCrashesAnywhereInItsStart) {
    lose_both();
    const int64_t before = lines_with("broker 1 is live");
    for (uint64_t events = 1; lines_with("broker 1 is live") == before; events += 5) {
        boot(1);
        world_.run_events(events);
        cut_power(100ms);
    }
    // It must not lead merely as the last known leader.
    EXPECT_EQ(state("t", 2).leader_id, 1);
}

TEST_F(EligibleReplica, WithUnsyncedRecordsLeadsAfterAKill) {
    lose_both(relaxed_);
    EXPECT_TRUE(leads_after_a_start());
}

TEST_F(EligibleReplica, WithUnsyncedRecordsDoesNotLeadAfterAPowerCut) {
    lose_both(relaxed_);
    cut_power();
    EXPECT_FALSE(leads_after_a_start());
}

TEST_F(EligibleReplica, DoesNotLeadFromTheDiskOfAnEarlierRun) {
    const std::string earlier = disk(1).contents("/data/.ottla-incarnation").value();
    process(1).kill();
    boot(1);
    world_.run_for(5s);
    lose_both();
    disk(1).put("/data/.ottla-incarnation", earlier);
    EXPECT_FALSE(leads_after_a_start());
}

TEST_F(EligibleReplica, DoesNotLeadFromADamagedDirectory) {
    lose_both();
    ASSERT_TRUE(disk(1).flip_bit("/data/.ottla-sums", 30, 1));
    EXPECT_FALSE(leads_after_a_start());
}

using SingleNode = BrokerWorld;

TEST_F(SingleNode, IsNotCalledGoneWhenItRestarts) {
    ASSERT_TRUE(start());
    create_topic(*client(), "t", 1);
    stop();
    ASSERT_TRUE(start());
    EXPECT_EQ(std::ranges::count(log_.lines, "broker 1 has restarted"), 1);
    for (const std::string& line : log_.lines) EXPECT_FALSE(line.contains("was fenced")) << line;
}

}  // namespace
}  // namespace ottla::test
