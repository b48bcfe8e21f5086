// SPDX-License-Identifier: Apache-2.0
// Shards share their small commits on a slow device, and a replay finds them.
// covers storage/journal/early_copy storage/journal/shared_format storage/journal/shared_writer
#include <gtest/gtest.h>

#include "storage/journal/shared_format.h"
#include "storage/segment/file_names.h"
#include "tests/unit/storage/store_bench.h"

namespace ottla::storage::test {
namespace {

using namespace std::chrono_literals;

/// Each shard has a log. After a restart, the first has them all.
struct Sharing : StoreBench {
    explicit Sharing(uint32_t shards,
                     uint64_t seed = 1,
                     Duration sync = 1ms,
                     TestFaults faults = {})
        : StoreBench(seed, small_settings(), shards) {
        settings.shards = shards;
        settings.faults = faults;
        settings.flush_delay = 1s;
        settings.journal_first_file_bytes = settings.journal_file_bytes = 8UZ << 20U;
        settings.journal_limit_bytes = 32UZ << 20U;
        settings.shared_commit_file_bytes = 2UZ << 20U;
        bench.disk().faults.sync = sync;
        start();
        logs.push_back(&create("topic"));
        for (uint32_t shard = 1; shard < shards; ++shard) {
            LogStore& other =
                *others.emplace_back(std::make_unique<LogStore>(ports(shard), settings, this));
            other.use_pools_of(*store);
            const auto open = [&](Runtime&) { return other.open({directory->served()}); };
            EXPECT_TRUE(bench.run(call_on(ports().runtime, ShardIndex{shard}, open)));
            const TopicPartition name{"topic", PartitionIndex{static_cast<int32_t>(shard)}};
            logs.push_back(other.create_log({name, Uuid{{5}}, kDirectory, config}).value());
        }
    }
    ~Sharing() override { bench.process.kill(); }

    static std::string path() { return StateLocation::guard(kDirectory).path(kSharedCommitFile); }
    /// 5,000 a second. Returns the device's operations.
    uint64_t write(size_t records) {
        bench.disk().usage.operations = 0;
        for (size_t i = 0; i < records; ++i) {
            Log& log = *logs[i % logs.size()];
            EXPECT_TRUE(append(log, std::to_string(log.log_end().value())));
            run_for(200us);
        }
        return bench.disk().usage.operations;
    }
    [[nodiscard]] int64_t unacknowledged() const {
        int64_t records = 0;
        for (const Log* log : logs) records += log->log_end() - log->durable_end();
        return records;
    }
    void crash(std::optional<sim::Survival> survival = {}) {
        for (const Log* log : std::exchange(logs, {})) acknowledged.push_back(log->durable_end());
        bench.machine.power_cut(survival);
        others.clear();
        drop();
        bench.machine.switch_on();
        bench.process.start();
    }
    void expect_all_acknowledged() {
        for (size_t i = 0; i < acknowledged.size(); ++i) {
            const std::vector<std::string> found = values(*find("topic", static_cast<int32_t>(i)));
            ASSERT_GE(std::ssize(found), acknowledged[i].value());
            for (size_t offset = 0; offset < found.size(); ++offset)
                ASSERT_EQ(found[offset], std::to_string(offset));
        }
    }
    std::string start_error() {
        const Status started = bench.run(boot());
        kill();
        return started ? "" : started.error().detail;
    }

