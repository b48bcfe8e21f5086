// SPDX-License-Identifier: Apache-2.0
// Relaxed durability: records are acknowledged from the pending file, ahead of their commits.
#include <gtest/gtest.h>

#include <set>

#include "storage/segment/file_names.h"
#include "tests/unit/storage/store_bench.h"

namespace ottla::storage::test {
namespace {

using namespace std::chrono_literals;

struct RelaxedBench : StoreBench {
    explicit RelaxedBench(uint64_t seed = 1, TestFaults faults = {}) : StoreBench(seed) {
        settings.faults = faults;
        settings.direct_write_min_bytes = 8192;
        settings.flush_delay = 1s;
        start();
        synced = &create("synced");
        config.durability = Durability::relaxed;
        relaxed = &create("relaxed");
        run_for(100ms);
    }

    void journal_synced(size_t /*bytes*/, Duration /*took*/) override { ++commits; }
    void wrote_direct(size_t bytes) override { direct_bytes += bytes; }
    void damage_found(const Damage& /*damage*/) override { ++damage_reports; }

    /// Each is acknowledged before the next is sent.
    void write(uint64_t batches, size_t bytes) {
        for (uint64_t i = 0; i < batches; ++i) {
            sent.emplace_back(bytes, static_cast<char>('a' + sent.size() % 26));
            while (!append(*relaxed, sent.back())) bench.run(store->wait_for_room(kDirectory));
            wait_until_durable(*relaxed);
        }
    }
    std::vector<std::string> restart() {
        start();
        return values(*find("relaxed"));
    }
    bool has_pending_file() { return bench.disk().exists(kDirectory + "/ottla-journal/pending-0"); }

