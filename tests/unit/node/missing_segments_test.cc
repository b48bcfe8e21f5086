// SPDX-License-Identifier: Apache-2.0
// An operator removes files of stopped nodes. It covers features/followers/leader_checks.
#include <set>

#include "tests/unit/node/cluster_world.h"

namespace ottla::test {
namespace {

class MissingSegments : public ClusterWorld {
protected:
    static constexpr uint64_t kRecordBytes = 200'000;
    static constexpr int64_t kRecords = 12;

    /// Segments at 0, 4 and 8.
    void fill(Ids replicas = {1, 2, 3}, Configs configs = {}) {
        replicas_ = std::move(replicas);
        configs.push_back({"segment.bytes", "1048576"});
        configs.push_back({"retention.ms", "-1"});
        create("t", replicas_, std::move(configs));
        const std::string value(kRecordBytes, 'x');
        for (int i = 0; i < kRecords / 2; ++i) ASSERT_EQ(write(1, "t", {value, value}), 0);
        for (const int32_t id : replicas_) {
            shut_down(id);
            boot(id);
            world_.run_for(2s);
        }
        for (const int64_t base : {0, 4, 8})
            intact_[base] = disk(1).contents(stem(base) + "log").value();
    }
    static std::string stem(int64_t base) { return fmt::format("/data/t-0/{:020}.", base); }
    void remove(int32_t id, const std::string& prefix) {
        for (const std::string& path : disk(id).files()) {
            if (path.starts_with(prefix)) ASSERT_TRUE(disk(id).unlink(path));
        }
    }
    /// The last one to stop is the last leader.
    void stop_all(bool is_clean, const Ids& order = {3, 2, 1}) {
        for (const int32_t id : order) is_clean ? shut_down(id) : process(id).kill();
    }
    void boot_all() {
        for (const int32_t id : {1, 2, 3}) boot(id);
    }
    auto fetch(int32_t id, int64_t offset) {
        const auto response = ask_node(id, 12, fetch_request(12, "t", {}, {{0, offset}}));
        return response.responses.at(0).partitions.at(0);
    }
    /// The offsets that a new consumer gets from this node.
    std::set<int64_t> consume(int32_t id) {
        std::set<int64_t> offsets;
        for (int64_t at = fetch(id, kRecords).log_start_offset; at < kRecords;) {
            const auto data = fetch(id, at);
            if (data.error_code != 0 || !data.records || data.records->empty()) return {};
            const Buffer bytes = data.records->flatten();
            for (BatchCursor cursor(bytes.span()); cursor.next() == BatchStep::batch;) {
                const BatchView& batch = cursor.batch();
                for (int32_t i = 0; i < batch.record_count(); ++i)
                    offsets.insert(batch.base_offset().value() + i);
                at = batch.offset_end().value();
            }
        }
        return offsets;
    }
    void expect_repaired(Duration within = 15s) {
        world_.run_for(within);
        EXPECT_EQ(state("t").isr_nodes.size(), replicas_.size());
        for (const int32_t id : replicas_) {
            EXPECT_EQ(fetch(id, 0).log_start_offset, 0) << id;
            EXPECT_EQ(consume(id).size(), size_t{kRecords}) << id;
        }
        EXPECT_EQ(write(state("t").leader_id, "t", {"more"}), 0);
    }

