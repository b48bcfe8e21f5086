// SPDX-License-Identifier: Apache-2.0
// How the cleaners of a node share the dedupe buffer and the I/O rate.
// covers storage/upkeep/cleaner_lease, storage/upkeep/dedupe_ledger
#include "storage/upkeep/cleaner_pool.h"

#include <gtest/gtest.h>

#include "tests/unit/storage/cleaner_bench.h"

namespace ottla::storage::test {
namespace {

using namespace std::chrono_literals;

TEST(DedupeLedger, GrantsInOrderAndLetsNoLoanGrowPastARequest) {
    DedupeLedger ledger;
    ledger.set_capacity(100);
    ledger.grow("a", 30);
    ledger.request("b", 1000);
    ledger.request("c", 10);
    ledger.grow("a", 60);
    EXPECT_EQ(ledger.loan_of("a"), 30U);
    EXPECT_TRUE(ledger.is_waiting("b") && ledger.is_waiting("c"));
    ledger.shrink("a", 0);
    EXPECT_EQ(ledger.loan_of("b"), 100U);
    EXPECT_TRUE(ledger.is_waiting("c"));
    ledger.shrink("b", 80);
    EXPECT_EQ(ledger.loan_of("c"), 10U);
    ledger.grow("a", 60);
    EXPECT_EQ(ledger.loan_of("a"), 10U);
}

TEST(DedupeLedger, NeitherAWithdrawnRequestNorALowerCapacityBlocksTheQueue) {
    DedupeLedger ledger;
    ledger.set_capacity(100);
    ledger.grow("a", 70);
    ledger.request("b", 90);
    ledger.request("c", 20);
    ledger.shrink("b", 0);
    EXPECT_EQ(ledger.loan_of("c"), 20U);
    ledger.request("b", 90);
    ledger.set_capacity(50);
    EXPECT_EQ(ledger.available(), 0U);
    ledger.shrink("a", 0);
    ledger.shrink("c", 0);
    EXPECT_EQ(ledger.loan_of("b"), 50U);
}

/// Two directories, as of one of four shards. The buffer holds the keys of one large log, and not of two.
class CleanerPoolTest : public testing::Test, public CleanerBench {
public:
    CleanerPoolTest() {
        paths.push_back(other);
        settings.shards = 4;
        settings.cleaner_map_bytes = 112UZ * 1024;
        settings.cleaner_stall_timeout = 5s;
        settings.scrub_bytes_per_second = 0;
        config.segment_bytes = 30'000;
        config.compacts = false;
        start();
        first = &filled("first", kDirectory, 600);
        second = &filled("second", other, 600);
    }
    void log_cleaned(const std::string& what, uint64_t /*removed*/) override {
        cleaned.push_back(what);
    }
    void cleaning_failed(const std::string& what) override { failed.push_back(what); }

    Log& filled(const std::string& topic, const std::string& path, int keys) {
        Log& log = create(topic, 0, path);
        fill(log, 2 * keys, keys);
        EXPECT_TRUE(log.roll());
        wait();
        return log;
    }
    void compact(Log& log) {
        LogConfig compacted = config;
        compacted.compacts = true;
        log.configure(compacted);
    }
    void throttle(uint64_t bytes_per_second) {
        settings.cleaner_bytes_per_second = bytes_per_second;
        store->configure(settings);
    }
    /// Until the first log's cleaning has all its keys, and is in its second pass.
    void let_first_borrow() {
        compact(*first);
        while (swaps(*first) == 0) ASSERT_TRUE(bench.world.step());
    }
    void hang_first_disk() {
        bench.disk().faults.slow_under = kDirectory;
        bench.disk().faults.slow_by = 20s;
    }
    static bool is_clean(Log& log) { return log.instance().state().cleaned_end() == log.log_end(); }

