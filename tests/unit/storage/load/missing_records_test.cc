// SPDX-License-Identifier: Apache-2.0
// Files of a stopped log are removed or cut. It covers storage/load/gap_filler and storage/load/folder_listing.
#include "storage/load/missing_records.h"

#include <gtest/gtest.h>

#include <set>

#include "storage/directory/kept_folder.h"
#include "storage/upkeep/cleaning.h"
#include "tests/unit/storage/damage_bench.h"
#include "tests/unit/storage/restart_bench.h"

namespace ottla::storage::test {
namespace {

/// A log of several segments and leader epochs, which the journal has forgotten.
class StoppedLog : public DamageBench {
public:
    explicit StoppedLog(bool is_clean = true, uint64_t seed = 1) : DamageBench(seed) {
        settings = forgetful_settings();
        settings.cleaner_enabled = false;
        start();
        Log& log = create("t");
        for (int i = 0; i < 4; ++i) fill(log, 7);
        test::forget(*this);
        wanted = stored(log);
        end = log.log_end();
        for (const auto& segment : log.instance().state().segments())
            bases.push_back(segment->base());
        bases.push_back(end);
        if (is_clean) clean_stop();
        kill();
    }
    [[nodiscard]] size_t last() const { return bases.size() - 2; }
    [[nodiscard]] std::string file(size_t index, std::string_view suffix = kLogSuffix) const {
        return path_of(offset_file_name(bases.at(index), suffix));
    }
    /// Removes the files whose path begins so, durably.
    void remove(const std::string& prefix) {
        for (const std::string& path : bench.disk().files()) {
            if (path.starts_with(prefix)) ASSERT_TRUE(bench.disk().unlink(path));
        }
        ASSERT_TRUE(bench.run(ports().files.sync_all(kDirectory)));
    }
    void accept_loss() { bench.disk().put(path_of(std::string(kAcceptLossFile)), ""); }
    Log& log() { return *find("t"); }

    /// Exactly the batches in [first, gap_end) cannot be read, and the log says so.
    void expect_missing(Offset first, Offset gap_end) {
        EXPECT_EQ(log().log_start(), Offset{0});
        EXPECT_EQ(log().log_end(), end);
        const auto missing = missing_records(log());
        EXPECT_EQ(missing ? missing->first : first, first);
        EXPECT_EQ(missing ? missing->end : first, gap_end);
        for (const auto& [base, batch] : wanted) {
            const std::string wrong = read_wrongly(log(), wanted, base, 1);
            const bool is_missing = base >= first && base < gap_end;
            EXPECT_TRUE(is_missing ? wrong.starts_with("CORRUPT") : wrong.empty())
                << base.value() << ": " << wrong;
        }
    }
    /// The offsets that a consumer gets, without a gap between the batches.
    std::set<Offset> consumed() {
        std::set<Offset> offsets;
        for (Offset at = log().log_start(); at < log().log_end();) {
            const auto slice = bench.run(read_one(log(), at, 1));
            EXPECT_TRUE(slice) << slice.error().detail;
            if (!slice || slice->bytes.empty()) return {};
            const Buffer bytes = slice->bytes.flatten();
            const BatchView batch(bytes.span());
            EXPECT_EQ(batch.base_offset(), at);
            for (int32_t i = 0; i < batch.record_count(); ++i) offsets.insert(at + i);
            at = slice->next;
        }
        return offsets;
    }
    [[nodiscard]] std::set<Offset> all_but(Offset first, Offset gap_end) const {
        std::set<Offset> offsets;
        for (Offset at{0}; at < end; at = at + 1) {
            if (at < first || at >= gap_end) offsets.insert(at);
        }
        return offsets;
    }

