// SPDX-License-Identifier: Apache-2.0
// The cleaner on a real log: what is left, what readers and restarts see, what a power cut at any
// event of it leaves.
#include <gtest/gtest.h>

#include "records/control.h"
#include "storage/directory/shard_directory.h"
#include "storage/flush/segment_swap.h"
#include "storage/log/log_instance.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"
#include "tests/unit/storage/cleaner_bench.h"

namespace ottla::storage::test {
namespace {

Task<std::string> read_file_of(CleanerBench& bench, std::string path) {
    const auto bytes = co_await read_file(bench.ports().files, path, 1UZ << 20U);
    co_return bytes ? std::string(bytes->text()) : bytes.error().detail;
}

Task<Status> copy_file(CleanerBench& bench, std::string from, std::string to) {
    CO_TRY(const Buffer bytes, co_await read_file(bench.ports().files, from, 1UZ << 20U));
    co_return co_await write_file(bench.ports().files, to, bytes);
}

/// Flips a bit in the middle of a file.
Task<> hurt(CleanerBench& bench, std::string path) {
    OpenOptions options;
    options.write = true;
    const auto file = co_await bench.ports().files.open(path, options);
    CHECK(file.has_value(), "the file is there");
    BlockRef block = make_block(1);
    const auto got = co_await (*file)->read(700, 1, block);
    CHECK(got.has_value(), "it can be read");
    block->data()[0] ^= std::byte{4};
    Chain bytes(Buffer{std::move(block), 0, 1});
    const auto written = co_await (*file)->write(700, std::move(bytes));
    CHECK(written.has_value(), "it can be written");
}

TEST(LogCleaner, TheLastValueOfEachKeyIsLeftAndOffsetsStay) {
    CleanerBench bench;
    bench.start();
    Log& log = bench.create("t");
    bench.fill(log, 200, 10);
    const Offset end = log.log_end();
    const uint64_t before = log.size_bytes();
    bench.wait();
    EXPECT_GT(bench.swaps(log), 0U);
    EXPECT_EQ(log.log_end(), end);
    EXPECT_EQ(log.log_start(), Offset{0});
    EXPECT_LT(log.size_bytes() * 4, before);
    const auto seen = bench.read(log);
    EXPECT_EQ(seen.table, bench.wanted);
    EXPECT_TRUE(seen.in_order);
    EXPECT_EQ(seen.last, end - 1);
    EXPECT_LT(seen.records, 40U);
    EXPECT_EQ(bench.names(".log").size(), log.instance().state().segments().size());
    EXPECT_TRUE(bench.names(".cleaned").empty());
    EXPECT_TRUE(bench.names(".swap").empty());
}

/// As a leader, that replica tells a former leader where to truncate its uncommitted records.
TEST(LogCleaner, AReplicaOfACleanedLogKnowsWhereEachLeaderEpochEnds) {
    CleanerBench bench;
    bench.start();
    Log& log = bench.create("t");
    for (const int epoch : {1, 3, 5, 6}) {
        bench.epoch = LeaderEpoch{epoch};
        bench.fill(log, 50, 10);
    }
    bench.wait();
    ASSERT_LT(bench.read(log).records, 50U);
    Log& replica = bench.create("replica");
    while (replica.log_end() < log.log_end()) {
        const auto slice =
            bench.bench.run(log.read_cold(replica.log_end(), 1, log.log_end(), true));
        ASSERT_TRUE(slice);
        const Buffer batch = slice->bytes.flatten();
        AppendRequest request;
        request.batch = batch.span();
        request.mode = AppendMode::follower;
        ASSERT_TRUE(replica.append(request));
    }
    for (int epoch = 0; epoch <= 6; ++epoch) {
        EXPECT_EQ(replica.end_offset_for_epoch(LeaderEpoch{epoch}),
                  log.end_offset_for_epoch(LeaderEpoch{epoch}))
            << epoch;
    }
}

TEST(LogCleaner, SizesAreThoseOfTheFiles) {
    CleanerBench bench;
    bench.start();
    Log& log = bench.create("t");
    bench.fill(log, 200, 10);
    bench.wait();
    uint64_t bytes = 0;
    for (const auto& segment : log.instance().state().segments()) bytes += segment->size();
    EXPECT_EQ(log.size_bytes(), bytes);
}

TEST(LogCleaner, ACleanedLogComesBackAfterAnyStop) {
    for (const int how : {0, 1, 2}) {
        CleanerBench bench;
        bench.start();
        bench.fill(bench.create("t"), 200, 10);
        bench.wait();
        const Offset cleaned = bench.find("t")->instance().state().cleaned_end();
        EXPECT_GT(cleaned, Offset{150});
        bench.wait();
        if (how == 0) bench.clean_stop();
        if (how == 1) bench.kill();
        if (how == 2) bench.power_cut();
        bench.start();
        Log& log = *bench.find("t");
        EXPECT_EQ(log.instance().state().cleaned_end(), cleaned) << how;
        EXPECT_EQ(bench.read(log).table, bench.wanted) << how;
        bench.fill(log, 200, 10);
        bench.wait();
        EXPECT_GT(bench.swaps(log), 0U);
        EXPECT_EQ(bench.read(log).table, bench.wanted) << how;
    }
}

TEST(LogCleaner, ACleanStopWritesKafkasCheckpointAndReadsIt) {
    CleanerBench bench;
    bench.start();
    bench.fill(bench.create("t"), 200, 10);
    bench.wait();
    const Offset cleaned = bench.find("t")->instance().state().cleaned_end();
    bench.clean_stop();
    const std::string path = join_path(kDirectory, kCleanerOffsetFile);
    const auto text = bench.bench.run(read_file_of(bench, path));
    EXPECT_EQ(text, fmt::format("0\n1\nt 0 {}\n", cleaned.value()));
}

TEST(LogCleaner, TheCheckpointFileForgetsTheLastCompactedLogWhenItIsDeleted) {
    CleanerBench bench;
    bench.start();
    bench.fill(bench.create("t"), 200, 10);
    bench.wait();
    bench.clean_stop();
    bench.start();
    ASSERT_TRUE(bench.bench.run(bench.store->delete_log(*bench.find("t"))));
    bench.clean_stop();
    const std::string path = join_path(kDirectory, kCleanerOffsetFile);
    EXPECT_EQ(bench.bench.run(read_file_of(bench, path)), "0\n0\n");
}

TEST(LogCleaner, TombstonesAreSeenForTheirTimeAndThenGone) {
    CleanerBench bench;
    bench.config.delete_retention_ms = 10'000;
    bench.config.min_cleanable_dirty_millionths = 0;
    bench.start();
    Log& log = bench.create("t");
    bench.fill(log, 40, 5);
    bench.put(log, "key 3", std::nullopt);
    bench.wanted.erase("key 3");
    bench.fill(log, 40, 3);
    bench.wait();
    const auto first = bench.read(log);
    EXPECT_EQ(first.table, bench.wanted);
    bench.run_for(std::chrono::seconds(11));
    bench.fill(log, 40, 3);
    bench.wait();
    const auto second = bench.read(log);
    EXPECT_EQ(second.table, bench.wanted);
    EXPECT_LT(second.records, first.records + 40);
}

TEST(LogCleaner, OpenTransactionsAndTheirFollowersAreLeftAlone) {
    CleanerBench bench;
    bench.start();
    Log& log = bench.create("t");
    BatchOptions options;
    options.producer_id = ProducerId{5};
    options.producer_epoch = ProducerEpoch{0};
    options.base_sequence = 0;
    options.transactional = true;
    bench.put(log, "key 0", "open", options);
    bench.fill(log, 100, 2);
    bench.wait();
    EXPECT_EQ(bench.swaps(log), 0U);
}

TEST(LogCleaner, AnOldSnapshotDoesNotReopenATransactionWhoseMarkerWasRemoved) {
    CleanerBench bench;
    bench.config.delete_retention_ms = 0;
    bench.config.min_cleanable_dirty_millionths = 0;
    bench.start();
    Log& log = bench.create("t");
    // No key repeats, so the segments stay too large to be merged and keep their snapshots.
    const auto add_records = [&](int count) {
        for (int i = 0; i < count; ++i) {
            bench.put(log, fmt::format("key {}", log.log_end().value()), "value");
        }
        bench.replicate(log);
    };
    add_records(1);
    BatchOptions options;
    options.producer_id = ProducerId{5};
    options.producer_epoch = ProducerEpoch{0};
    options.base_sequence = 0;
    options.transactional = true;
    bench.put(log, "aborted", "value", options);
    add_records(10);
    const Offset while_open = log.instance().state().segments()[1]->base();
    bench.abort(log, options);
    options.base_sequence = 1;
    options.transactional = false;
    bench.put(log, "last of its producer", "value", options);
    for (int round = 0; round < 6; ++round) {
        add_records(20);
        bench.wait();
    }
    const auto seen = bench.read(log);
    ASSERT_EQ(seen.batches, seen.records) << "the marker is gone";
    const std::string kept = offset_file_name(while_open, kSnapshotSuffix);
    ASSERT_TRUE(bench.bench.disk().contents(log.path() + "/" + kept).has_value());
    for (const std::string& name : bench.names(".snapshot")) {
        if (name == kept) continue;
        ASSERT_TRUE(bench.bench.disk().unlink(log.path() + "/" + name));
    }
    ASSERT_TRUE(bench.bench.run(log.truncate_to(log.log_end() - 1)));
    EXPECT_FALSE(log.first_open_transaction().has_value());
    EXPECT_EQ(log.last_stable_offset(), log.log_end());
}

TEST(LogCleaner, SegmentsThatAreNotCheckpointedAreLeftAlone) {
    CleanerBench bench;
    bench.settings.checkpoint_interval = std::chrono::seconds(3600);
    bench.start();
    Log& log = bench.create("t");
    bench.fill(log, 100, 2);
    bench.wait();
    EXPECT_EQ(bench.swaps(log), 0U);
    ASSERT_TRUE(bench.bench.run(bench.store->checkpoint()));
    bench.wait();
    EXPECT_GT(bench.swaps(log), 0U);
}

TEST(LogCleaner, AnActiveProducerKeepsItsSequence) {
    CleanerBench bench;
    bench.start();
    Log& log = bench.create("t");
    BatchOptions options;
    options.producer_id = ProducerId{5};
    options.producer_epoch = ProducerEpoch{0};
    options.base_sequence = 0;
    bench.put(log, "key 0", "first", options);
    bench.fill(log, 200, 5);
    bench.wait();
    ASSERT_GT(bench.swaps(log), 0U);
    bench.kill();
    for (const std::string& path : bench.bench.disk().files()) {
        if (path.ends_with(".snapshot")) EXPECT_TRUE(bench.bench.disk().unlink(path));
    }
    bench.start();
    Log& again = *bench.find("t");
    const Offset retry = bench.put(again, "key 0", "first", options);
    EXPECT_EQ(retry, Offset{0}) << "a duplicate";
    EXPECT_EQ(bench.read(again).table, bench.wanted);
}

TEST(LogCleaner, AProducerWhoseLastBatchIsInTheTailKeepsTheOneThatATruncationWouldLeave) {
    CleanerBench bench;
    bench.start();
    Log& log = bench.create("t");
    BatchOptions options;
    options.producer_id = ProducerId{5};
    options.producer_epoch = ProducerEpoch{0};
    options.base_sequence = 0;
    bench.put(log, "key 0", "first", options);
    bench.fill(log, 200, 5);
    BatchOptions second = options;
    second.base_sequence = 1;
    const Offset tail = bench.put(log, "key 0", "not replicated", second);
    bench.wait();
    ASSERT_GT(bench.swaps(log), 0U);
    ASSERT_TRUE(bench.bench.run(log.truncate_to(tail)));
    bench.wait_until_durable(log);
    bench.kill();
    for (const std::string& path : bench.bench.disk().files()) {
        if (path.ends_with(".snapshot")) EXPECT_TRUE(bench.bench.disk().unlink(path));
    }
    bench.start();
    Log& again = *bench.find("t");
    EXPECT_EQ(bench.put(again, "key 0", "first", options), Offset{0}) << "a duplicate";
}

TEST(LogCleaner, AMapThatIsTooSmallCleansInSeveralRounds) {
    CleanerBench bench;
    bench.settings.cleaner_map_bytes = 24UZ * 16 * 40;
    bench.config.min_cleanable_dirty_millionths = 0;
    bench.start();
    Log& log = bench.create("t");
    bench.fill(log, 400, 300);
    bench.run_for(std::chrono::seconds(3));
    EXPECT_GT(log.instance().state().cleaned_end(), Offset{0});
    EXPECT_EQ(bench.read(log).table, bench.wanted);
    EXPECT_LT(log.instance().state().cleaned_end(), log.log_end() + 1);
    EXPECT_FALSE(cleaning_failure(log));
}

TEST(LogCleaner, ADamagedBatchStopsTheCleaningOfItsLogAndKeepsItAsItIs) {
    CleanerBench bench;
    bench.start();
    Log& log = bench.create("t");
    bench.fill(log, 40, 4);
    bench.run_for(std::chrono::milliseconds(40));
    const std::string path = log.instance().state().segments().front()->log_path();
    bench.bench.run(hurt(bench, path));
    bench.wait();
    ASSERT_TRUE(cleaning_failure(log));
    EXPECT_NE(cleaning_failure(log)->detail.find(path), std::string::npos);
    EXPECT_EQ(bench.swaps(log), 0U);
    EXPECT_TRUE(bench.names(".cleaned").empty());
}

TEST(LogCleaner, AFailedCleaningIsReportedAndRetried) {
    struct Watched : CleanerBench {
        void cleaning_failed(const std::string& what) override { failures.push_back(what); }
        void uncleanable_logs_changed(int64_t delta) override { deltas.push_back(delta); }
        void log_cleaned(const std::string&, uint64_t bytes) override { removed += bytes; }
        virtual ~Watched() = default;
        std::vector<std::string> failures;
        std::vector<int64_t> deltas;
        uint64_t removed = 0;
    } bench;
    bench.start();
    for (int i = 0; i < 2; ++i) bench.bench.disk().plan({.of_file = false, .path = ".log.cleaned"});
    Log& log = bench.create("t");
    bench.fill(log, 200, 10);
    const uint64_t before = log.size_bytes();
    bench.run_for(std::chrono::seconds(2));
    ASSERT_EQ(bench.failures.size(), 2U);
    EXPECT_TRUE(bench.failures[0].contains("t-0")) << bench.failures[0];
    EXPECT_EQ(bench.deltas, (std::vector<int64_t>{1, -1}));
    EXPECT_LT(log.size_bytes() * 4, before);
    EXPECT_EQ(bench.removed, before - log.size_bytes());
    EXPECT_EQ(bench.read(log).table, bench.wanted);
}

TEST(LogCleaner, AReplacedSegmentIsClosedBeforeTheNextOneIsRewritten) {
    CleanerBench bench;
    bench.config.compacts = false;
    bench.start();
    Log& log = bench.create("t");
    bench.fill(log, 400, 10);
    bench.wait();
    const auto& segments = log.instance().state().segments();
    const std::vector<std::weak_ptr<Segment>> old(segments.begin(), segments.end());
    bench.config.compacts = true;
    log.configure(bench.config);
    for (int i = 0; i < 1000; ++i) {
        bench.run_for(std::chrono::milliseconds(1));
        const auto closed =
            std::ranges::count_if(old, [](const auto& one) { return one.expired(); });
        ASSERT_GE(static_cast<uint64_t>(closed) + 1, bench.swaps(log));
    }
    EXPECT_GT(bench.swaps(log), 40U);
}

TEST(LogCleaner, AReaderInTheMiddleOfAnOldSegmentReadsOn) {
    CleanerBench bench;
    bench.start();
    Log& log = bench.create("t");
    bench.fill(log, 100, 10);
    const std::shared_ptr<Segment> old = log.instance().state().segments().front();
    const uint64_t size = old->size();
    bench.wait();
    ASSERT_FALSE(log.instance().state().segments().holds(*old));
    const auto bytes = bench.bench.run(old->read(0, size));
    ASSERT_TRUE(bytes) << bytes.error().detail;
    EXPECT_EQ(bytes->size(), size) << "of the old file, which it holds open";
    EXPECT_EQ(bench.read(log).table, bench.wanted);
}

TEST(LogCleaner, ATruncationIntoACleanedSegmentIsReplayedAfterACrash) {
    for (int64_t cut = 5; cut < 195; cut += 19) {
        CleanerBench bench(static_cast<uint64_t>(cut));
        bench.start();
        Log& log = bench.create("t");
        bench.fill(log, 200, 10);
        bench.wait();
        ASSERT_GT(bench.swaps(log), 0U);
        ASSERT_TRUE(bench.bench.run(log.truncate_to(Offset{cut})));
        const Offset end = log.log_end();
        EXPECT_LE(end, Offset{cut});
        EXPECT_LE(log.instance().state().cleaned_end(), end);
        bench.put(log, "key 3", "after ");
        bench.wait_until_durable(log);
        const Table before = bench.read(log).table;
        bench.power_cut();
        bench.start();
        Log& again = *bench.find("t");
        EXPECT_EQ(again.log_end(), end + 1) << cut;
        EXPECT_EQ(bench.read(again).table, before) << cut;
        EXPECT_EQ(before.at("key 3"), "after ");
    }
}

TEST(LogCleaner, GivesWayToATruncationAndCleansAgainLater) {
    // The truncation begins after each event of a cleaning in turn, and overtakes slow reads.
    for (int steps = 0;; ++steps) {
        CleanerBench bench;
        bench.start();
        Log& log = bench.create("t");
        bench.fill(log, 30, 3);
        bench.run_for(bench.settings.cleaner_backoff / 2 + bench.settings.checkpoint_interval);
        ASSERT_EQ(bench.swaps(log), 0U);
        bench.bench.disk().faults.cache_miss = 1'000'000;
        bench.bench.disk().faults.slow_under = kDirectory;
        bench.bench.disk().faults.slow_by = std::chrono::milliseconds(30);
        for (int i = 0; i < steps; ++i) bench.bench.world.step();
        if (bench.swaps(log) > 0) break;
        bench.bench.disk().faults.slow_under.clear();
        ASSERT_TRUE(bench.bench.run(log.truncate_to(Offset{2})));
        bench.fill(log, 30, 3);
        bench.wait();
        ASSERT_EQ(log.instance().directory().damage_counts().batches, 0U) << steps;
        ASSERT_FALSE(cleaning_failure(log)) << steps;
        ASSERT_GT(bench.swaps(log), 0U) << steps;
        ASSERT_EQ(bench.read(log).table, bench.wanted) << steps;
    }
}

TEST(LogCleaner, RetentionAndCompactionTogether) {
    CleanerBench bench;
    bench.config.deletes = true;
    bench.config.retention_ms = 60'000;
    bench.settings.retention_check_interval = std::chrono::milliseconds(500);
    bench.start();
    Log& log = bench.create("t");
    bench.fill(log, 200, 10);
    bench.wait();
    EXPECT_EQ(bench.read(log).table, bench.wanted);
    bench.run_for(std::chrono::seconds(62));
    EXPECT_EQ(log.log_start(), log.log_end());
    EXPECT_EQ(log.size_bytes(), 0U);
}

TEST(SegmentSwap, LeftoversOfKafkaAreFinishedOrDropped) {
    CleanerBench bench;
    bench.start();
    Log& log = bench.create("t");
    bench.fill(log, 60, 4);
    bench.run_for(std::chrono::milliseconds(10));
    bench.clean_stop();
    const std::string folder = kDirectory + "/t-0/";
    const std::string first = folder + "00000000000000000000.log";
    ASSERT_TRUE(bench.bench.run(copy_file(bench, first, first + ".swap")));
    ASSERT_TRUE(bench.bench.run(copy_file(bench, first, first + ".cleaned")));
    const std::string index = folder + "00000000000000000007.timeindex.swap";
    ASSERT_TRUE(bench.bench.run(copy_file(bench, first, index)));
    bench.disown();
    bench.start();
    EXPECT_TRUE(bench.names(".swap").empty());
    EXPECT_TRUE(bench.names(".cleaned").empty());
    EXPECT_EQ(bench.read(*bench.find("t")).table, bench.wanted);
    bench.clean_stop();
    ASSERT_TRUE(bench.bench.run(copy_file(bench, first, first + ".swap")));
    bench.disown();
    bench.start();
    EXPECT_TRUE(bench.names(".swap").empty());
    EXPECT_EQ(bench.read(*bench.find("t")).table, bench.wanted);
}

/// Tables grow and shrink while the cleaner runs beside them.
struct Story {
    Table acknowledged;
    Table appended;
    std::vector<Table> history;  ///< after each record since the last acknowledgement
    uint64_t swaps = 0;
    bool done = false;
};

Task<> table_story(CleanerBench& bench, Log& log, Story& story) {
    int number = 0;
    for (int round = 0; round < 8; ++round) {
        for (int i = 0; i < 14; ++i) {
            const std::string key = fmt::format("key {}", (round + i * i) % 5);
            std::optional<std::string> value = fmt::format("value {} ", number);
            if (number % 11 == 10) value.reset();
            bench.put(log, key, value);
            if (value) {
                story.appended[key] = *value;
            } else {
                story.appended.erase(key);
            }
            story.history.push_back(story.appended);
            ++number;
        }
        while (log.durable_end() < log.log_end()) {
            static_cast<void>(
                co_await bench.ports().runtime.sleep_for(std::chrono::microseconds(50)));
        }
        story.acknowledged = story.appended;
        story.history.assign(1, story.appended);
        log.note_high_watermark(log.log_end());
        static_cast<void>(co_await bench.ports().runtime.sleep_for(std::chrono::milliseconds(25)));
        story.swaps = bench.swaps(log);
    }
    story.done = true;
}

void strike_everywhere(bool power) {
    uint64_t struck = 0;
    uint64_t swaps = 0;
    for (uint64_t events = 1; events < 10'000; ++events) {
        CleanerBench bench(events);
        bench.settings.cleaner_backoff = std::chrono::milliseconds(15);
        bench.settings.checkpoint_interval = std::chrono::milliseconds(10);
        bench.config.delete_retention_ms = 30;
        bench.config.min_cleanable_dirty_millionths = 100'000;
        bench.start();
        Log& log = bench.create("t");
        Story story;
        story.history.push_back({});
        bench.ports().runtime.spawn(table_story(bench, log, story));
        for (uint64_t i = 0; i < events && !story.done; ++i) bench.bench.world.step();
        swaps = story.swaps;
        const Offset end = log.durable_end();
        if (power) {
            bench.power_cut();
        } else {
            bench.kill();
        }
        const Status booted = bench.bench.run(bench.boot());
        ASSERT_TRUE(booted) << events << ": " << booted.error().detail;
        Log* back = bench.find("t");
        if (back == nullptr) {
            EXPECT_TRUE(story.acknowledged.empty()) << events;
            continue;
        }
        EXPECT_GE(back->log_end(), end) << events;
        const auto seen = bench.read(*back);
        EXPECT_TRUE(seen.in_order) << events;
        const bool known = std::find(story.history.begin(), story.history.end(), seen.table) !=
                           story.history.end();
        EXPECT_TRUE(known) << events << ": a table that never was";
        EXPECT_TRUE(bench.names(".cleaned").empty() && bench.names(".swap").empty()) << events;
        // And it goes on from there, cleaned again, through another end.
        Table wanted = seen.table;
        for (int i = 0; i < 30; ++i) {
            const std::string key = fmt::format("key {}", i % 3);
            const std::string value = fmt::format("after {} ", i);
            bench.put(*back, key, value);
            wanted[key] = value;
        }
        bench.replicate(*back);
        bench.run_for(std::chrono::milliseconds(60));
        bench.power_cut();
        bench.start();
        EXPECT_EQ(bench.read(*bench.find("t")).table, wanted) << events;
        ++struck;
        if (story.done || testing::Test::HasFailure()) break;
    }
    EXPECT_GT(struck, 100U);
    EXPECT_GT(swaps, 2U);
}

TEST(PowerCut, AtAnyEventOfCompactionLeavesATableThatWas) { strike_everywhere(true); }
TEST(Kill, AtAnyEventOfCompactionLeavesATableThatWas) { strike_everywhere(false); }

}  // namespace
}  // namespace ottla::storage::test