    const std::string other = "/data/other";
    Log* first = nullptr;
    Log* second = nullptr;
    std::vector<std::string> cleaned;
    std::vector<std::string> failed;
};

TEST_F(CleanerPoolTest, LargeLogsTakeTurnsAndNeedOneRoundEach) {
    throttle(1'000'000);
    compact(*first);
    compact(*second);
    run_for(3s);
    ASSERT_EQ(cleaned.size(), 2U);
    EXPECT_TRUE(cleaned[1].contains("after waiting")) << cleaned[1];
    EXPECT_EQ(read(*first).records, 600U);
    EXPECT_EQ(read(*second).records, 600U);
    EXPECT_TRUE(failed.empty());
}

TEST_F(CleanerPoolTest, ASmallLogDoesNotWaitAndAHungDiskLosesItsLoan) {
    Log& small = filled("small", other, 3);
    const Table table = read(*first).table;
    let_first_borrow();
    hang_first_disk();
    compact(*second);
    run_for(1s);
    compact(small);
    run_for(1s);
    EXPECT_TRUE(is_clean(small));
    EXPECT_FALSE(is_clean(*second));
    run_for(4s);
    EXPECT_TRUE(is_clean(*second));
    EXPECT_FALSE(is_clean(*first));
    bench.disk().faults.slow_under.clear();
    run_for(45s);
    ASSERT_EQ(failed.size(), 1U);
    EXPECT_TRUE(failed[0].contains("dedupe buffer")) << failed[0];
    EXPECT_TRUE(is_clean(*first));
    EXPECT_EQ(read(*first).table, table);
}

TEST_F(CleanerPoolTest, ADirectoryThatGoesOfflineReturnsItsLoanAtOnce) {
    let_first_borrow();
    hang_first_disk();
    compact(*second);
    run_for(1s);
    ASSERT_FALSE(is_clean(*second));
    store->take_offline(kDirectory, {ErrorCode::io_error, "the disk is gone"});
    run_for(1s);
    EXPECT_TRUE(is_clean(*second));
}

TEST_F(CleanerPoolTest, ALogThatIsDeletedWhileItWaitsHoldsUpNothing) {
    Log& third = filled("third", other, 600);
    let_first_borrow();
    hang_first_disk();
    compact(*second);
    run_for(1s);
    compact(third);
    const Instant began = ports().runtime.now();
    ASSERT_TRUE(bench.run(store->delete_log(*second)));
    EXPECT_LT(ports().runtime.now() - began, 1s);
    run_for(5s);
    EXPECT_TRUE(is_clean(third));
}

TEST_F(CleanerPoolTest, AStopEndsWaitsAndPauses) {
    throttle(50'000);
    let_first_borrow();
    compact(*second);
    run_for(2s);
    throttle(1);
    run_for(1s);
    ASSERT_TRUE(cleaned.empty());
    const Instant began = ports().runtime.now();
    ASSERT_TRUE(bench.run(stop()));
    EXPECT_LT(ports().runtime.now() - began, 1s);
}

TEST_F(CleanerPoolTest, APauseIsNoStallAndEndsWhenTheRateIsRaised) {
    let_first_borrow();
    throttle(1);
    run_for(20s);
    EXPECT_FALSE(is_clean(*first));
    throttle(10'000'000);
    run_for(1s);
    EXPECT_TRUE(is_clean(*first));
    EXPECT_TRUE(failed.empty());
}

TEST(CleanerPool, TheRateLimitsAllCleanersTogether) {
    StoreBench bench;
    bench.settings.shards = 8;
    bench.settings.cleaner_bytes_per_second = 1000;
    CleanerPool pool(bench.ports().runtime, bench.settings);
    EXPECT_EQ(bench.bench.run(pool.charge_io(2000)), 2s);
    EXPECT_GT(bench.bench.run(pool.charge_io(1000)), 2900ms);
    bench.run_for(10s);
    EXPECT_EQ(bench.bench.run(pool.charge_io(1000)), 1s) << "idle time earns no credit";
}

}  // namespace
}  // namespace ottla::storage::test
