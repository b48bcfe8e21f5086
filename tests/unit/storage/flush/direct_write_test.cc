// SPDX-License-Identifier: Apache-2.0
// Large batches go straight to their segments, and the journal records only where they are.
#include <gtest/gtest.h>

#include "storage/directory/shard_directory.h"
#include "storage/log/log_instance.h"
#include "storage/segment/file_names.h"
#include "tests/unit/storage/store_bench.h"

namespace ottla::storage::test {

namespace {

using namespace std::chrono_literals;

constexpr size_t kLarge = 20'000;

struct DirectWriting : StoreBench {
    explicit DirectWriting(uint64_t seed = 1, TestFaults faults = {}) : StoreBench(seed) {
        settings.faults = faults;
        settings.direct_write_min_bytes = 8192;
        settings.flush_delay = 1s;
        start();
        log = &create("topic");
    }

    void journal_synced(size_t bytes, Duration /*took*/) override { journal_bytes += bytes; }
    void wrote_direct(size_t bytes) override { direct_bytes += bytes; }
    void damage_found(const Damage& /*damage*/) override { ++damage_reports; }

    static std::string segment_path() {
        return kDirectory + "/topic-0/" + offset_file_name(Offset{0}, kLogSuffix);
    }
    void send(size_t bytes = kLarge) {
        sent.emplace_back(bytes, static_cast<char>('a' + sent.size() % 26));
        while (!append(*log, sent.back())) bench.run(store->wait_for_room(kDirectory));
    }
    void write(int batches, size_t bytes = kLarge) {
        for (int i = 0; i < batches; ++i) {
            send(bytes);
            wait_until_durable(*log);
        }
    }
    /// Until the latest batch was written directly.
    void write_until_direct() {
        for (int i = 0; i < 50; ++i) {
            const size_t before = direct_bytes;
            write(1);
            if (direct_bytes > before) return;
        }
        FAIL() << "no batch was written directly";
    }
    void restart() {
        start();
        log = find("topic");
        ASSERT_NE(log, nullptr);
    }
    void write_incarnation() {
        DirectorySync syncs(ports().files, directory->served().sync_state);
        ASSERT_TRUE(bench.run(syncs.replace_file(incarnation_path(), Buffer::copy_of("1"))));
    }
    bool has_incarnation() { return bench.disk().contents(incarnation_path()).has_value(); }
    static std::string incarnation_path() { return join_path(kDirectory, kIncarnationFile); }
    uint64_t file_size() { return bench.disk().contents(segment_path()).value_or("").size(); }

