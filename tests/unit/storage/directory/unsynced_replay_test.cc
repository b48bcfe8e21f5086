// SPDX-License-Identifier: Apache-2.0
// Logs are loaded before the replay is synced. What a failed write-back loses meanwhile is no corruption.
// covers storage/read/log_damage
#include <gtest/gtest.h>

#include "tests/unit/storage/damage_bench.h"
#include "tests/unit/storage/restart_bench.h"

namespace ottla::storage::test {
namespace {

/// No catalogue knows the log, so it is loaded from its files. Lost pages leave the cache before, during or after that.
TEST(UnsyncedReplay, ALostWriteBackIsNotReportedAndTheNextStartHasAllRecords) {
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
        if (bench.bench.run(bench.boot_to_read())) {
            faults.eviction = 1'000'000;
            const auto read =
                bench.bench.run(bench.find("t")->read_cold(Offset{0}, 100'000, Offset{12}, true));
            if (read) {
                EXPECT_GT(read->next, Offset{0});
            } else {
                EXPECT_EQ(read.error().code, ErrorCode::kafka_storage_error);
            }
            EXPECT_FALSE(bench.bench.run(bench.finish_boot()));
        }
        faults.early_write_back_error = 0;
        bench.kill();
        bench.start();
        EXPECT_TRUE(bench.values(*bench.find("t")) == values);
        EXPECT_EQ(bench.damages.size(), 0U);
    }
}

/// The first read verifies the bytes in the cache, and the second one would get them from the disk.
TEST(UnsyncedReplay, IsNotSentUnverified) {
    DamageBench bench;
    bench.config.segment_bytes = 1'000'000;
    bench.settings.flush_delay = std::chrono::seconds(10);
    bench.start();
    append_durably(bench, bench.create("t"), Values(12, std::string(30'000, 'a')));
    bench.power_cut();

    sim::DiskFaults& faults = bench.bench.disk().faults;
    faults.cache_miss = faults.cache_bypass = 0;
    ASSERT_TRUE(bench.bench.run(bench.boot_to_read()));
    const std::string segment = DamageBench::path_of(offset_file_name(Offset{0}, kLogSuffix));
    const auto is_verified = [&] {
        const uint64_t before = bench.bench.disk().read_bytes[segment];
        EXPECT_TRUE(bench.bench.run(bench.find("t")->read_cold(Offset{0}, 300'000, Offset{12}, true,
                                                               ReadUse::fetch_unread)));
        return bench.bench.disk().read_bytes[segment] > before;
    };
    EXPECT_TRUE(is_verified());
    EXPECT_TRUE(is_verified());
    ASSERT_TRUE(bench.bench.run(bench.finish_boot()));
    EXPECT_FALSE(is_verified());
}

/// The journal has no copy of a direct write, so the replay cannot repair it.
TEST(UnsyncedReplay, RealCorruptionIsReportedAfterTheSyncAndFailsNoTruncation) {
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
        EXPECT_EQ(bench.damages.size(), 0U);
        ASSERT_TRUE(bench.bench.run(bench.finish_boot()));
        EXPECT_EQ(bench.found(Damage::Kind::batch), 1U);
        EXPECT_TRUE(bench.values(log, Offset{26}) == Values(truncates ? 2 : 4, value));
    }
}

}  // namespace
}  // namespace ottla::storage::test
