// SPDX-License-Identifier: Apache-2.0
// Flipped bits in segments and indexes: what is damaged is never served, what is not always is, and
// nobody dies of it.
#include <gtest/gtest.h>

#include "storage/disk/offset_checkpoint.h"
#include "storage/segment/file_names.h"
#include "tests/unit/storage/damage_bench.h"

namespace ottla::storage::test {
namespace {

/// A log of several closed segments, all of it in files only.
Log& cold_log(DamageBench& bench, int batches = 20) {
    bench.start();
    bench.create("other");
    bench.fill(*bench.find("other"), 5);
    bench.create("t");
    bench.fill(*bench.find("t"), batches);
    bench.clean_stop();
    bench.start();
    CHECK(bench.find("t")->instance().state().segments().size() > 3, "several segments");
    // As a log that has been here since it was made.
    tamper_with_epochs(*bench.find("t")).set_certain(true);
    return *bench.find("t");
}

/// The batch of `wanted` that lies at `position` of the file that begins with `first`.
StoredBatches::const_iterator batch_at(const StoredBatches& wanted,
                                       Offset first,
                                       uint64_t position) {
    auto at = wanted.find(first);
    while (position >= at->second.bytes.size()) position -= (at++)->second.bytes.size();
    return at;
}

TEST(Damage, AnyFlippedBitOfASegmentHurtsOnlyItsBatch) {
    DamageBench bench;
    Log& log = cold_log(bench);
    const StoredBatches wanted = bench.stored(log);
    for (const size_t which : {0UZ, 1UZ, log.instance().state().segments().size() - 1}) {
        const auto segment = log.instance().state().segments()[which];
        const std::string path = segment->log_path();
        const uint64_t bits = bench.contents(path).size() * 8;
        for (uint64_t bit = 0; bit < bits; bit += (bit / 8) % 160 < 61 ? 1 : 37) {
            ASSERT_TRUE(bench.flip(path, bit));
            const auto hurt = batch_at(wanted, segment->base(), bit / 8);
            for (const auto& [base, batch] : wanted) {
                const size_t most = bit % 3 == 0 ? 100 : 64UZ * 1024;
                const std::string wrong = bench.read_wrongly(log, wanted, base, most);
                if (base == hurt->first) {
                    EXPECT_TRUE(wrong.starts_with("CORRUPT")) << bit << ": " << wrong;
                } else {
                    EXPECT_EQ(wrong, "")
                        << "bit " << bit << " of " << path << ", read from " << base.value();
                }
            }
            if (testing::Test::HasFailure()) return;
            ASSERT_TRUE(bench.flip(path, bit));
            DamageBench::forget(log);
        }
    }
    EXPECT_TRUE(bench.failures.empty());
    EXPECT_EQ(bench.found(Damage::Kind::index), 0U) << "a false alarm";
    EXPECT_EQ(bench.values(*bench.find("other")).size(), 9U);
}

TEST(Damage, ASegmentThatCannotBeReadIsToldOnceAndItsReadersGetAnError) {
    DamageBench bench;
    Log& log = cold_log(bench);
    const StoredBatches wanted = bench.stored(log);
    const auto& segments = log.instance().state().segments();
    const Offset behind = segments[1]->base();
    const std::string path = segments[0]->log_path();
    ASSERT_TRUE(bench.bench.run(bench.ports().files.unlink(path)));
    for (int again = 0; again < 3; ++again) {
        EXPECT_NE(bench.read_wrongly(log, wanted, Offset{0}, 1000), "");
        EXPECT_EQ(bench.read_wrongly(log, wanted, behind, 1000), "");
    }
    ASSERT_EQ(bench.found(Damage::Kind::file), 1U);
    EXPECT_NE(bench.damages.back().what.find(path), std::string::npos) << bench.damages.back().what;
    EXPECT_TRUE(bench.failures.empty());
}

TEST(Damage, AnyFlippedBitOfAnOffsetIndexChangesNoAnswer) {
    DamageBench bench;
    Log& log = cold_log(bench);
    const StoredBatches wanted = bench.stored(log);
    const auto segment = log.instance().state().segments()[1];
    const std::string path = DamageBench::path_of(offset_file_name(segment->base(), ".index"));
    const std::string before = bench.contents(path);
    ASSERT_GE(before.size(), 16U);
    size_t noticed = 0;
    for (uint64_t bit = 0; bit < before.size() * 8; ++bit) {
        ASSERT_TRUE(bench.flip(path, bit));
        DamageBench::forget(log);
        const size_t known = bench.damages.size();
        for (const auto& [base, batch] : wanted) {
            EXPECT_EQ(bench.read_wrongly(log, wanted, base, 100), "")
                << bit << ": " << base.value();
        }
        bench.run_for(std::chrono::milliseconds(50));
        EXPECT_EQ(bench.found(Damage::Kind::batch), 0U) << "a false alarm: bit " << bit;
        if (bench.damages.size() > known) {
            ++noticed;
            EXPECT_EQ(bench.contents(path), before) << "rebuilt: bit " << bit;
        } else {
            ASSERT_TRUE(bench.flip(path, bit));
        }
        if (testing::Test::HasFailure()) return;
    }
    EXPECT_GT(noticed, 0U) << "the others do no harm";
}

/// Else it would fail, or cut somewhere else.
TEST(Damage, ATruncationGoesByNoFlippedBitOfAnIndex) {
    for (uint64_t bit = 0;; bit += 5) {
        DamageBench bench;
        bench.settings.scrub_bytes_per_second = 0;
        Log& log = cold_log(bench);
        StoredBatches wanted = bench.stored(log);
        const auto segment = log.instance().state().segments()[1];
        const std::string path = DamageBench::path_of(offset_file_name(segment->base(), ".index"));
        if (bit >= bench.contents(path).size() * 8) break;
        ASSERT_TRUE(bench.flip(path, bit));
        DamageBench::forget(log);
        const auto last = std::prev(wanted.find(log.instance().state().segments()[2]->base()));
        const Offset end = last->first;
        const Status cut = bench.bench.run(log.truncate_to(end));
        ASSERT_TRUE(cut) << bit << ": " << cut.error().detail;
        EXPECT_EQ(log.log_end(), end) << bit;
        bench.clean_stop();
        bench.start();
        wanted.erase(last, wanted.end());
        const StoredBatches found = bench.stored(*bench.find("t"));
        ASSERT_EQ(found.size(), wanted.size()) << bit;
        EXPECT_EQ(found.rbegin()->second.bytes, wanted.rbegin()->second.bytes) << bit;
    }
}

/// Else a replica that is told to truncate could never follow again. Seed 500001142 of damage.
TEST(Damage, ATruncationPassesAnyFlippedBitOfASegment) {
    for (uint64_t bit = 0;; bit += (bit / 8) % 160 < 61 ? 11 : 301) {
        DamageBench bench;
        bench.settings.scrub_bytes_per_second = 0;
        Log& log = cold_log(bench);
        const StoredBatches wanted = bench.stored(log);
        const auto segment = log.instance().state().segments()[1];
        const std::string path = segment->log_path();
        if (bit >= bench.contents(path).size() * 8) break;
        const auto hurt = batch_at(wanted, segment->base(), bit / 8);
        const auto last = std::prev(wanted.find(log.instance().state().segments()[2]->base()));
        ASSERT_TRUE(bench.flip(path, bit));
        const Status cut = bench.bench.run(log.truncate_to(last->first));
        ASSERT_TRUE(cut) << bit << ": " << cut.error().detail;
        ASSERT_EQ(log.log_end(), last->first) << bit;
        bench.clean_stop();
        const std::string left = bench.contents(path);
        ASSERT_TRUE(left.size() * 8 <= bit || bench.flip(path, bit));
        bench.start();
        const StoredBatches found = bench.stored(*bench.find("t"));
        EXPECT_EQ(found.size(), std::distance(wanted.begin(), last)) << bit;
        EXPECT_EQ(found.contains(hurt->first), hurt != last) << bit;
        if (testing::Test::HasFailure()) return;
    }
}

TEST(Damage, ATruncationInsideADamagedBatchTakesTheBatch) {
    DamageBench bench;
    Log& log = cold_log(bench);
    const StoredBatches wanted = bench.stored(log);
    const auto segment = log.instance().state().segments()[1];
    auto hurt = std::next(wanted.find(segment->base()));
    while (hurt->second.last == hurt->first) ++hurt;
    uint64_t position = 0;
    for (auto at = wanted.find(segment->base()); at != hurt; ++at) {
        position += at->second.bytes.size();
    }
    ASSERT_TRUE(bench.flip(segment->log_path(), (position + 70) * 8));
    const Status cut = bench.bench.run(log.truncate_to(hurt->second.last));
    ASSERT_TRUE(cut) << cut.error().detail;
    EXPECT_EQ(log.log_end(), hurt->first);
    bench.fill(log, 3);
    EXPECT_EQ(bench.values(log, segment->base()).back().substr(0, 8), "value 2 ");
    EXPECT_TRUE(log.instance().reader().damage().ranges().empty()) << "other batches lie there";
}

TEST(Damage, MissingIndexesAreBuiltAnew) {
    DamageBench bench;
    Log& log = cold_log(bench);
    const StoredBatches wanted = bench.stored(log);
    const auto segment = log.instance().state().segments()[1];
    const std::string index = DamageBench::path_of(offset_file_name(segment->base(), ".index"));
    const std::string times = DamageBench::path_of(offset_file_name(segment->base(), ".timeindex"));
    const std::string index_before = bench.contents(index);
    const std::string times_before = bench.contents(times);
    ASSERT_TRUE(bench.bench.run(bench.ports().files.unlink(index)));
    ASSERT_TRUE(bench.bench.run(bench.ports().files.unlink(times)));
    DamageBench::forget(log);
    for (const auto& [base, batch] : wanted) {
        EXPECT_EQ(bench.read_wrongly(log, wanted, base, 100), "") << base.value();
    }
    EXPECT_EQ(bench.contents(index), index_before);
    EXPECT_EQ(bench.contents(times), times_before);
}

/// One who needs the indexes of a segment: when he had them, or why not.
struct Waiter {
    std::optional<Duration> done;
    std::optional<Error> error;
};
Task<> need_indexes(DamageBench& bench, Log& log, size_t which, Waiter& waiter) {
    const std::shared_ptr<Segment> segment = log.instance().state().segments()[which];
    const auto pin = co_await log.instance().indexes().ensure(segment);
    if (!pin) waiter.error = pin.error();
    waiter.done = bench.bench.world.now();
}

TEST(Damage, WhoWaitsForAnothersRebuildGoesOnInTheSameInstant) {
    DamageBench bench;
    Log& log = cold_log(bench);
    const std::string name =
        offset_file_name(log.instance().state().segments()[1]->base(), ".index");
    ASSERT_TRUE(bench.bench.run(bench.ports().files.unlink(DamageBench::path_of(name))));
    DamageBench::forget(log);
    std::array<Waiter, 5> waiters;
    for (Waiter& one : waiters) bench.ports().runtime.spawn(need_indexes(bench, log, 1, one));
    bench.run_for(std::chrono::seconds(1));
    for (const Waiter& one : waiters) {
        ASSERT_TRUE(one.done);
        EXPECT_FALSE(one.error);
        EXPECT_EQ(*one.done, *waiters[0].done) << "nobody asks again and again";
    }
    EXPECT_EQ(bench.found(Damage::Kind::index), 1U) << "and one of them builds";
}

TEST(Damage, WhoWaitsForARebuildThatFailsIsTold) {
    DamageBench bench;
    Log& log = cold_log(bench);
    const std::string name =
        offset_file_name(log.instance().state().segments()[1]->base(), ".index");
    ASSERT_TRUE(bench.bench.run(bench.ports().files.unlink(DamageBench::path_of(name))));
    DamageBench::forget(log);
    bench.bench.disk().faults.read_error = 1'000'000;
    std::array<Waiter, 3> waiters;
    for (Waiter& one : waiters) bench.ports().runtime.spawn(need_indexes(bench, log, 1, one));
    bench.run_for(std::chrono::seconds(1));
    for (const Waiter& one : waiters) EXPECT_TRUE(one.done && one.error);
    EXPECT_FALSE(log.instance().indexes().is_rebuilding());
    bench.bench.disk().faults.read_error = 0;
    Waiter later;
    bench.ports().runtime.spawn(need_indexes(bench, log, 1, later));
    bench.run_for(std::chrono::seconds(1));
    EXPECT_TRUE(later.done && !later.error);
}

TEST(Damage, ARebuildThatMayNotBeginKeepsNobodyWaiting) {
    DamageBench bench;
    Log& log = cold_log(bench);
    bench.bench.run(log.instance().users().close());
    log.instance().indexes().distrust(log.instance().state().segments()[1], "of a test");
    bench.run_for(std::chrono::milliseconds(50));
    EXPECT_FALSE(log.instance().indexes().is_rebuilding()) << "the log is on its way out";
}

TEST(Damage, IsToldOnceWithFileAndOffsetAndEverythingElseGoesOn) {
    DamageBench bench;
    Log& log = cold_log(bench);
    const auto segment = log.instance().state().segments()[1];
    const std::string path = segment->log_path();
    ASSERT_TRUE(bench.flip(path, 100 * 8));
    const StoredBatches wanted = bench.stored(log);
    for (int i = 0; i < 3; ++i) {
        const auto read = bench.bench.run(bench.read_one(log, segment->base(), 100));
        ASSERT_FALSE(read);
        EXPECT_EQ(read.error().code, ErrorCode::corrupt);
        EXPECT_TRUE(read.error().detail.starts_with(path + " at byte 0: ")) << read.error().detail;
    }
    ASSERT_EQ(bench.damages.size(), 1U);
    EXPECT_EQ(bench.damages[0].kind, Damage::Kind::batch);
    EXPECT_EQ(bench.damages[0].position, 0U);
    EXPECT_EQ(log.instance().directory().damage_counts().batches, 1U);
    bench.fill(log, 5);
    bench.fill(*bench.find("other"), 5);
    bench.clean_stop();
    EXPECT_TRUE(bench.failures.empty());
}

TEST(Damage, OfAHeadThatHidesWhereTheNextBatchIsLeavesWhatIsBehindReadable) {
    DamageBench bench;
    Log& log = cold_log(bench);
    const StoredBatches wanted = bench.stored(log);
    const auto segment = log.instance().state().segments()[1];
    const std::string path = segment->log_path();
    // Two batches in a row, both with a wrong length.
    const auto second = std::next(wanted.find(segment->base()));
    const uint64_t position = wanted.at(segment->base()).bytes.size();
    ASSERT_TRUE(bench.flip(path, (batch_layout::kLength + 3) * 8));
    ASSERT_TRUE(bench.flip(path, (position + batch_layout::kLength + 3) * 8));
    for (const auto& [base, batch] : wanted) {
        const std::string wrong = bench.read_wrongly(log, wanted, base, 100);
        const bool hurt = base == segment->base() || base == second->first;
        EXPECT_EQ(wrong.empty(), !hurt) << base.value() << ": " << wrong;
    }
}

TEST(Damage, BehindAGapAtASegmentsEndDoesNotKeepTheLogClosed) {
    DamageBench bench;
    bench.start();
    Log& log = bench.create("t");
    // As a follower gets them from a compacted log.
    for (Offset base{0}; log.instance().state().segments().size() < 3; base = base + 10) {
        BatchOptions options;
        options.base_offset = base;
        options.leader_epoch = bench.epoch;
        const Buffer batch = make_batch(bench.codecs, std::string(200, 'x'), options);
        ASSERT_TRUE(log.append({.batch = batch.span(), .mode = AppendMode::follower}));
        bench.wait_until_durable(log);
    }
    const Offset end = log.log_end();
    const std::string path = log.instance().state().segments()[1]->log_path();
    const std::string epochs = log.instance().state().path_of(kLeaderEpochFile);
    bench.clean_stop();
    ASSERT_TRUE(bench.flip(path, 100 * 8));
    // The start has to read every batch.
    bench.disown();
    ASSERT_TRUE(bench.bench.run(bench.ports().files.unlink(epochs)));
    ASSERT_NO_FATAL_FAILURE(bench.start());
    EXPECT_EQ(bench.find("t")->log_end(), end);
    ASSERT_EQ(bench.damages.size(), 1U);
    EXPECT_EQ(bench.damages[0].path, path);
}

TEST(Damage, OfATopicIdIsNotTakenForAnotherTopic) {
    Uuid wanted;
    for (size_t i = 0; i < wanted.bytes.size(); ++i)
        wanted.bytes[i] = static_cast<uint8_t>(37 * i + 11);
    const std::string text = partition_metadata_text(wanted);
    const size_t id = text.find("topic_id: ") + 10;
    for (size_t bit = id * 8; bit < (id + 22) * 8; ++bit) {
        std::string hurt = text;
        hurt[bit / 8] = static_cast<char>(hurt[bit / 8] ^ (1 << (bit % 8)));
        const Uuid found = parse_partition_metadata(hurt).value_or(Uuid{});
        EXPECT_TRUE(may_be_damaged_id(found, wanted)) << hurt;
    }
    Uuid other = wanted;
    for (size_t i = 0; i < 8; ++i) other.bytes[i] = static_cast<uint8_t>(~other.bytes[i]);
    EXPECT_FALSE(may_be_damaged_id(other, wanted));
}

TEST(Damage, OfAShortenedSegmentIsNotTakenForItsEnd) {
    DamageBench bench;
    Log& log = cold_log(bench);
    const StoredBatches wanted = bench.stored(log);
    const auto segment = log.instance().state().segments()[1];
    const std::string whole = bench.contents(segment->log_path());
    bench.bench.disk().put(segment->log_path(), whole.substr(0, whole.size() - 10));
    const Offset next = log.instance().state().segments()[2]->base();
    for (const auto& [base, batch] : wanted) {
        const std::string wrong = bench.read_wrongly(log, wanted, base, 100);
        EXPECT_EQ(wrong.empty(), batch.last + 1 != next) << base.value() << ": " << wrong;
    }
}

}  // namespace
}  // namespace ottla::storage::test
