// SPDX-License-Identifier: Apache-2.0
// A bit of a log's files flips between two runs, and the log is read from them: what no checksum covers
// (offsets, leader epochs, their file) the journal, the catalogue or a neighbour knows.
// What a crash alone leaves is not reported as damage.
// covers storage/log/log_load
#include <gtest/gtest.h>

#include "storage/log/log_instance.h"
#include "storage/segment/file_names.h"
#include "storage/state/log_sums.h"
#include "tests/unit/storage/damage_bench.h"
#include "tests/unit/storage/restart_bench.h"

namespace ottla::storage::test {
namespace {

/// Their file has no checksum, and a closed segment that is synced is not walked.
TEST(Restart, EpochsAreThoseOfAPictureThatDoesNotFitTheFiles) {
    StoreBench bench(1, forgetful_settings());
    bench.config.segment_bytes = 30'000;
    bench.config.index_interval_bytes = 200;
    bench.start();
    Log& log = bench.create("t");
    bench.epoch = LeaderEpoch{1};
    append_durably(bench, log, Values(10, "of another leader"));
    bench.epoch = LeaderEpoch{2};
    fill_index(bench, log);
    const std::string epochs = log.path() + "/" + std::string(kLeaderEpochFile);
    const std::string index =
        log.path() + "/" +
        offset_file_name(log.instance().state().segments().back()->base(), ".index");
    ASSERT_GT(log.instance().state().segments().size(), 2U);
    bench.kill();
    const auto text = bench.bench.disk().contents(epochs);
    ASSERT_EQ(text, "0\n2\n1 0\n2 10\n");
    ASSERT_TRUE(bench.bench.disk().flip_bit(epochs, text->size() - 2, 0));
    ASSERT_TRUE(bench.bench.disk().flip_bit(index, 3, 0));
    bench.start();
    EXPECT_TRUE(bench.bench.run(knows_epochs(*bench.find("t"))));
}

/// ... nor does a picture that is taken while segments change places.
TEST(Restart, EpochsAreKnownOfALogWhoseSegmentsWereChangingPlaces) {
    StoreBench bench(1, forgetful_settings());
    bench.config.segment_bytes = 300;
    bench.start();
    Log& log = bench.create("t");
    for (const int epoch : {1, 2}) {
        bench.epoch = LeaderEpoch{epoch};
        append_durably(bench, log, Values(10, "of one leader"));
    }
    checkpoint(bench);
    log.instance().directory().journal().effect_done(log.instance().state().begin_swap(Offset{0}));
    forget(bench);
    const std::string epochs = log.path() + "/" + std::string(kLeaderEpochFile);
    bench.kill();
    const auto text = bench.bench.disk().contents(epochs);
    ASSERT_EQ(text, "0\n2\n1 0\n2 10\n");
    ASSERT_TRUE(bench.bench.disk().flip_bit(epochs, text->size() - 2, 0));
    bench.start();
    EXPECT_TRUE(bench.bench.run(knows_epochs(*bench.find("t"))));
}

/// The log's start is inside a batch, and the epochs that are known begin there.
TEST(Restart, AnEpochIsKnownThoughItsFirstBatchIsDamaged) {
    StoreBench bench(1, forgetful_settings());
    bench.start();
    Log& log = bench.create("t");
    bench.epoch = LeaderEpoch{1};
    const Buffer first = make_batch(bench.codecs, "one", {}, WallTime{1000}, 2);
    AppendRequest request;
    request.batch = first.span();
    request.leader_epoch = bench.epoch;
    ASSERT_TRUE(log.append(request));
    bench.epoch = LeaderEpoch{2};
    append_durably(bench, log, {"two", "three", "four"});
    ASSERT_TRUE(log.delete_before(Offset{1}));
    forget(bench);
    // The picture is worth nothing: the log is read.
    ASSERT_TRUE(bench.bench.run(log.truncate_to(Offset{4})));
    append_durably(bench, *bench.find("other"), {"something"});
    bench.kill();
    const std::string path = kDirectory + "/t-0/00000000000000000000.log";
    ASSERT_TRUE(bench.bench.disk().flip_bit(path, first.size() + 70, 0));
    bench.start();
    const Log& found = *bench.find("t");
    EXPECT_EQ(bench.values(*bench.find("t"), Offset{3}), Values{"three"});
    EXPECT_EQ(found.epoch_at(Offset{1}), LeaderEpoch{1});
    EXPECT_EQ(found.epoch_at(Offset{2}), LeaderEpoch{2});
}

/// Seeds 600001154 and 610006924 of `storage`: the log was served as one without epochs.
TEST(Restart, EpochsWhoseFileCannotBeReadOrIsGoneAreThoseOfTheBatches) {
    for (const bool gone : {false, true}) {
        StoreBench bench;
        bench.start();
        Log& log = bench.create("t");
        bench.epoch = LeaderEpoch{3};
        append_durably(bench, log, {"one", "two"});
        ASSERT_TRUE(log.roll());
        append_durably(bench, log, {"three"});
        bench.clean_stop();
        // As Kafka leaves a directory: nothing else knows the epochs.
        for (const char* name : {".ottla-sums", "ottla-catalogues"}) {
            static_cast<void>(bench.bench.run(bench.bench.files().unlink(kDirectory + "/" + name)));
        }
        const std::string file = kDirectory + "/t-0/" + std::string(kLeaderEpochFile);
        if (gone) ASSERT_TRUE(bench.bench.run(bench.bench.files().unlink(file)));
        if (!gone) bench.bench.disk().plan({.file_kind = FileOp::Kind::read, .path = file});
        bench.start();
        const Log& found = *bench.find("t");
        EXPECT_EQ(found.epoch_at(Offset{0}), LeaderEpoch{3}) << gone;
        EXPECT_EQ(found.epoch_at(Offset{2}), LeaderEpoch{3}) << gone;
    }
}

/// Seed 910001092 of `storage`: the catalogue of a full disk has no pictures, and called segments known whose
/// leader epochs were in no file yet.
TEST(Restart, EpochsThatAFullDiskKeptFromTheirFileAreThoseOfTheBatches) {
    StoreBench bench;
    bench.start();
    Log& log = bench.create("t");
    bench.epoch = LeaderEpoch{1};
    append_durably(bench, log, {"of another leader"});
    checkpoint(bench);
    bench.epoch = LeaderEpoch{3};
    append_durably(bench, log, {"one", "two"});
    ASSERT_TRUE(log.roll());
    append_durably(bench, log, {"three"});
    bench.kill();
    bench.start();
    for (int i = 0; i < 100; ++i) {
        bench.bench.disk().plan({.of_file = true,
                                 .file_kind = FileOp::Kind::write,
                                 .path = "ottla-journal/journal-0",
                                 .error = ErrorCode::no_space});
    }
    ASSERT_TRUE(bench.append(*bench.find("t"), "in doubt"));
    bench.run_for(2 * bench.settings.checkpoint_interval);
    bench.power_cut();
    bench.start();
    EXPECT_TRUE(bench.bench.run(knows_epochs(*bench.find("t"))));
}

TEST(Restart, AnEpochThatOnlyADamagedBatchKnowsIsKnown) {
    StoreBench bench;
    bench.start();
    Log& log = bench.create("t");
    bench.epoch = LeaderEpoch{1};
    append_durably(bench, log, {"one"});
    bench.epoch = LeaderEpoch{2};
    append_durably(bench, log, {"two", "three"});
    bench.kill();
    bench.start();  // The journal is gone, no checkpoint has come yet.
    bench.kill();
    const std::string path = kDirectory + "/t-0/00000000000000000000.log";
    ASSERT_TRUE(bench.bench.disk().flip_bit(path, batch_layout::kBaseTimestamp, 0));
    bench.start();
    const Log& found = *bench.find("t");
    EXPECT_EQ(found.log_end(), Offset{3});
    EXPECT_EQ(found.epoch_at(Offset{0}), LeaderEpoch{1});
    EXPECT_EQ(found.epoch_at(Offset{1}), LeaderEpoch{2});
}

/// No checksum covers a base offset, and no batch behind the last one contradicts it.
TEST(Restart, AFlippedOffsetOfTheLastBatchMovesNoEnd) {
    for (const bool twice : {false, true}) {
        StoreBench bench(1, forgetful_settings());
        bench.start();
        Log& log = bench.create("t");
        append_durably(bench, log, {"one", "two", "three"});
        forget(bench);
        // The picture is worth nothing: the log is read.
        ASSERT_TRUE(bench.bench.run(log.truncate_to(Offset{2})));
        append_durably(bench, *bench.find("other"), {"something"});
        bench.kill();
        // What the journal knew about it, the recovered catalogue has to say.
        if (twice) bench.start();
        if (twice) bench.kill();
        const std::string path = kDirectory + "/t-0/00000000000000000000.log";
        const uint64_t second = make_batch(bench.codecs, "one").size();
        ASSERT_TRUE(bench.bench.disk().flip_bit(path, second + 6, 6));
        bench.start();
        Log& found = *bench.find("t");
        EXPECT_EQ(found.log_end(), Offset{2}) << twice;
        const Values values = bench.values(found);
        ASSERT_EQ(values.size(), 2U);
        EXPECT_EQ(values[0], "one");
        EXPECT_TRUE(values[1].starts_with("<" + path + " at ")) << values[1];
    }
}

TEST(Restart, DamageAboveAnOldRecoveryPointCutsNothing) {
    StoreBench bench;
    bench.start();
    Log& log = bench.create("t");
    for (const std::string& value : Values{"one", "two", "three"}) {
        append_durably(bench, log, {value});
    }
    bench.kill();
    bench.start();  // The journal is gone, no checkpoint has come yet.
    bench.kill();
    const std::string path = kDirectory + "/t-0/00000000000000000000.log";
    ASSERT_TRUE(bench.bench.disk().flip_bit(path, 100, 1));
    bench.start();
    Log& found = *bench.find("t");
    EXPECT_EQ(found.log_end(), Offset{3});
    EXPECT_TRUE(bench.values(found).back().starts_with("<" + path + " at "));
    EXPECT_EQ(bench.values(found, Offset{2}), Values{"three"});
}

/// The CRC does not cover it; those behind it tell.
TEST(Restart, AWrongLeaderEpochOfABatchIsNotThatOfTheLog) {
    StoreBench bench;
    bench.start();
    Log& log = bench.create("t");
    bench.epoch = LeaderEpoch{5};
    append_durably(bench, log, {"one", "two", "three"});
    bench.kill();
    bench.start();  // The journal is gone, no checkpoint has come yet.
    bench.kill();
    const std::string path = kDirectory + "/t-0/00000000000000000000.log";
    const uint64_t second = make_batch(bench.codecs, "one").size();
    ASSERT_TRUE(bench.bench.disk().flip_bit(path, second + batch_layout::kLeaderEpoch + 1, 4));
    bench.start();
    const Log& found = *bench.find("t");
    EXPECT_EQ(found.log_end(), Offset{3});
    for (const int64_t offset : {0, 1, 2}) {
        EXPECT_EQ(found.epoch_at(Offset{offset}), LeaderEpoch{5}) << offset;
    }
}

/// A replayed truncation makes it the last batch, so that only the catalogue can contradict it.
TEST(Restart, ARaisedEpochBeforeAReplayedTruncationIsCorruption) {
    StoreBench bench(1, forgetful_settings());
    bench.start();
    Log& log = bench.create("t");
    bench.epoch = LeaderEpoch{1};
    append_durably(bench, log, {"one", "two", "three"});
    forget(bench);
    ASSERT_TRUE(bench.bench.run(log.truncate_to(Offset{2})));
    append_durably(bench, *bench.find("other"), {"something"});
    bench.kill();
    const std::string path = kDirectory + "/t-0/00000000000000000000.log";
    const uint64_t second = make_batch(bench.codecs, "one").size();
    ASSERT_TRUE(bench.bench.disk().flip_bit(path, second + batch_layout::kLeaderEpoch + 3, 3));
    bench.start();
    Log& found = *bench.find("t");
    EXPECT_EQ(found.latest_epoch(), LeaderEpoch{1});
    const Values values = bench.values(found);
    ASSERT_EQ(values.size(), 2U);
    EXPECT_TRUE(values[1].starts_with("<" + path + " at ")) << values[1];
}

/// The replayed truncation outdates the snapshot, and the load does not scan the first segment.
TEST(Restart, AnEpochBetweenThoseOfItsNeighborsIsCorruptionIfTheCatalogueHasAnother) {
    StoreBench bench(1, forgetful_settings());
    const uint64_t batch_bytes = make_batch(bench.codecs, "one").size();
    bench.config.segment_bytes = static_cast<int32_t>(3 * batch_bytes);
    bench.start();
    Log& log = bench.create("t");
    bench.epoch = LeaderEpoch{1};
    append_durably(bench, log, {"one", "two"});
    bench.epoch = LeaderEpoch{20};
    append_durably(bench, log, {"six", "ten", "ten", "ten"});
    forget(bench);
    ASSERT_TRUE(bench.bench.run(log.truncate_to(Offset{5})));
    append_durably(bench, *bench.find("other"), {"something"});
    bench.kill();
    const std::string path = kDirectory + "/t-0/00000000000000000000.log";
    ASSERT_TRUE(bench.bench.disk().flip_bit(path, batch_bytes + batch_layout::kLeaderEpoch + 3, 3));
    bench.start();
    const Values values = bench.values(*bench.find("t"));
    ASSERT_EQ(values.size(), 2U);
    EXPECT_TRUE(values[1].starts_with("<" + path + " at ")) << values[1];
    EXPECT_EQ(bench.values(*bench.find("t"), Offset{2}), (Values{"six", "ten", "ten"}));
}

/// Nothing contradicts the raised epoch of the last batch until a leader writes an older one.
TEST(Restart, ARaisedEpochThatWasNotDetectedDoesNotHideLaterRecords) {
    StoreBench bench;
    bench.start();
    bench.epoch = LeaderEpoch{1};
    append_durably(bench, bench.create("t"), {"one", "two"});
    bench.clean_stop();
    for (const char* name : {".ottla-sums", "ottla-catalogues", "t-0/leader-epoch-checkpoint"}) {
        ASSERT_TRUE(bench.bench.run(bench.bench.files().unlink(kDirectory + "/" + name)));
    }
    const std::string path = kDirectory + "/t-0/00000000000000000000.log";
    const uint64_t second = make_batch(bench.codecs, "one").size();
    ASSERT_TRUE(bench.bench.disk().flip_bit(path, second + batch_layout::kLeaderEpoch + 3, 3));
    bench.start();
    ASSERT_EQ(bench.find("t")->latest_epoch(), LeaderEpoch{9});
    bench.epoch = LeaderEpoch{2};
    append_durably(bench, *bench.find("t"), {"three"});
    bench.clean_stop();
    bench.start();
    EXPECT_EQ(bench.find("t")->latest_epoch(), LeaderEpoch{2});
    EXPECT_EQ(bench.values(*bench.find("t"), Offset{2}), Values{"three"});
}

/// Operators delete or edit that file, and Kafka goes on with what is left of it.
TEST(Restart, AWrongEpochFileOfKafkaNeverMakesSoundBatchesDamaged) {
    StoreBench bench;
    bench.start();
    Log& log = bench.create("t");
    bench.epoch = LeaderEpoch{2};
    append_durably(bench, log, {"one", "two"});
    ASSERT_TRUE(log.roll());
    bench.epoch = LeaderEpoch{5};
    append_durably(bench, log, {"three"});
    bench.clean_stop();
    for (const char* name : {".ottla-sums", "ottla-catalogues"}) {
        static_cast<void>(bench.bench.run(bench.bench.files().unlink(kDirectory + "/" + name)));
    }
    const std::string file = kDirectory + "/t-0/" + std::string(kLeaderEpochFile);
    ASSERT_EQ(bench.bench.disk().contents(file), "0\n2\n2 0\n5 2\n");
    ASSERT_TRUE(bench.bench.disk().flip_bit(file, 4, 0));  // Epoch 3 wrote them, it says.
    for (const bool is_killed : {false, false, true, false}) {
        bench.start();
        EXPECT_EQ(bench.values(*bench.find("t")), (Values{"one", "two", "three"}));
        checkpoint(bench);
        is_killed ? bench.kill() : bench.clean_stop();
    }
}

/// Seed 3400005923 of `damage`: a log that nobody writes to gets into no shard's catalogue.
TEST(Restart, TheStartOfALogThatWasTakenOverIsNotLeftToKafkasFile) {
    StoreBench bench;
    bench.start();
    Log& log = bench.create("t");
    append_durably(bench, log, {"one", "two", "three"});
    log.note_high_watermark(Offset{3});
    ASSERT_TRUE(log.delete_before(Offset{2}));
    bench.clean_stop();
    for (const char* name : {".ottla-sums", "ottla-catalogues"}) {
        static_cast<void>(bench.bench.run(bench.bench.files().unlink(kDirectory + "/" + name)));
    }
    bench.start();
    bench.kill();
    const std::string starts = kDirectory + "/log-start-offset-checkpoint";
    ASSERT_EQ(bench.bench.disk().contents(starts), "0\n1\nt 0 2\n");
    ASSERT_TRUE(bench.bench.disk().flip_bit(starts, 8, 0));  // It says 3.
    bench.start();
    EXPECT_EQ(bench.values(*bench.find("t")), Values{"three"});
}

/// The journal still has the records of the closed segments, so the replay writes them again.
TEST(Restart, AReplayedTruncationKeepsTheIndexesBelowTheRecoveryPoint) {
    for (int64_t kept = 1; kept < 30; ++kept) {
        DamageBench bench;
        bench.start();
        Log& log = bench.create("t");
        append_durably(bench, log, Values(30, std::string(60, 'x')));
        checkpoint(bench);
        ASSERT_GT(log.instance().state().segments().size(), 3U);
        const bool keeps_first_index = log.instance().state().segments()[1]->base() < Offset{kept};
        ASSERT_TRUE(bench.bench.run(log.truncate_to(Offset{kept})));
        append_durably(bench, log, {"after the truncation"});
        Values wanted(static_cast<size_t>(kept), std::string(60, 'x'));
        wanted.emplace_back("after the truncation");
        bench.kill();
        {
            auto opened =
                bench.bench.run(LogDirectory::open(bench.ports(), kDirectory, bench.settings));
            ASSERT_TRUE(opened && bench.bench.run((*opened)->replay()));
            const std::string index =
                bench.path_of(offset_file_name(Offset{0}, kOffsetIndexSuffix));
            EXPECT_EQ(bench.bench.disk().contents(index).has_value(), keeps_first_index) << kept;
        }
        bench.kill();
        bench.start();
        EXPECT_EQ(bench.values(*bench.find("t")), wanted);
        ASSERT_TRUE(bench.damages.empty()) << kept << ": " << bench.damages[0].what;
    }
}

TEST(Restart, AMissingIndexIsDamageOnlyAfterACleanStop) {
    for (const bool is_clean : {false, true}) {
        DamageBench bench;
        bench.start();
        const Values wanted(30, std::string(60, 'x'));
        append_durably(bench, bench.create("t"), wanted);
        bench.clean_stop();
        bench.disown();
        FileSystem& files = bench.ports().files;
        const std::string log = bench.path_of(offset_file_name(Offset{0}, kLogSuffix));
        if (is_clean) {
            const std::string index = offset_file_name(Offset{0}, kOffsetIndexSuffix);
            ASSERT_TRUE(bench.bench.run(files.unlink(bench.path_of(index))));
        } else {
            // A crash in the middle of a swap: the start finishes it, and removes the index.
            ASSERT_TRUE(bench.bench.run(files.rename(log, log + ".swap")));
            ASSERT_TRUE(bench.bench.run(files.unlink(kDirectory + "/.kafka_cleanshutdown")));
        }
        bench.start();
        EXPECT_EQ(bench.values(*bench.find("t")), wanted);
        EXPECT_EQ(bench.damages.size(), is_clean ? 1U : 0U);
    }
}

TEST(Restart, AnEmptySegmentNeedsNoIndexes) {
    DamageBench bench;
    bench.start();
    bench.wait_until_durable(bench.create("t"));
    bench.clean_stop();
    bench.disown();
    bench.bench.disk().put(bench.path_of(offset_file_name(Offset{0}, kLogSuffix)), "");
    bench.start();
    append_durably(bench, *bench.find("t"), {"one"});
    EXPECT_EQ(bench.values(*bench.find("t")), Values{"one"});
    EXPECT_TRUE(bench.damages.empty());
}

TEST(Restart, IndexesThatAStartRebuiltMatchTheirChecksums) {
    DamageBench bench;
    bench.start();
    Log& log = bench.create("t");
    const Values wanted(30, std::string(60, 'x'));
    append_durably(bench, log, wanted);
    checkpoint(bench);
    const std::shared_ptr<Segment> first = log.instance().state().segments().front();
    const std::string bytes = bench.contents(first->log_path());
    SegmentSums sums;  // Of other index entries than a walk chooses.
    sums.generation_id = log.instance().directory().served().generation_id;
    sums.base = first->base();
    sums.log_bytes = bytes.size();
    HeadSummer heads(first->base());
    BatchCursor cursor(as_bytes(bytes));
    while (cursor.next() == BatchStep::batch) heads.note(cursor.batch());
    sums.first_crc = heads.first_crc();
    sums.chunks = heads.finish();
    ASSERT_TRUE(bench.bench.run(log.instance().indexes().save_sums(first, sums)));
    // The recovery point falls to the end of the first segment, so the start walks that one.
    const Offset end = log.instance().state().segments()[1]->base();
    ASSERT_TRUE(bench.bench.run(log.truncate_to(end)));
    append_durably(bench, log, {wanted[0]});
    bench.kill();
    bench.start();
    LogInstance& loaded = bench.find("t")->instance();
    const auto renewed =
        bench.bench.run(load_sums(loaded.state(), loaded.state().segments().front()));
    ASSERT_TRUE(renewed && *renewed);
    const std::string index = bench.path_of(offset_file_name(Offset{0}, kOffsetIndexSuffix));
    EXPECT_EQ((*renewed)->offsets, sum_of(as_bytes(bench.contents(index))));
    DamageBench::forget(*bench.find("t"));
    EXPECT_EQ(bench.values(*bench.find("t")).size(), static_cast<size_t>(end.value() + 1));
    EXPECT_TRUE(bench.damages.empty());
}

/// That start has replaced the catalogue that the checksums of the clean stop name.
TEST(Restart, AStartThatIsKilledAfterACleanStopLeavesNoDamage) {
    for (uint64_t events = 1;; ++events) {
        DamageBench bench;
        bench.start();
        append_durably(bench, bench.create("t"), {"one"});
        bench.clean_stop();
        const auto done =
            sim::try_run(bench.bench.world, bench.ports().runtime, bench.boot(), events);
        bench.kill();
        bench.start();
        EXPECT_EQ(bench.values(*bench.find("t")), Values{"one"});
        const std::vector<Damage>& found = bench.directory->damage();
        ASSERT_TRUE(found.empty()) << events << ": " << found[0].what;
        if (done) break;
    }
}

TEST(Restart, ASnapshotThatACrashLeftUnfinishedIsNoDamage) {
    constexpr size_t kSector = sim::kSectorSize;
    struct Case {
        std::string_view name;
        void (*change)(std::string&);
        size_t reports;
    };
    for (const Case& one : std::initializer_list<Case>{
             {"empty", [](std::string& bytes) { bytes.clear(); }, 0},
             {"cut short", [](std::string& bytes) { bytes.pop_back(); }, 0},
             {"a hole", [](std::string& bytes) { bytes.replace(kSector, kSector, kSector, 0); }, 0},
             {"a flipped bit", [](std::string& bytes) { bytes[kSector] ^= 1; }, 1}}) {
        DamageBench bench;
        bench.config.segment_bytes = 100'000;
        bench.start();
        Log& log = bench.create("t");
        for (int64_t id = 0; id < 30; ++id) {
            BatchOptions options;
            options.producer_id = ProducerId{id};
            options.producer_epoch = ProducerEpoch{0};
            options.base_sequence = 0;
            ASSERT_TRUE(bench.append(log, "value", options));
        }
        bench.wait_until_durable(log);
        bench.clean_stop();
        bench.disown();
        const std::string path = bench.path_of(offset_file_name(Offset{30}, kSnapshotSuffix));
        std::string bytes = bench.contents(path);
        ASSERT_GT(bytes.size(), 2 * kSector);
        one.change(bytes);
        bench.bench.disk().put(path, bytes);
        bench.start();
        EXPECT_EQ(bench.find("t")->instance().state().producers().size(), 30U) << one.name;
        EXPECT_EQ(bench.damages.size(), one.reports) << one.name;
    }
}

}  // namespace
}  // namespace ottla::storage::test