    Ids replicas_;
    std::map<int64_t, std::string> intact_;
};

/// What is removed: a segment by its base, or all files.
class RemovedFiles : public MissingSegments, public testing::WithParamInterface<int64_t> {
protected:
    void remove_files(int32_t id) { remove(id, GetParam() < 0 ? "/data/t-0/" : stem(GetParam())); }
};

TEST_P(RemovedFiles, TheReplicaJoinsTheIsrOnlyWhenItIsRepaired) {
    fill();
    shut_down(1);
    remove_files(1);
    boot(1);
    const Duration end = world_.now() + 15s;
    while (state("t").isr_nodes.size() < 3 && world_.now() < end) world_.run_for(1ms);
    EXPECT_EQ(consume(1).size(), size_t{kRecords});
    EXPECT_GE(lines_with("segment files are missing"), 1);
    expect_repaired(1s);
}

TEST_P(RemovedFiles, TheLastLeaderGivesWayAfterAllWereStopped) {
    fill({1, 2, 3}, {{"min.insync.replicas", "1"}});
    stop_all(true, {1, 2, 3});
    const int32_t last_leader = state("t").leader_id;
    remove_files(last_leader > 0 ? last_leader : 2);
    boot_all();
    expect_repaired();
}

TEST_P(RemovedFiles, TheLeaderGivesWayAfterAllWereKilled) {
    fill();
    const int32_t leader = state("t").leader_id;
    stop_all(false);
    remove_files(leader);
    boot_all();
    expect_repaired();
}

TEST_P(RemovedFiles, OneIntactReplicaRepairsTwo) {
    fill();
    stop_all(false);
    remove_files(1);
    remove_files(2);
    boot_all();
    expect_repaired();
}

TEST_P(RemovedFiles, OfTwoReplicasOneRepairsTheOther) {
    fill({1, 2});
    shut_down(2);
    remove_files(2);
    boot(2);
    expect_repaired();
}

TEST_P(RemovedFiles, TheSoleCopyWarnsAndServesTheRest) {
    fill({1}, {{"min.insync.replicas", "1"}});
    shut_down(1);
    remove_files(1);
    boot(1);
    world_.run_for(5s);
    const int64_t base = GetParam();
    EXPECT_EQ(lines_with("segment files are missing"), 1);
    EXPECT_EQ(fetch(1, kRecords).log_start_offset, base < 0 ? kRecords : (base == 0 ? 4 : 0));
    std::set<int64_t> rest;
    for (int64_t offset = 0; offset < kRecords && base >= 0; ++offset) {
        if (offset / 4 * 4 != base) rest.insert(offset);
    }
    EXPECT_EQ(consume(1), rest);
    EXPECT_EQ(write(1, "t", {"more"}), 0);
    EXPECT_EQ(fetch(1, kRecords).high_watermark, kRecords + 1);
}

INSTANTIATE_TEST_SUITE_P(OldestMiddleNewestAll, RemovedFiles, testing::Values(0, 4, 8, -1));

TEST_F(MissingSegments, TheLastLeaderWithoutItsFolderMakesNobodyTruncate) {
    fill({1, 2, 3}, {{"min.insync.replicas", "1"}});
    stop_all(true, {1, 2, 3});
    for (const int32_t id : {2, 3}) {
        remove(id, "/data/t-0/");
        ASSERT_TRUE(disk(id).remove_directory("/data/t-0"));
    }
    boot_all();
    expect_repaired();
}

TEST_F(MissingSegments, AReplicaRestartedBeforeItsRepairStillKnows) {
    fill({1, 2});
    shut_down(2);
    shut_down(1);
    remove(1, stem(0));
    boot(1);
    world_.run_for(5s);
    EXPECT_NE(fetch(1, 0).error_code, 0);
    shut_down(1);
    boot(1);
    boot(2);
    expect_repaired(150s);
}

TEST_F(MissingSegments, IfAllLackThemNobodyDropsTheRestUntilTheLossIsAccepted) {
    fill();
    stop_all(true);
    for (const int32_t id : {1, 2, 3}) remove(id, stem(0));
    boot_all();
    world_.run_for(30s);
    for (const int32_t id : {1, 2, 3}) {
        EXPECT_EQ(fetch(id, 4).log_start_offset, 0);
        EXPECT_NE(fetch(id, 0).error_code, 0);
        EXPECT_TRUE(disk(id).contents(stem(4) + "log") == intact_[4]) << id;
    }
    EXPECT_EQ(state("t").isr_nodes.size(), 3U);
    EXPECT_EQ(write(state("t").leader_id, "t", {"more"}), 0);
    EXPECT_GE(lines_with("create the file /data/t-0/accept-loss"), 1);

    disk(1).put("/data/t-0/accept-loss", "");
    shut_down(1);
    boot(1);
    world_.run_for(300s);
    EXPECT_EQ(state("t").isr_nodes.size(), 3U);
    for (const int32_t id : {1, 2, 3}) {
        EXPECT_EQ(fetch(id, 4).log_start_offset, 4) << id;
        EXPECT_TRUE(consume(id).contains(4)) << id;
    }
}

TEST_F(MissingSegments, AnAcceptedGapIsCopiedByTheOthers) {
    fill();
    stop_all(true);
    for (const int32_t id : {1, 2, 3}) remove(id, stem(8));
    disk(2).put("/data/t-0/accept-loss", "");
    boot_all();
    world_.run_for(300s);
    EXPECT_EQ(state("t").isr_nodes.size(), 3U);
    for (const int32_t id : {1, 2, 3}) EXPECT_EQ(consume(id).size(), 8U) << id;
    EXPECT_EQ(write(state("t").leader_id, "t", {"more"}), 0);
}

}  // namespace
}  // namespace ottla::test
