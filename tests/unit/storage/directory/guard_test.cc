// SPDX-License-Identifier: Apache-2.0
// The guard, stale hidden files and torn copies.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "storage/directory/close_directories.h"
#include "storage/disk/offset_checkpoint.h"
#include "storage/segment/atomic_file.h"
#include "tests/unit/storage/store_bench.h"

namespace ottla::storage::test {
namespace {

class CopiedDirectory : public StoreBench {
public:
    using Files = std::map<std::string, std::string>;
    using StoreBench::StoreBench;

    static std::string segment() { return kDirectory + "/t-0/00000000000000000000.log"; }
    static std::string in_guard(std::string_view name) {
        return StateLocation::guard(kDirectory).path(name);
    }

    void write(int count, size_t bytes = 10) {
        Log& log = find("t") != nullptr ? *find("t") : create("t");
        for (int i = 0; i < count; ++i) {
            written.push_back(std::to_string(written.size()) + std::string(bytes, 'v'));
            ASSERT_TRUE(append(log, written.back()));
            wait_until_durable(log);
        }
    }
    /// Enough for the journal to overwrite what it had before.
    void write_elsewhere_and_checkpoint() {
        Log& log = find("other") != nullptr ? *find("other") : create("other");
        for (int i = 0; i < 120; ++i) {
            ASSERT_TRUE(append(log, std::string(20'000, 'x')));
            wait_until_durable(log);
            if (i % 10 == 8) ASSERT_TRUE(bench.run(store->checkpoint()));
        }
    }
    Files visible_files() {
        Files files;
        for (const std::string& path : bench.disk().files()) {
            if (!path.starts_with(kDirectory + "/."))
                files[path] = bench.disk().contents(path).value_or("");
        }
        return files;
    }
    void remove_visible_files() {
        for (const DirectoryEntry& entry : bench.run(ports().files.list(kDirectory)).value()) {
            const std::string path = join_path(kDirectory, entry.name);
            if (entry.name.starts_with('.')) continue;
            ASSERT_TRUE(bench.run(entry.is_directory ? remove_log_directory(ports().files, path)
                                                     : remove_file(ports().files, path)));
        }
    }
    void restore(const Files& files) {
        for (const auto& [path, content] : files) {
            bench.disk().prepare_directory(parent_path(path));
            bench.disk().put(path, content);
        }
    }
    /// Leaves the files of a killed node where a release before 0.6.0 had them.
    void hide_guard() {
        const StateLocation guard = StateLocation::guard(kDirectory);
        for (const auto& [path, content] : visible_files()) {
            if (!path.starts_with(guard.folder)) continue;
            const std::string name = path.substr(guard.folder.size() + 1);
            bench.disk().put(StateLocation::hidden(kDirectory).path(name), content);
        }
        DirectorySync syncs(ports().files);
        ASSERT_TRUE(bench.run(lower_guard(syncs, kDirectory)));
        bench.disk().prepare_directory(join_path(kDirectory, kHiddenGuardFolder));
    }
    size_t count_files(std::string_view part) {
        return static_cast<size_t>(std::ranges::count_if(
            bench.disk().files(), [part](const std::string& path) { return path.contains(part); }));
    }
    void expect_start_error(std::string_view cause) {
        const Status booted = bench.run(boot());
        ASSERT_FALSE(booted);
        EXPECT_TRUE(booted.error().detail.contains(cause)) << booted.error().detail;
        EXPECT_TRUE(booted.error().detail.contains("storage close /data/logs --accept-loss"));
        kill();
    }
    Task<Status> accept_loss() {
        return close_directories(ports(), {kDirectory}, settings, {.accepts_loss = true});
    }
    void accept_loss_and_start() {
        const Status closed = bench.run(accept_loss());
        ASSERT_TRUE(closed) << closed.error().detail;
        start();
        EXPECT_EQ(directory->previous_broker_epoch(), BrokerEpoch{-1});
    }
    /// Kills the process after so many events of `task`. False if it has finished before.
    bool kill_during(Task<Status> task, uint64_t events) {
        const bool is_running = run_part_of(std::move(task), events);
        kill();
        return is_running;
    }
    bool cut_power_during(Task<Status> task, uint64_t events) {
        const bool is_running = run_part_of(std::move(task), events);
        power_cut();
        return is_running;
    }

    std::vector<std::string> written;

private:
    bool run_part_of(Task<Status> task, uint64_t events) {
        is_done_ = false;
        ports().runtime.spawn(run_and_note(std::move(task), is_done_));
        for (uint64_t i = 0; i < events && !is_done_; ++i) bench.world.step();
        return !is_done_;
    }
    static Task<> run_and_note(Task<Status> task, bool& is_done) {
        const Status done = co_await std::move(task);
        is_done = done.has_value() || done.error().code != ErrorCode::cancelled;
    }

    bool is_done_ = false;
};

TEST(Guard, TheVisibleFilesOfAKilledNodeHaveEveryRecord) {
    CopiedDirectory node;
    node.start();
    node.write(3);
    node.kill();
    CopiedDirectory copy;
    copy.restore(node.visible_files());
    copy.start();
    EXPECT_EQ(copy.values(*copy.find("t")), node.written);
}

TEST(Guard, AHiddenGuardBecomesVisibleWhereverThePowerFails) {
    for (uint64_t events = 1;; ++events) {
        CopiedDirectory node(events);
        node.start();
        node.write(2);
        ASSERT_TRUE(node.bench.run(node.store->checkpoint()));
        ASSERT_TRUE(node.find("t")->delete_before(Offset{1}));
        node.write(2);
        node.kill();
        node.hide_guard();
        const bool was_cut = node.cut_power_during(node.boot(), events);
        node.start();
        ASSERT_EQ(node.values(*node.find("t")),
                  std::vector(node.written.begin() + 1, node.written.end()))
            << events;
        EXPECT_EQ(node.count_files(".ottla-journal") + node.count_files(kSetAsidePrefix), 0U);
        EXPECT_FALSE(node.bench.disk().exists(join_path(kDirectory, kHiddenGuardFolder)));
        if (!was_cut) break;
    }
}

TEST(Guard, OutlastsAPowerCutWhereverItsFirstStartWasKilled) {
    for (uint64_t events = 1;; ++events) {
        CopiedDirectory node(events);
        node.start();
        node.clean_stop();
        const bool was_killed = node.kill_during(node.boot(), events);
        node.start();
        node.write(1);
        node.power_cut(sim::Survival{.kind = sim::Survival::Kind::nothing});
        const auto barrier = node.bench.disk().contents(join_path(kDirectory, kBarrierFolder) +
                                                        "/partition.metadata");
        ASSERT_EQ(barrier.value_or("").size(), 65'537U) << events;
        if (!was_killed) break;
    }
}

/// The page cache still shows the barrier, and its next sync succeeds without writing it.
TEST(Guard, OutlastsAPowerCutAfterItsFirstSyncHasFailed) {
    CopiedDirectory node;
    const std::string barrier = join_path(kDirectory, kBarrierFolder) + "/partition.metadata";
    node.bench.disk().plan({.of_file = true,
                            .file_kind = FileOp::Kind::sync,
                            .name_kind = FileSystemOp::Kind::open,
                            .path = barrier,
                            .error = ErrorCode::io_error});
    ASSERT_FALSE(node.bench.run(node.boot()));
    node.kill();
    node.start();
    node.write(1);
    node.power_cut(sim::Survival{.kind = sim::Survival::Kind::nothing});
    EXPECT_EQ(node.bench.disk().contents(barrier).value_or("").size(), 65'537U);
}

TEST(Guard, AStartWithoutTheFolderOfTheJournalsIsRefused) {
    CopiedDirectory node;
    node.start();
    node.write(2);
    ASSERT_TRUE(node.bench.run(node.store->checkpoint()));
    node.kill();
    const std::string folder = join_path(kDirectory, kGuardFolder);
    ASSERT_TRUE(node.bench.run(remove_log_directory(node.ports().files, folder)));
    node.expect_start_error("ottla-journal is missing or empty");
    node.accept_loss_and_start();
    EXPECT_EQ(node.values(*node.find("t")), node.written);
}

TEST(StaleState, DamageInTwoRunsIsNotTakenForARestoredCopy) {
    CopiedDirectory node;
    node.start();
    node.kill();
    node.bench.disk().put(join_path(kDirectory, kStampFile), "damaged");
    node.start();
    node.kill();
    const std::string meta = join_path(kDirectory, kMetaPropertiesFile);
    node.bench.disk().put(meta, node.bench.disk().contents(meta).value_or("") + "\n");
    const Status booted = node.bench.run(node.boot());
    ASSERT_FALSE(booted);
    EXPECT_TRUE(booted.error().detail.contains("checksum mismatch")) << booted.error().detail;
}

TEST(StaleState, HiddenJournalsAloneAreSetAsideAndTheDirectoryIsEmpty) {
    CopiedDirectory node;
    node.start();
    node.write(2);
    node.kill();
    node.hide_guard();
    const size_t journals = node.count_files(".ottla-journal-");
    node.remove_visible_files();
    node.start();
    EXPECT_EQ(node.find("t"), nullptr);
    EXPECT_EQ(node.count_files(kSetAsidePrefix), journals);
    EXPECT_EQ(node.directory->take_warnings().size(), 1U);
}

TEST(StaleState, TheCleanStopOfLaterFilesSaysNothingAboutARestoredCopy) {
    CopiedDirectory node;
    node.start();
    node.write(2);
    node.clean_stop();
    const auto copy = node.visible_files();
    const auto copied = node.written;
    node.start();
    node.write(2);
    node.clean_stop();
    node.remove_visible_files();
    node.restore(copy);
    node.start();
    EXPECT_FALSE(node.directory->was_clean());
    EXPECT_EQ(node.directory->previous_broker_epoch(), BrokerEpoch{-1});
    EXPECT_EQ(node.values(*node.find("t")), copied);
}

TEST(AbsentLog, IsRememberedThroughKillsAndCleanStopsUntilItIsForgotten) {
    CopiedDirectory node;
    node.start();
    node.write(2);
    node.clean_stop();
    ASSERT_TRUE(node.bench.run(remove_log_directory(node.ports().files, kDirectory + "/t-0")));
    node.start();
    for (const bool is_clean : {false, false, true, true, false}) {
        is_clean ? node.clean_stop() : node.kill();
        node.start();
        ASSERT_EQ(node.directory->absent_logs().size(), 1U);
        EXPECT_EQ(node.directory->absent_logs().front().end, Offset{2});
    }
    node.directory->forget_absent_logs_except({});
    node.clean_stop();
    node.start();
    EXPECT_TRUE(node.directory->absent_logs().empty());
}

TEST(AbsentLog, AFolderThatIsPutThereIsComparedWithItUnlessItIsOfAnotherTopic) {
    for (const bool is_other : {false, true}) {
        CopiedDirectory node;
        node.start();
        node.write(2);
        node.clean_stop();
        auto files = node.visible_files();
        std::erase_if(files, [](const auto& one) { return !one.first.contains("/t-0/"); });
        node.start();
        node.write(3);
        node.clean_stop();
        ASSERT_TRUE(node.bench.run(remove_log_directory(node.ports().files, kDirectory + "/t-0")));
        node.start();
        node.clean_stop();
        Uuid other;
        other.bytes.fill(7);
        if (is_other)
            files[kDirectory + "/t-0/partition.metadata"] = partition_metadata_text(other);
        node.restore(files);
        node.start();
        EXPECT_EQ(node.find("t")->topic_id() == other, is_other);
        EXPECT_EQ(node.find("t")->log_end(), Offset{is_other ? 2 : 5});
    }
}

TEST(TornCopy, ASegmentThatWasCopiedBeforeACheckpointIsRefused) {
    CopiedDirectory node;
    node.start();
    node.write(2);
    node.run_for(std::chrono::seconds(1));
    const std::string early = node.bench.disk().contents(CopiedDirectory::segment()).value_or("");
    ASSERT_TRUE(node.find("t")->delete_before(Offset{1}));
    node.write(2);
    node.write_elsewhere_and_checkpoint();
    node.kill();
    node.bench.disk().put(CopiedDirectory::segment(), early + "torn");
    node.expect_start_error("has only");
    node.accept_loss_and_start();
    EXPECT_EQ(node.values(*node.find("t")), std::vector{node.written[1]});
    EXPECT_EQ(node.find("other")->log_end(), Offset{120});
}

TEST(TornCopy, ZerosInPlaceOfSyncedBatchesAreRefused) {
    CopiedDirectory node;
    node.start();
    node.write(2);
    node.run_for(std::chrono::seconds(1));
    std::string early = node.bench.disk().contents(CopiedDirectory::segment()).value_or("");
    node.write(2);
    node.write_elsewhere_and_checkpoint();
    node.kill();
    auto files = node.visible_files();
    early.resize(files[CopiedDirectory::segment()].size());
    files[CopiedDirectory::segment()] = early;
    CopiedDirectory copy;
    copy.restore(files);
    copy.expect_start_error("lacks the records from offset 2 on");
    copy.accept_loss_and_start();
    EXPECT_EQ(copy.find("t")->log_end(), Offset{2});
}

TEST(TornCopy, ACatalogueThatIsOlderThanItsJournalIsRefused) {
    CopiedDirectory node;
    node.start();
    node.write(2);
    ASSERT_TRUE(node.bench.run(node.store->checkpoint()));
    const std::string catalogue = CopiedDirectory::in_guard("catalogue-0");
    const std::string early = node.bench.disk().contents(catalogue).value_or("");
    node.write(2);
    node.write_elsewhere_and_checkpoint();
    node.kill();
    node.bench.disk().put(catalogue, early);
    node.expect_start_error("older than its journal");
    node.accept_loss_and_start();
    EXPECT_EQ(node.values(*node.find("t")), node.written);
}

TEST(TornCopy, AnAcceptedLossDoesNotContinueATailThatWasTruncatedDuringTheCopy) {
    CopiedDirectory node;
    node.start();
    node.write(3);
    node.run_for(std::chrono::seconds(1));
    const std::string early = node.bench.disk().contents(CopiedDirectory::segment()).value_or("");
    const auto copied = node.written;
    ASSERT_TRUE(node.bench.run(node.find("t")->truncate_to(Offset{1})));
    node.write(3);
    node.kill();
    node.bench.disk().put(CopiedDirectory::segment(), early);
    auto directory = node.bench.run(LogDirectory::open(node.ports(), kDirectory, node.settings));
    ASSERT_TRUE(directory && node.bench.run((*directory)->salvage()));
    directory->reset();
    node.start();
    EXPECT_EQ(node.values(*node.find("t")), copied);
}

TEST(TornCopy, AnAcceptedLossKeepsTheJournaledBatchesBeforeAGapWhereverThePowerFails) {
    for (uint64_t events = 1;; ++events) {
        CopiedDirectory node(events);
        node.settings.flush_delay = std::chrono::seconds(5);
        node.start();
        node.write(5);
        node.kill();
        const std::string journal = CopiedDirectory::in_guard("journal-0-0");
        const size_t at = node.bench.disk().contents(journal).value_or("").find(node.written[3]);
        ASSERT_TRUE(node.bench.disk().flip_bit(journal, at, 1));
        node.expect_start_error("is corrupt or missing");
        const bool was_cut = node.cut_power_during(node.accept_loss(), events);
        node.accept_loss_and_start();
        ASSERT_EQ(node.values(*node.find("t")),
                  std::vector(node.written.begin(), node.written.begin() + 3))
            << events;
        if (!was_cut) break;
    }
}

}  // namespace
}  // namespace ottla::storage::test
