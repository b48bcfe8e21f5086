// SPDX-License-Identifier: Apache-2.0
// The next file of a journal is zeroed beside its syncs: as fast as it is needed, and no faster.
#include "storage/journal/journal_files.h"

#include <gtest/gtest.h>

#include "tests/unit/storage/store_bench.h"

namespace ottla::storage::test {
namespace {

using namespace std::chrono_literals;

/// Simulated time until the second file is ready, while `used` bytes of the first are taken.
Duration time_to_prepare(uint64_t used) {
    sim::Bench bench(1);
    bench.disk().prepare_directory("/data");
    StorageSettings settings;
    settings.journal_file_bytes = 8ULL * 1024 * 1024;
    JournalFiles files(bench.runtime(), bench.files(), "/data", settings);
    files.may_grow(true);
    EXPECT_TRUE(bench.run(files.open()));
    const Instant began = bench.runtime().now();
    EXPECT_TRUE(bench.run(files.file_for(1, 1, used)));
    const auto prepared = [](Runtime& runtime, JournalFiles& journal) -> Task<Status> {
        while (journal.lasting_files() < 2) CO_TRY_STATUS(co_await runtime.sleep_for(1ms));
        co_await journal.stop();
        co_return Status();
    };
    EXPECT_TRUE(bench.run(prepared(bench.runtime(), files)));
    return bench.runtime().now() - began;
}

TEST(JournalFiles, ZerosAreWrittenSlowlyWhileThereIsTime) {
    const uint64_t first = StorageSettings().journal_first_file_bytes;
    const Duration at_leisure = time_to_prepare(first / 2 + kDirectAlignment);
    const Duration in_a_hurry = time_to_prepare(first - kDirectAlignment);
    EXPECT_GT(at_leisure, 600ms);
    EXPECT_LT(4 * in_a_hurry, at_leisure);
}

TEST(JournalFiles, GroupsAreNotPlannedBeyondTheEndOfAReusedSmallFile) {
    sim::Bench bench(1);
    bench.disk().prepare_directory("/data");
    StorageSettings settings;
    settings.journal_file_bytes = 2 * settings.journal_first_file_bytes;
    JournalFiles files(bench.runtime(), bench.files(), "/data", settings);
    files.may_grow(true);
    ASSERT_TRUE(bench.run(files.open()));
    File* const first = bench.run(files.file_for(1, 1, kDirectAlignment)).value();
    ASSERT_TRUE(bench.run(files.file_for(2, 2, kDirectAlignment)));
    EXPECT_EQ(files.planned_bytes(2), settings.journal_file_bytes);
    files.needed_from(2);
    ASSERT_EQ(bench.run(files.file_for(3, 3, kDirectAlignment)).value(), first);
    EXPECT_EQ(files.planned_bytes(3), settings.journal_first_file_bytes);
}

}  // namespace
}  // namespace ottla::storage::test
