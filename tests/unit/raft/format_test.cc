// SPDX-License-Identifier: Apache-2.0
// What is formatted, what is completed, what is refused. Crashes in the middle of it are part of
// tests/unit/controller/controller_driver_test.cc.
#include "raft/format.h"

#include <gtest/gtest.h>

#include "tests/unit/controller/quorum_bench.h"

namespace ottla::raft {
namespace {

using controller::test::kDirectories;
using controller::test::QuorumBench;

std::string refusal(QuorumBench& bench) {
    const Status booted = bench.bench.run(bench.boot());
    EXPECT_FALSE(booted);
    return booted ? "" : booted.error().detail;
}

bool says(const std::string& text, std::string_view part) {
    return text.find(part) != std::string::npos;
}

TEST(Format, EveryDirectoryGetsAnIdOfItsOwnAndOneCluster) {
    QuorumBench bench(1);
    bench.start();
    ASSERT_EQ(bench.directories.size(), 2U);
    EXPECT_EQ(bench.directories[0]->meta()->cluster_id, bench.directories[1]->meta()->cluster_id);
    EXPECT_NE(bench.directories[0]->meta()->directory_id, bench.directories[1]->meta()->directory_id);
    EXPECT_EQ(bench.driver->raft().voters().voters.at(0).key.directory, bench.identity.directory_id);
    EXPECT_TRUE(bench.bench.run(bench.ports().files.status("/data/a/bootstrap.checkpoint")));
}

TEST(Format, TakesTheConfiguredClusterId) {
    QuorumBench bench(2);
    bench.format.cluster_id = "MkU3OEVBNTcwNTJENDM2Qg";
    bench.start();
    EXPECT_EQ(bench.identity.cluster_id, "MkU3OEVBNTcwNTJENDM2Qg");
    bench.kill();
    bench.format.cluster_id = "other";
    EXPECT_TRUE(says(refusal(bench), "belongs to cluster MkU3OEVBNTcwNTJENDM2Qg"));
}

/// What `format` makes of empty directories, without the start of a quorum behind it.
Result<NodeIdentity> format_only(QuorumBench& bench) {
    TRY_STATUS(bench.bench.run(bench.open_directories()));
    std::vector<storage::LogDirectory*> all;
    for (const auto& one : bench.directories) all.push_back(one.get());
    return bench.bench.run(format_if_empty(bench.ports(), all, bench.format));
}

TEST(Format, SeveralFoundersNeedOneClusterId) {
    QuorumBench bench(3);
    bench.format.beginning = Beginning::with_others;
    const auto refused = format_only(bench);
    ASSERT_FALSE(refused);
    EXPECT_TRUE(says(refused.error().detail, "the same cluster.id (CLUSTER_ID)"));
    EXPECT_FALSE(bench.directories[0]->meta());
}

/// As `kafka-storage format` does for a static quorum: the voters stay in the configuration.
TEST(Format, OnlyWhoFoundsAloneWritesVoters) {
    for (const Beginning beginning : {Beginning::alone, Beginning::with_others, Beginning::joins}) {
        QuorumBench bench(3);
        bench.format.beginning = beginning;
        bench.format.cluster_id = "MkU3OEVBNTcwNTJENDM2Qg";
        const auto identity = format_only(bench);
        ASSERT_TRUE(identity) << identity.error().detail;
        EXPECT_EQ(identity->cluster_id, "MkU3OEVBNTcwNTJENDM2Qg");
        EXPECT_FALSE(identity->bootstrap.empty());
        const auto files = bench.bench.run(bench.ports().files.list(identity->metadata_log));
        ASSERT_TRUE(files);
        EXPECT_EQ(files->size(), beginning == Beginning::alone ? 1U : 0U);
    }
}

/// Found by the simulation (quorum-transactions, seed 3010): a node that was killed while it waited for the others
/// never started again.
TEST(Format, AFounderThatIsKilledBeforeItMetTheOthersStartsAgain) {
    for (const Beginning beginning : {Beginning::with_others, Beginning::joins}) {
        QuorumBench bench(3);
        bench.format.beginning = beginning;
        bench.format.cluster_id = "MkU3OEVBNTcwNTJENDM2Qg";
        ASSERT_TRUE(format_only(bench));
        ASSERT_TRUE(bench.bench.run(bench.ports().files.make_directory("/data/a/.ottla")));
        bench.kill();
        const auto again = format_only(bench);
        ASSERT_TRUE(again) << again.error().detail;
        EXPECT_FALSE(again->formatted_now);
        EXPECT_FALSE(again->bootstrap.empty());
    }
}

TEST(Format, ASnapshotThatAKillLeftUnsyncedSurvivesALaterPowerCut) {
    for (uint64_t seed = 1; seed <= 16; ++seed) {
        QuorumBench bench(seed);
        ASSERT_TRUE(format_only(bench));
        const std::string folder = "/data/a/__cluster_metadata-0";
        const std::string snapshot = folder + "/00000000000000000000-0000000000.checkpoint";
        FileSystem& files = bench.ports().files;
        ASSERT_TRUE(bench.bench.run(files.rename(snapshot, snapshot + ".tmp")));
        ASSERT_TRUE(bench.bench.run(files.sync_directory(folder)));
        ASSERT_TRUE(bench.bench.run(files.rename(snapshot + ".tmp", snapshot)));
        bench.kill();
        ASSERT_TRUE(format_only(bench));
        bench.power_cut();
        EXPECT_TRUE(bench.bench.run(bench.ports().files.status(snapshot))) << seed;
    }
}

TEST(Format, AnotherNodesDirectoryIsRefused) {
    QuorumBench bench(4);
    bench.start();
    bench.kill();
    bench.format.node = BrokerId{2};
    EXPECT_TRUE(says(refusal(bench), "belongs to node 1 (meta.properties), but node.id is 2"));
}

TEST(Format, AnAddedDirectoryJoins) {
    QuorumBench bench(5);
    bench.directory_paths = {"/data/a"};
    bench.start();
    bench.kill();
    bench.directory_paths = {"/data/a", "/data/new"};
    bench.start();
    EXPECT_EQ(bench.directories[1]->meta()->cluster_id, bench.identity.cluster_id);
    EXPECT_EQ(bench.image().broker(BrokerId{1})->log_dirs.size(), 2U);
    EXPECT_EQ(bench.added, std::vector<std::string>{"/data/new"});
}

/// Its topics would begin empty, and nobody would know why.
TEST(Format, AnEmptyDirectoryInThePlaceOfALostOneIsRefusedAndNotTouched) {
    QuorumBench bench(9);
    bench.start();
    const Uuid lost = bench.directories[1]->meta()->directory_id;
    bench.kill();
    bench.directory_paths = {"/data/a", "/data/mistyped"};
    const std::string why = refusal(bench);
    EXPECT_TRUE(says(why, "/data/mistyped is empty")) << why;
    EXPECT_TRUE(says(why, to_string(lost))) << why;
    EXPECT_FALSE(bench.directories[1]->meta());
    bench.kill();
    bench.directory_paths = kDirectories;
    bench.start();
    // Gone for good: one start without it, then a new one may come.
    for (const auto& paths : {std::vector<std::string>{"/data/a"}, {"/data/a", "/data/mistyped"}}) {
        bench.kill();
        bench.directory_paths = paths;
        bench.start();
    }
    EXPECT_EQ(bench.added, std::vector<std::string>{"/data/mistyped"});
}

/// `kafka-storage format --no-initial-controllers`: a node that is to join others.
TEST(Format, ADirectoryFormattedToJoinOthersFoundsNoCluster) {
    QuorumBench bench(11);
    ASSERT_TRUE(bench.bench.run(bench.open_directories()));
    storage::MetaProperties meta;
    meta.cluster_id = "MkU3OEVBNTcwNTJENDM2Qg";
    meta.node_id = BrokerId{1};
    meta.directory_id = make_uuid(1, 2);
    ASSERT_TRUE(bench.bench.run(bench.directories[0]->format(meta)));
    bench.kill();
    bench.format.beginning = Beginning::joins;
    const auto identity = format_only(bench);
    ASSERT_TRUE(identity) << identity.error().detail;
    EXPECT_EQ(identity->cluster_id, meta.cluster_id);
    EXPECT_TRUE(bench.bench.run(bench.ports().files.list(identity->metadata_log))->empty());
}

/// Before Kafka 4.4, `kafka-storage format` creates no metadata folder for a static quorum.
TEST(Format, ABootstrapCheckpointWithoutAMetadataFolderIsKept) {
    for (const Beginning beginning : {Beginning::alone, Beginning::with_others, Beginning::joins}) {
        QuorumBench bench(14);
        bench.format.beginning = Beginning::with_others;
        bench.format.has_static_voters = true;
        bench.format.cluster_id = "MkU3OEVBNTcwNTJENDM2Qg";
        bench.format.features.push_back({protocol::UserScramCredentialRecord{.name = "admin"}, 0});
        const auto formatted = format_only(bench);
        ASSERT_TRUE(formatted);
        bench.kill();
        ASSERT_TRUE(bench.bench.disk().remove_directory(formatted->metadata_log));
        bench.format.features.pop_back();
        bench.format.beginning = beginning;
        const auto started = format_only(bench);
        ASSERT_TRUE(started) << started.error().detail;
        EXPECT_FALSE(started->formatted_now);
        EXPECT_TRUE(started->bootstrap == formatted->bootstrap);
        EXPECT_TRUE(bench.bench.disk().list(started->metadata_log)->empty()) << "it stays static";
    }
}

TEST(Format, AMetadataDirectoryThatIsEmptyAmongOthersIsRefused) {
    QuorumBench bench(6);
    bench.start();
    bench.kill();
    bench.directory_paths = {"/data/empty", "/data/b"};
    bench.format.metadata_dir = "/data/empty";
    EXPECT_TRUE(says(refusal(bench), "/data/empty should contain the metadata log"));
}

TEST(Format, ALostMetadataLogIsRefusedWhileThereAreTopics) {
    QuorumBench bench(7);
    bench.start();
    FileSystem& files = bench.ports().files;
    ASSERT_TRUE(bench.bench.run(files.make_directory("/data/b/topic-0")));
    ASSERT_TRUE(bench.bench.run(
        files.rename("/data/a/__cluster_metadata-0", "/data/elsewhere")));
    bench.kill();
    EXPECT_TRUE(says(refusal(bench), "/data/b contains topics"));
}

/// What it acknowledged would be of no topic once the first directory is back.
TEST(Format, ADirectoryThatWasTheSecondFoundsNoMetadataLogOfItsOwn) {
    QuorumBench bench(13);
    bench.start();
    bench.kill();
    bench.directory_paths = {"/data/b", "/data/a"};
    bench.format.metadata_dir = "/data/b";
    EXPECT_TRUE(says(refusal(bench), "but in /data/a: list that directory first"));
    bench.kill();
    FileSystem& files = bench.ports().files;
    ASSERT_TRUE(bench.bench.run(files.put("/data/b/.kafka_cleanshutdown", Buffer::copy_of("{}"))));
    bench.directory_paths = {"/data/b"};
    EXPECT_TRUE(says(refusal(bench), "/data/b belongs to a node whose metadata log is in another"));
    bench.kill();
    bench.directory_paths = kDirectories;
    bench.format.metadata_dir = "/data/a";
    bench.start();
}

TEST(Format, LogsWithoutMetaPropertiesAreRefused) {
    QuorumBench bench(8);
    FileSystem& files = bench.ports().files;
    ASSERT_TRUE(bench.bench.run(files.make_directory("/data/b")));
    ASSERT_TRUE(bench.bench.run(files.make_directory("/data/b/topic-0")));
    EXPECT_TRUE(says(refusal(bench), "/data/b contains logs but no meta.properties"));
}

TEST(Format, ADeletedMetaPropertiesIsNamedAsThat) {
    QuorumBench bench(12);
    bench.start();
    bench.kill();
    FileSystem& files = bench.ports().files;
    ASSERT_TRUE(bench.bench.run(files.unlink("/data/a/meta.properties")));
    EXPECT_TRUE(says(refusal(bench), "/data/a contains logs but no meta.properties"));
}

}  // namespace
}  // namespace ottla::raft
