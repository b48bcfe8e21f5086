// SPDX-License-Identifier: Apache-2.0
// Damaged replicas in a whole cluster. It covers replication/repair and metadata/directory_ids.
#include "protocol/delete_records.h"
#include "protocol/elect_leaders.h"
#include "tests/unit/node/cluster_world.h"

namespace ottla::test {
namespace {

class DamagedReplica : public ClusterWorld {
protected:
    static constexpr uint64_t kRecordBytes = 200'000;

    /// Segments at 0, 4 and 8 with two batches of two records each, in files only.
    void fill(const Ids& replicas = {1, 2, 3}) {
        create("t", replicas, {{"segment.bytes", "1048576"}, {"retention.ms", "-1"}});
        const std::string value(kRecordBytes, 'x');
        for (int i = 0; i < 6; ++i) ASSERT_EQ(write(1, "t", {value, value}), 0);
        for (const int32_t id : replicas) {
            shut_down(id);
            boot(id);
            world_.run_for(2s);
        }
        ASSERT_EQ(state("t").leader_id, 1);
        for (const int64_t base : {0, 4}) sound_[base] = disk(1).contents(segment(base)).value();
    }
    static std::string segment(int64_t base) { return fmt::format("/data/t-0/{:020}.log", base); }
    void flip(int32_t id, int64_t offset) {
        const auto position = static_cast<uint64_t>(offset % 4) * kRecordBytes + 1000;
        ASSERT_TRUE(disk(id).flip_bit(segment(offset / 4 * 4), position, 3));
    }
    ErrorCode read(int32_t id, int64_t offset) {
        const auto answer = ask_node(id, 12, fetch_request(12, "t", {}, {{0, offset}}));
        return ErrorCode{answer.responses.at(0).partitions.at(0).error_code};
    }
    void delete_before(int64_t offset) {
        protocol::DeleteRecordsRequest request;
        request.timeout_ms = 5000;
        request.topics.push_back({"t", {{0, offset}}});
        ASSERT_EQ(ask_node(1, 2, request).topics.at(0).partitions.at(0).error_code, 0);
    }
    /// All three, and node 1 cannot list the folder; without a catalogue it has to.
    void restart_without_opening() {
        for (const int32_t id : {1, 2, 3}) process(id).kill();
        for (const std::string& path : disk(1).files()) {
            if (path.contains("ottla-journal/catalogue")) ASSERT_TRUE(disk(1).unlink(path));
        }
        disk(1).plan(
            {.of_file = false, .name_kind = FileSystemOp::Kind::list, .path = "/data/t-0"});
        for (const int32_t id : {1, 2, 3}) boot(id);
        world_.run_for(15s);
        ASSERT_EQ(lines_with("t-0 cannot be opened"), 1);
    }
    void expect_repaired(Duration within = 40s) {
        world_.run_for(within);
        EXPECT_EQ(state("t").isr_nodes.size(), 3U);
        for (const int32_t id : {1, 2, 3}) {
            for (const auto& [base, bytes] : sound_) {
                EXPECT_TRUE(disk(id).contents(segment(base)) == bytes) << id << " " << base;
            }
        }
        protocol::ElectLeadersRequest preferred;
        preferred.topic_partitions = std::nullopt;
        ask_node(kObserver, 2, preferred);
        EXPECT_EQ(state("t").leader_id, 1);
    }