    Log* synced = nullptr;
    Log* relaxed = nullptr;
    std::vector<std::string> sent;
    int commits = 0;
    size_t direct_bytes = 0;
    int damage_reports = 0;
};

TEST(PendingFile, RelaxedRecordsPassASyncThatASyncedLogWaitsFor) {
    RelaxedBench bench;
    bench.write(40, 20'000);
    bench.run_for(100ms);
    ASSERT_GT(bench.direct_bytes, 0U);
    bench.bench.disk().faults.sync = 10s;
    const int before = bench.commits;
    ASSERT_TRUE(bench.append(*bench.synced, "waits"));
    bench.write(10, 20'000);
    EXPECT_EQ(bench.commits, before);
    EXPECT_EQ(bench.synced->durable_end(), Offset{0});
    bench.kill();
    EXPECT_TRUE(bench.restart() == bench.sent);
    EXPECT_FALSE(bench.has_pending_file());
}

TEST(PendingFile, RelaxedRecordsShareCommitsAndAreSyncedSoon) {
    RelaxedBench bench;
    bench.write(200, 100);
    EXPECT_LT(bench.commits, 50);
    bench.run_for(100ms);
    bench.power_cut(sim::Survival{.kind = sim::Survival::Kind::nothing, .per_million = 0});
    EXPECT_TRUE(bench.restart() == bench.sent);
}

/// How many of the runs lose an acknowledged record when the process is killed.
int losses_in_kills(TestFaults faults) {
    int losses = 0;
    for (uint64_t seed = 1; seed <= 60; ++seed) {
        RelaxedBench bench(seed, faults);
        bench.write(30, 20'000);
        bench.run_for(100ms);
        if (seed % 2 == 0) bench.bench.disk().faults.slow_under = kDirectory + "/relaxed-0";
        bench.write(seed % 13, 9'000 + seed * 200);
        bench.kill();
        const bool has_started = bench.bench.run(bench.boot()).has_value();
        if (!has_started || bench.values(*bench.find("relaxed")) != bench.sent) ++losses;
    }
    return losses;
}

TEST(PendingFile, AKillLosesNothingWhereverTheCommitsAre) {
    EXPECT_EQ(losses_in_kills({}), 0);
#ifdef OTTLA_PLANTED_BUGS
    EXPECT_GT(losses_in_kills({.bug = "overwrite-pending-entries"}), 0);
    EXPECT_GT(losses_in_kills({.bug = "drop-pending-of-torn-write"}), 0);
#endif
}

TEST(PendingFile, APowerCutLosesOnlyATailWhichIsNoDamage) {
    std::set<size_t> lost;
    for (uint64_t seed = 1; seed <= 60; ++seed) {
        SCOPED_TRACE(seed);
        RelaxedBench bench(seed);
        bench.write(30, 20'000);
        ASSERT_TRUE(bench.append(*bench.synced, "kept"));
        bench.wait_until_durable(*bench.synced);
        bench.write(seed % 13, seed * 300);
        bench.power_cut();
        const std::vector<std::string> found = bench.restart();
        ASSERT_GE(found.size(), 30U);
        lost.insert(bench.sent.size() - found.size());
        bench.sent.resize(found.size());
        EXPECT_TRUE(found == bench.sent);
        EXPECT_EQ(bench.values(*bench.find("synced")), std::vector<std::string>{"kept"});
        EXPECT_EQ(bench.damage_reports, 0);
    }
    EXPECT_GT(lost.size(), 2U);
}

TEST(PendingFile, WhatAStartHasServedSurvivesAPowerCut) {
    RelaxedBench bench;
    bench.bench.disk().faults.sync = 1s;
    bench.write(10, 20'000);
    bench.kill();
    ASSERT_TRUE(bench.bench.run(bench.boot_to_read()));
    bench.power_cut(sim::Survival{.kind = sim::Survival::Kind::nothing, .per_million = 0});
    EXPECT_TRUE(bench.restart() == bench.sent);
}

TEST(PendingFile, AnAppendDuringRecoveryLeavesTheOldFileToTheReplay) {
    RelaxedBench bench;
    bench.write(10, 100);
    bench.kill();
    ASSERT_TRUE(bench.bench.run(bench.boot_to_read()));
    const auto replayed = bench.bench.disk().contents(kDirectory + "/ottla-journal/pending-0");
    bench.relaxed = bench.find("relaxed");
    ASSERT_TRUE(bench.append(*bench.relaxed, bench.sent.emplace_back("early")));
    bench.run_for(100ms);
    EXPECT_TRUE(bench.bench.disk().contents(kDirectory + "/ottla-journal/pending-0") == replayed);
    ASSERT_TRUE(bench.bench.run(bench.finish_boot()));
    bench.write(10, 100);
    bench.kill();
    EXPECT_TRUE(bench.restart() == bench.sent);
}

TEST(PendingFile, WithoutACopyARecordWaitsForItsCommit) {
    RelaxedBench bench;
    bench.write(3, 100);
    bench.bench.disk().plan({.file_kind = FileOp::Kind::write, .path = "ottla-journal/pending"});
    for (const size_t bytes : {100UZ, 600'000UZ}) {
        const int before = bench.commits;
        bench.write(1, bytes);
        EXPECT_GT(bench.commits, before);
        bench.write(3, 100);
    }
    EXPECT_TRUE(bench.failures.empty());
    bench.kill();
    EXPECT_TRUE(bench.restart() == bench.sent);
}

TEST(PendingFile, NoRecordIsAcknowledgedBehindAPieceThatFailed) {
    RelaxedBench bench;
    bench.write(5, 100);
    bench.bench.disk().faults.sync = 10s;
    bench.bench.disk().plan({.file_kind = FileOp::Kind::write, .path = "ottla-journal/pending"});
    for (const char* value : {"in the failed piece", "in the next group"}) {
        ASSERT_TRUE(bench.append(*bench.relaxed, value));
        bench.run_for(100ms);
    }
    EXPECT_EQ(bench.relaxed->durable_end(), Offset{5});
}

TEST(PendingFile, TakesNoDescriptorThatSegmentsNeed) {
    StoreBench bench;
    bench.start();
    bench.run_for(100ms);
    bench.bench.disk().descriptors.limit = bench.bench.disk().descriptors.open;
    bench.config.durability = Durability::relaxed;
    Log& log = bench.create("relaxed");
    // The file is opened only after the first commit.
    for (int commit = 0; commit < 2; ++commit) {
        ASSERT_TRUE(bench.append(log, "v"));
        bench.run_for(100ms);
    }
    EXPECT_TRUE(bench.bench.disk().exists(kDirectory + "/ottla-journal/pending-0"));
}

TEST(PendingFile, ExistsOnlyWhileARelaxedLogIsServed) {
    RelaxedBench bench;
    ASSERT_TRUE(bench.append(*bench.synced, "v"));
    bench.run_for(100ms);
    EXPECT_FALSE(bench.has_pending_file());
    const auto newest_version = [&bench] {
        const std::string journal =
            *bench.bench.disk().contents(kDirectory + "/ottla-journal/journal-0-0");
        return read_group_header(as_bytes(journal).subspan(journal.rfind("OTTLAJ01")))->version;
    };
    EXPECT_EQ(newest_version(), 2);
    bench.write(1, 100);
    EXPECT_EQ(newest_version(), 3) << "0.2.0 would ignore the pending file";
    bench.write(1, 100);
    bench.run_for(100ms);
    EXPECT_TRUE(bench.has_pending_file());
    bench.clean_stop();
    EXPECT_FALSE(bench.has_pending_file());
}

}  // namespace
}  // namespace ottla::storage::test
