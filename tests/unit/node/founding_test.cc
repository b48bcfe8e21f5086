// SPDX-License-Identifier: Apache-2.0
// How a cluster begins, and what happens when it begins a second time. It covers raft/founding and
// controller/bootstrap_snapshot.
#include "base/uuid.h"
#include "controller/bootstrap_snapshot.h"
#include "controller/scram_credentials.h"
#include "metadata/delta.h"
#include "protocol/describe_user_scram_credentials.h"
#include "protocol/metadata.h"
#include "raft/snapshot.h"
#include "tests/unit/node/cluster_world.h"

namespace ottla::test {
namespace {

constexpr const char* kFirstSegment = "/data/__cluster_metadata-0/00000000000000000000.log";

class Founding : public ClusterWorld {
protected:
    void SetUp() override { add_machines(); }
    void configure(std::string_view name, const std::string& value) {
        ASSERT_TRUE(settings_.set(name, value, Settings::Source::file));
    }
    void boot_all(const Ids& ids) {
        for (const int32_t id : ids) boot(id);
        world_.run_for(8s);
    }
    /// Each election raises the epoch of the quorum.
    void restart_voters(const Ids& ids, int times) {
        for (int i = 0; i < times; ++i) {
            for (const int32_t id : ids) process(id).kill();
            boot_all(ids);
        }
    }
    void found_first_cluster(int elections) {
        boot_all({1, 2, 3, kObserver});
        create("payments", {3, 1, 2});
        ASSERT_EQ(write(3, "payments", {"a"}), 0);
        restart_voters({1, 2, 3}, elections);
        for (const int32_t id : {1, 2, 3, kObserver}) process(id).kill();
        for (const int32_t id : {1, 2}) {
            constexpr std::string_view kKey = "directory.id=";
            const std::string meta = disk(id).contents("/data/meta.properties").value();
            lost_ += (lost_.empty() ? "" : ",") + meta.substr(meta.find(kKey) + kKey.size(), 22);
        }
        wipe_two();
    }
    void wipe_two() {
        for (const int32_t id : {1, 2}) {
            process(id).machine().power_cut();
            disk(id).wipe("/data");
        }
    }
    std::string metadata_files(int32_t id) {
        std::string all;
        for (const std::string& path : disk(id).files()) {
            const bool has_records = path.ends_with(".log") || path.ends_with(".checkpoint");
            if (!has_records || !path.contains("__cluster_metadata")) continue;
            all += path + disk(id).contents(path).value();
        }
        return all;
    }
    void expect_two_clusters(int first_elections, int second_elections) {
        found_first_cluster(first_elections);
        boot_all({1, 2});
        restart_voters({1, 2}, second_elections);
        const std::string before = metadata_files(3);
        boot_all({3});
        EXPECT_EQ(metadata_files(3), before);
        EXPECT_EQ(lines_with("the metadata log has failed"), 0);
        EXPECT_EQ(lines_with("cannot continue"), 0);
        EXPECT_EQ(lines_with("Keep this node's disk"), 1);
        EXPECT_GE(lines_with("Keep the disk of node 3"), 1);
        recover();
    }
    /// As the log line says.
    void recover() {
        wipe_two();
        configure("ottla.allow.new.cluster", "false");
        configure("ottla.votes.without.log", "true");
        configure("ottla.lost.directories", lost_);
        boot_all({1, 2, kObserver});
        world_.run_for(15s);  // The sessions of the old processes expire first.
        EXPECT_EQ(state("payments").isr_nodes.size(), 3U);
        const auto fetched = ask_node(3, 12, fetch_request(12, "payments", {}, {{0, 0}}));
        EXPECT_EQ(values_of(fetched.responses.at(0).partitions.at(0).records),
                  std::vector<std::string>{"a"});
    }

