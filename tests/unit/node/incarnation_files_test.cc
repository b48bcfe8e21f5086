// SPDX-License-Identifier: Apache-2.0
// Who stays an eligible leader over a crash.
#include "storage/directory/close_directories.h"
#include "tests/unit/node/cluster_world.h"

namespace ottla::test {
namespace {

class EligibleReplica : public ClusterWorld {
protected:
    /// Node 1 is killed and becomes eligible; then the leader goes for good.
    void lose_both(Configs configs = {}, Duration topic_age = {}) {
        create("t", {kObserver, 1}, std::move(configs));
        if (topic_age > Duration{}) world_.run_for(topic_age);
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
    /// As `ottla storage close` on node 1.
    Status close_offline(const storage::CloseOptions& options = {}) {
        process(1).start();
        auto closing = storage::close_directories(process(1).ports(0), {"/data"}, {}, options);
        Status closed = sim::run(world_, process(1).runtime(0), std::move(closing));
        process(1).kill();
        return closed;
    }
    void remove_files(std::string_view prefix) {
        for (const std::string& path : disk(1).files()) {
            if (!path.starts_with(prefix)) continue;
            ASSERT_TRUE(disk(1).unlink(path));
        }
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

TEST_F(EligibleReplica, LeadsFromAnIntactDirectoryThatWasClosedOffline) {
    lose_both();
    ASSERT_TRUE(close_offline());
    EXPECT_TRUE(leads_after_a_start());
}

TEST_F(EligibleReplica, DoesNotLeadFromACorruptDirectoryThatWasClosedOffline) {
    lose_both();
    ASSERT_TRUE(disk(1).flip_bit("/data/.ottla-sums", 30, 1));
    ASSERT_TRUE(close_offline());
    EXPECT_FALSE(leads_after_a_start());
}

TEST_F(EligibleReplica, DoesNotLeadFromACopyOfItsDirectory) {
    lose_both();
    // The copy has the same bytes, but another modification time.
    disk(1).put("/data/meta.properties", disk(1).contents("/data/meta.properties").value_or(""));
    EXPECT_FALSE(leads_after_a_start());
}

TEST_F(EligibleReplica, DoesNotLeadAfterTheOperatorGaveUpItsJournal) {
    lose_both({}, 12s);
    remove_files("/data/ottla-journal/journal-");
    const Status closed = close_offline();
    ASSERT_FALSE(closed);
    ASSERT_TRUE(closed.error().detail.contains("`ottla storage close /data --accept-loss`"));
    ASSERT_TRUE(close_offline({.accepts_loss = true}));
    EXPECT_FALSE(leads_after_a_start());

    boot(kObserver);
    world_.run_for(12s);
    const auto fetched = ask_node(1, 12, fetch_request(12, "t", {}, {{0, 0}}));
    EXPECT_EQ(values_of(fetched.responses.at(0).partitions.at(0).records),
              std::vector<std::string>{"kept"});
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