    std::map<int64_t, std::string> sound_;
};

TEST_F(DamagedReplica, ALeaderGivesWayAndIsCopiedAgain) {
    fill();
    flip(1, 6);
    EXPECT_EQ(read(1, 6), ErrorCode::kafka_storage_error);
    // Simulation seed quorum 3710000865: it may not know its producers' last batches.
    EXPECT_EQ(write(1, "t", {"more"}), wire_code(ErrorCode::not_leader_or_follower));
    world_.run_for(200ms);
    EXPECT_EQ(state("t").leader_id, 2);
    EXPECT_EQ(read(2, 6), ErrorCode::none);
    expect_repaired();
}

TEST_F(DamagedReplica, AFollowerIsCopiedAgainUnderAWriter) {
    fill();
    flip(3, 0);
    EXPECT_NE(read(3, 0), ErrorCode::none);
    for (const Duration end = world_.now() + 1s; world_.now() < end;) {
        ASSERT_EQ(write(1, "t", {"more"}), 0);
    }
    EXPECT_EQ(lines_with("is online again"), 1);
    expect_repaired();
}

TEST_F(DamagedReplica, TheScrubberFindsWhatNobodyReads) {
    ASSERT_TRUE(settings_.set("ottla.scrub.interval.ms", "20000", Settings::Source::file));
    fill();
    flip(2, 5);
    expect_repaired(60s);
}

TEST_F(DamagedReplica, ASegmentThatIsGoneComesBack) {
    fill();
    ASSERT_TRUE(disk(1).unlink(segment(4)));
    EXPECT_NE(read(1, 4), ErrorCode::none);
    expect_repaired();
}

TEST_F(DamagedReplica, TheNextLeaderIsDamagedElsewhere) {
    fill();
    flip(1, 2);
    flip(2, 6);
    EXPECT_NE(read(1, 2), ErrorCode::none);
    expect_repaired(160s);
}

TEST_F(DamagedReplica, APowerCutInTheMiddleOfTheRepair) {
    fill();
    flip(1, 2);
    EXPECT_NE(read(1, 2), ErrorCode::none);
    const Duration end = world_.now() + 1s;
    while (lines_with("repair: replicating") == 0 && world_.now() < end) world_.step();
    world_.run_for(5ms);
    ASSERT_EQ(lines_with("is online again"), 0);
    process(1).machine().power_cut();
    process(1).machine().switch_on();
    boot(1);
    expect_repaired();
}

TEST_F(DamagedReplica, ALogThatStartsInsideABatch) {
    fill();
    delete_before(1);
    flip(1, 2);
    EXPECT_NE(read(1, 2), ErrorCode::none);
    expect_repaired();
}

TEST_F(DamagedReplica, WithOnePeerItOnlyGivesUpItsLeadership) {
    fill({1, 2});
    flip(1, 2);
    flip(2, 6);
    EXPECT_NE(read(1, 2), ErrorCode::none);
    world_.run_for(150s);
    EXPECT_EQ(state("t").leader_id, 2);
    EXPECT_EQ(write(2, "t", {"more"}), 0);
    EXPECT_EQ(read(1, 6), ErrorCode::none) << "the only sound copy";
}

/// Simulation seed quorum 3850010616: it led for a minute, and refused a retry as out of sequence.
TEST_F(DamagedReplica, ElectedAgainItGivesWayAgainAtOnce) {
    fill({1, 2});
    flip(1, 2);
    EXPECT_NE(read(1, 2), ErrorCode::none);
    world_.run_for(5s);
    ASSERT_EQ(state("t").leader_id, 2);
    const int32_t epoch = state("t").leader_epoch;
    shut_down(2);
    boot(2);
    world_.run_for(5s);
    EXPECT_GT(state("t").leader_epoch, epoch);
    EXPECT_EQ(state("t").leader_id, 2);
}

TEST_F(DamagedReplica, AllOfThemAtOnceLeaveALeader) {
    fill();
    for (const int32_t id : {1, 2, 3}) flip(id, 2);
    for (const int32_t id : {1, 2, 3}) EXPECT_NE(read(id, 2), ErrorCode::none);
    world_.run_for(10s);
    const int32_t leader = state("t").leader_id;
    ASSERT_GT(leader, 0);
    EXPECT_EQ(read(leader, 4), ErrorCode::none);
    EXPECT_EQ(write(leader, "t", {"more"}), 0);
}

TEST_F(DamagedReplica, ALogThatCannotBeOpenedDoesNotLead) {
    fill();
    restart_without_opening();
    const int32_t leader = state("t").leader_id;
    ASSERT_GT(leader, 1);
    EXPECT_EQ(write(leader, "t", {"more"}), 0);
    EXPECT_EQ(state("t").offline_replicas, Ids{1});
    shut_down(1);
    boot(1);
    expect_repaired();
}

/// Simulation seed quorum 3600001646: it stayed closed until the next start.
TEST_F(DamagedReplica, ALogThatLacksSpaceForItsIndexesIsOpenedWhenThereIsSome) {
    fill();
    process(1).kill();
    for (const std::string& path : disk(1).files()) {
        if (path.contains("ottla-journal/catalogue") || path.ends_with("index")) {
            ASSERT_TRUE(disk(1).unlink(path));
        }
    }
    disk(1).plan({.of_file = false,
                  .name_kind = FileSystemOp::Kind::open,
                  .path = "/data/t-0/00000000000000000000.index.tmp",
                  .error = ErrorCode::no_space});
    boot(1);
    expect_repaired();
    EXPECT_EQ(lines_with("t-0 cannot be opened until disk space is freed"), 1);
}

TEST_F(DamagedReplica, ALogThatCannotBeOpenedIsCopiedAgainOnceItsFolderIsDeleted) {
    fill();
    restart_without_opening();
    shut_down(1);
    for (const std::string& path : disk(1).files()) {
        if (path.starts_with("/data/t-0/")) ASSERT_TRUE(disk(1).unlink(path));
    }
    ASSERT_TRUE(disk(1).remove_directory("/data/t-0"));
    boot(1);
    expect_repaired();
}

using ManyReplicas = ClusterWorld;

/// A second beginning would take away records that it has reported since the first.
TEST_F(ManyReplicas, BehindTheirLeadersStartBeginAnewOnceEach) {
    constexpr int32_t kPartitions = 200;
    protocol::CreateTopicsRequest topic;
    topic.topics.push_back({"t", -1, -1});
    protocol::DeleteRecordsRequest deletion;
    deletion.timeout_ms = 5000;
    deletion.topics.push_back({"t"});
    for (int32_t index = 0; index < kPartitions; ++index) {
        topic.topics.front().assignments.push_back({index, {1, 2, kObserver}});
        deletion.topics.front().partitions.push_back({index, -1});
    }
    ASSERT_EQ(ask_node(1, 7, topic).topics.at(0).error_code, 0);
    world_.run_for(2s);
    shut_down(kObserver);
    for (int32_t index = 0; index < kPartitions; ++index) {
        ask_node(1, 9, produce_request(9, "t", {}, index, batch_of({"a"})));
    }
    ask_node(1, 2, deletion);
    disk(kObserver).faults.sync = 5ms;
    boot(kObserver);
    world_.run_for(10s);
    EXPECT_EQ(lines_with("to restart at offset"), kPartitions);
    EXPECT_EQ(state("t").isr_nodes.size(), 3U);
}

}  // namespace
}  // namespace ottla::test