    std::string lost_;
};

TEST_F(Founding, TheOldDiskIsKeptWhenBothClustersHaveTheSameEpoch) { expect_two_clusters(0, 0); }
TEST_F(Founding, TheOldDiskIsKeptWhenTheNewClusterHasTheHigherEpoch) { expect_two_clusters(0, 3); }
TEST_F(Founding, TheOldDiskIsKeptWhenItHasTheHigherEpoch) { expect_two_clusters(3, 0); }

TEST_F(Founding, TheOldDiskIsKeptAfterTheFirstSegmentsAreDeleted) {
    configure("metadata.log.max.record.bytes.between.snapshots", "300");
    configure("metadata.max.retention.bytes", "0");
    expect_two_clusters(1, 3);
    EXPECT_FALSE(disk(3).exists(kFirstSegment));
}

TEST_F(Founding, TheSettingKeepsEmptyControllersWaiting) {
    found_first_cluster(0);
    configure("ottla.allow.new.cluster", "false");
    log_.lines.clear();
    boot_all({1, 2});
    EXPECT_EQ(lines_with("leads the metadata quorum"), 0);
    EXPECT_EQ(lines_with("ottla.allow.new.cluster=false"), 2);
    boot_all({3});
    recover();
}

TEST_F(Founding, WithAllVotersRequiredAMajorityWaitsForTheLastOne) {
    configure("ottla.new.cluster.requires.all.voters", "true");
    boot_all({1, 2});
    EXPECT_EQ(lines_with("leads the metadata quorum"), 0);
    boot_all({3, kObserver});
    create("payments", {3, 1, 2});
    process(1).kill();
    restart_voters({2, 3}, 1);  // Later elections need only a majority.
    world_.run_for(15s);
    create("orders", {3, 2});
    EXPECT_EQ(write(3, "orders", {"a"}), 0);
}

TEST_F(Founding, WithAllVotersRequiredTwoEmptyDisksCreateNoSecondCluster) {
    configure("ottla.new.cluster.requires.all.voters", "true");
    found_first_cluster(0);
    log_.lines.clear();
    boot_all({1, 2});
    boot_all({3});
    EXPECT_EQ(lines_with("this node leads the metadata quorum"), 0);
    recover();
}

TEST_F(Founding, TheSettingRefusesASoleControllerWithAnEmptyDirectory) {
    configure("ottla.allow.new.cluster", "false");
    const Status started = start();
    ASSERT_FALSE(started);
    EXPECT_TRUE(
        started.error().detail.contains("/data is empty and ottla.allow.new.cluster=false"));
    stop();
    EXPECT_FALSE(server_machine_.disk().exists("/data/meta.properties"));
}

std::vector<protocol::MetadataRecord> levels_and_user() {
    std::vector<protocol::MetadataRecord> records =
        controller::credentials_of({"alice", "secret"}, make_uuid(1, 2));
    const auto levels = metadata::levels_of_new_clusters();
    records.insert(records.begin(), levels.begin(), levels.end());
    return records;
}

TEST_F(Founding, LevelsAndUsersOfAKafka44FormatReachANodeThatJoins) {
    raft::SnapshotWriting first;
    for (const auto& record : levels_and_user()) first.records.push_back({record, 0});
    first.records.push_back({protocol::FeatureLevelRecord{"share.version", 2}, 0});
    for (const int32_t id : {1, 2, 3}) {
        disk(id).prepare_directory("/data/__cluster_metadata-0");
        disk(id).put("/data/meta.properties",
                     fmt::format("version=1\ncluster.id=4L6g3nShT-eMCtK--X86sw\nnode.id={}\n"
                                 "directory.id={}\n",
                                 id, to_string(make_uuid(7, static_cast<uint64_t>(id)))));
        disk(id).put("/data/__cluster_metadata-0/" + raft::snapshot_file_name(first.id),
                     raft::encode_snapshot(first).text());
    }
    boot_all({1, 2, 3, kObserver});
    protocol::DescribeUserScramCredentialsRequest request;
    request.users = {{{"alice"}}};
    EXPECT_EQ(ask_node(kObserver, 0, request).results.at(0).credential_infos.size(), 2U);
}

TEST(BootstrapSnapshot, IsReplayedOnlyWhereAnEarlierVersionNeverLoggedIt) {
    const auto records = levels_and_user();
    controller::BootstrapSnapshot logged(records);
    EXPECT_TRUE(logged.replay_before({protocol::BeginTransactionRecord{}}).empty());
    EXPECT_TRUE(logged.replay_before({protocol::RegisterControllerRecord{}}).empty());

    controller::BootstrapSnapshot never_logged(records);
    metadata::MetadataDelta delta({});
    for (const auto& record : never_logged.replay_before({protocol::RegisterControllerRecord{}})) {
        ASSERT_TRUE(delta.replay(record));
    }
    EXPECT_TRUE(never_logged.replay_before({protocol::RegisterBrokerRecord{}}).empty());
    EXPECT_EQ(never_logged.unlogged(delta.after()).size(), records.size());
    EXPECT_TRUE(logged.unlogged(delta.after()).empty());
}

}  // namespace
}  // namespace ottla::test
