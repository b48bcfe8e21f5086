// SPDX-License-Identifier: Apache-2.0
// The next file of a journal is zeroed beside its syncs: as fast as it is needed, and no faster.
#include "storage/journal/journal_files.h"

#include <gtest/gtest.h>

#include "tests/unit/storage/store_bench.h"

namespace ottla::storage::test {
namespace {

using namespace std::chrono_literals;

struct Ring {
    Ring() {
        bench.disk().prepare_directory("/data");
        files.may_grow(true);
        EXPECT_TRUE(bench.run(files.open()));
    }
    /// Simulated time until there are `count` files.
    Duration time_until(uint32_t count) {
        const Duration began = bench.world.now();
        while (files.lasting_files() < count && bench.world.step()) continue;
        return bench.world.now() - began;
    }
    void leave_first_file() {
        for (uint64_t group = 1; group <= 40; ++group)
            EXPECT_TRUE(bench.run(files.file_for(1, group, group * kDirectAlignment)));
        EXPECT_EQ(files.planned_bytes(1), settings.journal_first_file_bytes);
        time_until(2);
    }

    sim::Bench bench{1};
    StorageSettings settings;
    DirectorySync syncs{bench.files()};
    JournalFiles files{bench.runtime(), syncs, "/data", settings};
};

TEST(JournalFiles, TheFirstFileIsLeftForAZeroedOneAndZeroedBeforeItsNextUse) {
    Ring ring;
    ring.leave_first_file();
    const uint64_t first = ring.settings.journal_first_file_bytes;
    EXPECT_EQ(ring.files.planned_bytes(1), 0U);
    EXPECT_EQ(ring.bench.disk().usage.bytes, first);
    ASSERT_TRUE(ring.bench.run(ring.files.file_for(2, 41, kDirectAlignment)));
    ring.files.needed_from(41);
    ASSERT_TRUE(ring.bench.run(ring.files.file_for(2, 42, 2 * kDirectAlignment)));
    ring.bench.world.run_for(1s);
    EXPECT_EQ(ring.bench.disk().usage.bytes, 2 * first - 40 * kDirectAlignment);
}

TEST(JournalFiles, ADeviceWithABacklogGetsNoZeros) {
    Ring ring;
    ring.files.may_zero(false);
    ring.leave_first_file();
    EXPECT_EQ(ring.bench.disk().usage.bytes, 0U);
    EXPECT_EQ(ring.files.planned_bytes(1), ring.settings.journal_first_file_bytes);
}

TEST(JournalFiles, ZerosAreWrittenSlowlyWhileThereIsTime) {
    const auto time_to_prepare = [](uint64_t eighths_used) {
        Ring ring;
        ring.leave_first_file();
        ring.bench.disk().faults.per_mebibyte = {};
        ring.bench.disk().faults.operation = {};
        const uint64_t used = ring.files.planned_bytes(2) / 8 * eighths_used + kDirectAlignment;
        EXPECT_TRUE(ring.bench.run(ring.files.file_for(2, 41, used)));
        return ring.time_until(3);
    };
    EXPECT_GT(time_to_prepare(1), 600ms);
    EXPECT_LT(time_to_prepare(7), 150ms);
}

TEST(JournalFiles, GroupsAreNotPlannedBeyondTheEndOfAReusedSmallFile) {
    sim::Bench bench(1);
    bench.disk().prepare_directory("/data");
    StorageSettings settings;
    settings.journal_file_bytes = 2 * settings.journal_first_file_bytes;
    DirectorySync syncs(bench.files());
    JournalFiles files(bench.runtime(), syncs, "/data", settings);
    files.may_grow(true);
    ASSERT_TRUE(bench.run(files.open()));
    File* const first = bench.run(files.file_for(1, 1, kDirectAlignment)).value();
    ASSERT_TRUE(bench.run(files.file_for(2, 2, kDirectAlignment)));
    ASSERT_TRUE(bench.run(files.file_for(3, 3, kDirectAlignment)));
    EXPECT_EQ(files.planned_bytes(3), settings.journal_file_bytes);
    files.needed_from(2);
    ASSERT_EQ(bench.run(files.file_for(4, 4, kDirectAlignment)).value(), first);
    EXPECT_EQ(files.planned_bytes(4), settings.journal_first_file_bytes);
}

}  // namespace
}  // namespace ottla::storage::test