    std::vector<std::unique_ptr<LogStore>> others;
    std::vector<Log*> logs;
    std::vector<Offset> acknowledged;
};

TEST(SharedCommits, EightShardsNeedAboutTheOperationsOfOne) {
    Sharing one(1);
    Sharing eight(8);
    one.write(1500);
    eight.write(1500);
    EXPECT_LT(eight.write(2500), one.write(2500) * 5 / 4);
    EXPECT_LT(eight.unacknowledged(), 25);
}

TEST(SharedCommits, AFastDeviceHasNone) {
    Sharing sharing(4, 1, 50us);
    sharing.write(1000);
    EXPECT_FALSE(sharing.bench.disk().exists(Sharing::path()));
}

TEST(SharedCommits, SurviveAPowerCutAtAnyMomentAlsoAfterTheRingHasWrapped) {
    for (uint64_t seed = 1; seed <= 12; ++seed) {
        SCOPED_TRACE(seed);
        Sharing sharing(3, seed);
        sharing.write(seed * 409);
        sharing.crash();
        ASSERT_NO_FATAL_FAILURE(sharing.start());
        sharing.expect_all_acknowledged();
        EXPECT_FALSE(sharing.bench.disk().exists(Sharing::path()));
    }
}

TEST(SharedCommits, AJournalThatWasCopiedBeforeThemIsRefused) {
    Sharing sharing(3);
    sharing.write(1000);
    sim::SimDisk& disk = sharing.bench.disk();
    std::map<std::string, std::string> journals;
    for (const std::string& path : disk.files()) {
        if (path.contains("/journal-")) journals[path] = disk.contents(path).value_or("");
    }
    sharing.write(10);
    sharing.run_for(300ms);
    // Only this shard goes on, so no needed commit tells of the others.
    sharing.logs.resize(1);
    sharing.write(300);
    sharing.crash();
    for (const auto& [path, content] : journals) {
        if (!path.contains("/journal-0")) disk.put(path, content);
    }
    EXPECT_TRUE(sharing.start_error().contains("had reached group"));
}

TEST(SharedCommits, AfterARefusedOneTheJournalsCommitWithoutDelay) {
    Sharing sharing(3);
    sharing.write(1000);
    sharing.bench.disk().plan({.path = Sharing::path(), .error = ErrorCode::no_space});
    sharing.write(100);
    EXPECT_LT(sharing.unacknowledged(), 25);
    sharing.crash();
    ASSERT_NO_FATAL_FAILURE(sharing.start());
    sharing.expect_all_acknowledged();
}

TEST(SharedCommits, AFailedSyncTakesTheDirectoryOfflineOnEveryShard) {
    Sharing sharing(3);
    sharing.write(1000);
    sharing.bench.disk().plan({.file_kind = FileOp::Kind::sync, .path = Sharing::path()});
    for (Log* log : sharing.logs)
        EXPECT_TRUE(sharing.append(*log, std::to_string(log->log_end().value())));
    sharing.run_for(100ms);
    for (const Log* log : sharing.logs) EXPECT_TRUE(log->is_offline());
    ASSERT_FALSE(sharing.failures.empty());
    EXPECT_TRUE(sharing.failures.front().detail.contains(Sharing::path()));
    sharing.crash();
    ASSERT_NO_FATAL_FAILURE(sharing.start());
    sharing.expect_all_acknowledged();
}

/// A group with an entry that is not shared takes long to commit. Are the records after it acknowledged meanwhile?
bool overtakes_unshared_entry(TestFaults faults) {
    Sharing sharing(2, 1, 1ms, faults);
    sharing.write(1000);
    sharing.bench.disk().faults.slow_under = StateLocation::guard(kDirectory).path(kJournalPrefix);
    sharing.create("other");
    const Offset before = sharing.logs[0]->log_end();
    sharing.write(100);
    return sharing.logs[0]->durable_end() > before;
}

TEST(SharedCommits, WaitForEarlierEntriesThatOnlyTheJournalHas) {
    EXPECT_FALSE(overtakes_unshared_entry({}));
#ifdef OTTLA_PLANTED_BUGS
    EXPECT_TRUE(overtakes_unshared_entry({.bug = "share-after-gap"}));
#endif
}

TEST(SharedCommits, ACorruptOneBeforeTheNewestOrAShortFileStopsTheStart) {
    Sharing sharing(3);
    sharing.write(1000);
    sharing.crash();
    sim::SimDisk& disk = sharing.bench.disk();
    const SharedContents contents =
        parse_shared_file(Buffer::copy_of(*disk.contents(Sharing::path()))).value();
    for (const uint64_t position :
         {uint64_t{13}, contents.newest_position - kJournalBlockBytes + 50}) {
        ASSERT_TRUE(disk.flip_bit(Sharing::path(), position, 1));
        const std::string why = sharing.start_error();
        EXPECT_TRUE(why.starts_with(Sharing::path()) && why.contains("is corrupt")) << why;
        disk.flip_bit(Sharing::path(), position, 1);
    }
    for (const uint64_t size :
         {contents.newest_position, uint64_t{kJournalBlockBytes}, uint64_t{0}}) {
        const Buffer start = Buffer::copy_of(disk.contents(Sharing::path())->substr(0, size));
        ASSERT_TRUE(sharing.bench.run(sharing.ports().files.put(Sharing::path(), start)));
        EXPECT_TRUE(sharing.start_error().contains("records may be missing")) << size;
    }
    ASSERT_TRUE(sharing.bench.run(sharing.ports().files.unlink(Sharing::path())));
    EXPECT_TRUE(sharing.start_error().contains("the file is missing"));
    ASSERT_TRUE(sharing.bench.run(
        sharing.ports().files.put(Sharing::path(), Buffer::copy_of("accept-loss\n"))));
    EXPECT_EQ(sharing.start_error(), "");
}

TEST(SharedCommits, APieceAfterAGapIsIgnoredAndALostGroupIsReported) {
    const Buffer bytes = Buffer::copy_of(std::string(kPendingHeaderBytes + 10, 'x'));
    const std::vector<PendingPiece> pieces{{{7, 5, 0}, 0, bytes},
                                           {{8, 5, 10}, 0, bytes},
                                           {{7, 6, 0, 10}, 0, bytes},
                                           {{7, 6, 20, 10}, 0, bytes},
                                           {{7, 7, 0, 30}, 0, bytes}};
    EXPECT_EQ(find_shared_pieces(pieces, 7, 4)->size(), 2U);
    EXPECT_EQ(find_shared_pieces(pieces, 7, 6)->size(), 1U);
    EXPECT_EQ(find_shared_pieces(pieces, 7, 3).error().code, ErrorCode::corrupt);
}

}  // namespace
}  // namespace ottla::storage::test
