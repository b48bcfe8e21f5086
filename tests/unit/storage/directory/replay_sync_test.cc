// SPDX-License-Identifier: Apache-2.0
// A replay is synced before any log is loaded, so no reader meets what a failed write-back has lost.
// covers storage/read/log_damage
#include <gtest/gtest.h>

#include "tests/unit/storage/damage_bench.h"
#include "tests/unit/storage/restart_bench.h"

namespace ottla::storage::test {
namespace {

TEST(ReplaySync, ALostWriteBackLoadsNoLogAndTheNextStartHasAllRecords) {
    const Values values(12, std::string(3000, 'a'));
    for (uint64_t seed = 1; seed <= 20; ++seed) {
        SCOPED_TRACE(seed);
        DamageBench bench(seed);
        bench.config.segment_bytes = 100'000;
        bench.settings.flush_delay = std::chrono::seconds(10);
        bench.start();
        append_durably(bench, bench.create("t"), values);
        bench.power_cut();

        sim::DiskFaults& faults = bench.bench.disk().faults;
        faults.only_under = kDirectory + "/t-0/0";
        faults.early_write_back_error = 1'000'000;
        faults.eviction = 10'000 * static_cast<uint32_t>(seed);
        EXPECT_FALSE(bench.bench.run(bench.boot_to_read()));
        EXPECT_TRUE(bench.directories.front()->logs().empty());
        faults.early_write_back_error = 0;
        bench.kill();
        bench.start();
        EXPECT_TRUE(bench.values(*bench.find("t")) == values);
        EXPECT_EQ(bench.damages.size(), 0U);
    }
}

TEST(ReplaySync, ALoadedLogSurvivesAPowerCutWithoutTheJournals) {
    const Values values(12, std::string(3000, 'a'));
    DamageBench bench;
    bench.config.segment_bytes = 100'000;
    bench.settings.flush_delay = std::chrono::seconds(10);
    bench.start();
    append_durably(bench, bench.create("t"), values);
    bench.power_cut();

    ASSERT_TRUE(bench.bench.run(bench.boot_to_read()));
    const std::string segment = DamageBench::path_of(offset_file_name(Offset{0}, kLogSuffix));
    const std::string served = bench.contents(segment);
    EXPECT_GT(served.size(), 12U * 3000);
    bench.power_cut(sim::Survival{sim::Survival::Kind::nothing, 0});
    EXPECT_TRUE(bench.contents(segment) == served);
}

/// The journal has no copy of a direct write, so the replay cannot repair it.
TEST(ReplaySync, CorruptionOfReplayedRecordsIsReportedAndFailsNoTruncation) {
    for (const bool truncates : {false, true}) {
        SCOPED_TRACE(truncates);
        DamageBench bench;
        bench.config.segment_bytes = 1'000'000;
        bench.settings.follows_device = false;
        bench.settings.direct_write_min_bytes = 8UZ * 1024;
        bench.settings.flush_delay = std::chrono::seconds(1);
        bench.start();
        Log& written = bench.create("t");
        const std::string value(20'000, 'a');
        for (int i = 0; i < 30; ++i) append_durably(bench, written, {value});
        bench.kill();
        const std::string segment = DamageBench::path_of(offset_file_name(Offset{0}, kLogSuffix));
        ASSERT_TRUE(bench.flip(segment, 8ULL * 510'000));  // In offset 25.

        ASSERT_TRUE(bench.bench.run(bench.boot_to_read()));
        Log& log = *bench.find("t");
        if (truncates) ASSERT_TRUE(bench.bench.run(log.truncate_to(Offset{28})));
        ASSERT_TRUE(bench.bench.run(bench.finish_boot()));
        EXPECT_EQ(bench.found(Damage::Kind::batch), 1U);
        EXPECT_TRUE(bench.values(log, Offset{26}) == Values(truncates ? 2 : 4, value));
    }
}

}  // namespace
}  // namespace ottla::storage::test
