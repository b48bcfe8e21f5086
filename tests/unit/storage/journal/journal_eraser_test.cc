// SPDX-License-Identifier: Apache-2.0
// What was removed from a log leaves every file of its directory within five minutes, at the intervals of a real broker.
// covers storage/journal/block_eraser
#include "storage/journal/journal_eraser.h"

#include <gtest/gtest.h>

#include "storage/segment/file_names.h"
#include "tests/unit/storage/store_bench.h"

namespace ottla::storage::test {
namespace {

using namespace std::chrono_literals;

constexpr std::string_view kSecret = "card 4111-1111";

/// Each names the file that gets a copy of the records.
enum class CopyIn : uint8_t { journal, pending, commits };
constexpr std::array kCopies = {CopyIn::journal, CopyIn::pending, CopyIn::commits};
enum class Removal : uint8_t { deletion, delete_records, retention, compaction };

struct Erasing : StoreBench {
    explicit Erasing(CopyIn wanted, uint64_t seed = 1, TestFaults faults = {})
        : StoreBench(seed), copy(wanted) {
        settings.faults = faults;
        settings.retention_check_interval = settings.cleaner_backoff = 1s;
        settings.cleaner_map_bytes = 1UZ << 20U;
        settings.shared_commit_file_bytes = 1UZ << 20U;
        config.retention_ms = -1;
        if (copy == CopyIn::pending) config.durability = Durability::relaxed;
        if (copy == CopyIn::commits) {
            settings.shards = 2;
            settings.shared_commit_min_latency = {};
            settings.shared_commit_min_appends = 0;
        }
    }

    /// The secret lies in several journal files, some of which are no longer in use.
    void write_secret() {
        start();
        other = &create("other");
        secret = &create("secret");
        for (int i = 0; i < 120; ++i) {
            put(kSecret, std::string(kSecret) + std::string(3000, '.'));
            write_other(100);
            run_for(20ms);
        }
        run_for(6s);
        const std::string_view name =
            std::array{"journal-0", "pending-0", "commits"}.at(static_cast<size_t>(copy));
        ASSERT_TRUE(files_with_secret().contains(name)) << files_with_secret();
    }
    void put(std::string_view key, std::optional<std::string> value) {
        BatchBuilder builder(codecs, {});
        builder.append(ports().runtime.wall_time(), as_bytes(key),
                       value ? OptionalBytes(as_bytes(*value)) : std::nullopt);
        const Buffer batch = builder.finish().value();
        const AppendRequest request{.batch = batch.span(), .leader_epoch = epoch};
        while (!secret->append(request)) bench.run(store->wait_for_room(kDirectory));
        wait_until_durable(*secret);
    }
    void write_other(size_t bytes) {
        std::string value = fmt::format("{:<{}}", sent.size(), bytes);
        if (append(*other, value)) sent.push_back(std::move(value));
    }
    void roll() {
        ASSERT_TRUE(secret->roll());
        wait_until_durable(*secret);
        secret->note_high_watermark(secret->log_end());
    }
    void remove(Removal how) {
        LogConfig rules = config;
        if (how == Removal::deletion) {
            EXPECT_TRUE(bench.run(store->delete_log(*secret)));
        } else if (how == Removal::delete_records) {
            roll();
            EXPECT_TRUE(secret->delete_records(secret->log_end()));
        } else if (how == Removal::retention) {
            roll();
            rules.retention_ms = 1;
            secret->configure(rules);
        } else {
            put(kSecret, std::nullopt);
            roll();
            rules.compacts = true;
            rules.delete_retention_ms = 1000;
            rules.min_cleanable_dirty_millionths = 0;
            secret->configure(rules);
            // The second compaction removes the tombstone, which has the secret as its key.
            run_for(10s);
            put("another key", "stays");
            roll();
        }
    }
    std::string files_with_secret() {
        std::string found;
        for (const std::string& path : bench.disk().files()) {
            if (bench.disk().contents(path)->contains(kSecret)) found += path + " ";
        }
        return found;
    }
    /// Appends `bytes` to the other log once in every `pause`, for five minutes at most.
    void wait_until_erased(Duration pause = 10s, size_t bytes = 0) {
        for (int tens = 0; tens < 30 && !files_with_secret().empty(); ++tens) {
            for (Duration waited{}; waited < 10s; waited += pause) {
                if (bytes > 0) write_other(bytes);
                run_for(pause);
            }
        }
        EXPECT_EQ(files_with_secret(), "");
    }
    /// Returns what is wrong after the next start.
    std::string crash_and_check(bool cuts_power) {
        const bool may_lose = cuts_power && copy == CopyIn::pending;
        const Offset kept =
            may_lose ? other->instance().state().ends().synced() : other->durable_end();
        if (cuts_power) power_cut();
        if (!cuts_power) kill();
        bench.disk().go_on();
        bench.disk().strike = {};
        if (const Status started = bench.run(boot()); !started) return started.error().detail;
        const std::vector<std::string> found = values(*find("other"));
        if (std::ssize(found) < kept.value() || found.size() > sent.size() ||
            !std::ranges::equal(found, std::span(sent).first(found.size())))
            return fmt::format("{} records are left of {}", found.size(), kept.value());
        run_for(1s);
        return files_with_secret();
    }

