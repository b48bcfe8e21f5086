// SPDX-License-Identifier: Apache-2.0
// Which way batches take on a simulated volume, counted in the device's bytes and operations.
#include <gtest/gtest.h>

#include "tests/unit/storage/store_bench.h"

namespace ottla::storage::test {
namespace {

using namespace std::chrono_literals;

constexpr size_t kVolumeBytesPerSecond = 125'000'000;

struct OnVolume : StoreBench {
    explicit OnVolume(size_t partitions, bool follows_device = true) : StoreBench(1, {}) {
        settings.direct_write_min_bytes = follows_device ? 24'000 : 49'152;
        settings.follows_device = follows_device;
        settings.direct_reserve_bytes = 0;
        settings.flush_lanes = 16;
        settings.journal_file_bytes = settings.journal_first_file_bytes;
        sim::DiskFaults& disk = bench.disk().faults;
        disk.operation = 400us;
        disk.sync = 600us;
        disk.per_mebibyte = {};
        disk.operations_per_second = 3000;
        disk.bytes_per_second = kVolumeBytesPerSecond;
        start();
        while (logs.size() < partitions)
            logs.push_back(&create("topic", static_cast<int32_t>(logs.size())));
        run_for(100ms);
    }
    ~OnVolume() override { drop(); }
    void wrote_direct(size_t bytes) override { direct_bytes += bytes; }

    /// One batch in flight.
    Task<> produce(Log& log, size_t bytes, Duration pause) {
        Runtime& runtime = ports().runtime;
        FairAccount account;
        Journal& journal = log.instance().directory().journal();
        const Buffer batch = make_batch(codecs, std::string(bytes, 'x'));
        for (const int own = phase; own == phase;) {
            const Instant began = runtime.now();
            if (!log.admission().try_enter(bytes))
                co_await log.admission().wait(account, bytes, &log);
            while (!log.append({.batch = batch.span()})) co_await store->wait_for_room(kDirectory);
            (void)co_await journal.wait_durable(journal.progress().newest_group);
            acknowledged_bytes += bytes;
            slowest[bytes] = std::max(slowest[bytes], runtime.now() - began);
            (void)co_await runtime.sleep_for(pause);
        }
    }
    void connect(size_t count, size_t bytes, Duration pause = {}) {
        for (size_t i = 0; i < count; ++i)
            ports().runtime.spawn(produce(*logs[i % logs.size()], bytes, pause));
    }
    /// Returns the device's bytes per acknowledged byte.
    double measure(Duration warmup, Duration time) {
        run_for(warmup);
        bench.disk().usage.bytes = acknowledged_bytes = direct_bytes = 0;
        slowest.clear();
        run_for(time);
        return static_cast<double>(bench.disk().usage.bytes) /
               static_cast<double>(acknowledged_bytes);
    }

    std::vector<Log*> logs;
    /// Producers end when it changes.
    int phase = 0;
    size_t acknowledged_bytes = 0;
    size_t direct_bytes = 0;
    /// By the size of the batch.
    std::map<size_t, Duration> slowest;
};

TEST(Routes, ABacklogOfDefaultBatchesIsWrittenOnceInShortCommits) {
    OnVolume volume(50);
    volume.connect(500, 16'000);
    volume.connect(1, 100, 20ms);
    EXPECT_LT(volume.measure(700ms, 500ms), 1.1);
    EXPECT_GT(volume.acknowledged_bytes, kVolumeBytesPerSecond / 2 * 3 / 4);
    EXPECT_LT(volume.slowest.at(100), 25ms);

    std::vector<Offset> durable;
    durable.reserve(volume.logs.size());
    for (const Log* log : volume.logs) durable.push_back(log->durable_end());
    volume.power_cut();
    volume.start();
    for (size_t i = 0; i < durable.size(); ++i) {
        Log& log = *volume.find("topic", static_cast<int32_t>(i));
        EXPECT_GE(log.log_end(), durable[i]);
        EXPECT_EQ(std::ssize(volume.values(log)), log.log_end().value());
    }
}

TEST(Routes, ADeviceWithRoomGetsLargeBatchesThroughTheJournalUnlessTheSizeIsSet) {
    for (const bool follows_device : {true, false}) {
        OnVolume volume(1, follows_device);
        volume.connect(1, 64'000, 4ms);
        volume.measure(200ms, 500ms);
        EXPECT_EQ(volume.direct_bytes == 0, follows_device);
    }
}

TEST(Routes, ReturnsToTheJournalWhenTheBacklogEnds) {
    OnVolume volume(4);
    volume.connect(64, 64'000);
    EXPECT_LT(volume.measure(300ms, 200ms), 1.1);
    ++volume.phase;
    volume.connect(1, 64'000, 4ms);
    volume.measure(500ms, 200ms);
    EXPECT_EQ(volume.direct_bytes, 0U);
}

}  // namespace
}  // namespace ottla::storage::test