    StoredBatches wanted;
    /// Of the segments, and then the log end.
    std::vector<Offset> bases;
    Offset end;
};

void expect_reported_at_three_starts(StoppedLog& bench, size_t index) {
    for (size_t starts = 1; starts <= 3; ++starts) {
        bench.start();
        EXPECT_EQ(bench.found(Damage::Kind::batch), starts);
        bench.expect_missing(bench.bases[index], bench.bases[index + 1]);
        if (starts == 2) bench.clean_stop();
        bench.kill();
    }
    EXPECT_EQ(bench.damages.size(), 3U) << bench.damages.back().what;
}

TEST(MissingRecords, ARemovedSegmentIsReportedAtEveryStartAndChangesNoOffset) {
    for (const bool is_clean : {true, false}) {
        for (const std::string_view suffix : {".", ".log"}) {
            for (const size_t which : {0UZ, 2UZ, SIZE_MAX}) {
                StoppedLog bench(is_clean);
                const size_t index = std::min(which, bench.last());
                SCOPED_TRACE(fmt::format("clean {}, {}", is_clean, bench.file(index, suffix)));
                bench.remove(bench.file(index, suffix));
                expect_reported_at_three_starts(bench, index);
            }
        }
    }
}

TEST(MissingRecords, TheirLogIsNotCompactedUntilTheyAreBack) {
    StoppedLog bench;
    bench.config.compacts = true;
    const std::string removed = bench.contents(bench.file(2));
    bench.remove(bench.file(2, "."));
    bench.start();
    EXPECT_FALSE(plan_of(&bench.log().instance()).due);
    bench.clean_stop();
    bench.bench.disk().put(bench.file(2), removed);
    bench.start();
    EXPECT_TRUE(plan_of(&bench.log().instance()).due);
}

TEST(MissingRecords, RecordsBehindThemSurviveAKillBeforeTheNextCheckpoint) {
    StoppedLog bench;
    bench.settings.checkpoint_interval = std::chrono::hours(1);
    bench.remove(bench.file(bench.last(), "."));
    const Offset recorded_end = bench.end;
    Values added;
    for (int starts = 0; starts < 3; ++starts) {
        bench.start();
        bench.expect_missing(bench.bases[bench.last()], recorded_end);
        EXPECT_EQ(bench.values(bench.log(), recorded_end), added);
        added.emplace_back("more");
        append_durably(bench, bench.log(), {added.back()});
        bench.end = bench.log().log_end();
        bench.kill();
    }
}

TEST(MissingRecords, AShortenedSegmentKeepsItsWholeBatches) {
    for (const size_t which : {0UZ, 2UZ, SIZE_MAX}) {
        for (const size_t extra : {0UZ, 5UZ, 70UZ}) {
            StoppedLog bench;
            const size_t index = std::min(which, bench.last());
            const StoredBatch& kept = bench.wanted.at(bench.bases[index]);
            const std::string path = bench.file(index);
            bench.bench.disk().put(path, bench.contents(path).substr(0, kept.bytes.size() + extra));
            bench.start();
            bench.expect_missing(kept.last + 1, bench.bases[index + 1]);
            EXPECT_EQ(bench.damages.size(), 1U) << bench.damages.back().what;
        }
    }
}

TEST(MissingRecords, AnEmptiedFolderKeepsItsOffsetsEpochsAndProducers) {
    StoppedLog bench;
    bench.start();
    BatchOptions producer;
    producer.producer_id = ProducerId{7};
    producer.producer_epoch = ProducerEpoch{0};
    producer.base_sequence = 0;
    ASSERT_TRUE(bench.append(bench.log(), "once", producer));
    bench.end = bench.log().log_end();
    const auto epochs = bench.log().epochs().entries();
    bench.clean_stop();
    bench.remove(StoppedLog::path_of(""));
    bench.start();
    bench.expect_missing(Offset{0}, bench.end);
    EXPECT_EQ(bench.log().epochs().entries(), epochs);
    EXPECT_EQ(bench.append(bench.log(), "once", producer)->verdict,
              AppendResult::Verdict::duplicate);
    EXPECT_FALSE(bench.contents(StoppedLog::path_of("partition.metadata")).empty());
}

TEST(MissingRecords, SegmentsThatArePutBackAreServedAgain) {
    StoppedLog bench;
    std::map<std::string, std::string> saved;
    for (const size_t index : {0UZ, 1UZ, 3UZ})
        saved[bench.file(index)] = bench.contents(bench.file(index));
    bench.remove(bench.file(0, "."));
    bench.remove(bench.file(1, "."));
    bench.bench.disk().put(bench.file(3), saved[bench.file(3)].substr(0, 400));
    bench.start();
    bench.clean_stop();
    for (const auto& [path, bytes] : saved) bench.bench.disk().put(path, bytes);
    bench.start();
    bench.expect_missing(Offset{0}, Offset{0});
}

TEST(MissingRecords, RemovedIndexFilesLoseNothing) {
    for (const bool is_clean : {true, false}) {
        StoppedLog bench(is_clean);
        for (size_t index = 0; index <= bench.last(); ++index) {
            bench.remove(bench.file(index, kOffsetIndexSuffix));
            bench.remove(bench.file(index, kTimeIndexSuffix));
        }
        bench.start();
        bench.expect_missing(Offset{0}, Offset{0});
        EXPECT_EQ(bench.found(Damage::Kind::batch), 0U);
    }
}

TEST(MissingRecords, ThePlaceholderOutlastsTheCatalogue) {
    StoppedLog bench;
    bench.remove(bench.file(0, "."));
    bench.start();
    bench.clean_stop();
    bench.disown();
    bench.start();
    bench.expect_missing(Offset{0}, bench.bases[1]);
}

TEST(MissingRecords, TheyEndWithATruncationOrWithTheLogStart) {
    StoppedLog bench;
    bench.remove(bench.file(0, "."));
    bench.remove(bench.file(3, "."));
    bench.start();
    ASSERT_TRUE(bench.bench.run(bench.log().truncate_to(bench.bases[3])));
    EXPECT_EQ(missing_records(bench.log())->end, bench.bases[1]);
    ASSERT_TRUE(bench.log().delete_before(bench.bases[1]));
    EXPECT_FALSE(missing_records(bench.log()));
    append_durably(bench, bench.log(), {"again"});
    bench.kill();
    bench.start();
    EXPECT_FALSE(missing_records(bench.log()));
    EXPECT_EQ(bench.values(bench.log(), bench.bases[3]), Values{"again"});
}

TEST(MissingRecords, AnAcceptedLossIsReportedOnceAndConsumersGetTheRest) {
    for (const size_t which : {0UZ, 2UZ, SIZE_MAX}) {
        StoppedLog bench;
        const size_t index = std::min(which, bench.last());
        bench.remove(bench.file(index, "."));
        bench.accept_loss();
        for (int starts = 0; starts < 2; ++starts) {
            bench.start();
            EXPECT_EQ(bench.log().log_start(), index == 0 ? bench.bases[1] : Offset{0});
            EXPECT_EQ(bench.log().log_end(), bench.end);
            EXPECT_EQ(bench.consumed(), bench.all_but(bench.bases[index], bench.bases[index + 1]));
            bench.clean_stop();
        }
        ASSERT_EQ(bench.damages.size(), 1U);
        EXPECT_TRUE(bench.damages[0].what.contains("are lost")) << bench.damages[0].what;
        EXPECT_FALSE(bench.bench.disk().exists(StoppedLog::path_of(std::string(kAcceptLossFile))));
    }
}

/// Sets the log aside, and removes one of its segments there.
KeptLog remove_in_trash(StoppedLog& bench, size_t index) {
    bench.start();
    KeptLog kept{bench.log().name(), {}, KeepReason::deleted, kDirectory};
    kept.topic_id.bytes[0] = 5;
    EXPECT_TRUE(bench.bench.run(bench.store->set_aside(bench.log(), kept)));
    const auto lacks_records = [&] {
        return bench.bench.run(read_kept_log(bench.ports().files, kept)).value().lacks_records;
    };
    EXPECT_FALSE(lacks_records());
    bench.remove(join_path(kept_path(kept), offset_file_name(bench.bases[index], kLogSuffix)));
    EXPECT_TRUE(lacks_records());
    return kept;
}

TEST(MissingRecords, ASegmentThatIsRemovedInTheTrashIsMissingAfterTheRestore) {
    for (const size_t which : {0UZ, 2UZ, SIZE_MAX}) {
        StoppedLog bench;
        const size_t index = std::min(which, bench.last());
        const KeptLog kept = remove_in_trash(bench, index);
        ASSERT_TRUE(bench.bench.run(bench.store->restore_log(kept, kept.name)));
        bench.expect_missing(bench.bases[index], bench.bases[index + 1]);
    }
}

TEST(MissingRecords, ReservedSpaceInTheTrashDoesNotCountAsRecords) {
    StoppedLog bench;
    const KeptLog kept = remove_in_trash(bench, 0);
    const auto read = [&] {
        return bench.bench.run(read_kept_log(bench.ports().files, kept)).value();
    };
    const uint64_t trimmed = read().bytes;
    const std::string last =
        join_path(kept_path(kept), offset_file_name(bench.bases[bench.last()], kLogSuffix));
    bench.bench.disk().put(last, bench.contents(last) + std::string(4096, '\0'));
    EXPECT_EQ(read().bytes, trimmed + 4096);
    EXPECT_EQ(read().record_bytes, trimmed);
}

TEST(MissingRecords, TheSoleCopyLeavesTheTrashWithWhatItHas) {
    for (const size_t index : {0UZ, 2UZ}) {
        StoppedLog bench;
        const KeptLog kept = remove_in_trash(bench, index);
        ASSERT_TRUE(bench.bench.run(bench.store->restore_log(kept, kept.name, bench.config)));
        EXPECT_EQ(bench.consumed(), bench.all_but(bench.bases[index], bench.bases[index + 1]));
        ASSERT_EQ(bench.damages.size(), 1U);
        EXPECT_TRUE(bench.damages[0].what.contains("are lost")) << bench.damages[0].what;
    }
}

/// Removes a segment that has one batch in the journal and direct writes behind it. Returns the log end.
Offset remove_after_direct_writes(DamageBench& bench) {
    bench.config.segment_bytes = 1 << 20;
    bench.settings.direct_write_min_bytes = 8192;
    bench.settings.checkpoint_interval = std::chrono::hours(1);
    bench.start();
    Log& log = bench.create("t");
    append_durably(bench, log, {"only the journal has this"});
    for (int i = 0; i < 8; ++i) append_durably(bench, log, {std::string(40'000, 'd')});
    const Offset end = log.log_end();
    bench.kill();
    EXPECT_TRUE(bench.bench.disk().unlink(bench.path_of(offset_file_name(Offset{0}, kLogSuffix))));
    return end;
}

TEST(MissingRecords, ASecondReplayOfDirectWritesKeepsTheLogEnd) {
    for (const bool is_accepted : {false, true}) {
        DamageBench bench;
        bench.config.deletes = false;
        const Offset end = remove_after_direct_writes(bench);
        if (is_accepted) bench.bench.disk().put(bench.path_of(std::string(kAcceptLossFile)), "");
        ASSERT_TRUE(bench.bench.run(bench.boot_to_read()));
        bench.kill();
        ASSERT_NO_FATAL_FAILURE(bench.start());
        EXPECT_EQ(bench.find("t")->log_end(), end);
        EXPECT_EQ(missing_records(*bench.find("t")).has_value(), !is_accepted);
    }
}

TEST(MissingRecords, UnknownEpochsStayUnknownAtEveryStart) {
    for (const bool is_tiered : {false, true}) {
        StoppedLog bench;
        bench.config.tiering.is_enabled = is_tiered;
        bench.remove(bench.file(0, "."));
        bench.accept_loss();
        bench.start();
        bench.fill(bench.log(), 1);
        for (int i = 0; i < 12; ++i) {
            checkpoint(bench);
            append_durably(bench, *bench.find("other"), {"something"});
        }
        const Offset active = bench.log().instance().state().segments().back()->base();
        bench.epoch = LeaderEpoch{50};
        append_durably(bench, bench.log(), {"x"});
        bench.kill();
        bench.remove(bench.path_of(offset_file_name(active, kLogSuffix)));
        for (int starts = 0; starts < 4; ++starts) {
            SCOPED_TRACE(fmt::format("tiered {}, start {}", is_tiered, starts));
            if (starts == 2 && !is_tiered) {
                bench.bench.disk().plan({.of_file = false,
                                         .name_kind = FileSystemOp::Kind::open,
                                         .path = "t-0/leader-epoch-checkpoint",
                                         .error = ErrorCode::io_error});
            }
            bench.start();
            ASSERT_EQ(bench.log().has_remote_part(), is_tiered);
            EXPECT_FALSE(missing_records(bench.log()).value().has_known_epochs);
            checkpoint(bench);
            bench.kill();
        }
    }
}

TEST(MissingRecords, AReplayDoesNotBeginASegmentThatItCannotFinish) {
    DamageBench bench;
    const Offset end = remove_after_direct_writes(bench);
    ASSERT_NO_FATAL_FAILURE(bench.start());
    const auto missing = missing_records(*bench.find("t"));
    ASSERT_TRUE(missing);
    EXPECT_EQ(missing->first, Offset{0});
    EXPECT_EQ(missing->end, end);
}

TEST(MissingRecords, AKillBeforeTheCatalogueIsRetiredDoesNotRefuseTheDirectory) {
    for (const size_t from_last : {0UZ, 1UZ}) {
        StoppedLog bench(false);
        const size_t index = bench.last() - from_last;
        bench.remove(bench.file(index, "."));
        ASSERT_TRUE(bench.bench.run(bench.boot_to_read()));
        bench.kill();
        ASSERT_NO_FATAL_FAILURE(bench.start());
        bench.expect_missing(bench.bases[index], bench.bases[index + 1]);
    }
}

/// The second start is killed after its load, so the third one replays the same journal.
void expect_replay_over_loaded_gap(bool is_truncated, bool is_accepted, Offset start) {
    DamageBench bench;
    bench.config.segment_bytes = 1 << 20;
    bench.config.deletes = false;
    bench.settings = forgetful_settings();
    bench.settings.checkpoint_interval = std::chrono::hours(1);
    bench.start();
    Log& log = bench.create("t");
    bench.fill(log, 10);
    test::forget(bench);
    ASSERT_TRUE(log.delete_before(start));
    if (is_truncated) ASSERT_TRUE(bench.bench.run(log.truncate_to(Offset{12})));
    bench.fill(log, 2);
    const Offset end = log.log_end();
    bench.kill();
    ASSERT_TRUE(bench.bench.disk().unlink(bench.path_of(offset_file_name(Offset{0}, kLogSuffix))));
    // The only replica accepts the loss at every start.
    const std::string accept_loss = bench.path_of(std::string(kAcceptLossFile));
    if (is_accepted) bench.bench.disk().put(accept_loss, "");
    ASSERT_TRUE(bench.bench.run(bench.boot_to_read()));
    bench.kill();

    if (is_accepted) bench.bench.disk().put(accept_loss, "");
    ASSERT_NO_FATAL_FAILURE(bench.start());
    Log& found = *bench.find("t");
    EXPECT_EQ(found.log_start(), start);
    EXPECT_EQ(found.log_end(), end);
    const auto missing = missing_records(found);
    ASSERT_EQ(missing.has_value(), !is_accepted);
    if (missing) EXPECT_EQ(std::pair(missing->first, missing->end), std::pair(start, end));
    append_durably(bench, found, {"more"});
    EXPECT_EQ(bench.values(found, end), Values{"more"});
}

TEST(MissingRecords, AKillBeforeTheJournalIsRetiredDoesNotRefuseTheDirectory) {
    for (const bool is_truncated : {false, true}) {
        for (const bool is_accepted : {false, true}) {
            for (const Offset start : {Offset{0}, Offset{3}}) {
                SCOPED_TRACE(fmt::format("truncated {}, accepted {}, start {}", is_truncated,
                                         is_accepted, start.value()));
                expect_replay_over_loaded_gap(is_truncated, is_accepted, start);
            }
        }
    }
}

TEST(MissingRecords, ATieredLogMovesOnlyItsLocalStart) {
    StoppedLog bench;
    bench.config.tiering.is_enabled = true;
    bench.remove(bench.file(0, "."));
    bench.accept_loss();
    for (int starts = 0; starts < 3; ++starts) {
        bench.start();
        EXPECT_EQ(bench.log().log_start(), Offset{0});
        EXPECT_EQ(bench.log().local_log_start(), bench.bases[1]);
        EXPECT_EQ(bench.log().epoch_at(Offset{0}), LeaderEpoch{0});
        checkpoint(bench);
        if (starts == 1) bench.clean_stop();
        bench.kill();
    }
}

TEST(MissingRecords, NoPowerCutDuringTheStartHidesThem) {
    bool has_started = false;
    for (uint64_t events = 0; !has_started && !HasFailure(); ++events) {
        SCOPED_TRACE(events);
        StoppedLog bench(true, events + 1);
        bench.remove(bench.file(bench.last() - 1, "."));
        bench.remove(bench.file(bench.last(), "."));
        const auto boot = [](StoppedLog& one, bool& done) -> Task<> {
            done = (co_await one.boot()).has_value();
        };
        bench.ports().runtime.spawn(boot(bench, has_started));
        for (uint64_t i = 0; i < events && !has_started; ++i) bench.bench.world.step();
        bench.power_cut();
        bench.start();
        bench.expect_missing(bench.bases[bench.last() - 1], bench.end);
    }
}

TEST(RebuiltIndexes, NoOperationThatFailsDuringAStartIsDamageAtTheNextOne) {
    bool has_started = false;
    for (uint64_t operation = 1; !has_started && !HasFailure(); ++operation) {
        SCOPED_TRACE(operation);
        StoppedLog bench(true, operation);
        bench.disown();
        // As after a crash in a compaction, which leaves a segment without its offset index.
        bench.remove(kDirectory + "/.kafka_cleanshutdown");
        bench.remove(bench.file(0, kOffsetIndexSuffix));
        sim::SimDisk& disk = bench.bench.disk();
        disk.strike = {sim::DiskStrike::Kind::io_error, disk.operations() + operation};
        (void)bench.bench.run(bench.boot());
        has_started = disk.operations() < disk.strike.at;
        disk.strike = {};
        bench.kill();
        bench.start();
        bench.expect_missing(Offset{0}, Offset{0});
        EXPECT_TRUE(bench.damages.empty()) << bench.damages.front().what;
    }
}

TEST(DamagedRange, ReservedSpaceBehindACorruptBatchIsFreed) {
    StoppedLog bench;
    const std::string whole = bench.contents(bench.file(0));
    bench.bench.disk().put(bench.file(0), whole + std::string(300, '\0'));
    ASSERT_TRUE(bench.flip(bench.file(0), 18 * 8));
    bench.start();
    EXPECT_EQ(bench.contents(bench.file(0)).size(), whole.size());
    EXPECT_EQ(bench.found(Damage::Kind::batch), 1U);
    EXPECT_EQ(bench.read_wrongly(bench.log(), bench.wanted, Offset{1}, 1), "");
}

TEST(DamagedRange, ABatchThatClaimsTheDamagedOffsetDoesNotEndIt) {
    StoppedLog bench;
    // The first batch fails its CRC, and the base offset of the second one changes from 1 to 0.
    const std::string& first = bench.wanted.at(Offset{0}).bytes;
    ASSERT_TRUE(bench.flip(bench.file(0), (first.size() - 1) * 8));
    ASSERT_TRUE(bench.flip(bench.file(0), (first.size() + 7) * 8));
    bench.start();
    for (const int64_t offset : {0, 1, 2}) {
        const std::string wrong = bench.read_wrongly(bench.log(), bench.wanted, Offset{offset}, 1);
        EXPECT_TRUE(wrong.starts_with("CORRUPT")) << offset << ": " << wrong;
    }
    EXPECT_EQ(bench.read_wrongly(bench.log(), bench.wanted, Offset{3}, 1), "");
}

}  // namespace
}  // namespace ottla::storage::test