    const CopyIn copy;
    Log* secret = nullptr;
    Log* other = nullptr;
    std::vector<std::string> sent;
};

void expect_erased(Removal how, Duration pause, size_t bytes) {
    for (const CopyIn copy : kCopies) {
        SCOPED_TRACE(
            fmt::format("copy {}, removal {}", std::to_underlying(copy), std::to_underlying(how)));
        Erasing erasing(copy);
        ASSERT_NO_FATAL_FAILURE(erasing.write_secret());
        erasing.remove(how);
        erasing.wait_until_erased(pause, bytes);
        EXPECT_TRUE(erasing.failures.empty());
        EXPECT_EQ(erasing.crash_and_check(true), "");
    }
}

TEST(JournalEraser, EveryKindOfRemovalLeavesNoCopyOnAQuietNode) {
    for (const Removal how :
         {Removal::deletion, Removal::delete_records, Removal::retention, Removal::compaction})
        expect_erased(how, 10s, 0);
}

TEST(JournalEraser, ATrickleOfOtherRecordsDoesNotDelayIt) {
    expect_erased(Removal::compaction, 2s, 10);
}

TEST(JournalEraser, NorDoesALoadThatReusesTheFiles) {
    expect_erased(Removal::deletion, 50ms, 5000);
}

TEST(JournalEraser, ARemovalDuringAPassGetsAnotherOne) {
    for (const Duration delay : {3s, 20s, 36s}) {
        Erasing erasing(CopyIn::commits);
        ASSERT_NO_FATAL_FAILURE(erasing.write_secret());
        ASSERT_TRUE(erasing.other->delete_before(Offset{1}));
        erasing.run_for(delay);
        erasing.put(kSecret, "again");
        erasing.remove(Removal::deletion);
        erasing.wait_until_erased();
    }
}

TEST(JournalEraser, AnIdleNodeWritesNothingWithoutARemovalOrAfterItsPass) {
    for (const CopyIn copy : kCopies) {
        Erasing erasing(copy);
        ASSERT_NO_FATAL_FAILURE(erasing.write_secret());
        const auto writes_within = [&erasing](Duration span) {
            const uint64_t before = erasing.bench.disk().operations();
            erasing.run_for(span);
            return erasing.bench.disk().operations() - before;
        };
        erasing.run_for(1min);
        EXPECT_EQ(writes_within(20min), 0U);
        erasing.remove(Removal::deletion);
        EXPECT_GT(writes_within(2min), 0U);
        EXPECT_EQ(writes_within(20min), 0U);
    }
}

TEST(JournalEraser, NeedsNoFurtherFile) {
    Erasing erasing(CopyIn::journal);
    erasing.settings.journal_grows = false;
    ASSERT_NO_FATAL_FAILURE(erasing.write_secret());
    erasing.remove(Removal::deletion);
    const std::vector<std::string> files = erasing.bench.disk().files();
    erasing.wait_until_erased();
    EXPECT_EQ(erasing.bench.disk().files(), files);
}

TEST(JournalEraser, TheSharedFileIsErasedAfterItHasRefusedACommit) {
    Erasing erasing(CopyIn::commits);
    ASSERT_NO_FATAL_FAILURE(erasing.write_secret());
    for (int i = 0; i < 3; ++i)
        erasing.bench.disk().plan({.path = "commits", .error = ErrorCode::no_space});
    erasing.put(kSecret, "refused");
    erasing.remove(Removal::deletion);
    erasing.wait_until_erased(1s, 10);
    EXPECT_TRUE(erasing.failures.empty());
    EXPECT_EQ(erasing.crash_and_check(true), "");
}

TEST(JournalEraser, AStartDoesNotReadTheErasedFiles) {
    const auto bytes_read = [](Duration wait) {
        Erasing erasing(CopyIn::journal);
        erasing.write_secret();
        for (int i = 0; i < 30; ++i) erasing.put(kSecret, std::string(50'000, '.'));
        erasing.remove(Removal::deletion);
        erasing.run_for(wait);
        erasing.bench.disk().read_bytes.clear();
        erasing.kill();
        erasing.start();
        uint64_t bytes = 0;
        for (const auto& [path, read] : erasing.bench.disk().read_bytes)
            bytes += path.contains("journal-0") ? read : 0;
        return bytes;
    };
    EXPECT_LE(bytes_read(2min), bytes_read(10s));
}

/// Strikes at each operation of a pass in turn. Returns the first thing that goes wrong.
std::string strike_everywhere(CopyIn copy, sim::DiskStrike::Kind kind, TestFaults faults = {}) {
    for (uint64_t point = 1;; ++point) {
        Erasing erasing(copy, point, faults);
        erasing.settings.erase_interval = 120ms;
        erasing.settings.checkpoint_interval = 200ms;
        erasing.settings.disk_interval = 20ms;
        erasing.write_secret();
        erasing.remove(Removal::deletion);
        sim::SimDisk& disk = erasing.bench.disk();
        disk.strike = {.kind = kind, .at = disk.operations() + point};
        for (int step = 0; step < 100 && disk.operations() < disk.strike.at; ++step) {
            if (step == 3 || step == 30) erasing.write_other(10);
            erasing.run_for(10ms);
        }
        const bool was_struck = disk.operations() >= disk.strike.at;
        if (!was_struck && !erasing.files_with_secret().empty()) return "the pass has not ended";
        if (kind == sim::DiskStrike::Kind::no_space && erasing.failures.empty())
            erasing.wait_until_erased();
        const bool cuts_power = point % 3 != 0 || kind != sim::DiskStrike::Kind::stand_still;
        const std::string wrong = erasing.crash_and_check(cuts_power);
        if (!wrong.empty()) return fmt::format("at operation {}: {}", point, wrong);
        if (!was_struck) return point > 20 ? "" : "the pass is too short";
    }
}

TEST(JournalEraser, NothingIsLostByACrashOrAFailureAtAnyOperation) {
    using enum sim::DiskStrike::Kind;
    for (const CopyIn copy : kCopies) {
        for (const sim::DiskStrike::Kind kind : {stand_still, io_error, no_space})
            EXPECT_EQ(strike_everywhere(copy, kind), "") << std::to_underlying(copy) + 0;
    }
}

/// The process dies while an empty group is on its way, and relaxed records have come after it.
std::string kill_behind_empty_group(uint64_t seed, TestFaults faults) {
    Erasing erasing(CopyIn::pending, seed, faults);
    erasing.write_secret();
    erasing.remove(Removal::deletion);
    erasing.run_for(20s);
    const JournalProgress& progress = directory_of(*erasing.other).context().journal().progress();
    sim::SimDisk& disk = erasing.bench.disk();
    for (const std::string& path : disk.files()) {
        if (path.contains("journal-0")) disk.faults.slow_under = path.substr(0, path.rfind('-'));
    }
    while (progress.writing_since == kNever) erasing.bench.world.step();
    erasing.write_other(10);
    erasing.run_for(10ms);
    disk.faults.slow_under.clear();
    return erasing.crash_and_check(false);
}

TEST(JournalEraser, RelaxedRecordsDoNotPassAnEmptyGroup) {
    const auto outcomes = [](TestFaults faults) {
        std::string all;
        for (uint64_t seed = 1; seed <= 10; ++seed) all += kill_behind_empty_group(seed, faults);
        return all;
    };
    EXPECT_EQ(outcomes({}), "");
#ifdef OTTLA_PLANTED_BUGS
    EXPECT_TRUE(outcomes({.bug = "copy-past-empty-group"}).contains("120 records are left of 121"));
#endif
}

Task<Status> write_block(BlockEraser& eraser, File& file, uint64_t sequence) {
    co_await eraser.begin_write(kDirectAlignment, kDirectAlignment, sequence);
    const Buffer bytes = Buffer::copy_of(std::string(kDirectAlignment, 'x'));
    CO_TRY_STATUS(co_await file.write(kDirectAlignment, bytes));
    co_return Status();
}

TEST(BlockEraser, AWriteIsNotOvertakenByTheZerosBeforeIt) {
    for (uint64_t seed = 1; seed <= 20; ++seed) {
        sim::Bench bench(seed);
        bench.disk().prepare_directory("/data");
        const auto file =
            bench.run(bench.files().open("/data/ring", {.write = true, .create = true})).value();
        BlockEraser eraser(bench.runtime());
        ASSERT_TRUE(bench.run(write_block(eraser, *file, 1)));
        EXPECT_EQ(eraser.pieces_before(1), 0U);
        EXPECT_EQ(eraser.pieces_before(2), 1U);
        std::vector<Task<Status>> both;
        both.push_back(eraser.erase_piece(*file, 2));
        both.push_back(write_block(eraser, *file, 2));
        bench.run(when_all(bench.runtime(), std::move(both)));
        EXPECT_EQ(bench.disk().contents("/data/ring")->back(), 'x') << seed;
        EXPECT_EQ(eraser.pieces_before(2), 0U);
        EXPECT_EQ(eraser.pieces_before(3), 1U);
    }
}

}  // namespace
}  // namespace ottla::storage::test
