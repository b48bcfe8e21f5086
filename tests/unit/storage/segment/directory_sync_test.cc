// SPDX-License-Identifier: Apache-2.0
#include "storage/segment/directory_sync.h"

#include <gtest/gtest.h>

#include "tests/unit/storage/restart_bench.h"

namespace ottla::storage::test {
namespace {

class DirectorySyncTest : public testing::Test, public DirectorySync::Listener {
public:
    DirectorySyncTest() {
        bench.disk().prepare_directory("/data");
        bench.disk().put("/data/file", "bytes");
    }
    void on_sync_failure(const Error& why) override { failures.push_back(why); }

    sim::Bench bench{1};
    DirectorySync syncs{bench.files(), std::make_shared<SyncState>(), {}, this};
    std::vector<Error> failures;
};

TEST_F(DirectorySyncTest, AFailureIsFinalOnEveryShardEvenIfTheDiskWasOnlyFull) {
    DirectorySync other_shard(bench.files(), syncs.state());
    ASSERT_TRUE(syncs.prove_intact());
    bench.disk().plan({.of_file = false,
                       .name_kind = FileSystemOp::Kind::sync_directory,
                       .path = "/data",
                       .error = ErrorCode::no_space});
    const Status failed = bench.run(other_shard.sync_folder("/data"));
    ASSERT_FALSE(failed);
    EXPECT_EQ(failed.error().code, ErrorCode::io_error);

    EXPECT_FALSE(syncs.prove_intact());
    ASSERT_EQ(failures.size(), 1U);
    EXPECT_EQ(failures[0].detail, failed.error().detail);
    EXPECT_FALSE(bench.run(syncs.sync_file("/data/file")));
    EXPECT_FALSE(bench.run(syncs.sync_file("/data/file", SyncBy::syncfs)));
    EXPECT_FALSE(bench.run(syncs.sync_file("/data/absent")));
    EXPECT_FALSE(bench.run(syncs.sync_folder("/data")));
    EXPECT_FALSE(bench.run(syncs.sync_tree("/data")));
    EXPECT_FALSE(bench.run(syncs.replace_file("/data/file", Buffer::copy_of("new"))));
    EXPECT_EQ(bench.disk().contents("/data/file"), "bytes");
}

TEST_F(DirectorySyncTest, ARefusedWriteAndAMissingNameAreNotFinal) {
    bench.disk().plan({.path = "/data/file", .error = ErrorCode::no_space});
    const Status refused = bench.run(syncs.replace_file("/data/file", Buffer::copy_of("new")));
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, ErrorCode::no_space);
    EXPECT_TRUE(bench.run(syncs.sync_file("/data/absent")));
    EXPECT_FALSE(bench.run(syncs.sync_folder("/data/absent")));

    EXPECT_TRUE(bench.run(syncs.replace_file("/data/file", Buffer::copy_of("new"))));
    EXPECT_TRUE(syncs.prove_intact());
    EXPECT_TRUE(failures.empty());
}

/// The sync of the folder has no caller that takes the directory offline.
TEST(DirectorySyncOfAStore, KeepsTheJournalsAfterAFailureThatItsCallerIgnores) {
    const Values values(12, std::string(3000, 'a'));
    StoreBench bench;
    bench.start();
    Log& log = bench.create("t");
    append_durably(bench, log, values);
    bench.bench.disk().plan(
        {.of_file = false, .name_kind = FileSystemOp::Kind::sync_directory, .path = kDirectory});
    DirectorySync control_shard(bench.ports().files, bench.directory->served().sync_state);
    EXPECT_FALSE(bench.bench.run(control_shard.sync_folder(kDirectory)));

    EXPECT_FALSE(bench.bench.run(bench.store->checkpoint()));
    EXPECT_TRUE(log.is_offline());
    EXPECT_FALSE(bench.bench.run(bench.stop()));
    bench.power_cut();
    bench.start();
    EXPECT_GT(bench.directory->restart().groups, 0U);
    EXPECT_TRUE(bench.values(*bench.find("t")) == values);
}

}  // namespace
}  // namespace ottla::storage::test