    Log* log = nullptr;
    std::vector<std::string> sent;
    size_t journal_bytes = 0;
    size_t direct_bytes = 0;
    int damage_reports = 0;
};

constexpr sim::Survival kNothingUnsynced{.kind = sim::Survival::Kind::nothing, .per_million = 0};

TEST(DirectWrite, LargeBatchesBypassTheJournalAndSurviveAPowerCut) {
    DirectWriting writing;
    writing.write_until_direct();
    const size_t before = writing.journal_bytes;
    writing.write(40, 60'000);
    EXPECT_LT(writing.journal_bytes - before, 40 * 60'000 / 4);
    writing.power_cut(kNothingUnsynced);
    writing.restart();
    EXPECT_TRUE(writing.values(*writing.log) == writing.sent);
    EXPECT_EQ(writing.file_size(), writing.log->size_bytes());
}

TEST(DirectWrite, ALogThatSaturatesTheJournalFromItsFirstBatchIsWrittenOnce) {
    DirectWriting writing;
    writing.bench.disk().faults.per_mebibyte = 10ms;
    FairAccount producer;
    JournalAdmission& admission = writing.log->admission();
    for (int i = 0; i < 600; ++i) {
        if (!admission.try_enter(kLarge)) writing.bench.run(admission.wait(producer, kLarge));
        writing.send();
    }
    writing.wait_until_durable(*writing.log);
    EXPECT_GT(writing.direct_bytes, 600 * kLarge * 3 / 4);
    writing.power_cut(kNothingUnsynced);
    writing.restart();
    EXPECT_TRUE(writing.values(*writing.log) == writing.sent);
}

TEST(DirectWrite, SmallBatchesStayInTheJournalAlsoBetweenLargeOnes) {
    DirectWriting writing;
    writing.write(30, 500);
    EXPECT_EQ(writing.direct_bytes, 0U);
    for (int round = 0; round < 5; ++round) {
        writing.write_until_direct();
        const size_t before = writing.direct_bytes;
        writing.write(7, 900);
        EXPECT_EQ(writing.direct_bytes, before);
    }
    writing.power_cut(kNothingUnsynced);
    writing.restart();
    EXPECT_TRUE(writing.values(*writing.log) == writing.sent);
}

TEST(DirectWrite, TheLastBlockOfASegmentIsReplayedWhereverTheNextOneWritesDirectly) {
    for (int small_batches = 0; small_batches < 40; ++small_batches) {
        SCOPED_TRACE(small_batches);
        DirectWriting writing;
        writing.write_until_direct();
        ASSERT_TRUE(writing.log->roll());
        writing.write(small_batches, 2000);
        writing.write_until_direct();
        writing.write(1, 100);
        writing.power_cut(kNothingUnsynced);
        writing.restart();
        ASSERT_TRUE(writing.values(*writing.log) == writing.sent);
    }
}

TEST(DirectWrite, AJournalThatMayNotGrowKeepsItsNumberOfFiles) {
    DirectWriting writing;
    writing.write(1);
    writing.power_cut(kNothingUnsynced);
    writing.settings.journal_file_bytes = uint64_t{1} << 50U;  // No disk has space for that.
    writing.config.segment_bytes = 120'000;
    writing.restart();
    const auto is_journal = [](const std::string& path) { return path.contains("/journal-"); };
    for (size_t i = 0; i < 600; ++i) writing.write(1, 15'000 + (i * 997 % 20'000));
    EXPECT_GT(writing.direct_bytes, 0U);
    EXPECT_LE(std::ranges::count_if(writing.bench.disk().files(), is_journal), 4);
}

TEST(DirectWrite, APowerCutAtAnyEventLeavesTheLastBatchWholeOrAbsent) {
    std::set<size_t> outcomes;
    for (uint64_t seed = 1; seed <= 120; ++seed) {
        SCOPED_TRACE(seed);
        DirectWriting writing(seed);
        writing.write_incarnation();
        writing.write_until_direct();
        const size_t acknowledged = writing.sent.size();
        writing.send();
        for (uint64_t events = 0; events < seed % 20; ++events) writing.bench.world.step();
        const bool is_durable = writing.log->durable_end() == writing.log->log_end();
        writing.power_cut();
        writing.restart();
        const std::vector<std::string> found = writing.values(*writing.log);
        if (!is_durable && found.size() == acknowledged) writing.sent.pop_back();
        ASSERT_TRUE(found == writing.sent);
        EXPECT_EQ(writing.file_size(), writing.log->size_bytes());
        EXPECT_EQ(writing.damage_reports, 0);
        EXPECT_TRUE(writing.has_incarnation());
        outcomes.insert(found.size() - acknowledged);
    }
    EXPECT_EQ(outcomes.size(), 2U);
}

/// The segment has the first direct write, and the journal lacks its group. Is the log served after a start?
bool starts_after_a_lone_direct_write(TestFaults faults) {
    DirectWriting writing(1, faults);
    while (!writing.log->instance().files().direct().is_ready()) {
        writing.write(1);
        writing.run_for(5ms);
    }
    writing.bench.disk().faults.slow_under = kDirectory + "/ottla-journal/journal";
    writing.send();
    writing.run_for(5ms);
    EXPECT_GE(writing.file_size(), writing.log->size_bytes());
    writing.power_cut(kNothingUnsynced);
    if (!writing.bench.run(writing.boot())) return false;
    writing.sent.pop_back();
    return writing.values(*writing.find("topic")) == writing.sent;
}

TEST(DirectWrite, AWriteWhoseGroupIsMissingIsCutBecauseItWasAnnounced) {
    EXPECT_TRUE(starts_after_a_lone_direct_write({}));
#ifdef OTTLA_PLANTED_BUGS
    EXPECT_FALSE(starts_after_a_lone_direct_write({.bug = "direct-write-unannounced"}));
#endif
}

TEST(DirectWrite, ACorruptWriteOfTheLastGroupIsDroppedAndTheBrokerEpochWithIt) {
    DirectWriting writing;
    writing.write_incarnation();
    writing.write_until_direct();
    writing.write_until_direct();
    const uint64_t inside_last = writing.log->size_bytes() - kLarge / 2;
    writing.kill();
    ASSERT_TRUE(writing.bench.disk().flip_bit(DirectWriting::segment_path(), inside_last, 3));
    writing.restart();
    writing.sent.pop_back();
    EXPECT_TRUE(writing.values(*writing.log) == writing.sent);
    EXPECT_EQ(writing.damage_reports, 0);
    EXPECT_FALSE(writing.has_incarnation());
    const std::vector<std::string> warnings = writing.directory->take_warnings();
    ASSERT_EQ(warnings.size(), 1U);
    EXPECT_TRUE(warnings.front().contains(DirectWriting::segment_path()));
}

TEST(DirectWrite, AMismatchBeforeTheLastGroupIsDamageAndNothingIsCut) {
    DirectWriting writing;
    writing.write_until_direct();
    const uint64_t inside = writing.log->size_bytes() - kLarge / 2;
    const Offset damaged = writing.log->log_end() - 1;
    writing.write(2);
    const Offset end = writing.log->log_end();
    writing.kill();
    ASSERT_TRUE(writing.bench.disk().flip_bit(DirectWriting::segment_path(), inside, 3));
    writing.restart();
    EXPECT_EQ(writing.log->log_end(), end);
    const auto read = writing.bench.run(writing.log->read_cold(damaged, 1, end, true));
    ASSERT_FALSE(read);
    EXPECT_EQ(read.error().code, ErrorCode::corrupt);
    EXPECT_GT(writing.damage_reports, 0);
    EXPECT_EQ(writing.values(*writing.log, end - 1), std::vector{writing.sent.back()});
}

TEST(DirectWrite, AMismatchInALastGroupThatACheckpointHasSeenIsDamage) {
    DirectWriting writing;
    writing.write_until_direct();
    const uint64_t inside = writing.log->size_bytes() - kLarge / 2;
    const Offset end = writing.log->log_end();
    ASSERT_TRUE(writing.bench.run(writing.store->checkpoint()));
    writing.kill();
    ASSERT_TRUE(writing.bench.disk().flip_bit(DirectWriting::segment_path(), inside, 3));
    writing.restart();
    EXPECT_EQ(writing.log->log_end(), end);
    EXPECT_FALSE(writing.bench.run(writing.log->read_cold(end - 1, 1, end, true)));
}

TEST(DirectWrite, ReplayingATruncationKeepsTheDirectWritesAfterIt) {
    DirectWriting writing;
    writing.write_until_direct();
    writing.write(3);
    ASSERT_TRUE(writing.bench.run(writing.log->truncate_to(writing.log->log_end() - 2)));
    writing.sent.resize(writing.sent.size() - 2);
    writing.write(1, 300);
    writing.write_until_direct();
    writing.write(3);
    writing.power_cut(kNothingUnsynced);
    writing.restart();
    EXPECT_TRUE(writing.values(*writing.log) == writing.sent);
}

TEST(DirectWrite, ATruncationInALaterSegmentKeepsTheLastBlockOfATruncatedOne) {
    DirectWriting writing;
    const auto drop_last = [&writing] {
        ASSERT_TRUE(writing.bench.run(writing.log->truncate_to(writing.log->log_end() - 1)));
        writing.sent.pop_back();
    };
    writing.write_until_direct();
    // One direct write, whose last block has the end of the large batch and the small one.
    const size_t before = writing.direct_bytes;
    writing.send();
    writing.write(1, 10);
    ASSERT_GT(writing.direct_bytes, before);
    drop_last();
    ASSERT_TRUE(writing.log->roll());
    writing.write(1, 10);
    drop_last();
    writing.write(1, 10);
    writing.power_cut(kNothingUnsynced);
    writing.restart();
    EXPECT_TRUE(writing.values(*writing.log) == writing.sent);
    EXPECT_EQ(writing.damage_reports, 0);
}

TEST(DirectWrite, TheJournalTakesABatchThatItsSegmentHasNoSpaceFor) {
    DirectWriting writing;
    writing.write_until_direct();
    writing.bench.disk().plan({.path = ".log", .error = ErrorCode::no_space});
    const size_t before = writing.direct_bytes;
    writing.write(1);
    EXPECT_EQ(writing.direct_bytes, before);
    EXPECT_EQ(writing.log->durable_end(), writing.log->log_end());
    writing.power_cut(kNothingUnsynced);
    writing.restart();
    EXPECT_TRUE(writing.values(*writing.log) == writing.sent);
}

TEST(DirectWrite, AFailedSyncOfTheSegmentAcknowledgesNothing) {
    DirectWriting writing;
    writing.write_until_direct();
    const Offset durable = writing.log->durable_end();
    writing.bench.disk().plan({.file_kind = FileOp::Kind::sync, .path = ".log"});
    writing.write(1);
    EXPECT_TRUE(writing.log->is_offline());
    EXPECT_EQ(writing.log->durable_end(), durable);
}

TEST(DirectWrite, WhatAFailedSyncLeftInThePageCacheIsWrittenAgainBeforeItIsServed) {
    DirectWriting writing;
    writing.write_until_direct();
    writing.bench.disk().plan({.file_kind = FileOp::Kind::sync, .path = ".log"});
    writing.write(1);
    ASSERT_TRUE(writing.log->is_offline());
    writing.kill();
    writing.restart();
    ASSERT_TRUE(writing.values(*writing.log) == writing.sent) << "the cache shows the last batch";
    writing.power_cut(kNothingUnsynced);
    writing.restart();
    EXPECT_TRUE(writing.values(*writing.log) == writing.sent);
    EXPECT_EQ(writing.damage_reports, 0);
}

TEST(DirectWrite, ABusyLogReservesRoomAndAnIdleOneGivesItBack) {
    DirectWriting writing;
    writing.write(20);
    EXPECT_GT(writing.file_size(), writing.log->size_bytes());
    writing.run_for(2s);
    EXPECT_EQ(writing.file_size(), writing.log->size_bytes());
    writing.run_for(40s);
    EXPECT_FALSE(writing.log->instance().files().direct().is_open());
}

/// Fills several journal files with small batches of another log.
void write_elsewhere(DirectWriting& writing) {
    Log& busy = writing.create("busy");
    for (int i = 0; i < 200; ++i) {
        ASSERT_TRUE(writing.append(busy, std::string(3000, 'b')));
        writing.wait_until_durable(busy);
    }
    ASSERT_TRUE(writing.bench.run(writing.store->checkpoint()));
}

TEST(DirectWrite, ALogThatWritesLessOftenThanTheJournalChangesFilesStaysDirect) {
    DirectWriting writing;
    writing.write(1);
    writing.power_cut(kNothingUnsynced);
    writing.settings.chunk_budget_bytes = 4UZ * 1024 * 1024;
    writing.restart();
    writing.write_until_direct();
    write_elsewhere(writing);
    const size_t before = writing.direct_bytes;
    writing.write(2);
    EXPECT_GT(writing.direct_bytes, before);
}

TEST(DirectWrite, ALogWhoseLastBatchHasLeftMemoryContinuesItsFile) {
    DirectWriting writing;
    writing.write_until_direct();
    write_elsewhere(writing);
    const size_t before = writing.direct_bytes;
    ASSERT_TRUE(writing.log->is_cold(writing.log->log_end() - 1));
    writing.write(1);
    EXPECT_GT(writing.direct_bytes, before);
    writing.power_cut(kNothingUnsynced);
    writing.restart();
    EXPECT_TRUE(writing.values(*writing.log) == writing.sent);
}

}  // namespace

}  // namespace ottla::storage::test
