// SPDX-License-Identifier: Apache-2.0
// What fetches get besides a cold read: the read cache, verified ranges, and a hot tail that grows.
// covers storage/read/read_cache storage/journal/tail_policy
#include <gtest/gtest.h>

#include <array>
#include <vector>

#include "storage/directory/shard_directory.h"
#include "storage/log/log_instance.h"
#include "storage/segment/file_names.h"
#include "tests/unit/storage/store_bench.h"

namespace ottla::storage::test {

namespace {

using namespace std::chrono_literals;

constexpr size_t kFetchBytes = 300'000;

struct Fetching : StoreBench {
    explicit Fetching(size_t read_ahead_bytes = 4 * kHugePageBytes) {
        settings.read_ahead_bytes = read_ahead_bytes;
        settings.max_tail_bytes = 8 * settings.chunk_budget_bytes;
        bench.disk().faults.cache_miss = 0;
        start();
        log = &create("topic");
    }

    void write(int batches, char letter = 'a', size_t bytes = 30'000) {
        for (int i = 0; i < batches; ++i) {
            while (!append(*log, std::string(bytes, letter)))
                bench.run(store->wait_for_room(kDirectory));
            wait_until_durable(*log);
        }
    }
    LogSlice fetch(Offset from, ReadUse use = ReadUse::fetch_unread) {
        auto slice = bench.run(log->read_cold(from, kFetchBytes, log->log_end(), true, use));
        EXPECT_TRUE(slice);
        return slice.value_or(LogSlice{});
    }
    /// By I/O threads; what is mapped does not count.
    uint64_t bytes_read() {
        return bench.disk()
            .read_bytes[kDirectory + "/topic-0/" + offset_file_name(Offset{0}, kLogSuffix)];
    }
    size_t cached_bytes() { return log->instance().reader().cache().memory_bytes(); }

    Log* log = nullptr;
};

TEST(ReadAhead, StartsWithTheSecondSequentialReadAndServesTheThird) {
    Fetching fetching;
    fetching.bench.disk().faults.cache_bypass = 1'000'000;
    fetching.write(100);
    const LogSlice first = fetching.fetch(Offset{0});
    const uint64_t one_read = fetching.bytes_read();
    fetching.run_for(10ms);
    EXPECT_EQ(fetching.bytes_read(), one_read);
    const LogSlice second = fetching.fetch(first.next);
    fetching.run_for(10ms);
    const uint64_t before = fetching.bytes_read();
    EXPECT_GT(before, 5 * one_read / 2);
    const LogSlice third = fetching.fetch(second.next);
    EXPECT_EQ(fetching.bytes_read(), before);
    EXPECT_EQ(third.bytes, fetching.fetch(second.next, ReadUse::internal).bytes);
}

TEST(ReadAhead, EndsWhereThePageCacheHasTheRecords) {
    Fetching fetching;
    fetching.bench.disk().faults.cache_bypass = 1'000'000;
    fetching.write(100);
    const Offset third = fetching.fetch(fetching.fetch(Offset{0}).next).next;
    fetching.run_for(10ms);
    fetching.bench.disk().faults.cache_bypass = 0;
    const Offset fourth = fetching.fetch(third).next;
    fetching.run_for(10ms);
    const uint64_t before = fetching.bytes_read();
    fetching.fetch(fourth);
    fetching.run_for(10ms);
    EXPECT_EQ(fetching.bytes_read(), before);
}

TEST(ReadAhead, APieceServesATlsConsumerToo) {
    Fetching fetching;
    fetching.bench.disk().faults.cache_bypass = 1'000'000;
    fetching.write(100);
    const Offset third = fetching.fetch(fetching.fetch(Offset{0}).next).next;
    fetching.run_for(10ms);
    const uint64_t before = fetching.bytes_read();
    fetching.fetch(third, ReadUse::fetch);
    EXPECT_EQ(fetching.bytes_read(), before);
}

TEST(ReadAhead, WhatATruncationTookIsNotServed) {
    Fetching fetching;
    fetching.bench.disk().faults.cache_bypass = 1'000'000;
    fetching.write(100);
    const Offset next = fetching.fetch(fetching.fetch(Offset{0}).next).next;
    fetching.run_for(10ms);
    ASSERT_TRUE(fetching.bench.run(fetching.log->truncate_to(next)));
    fetching.write(60, 'z');
    const Buffer bytes = fetching.fetch(next).bytes.flatten();
    EXPECT_TRUE(bytes.text().contains("zzzz"));
    EXPECT_FALSE(bytes.text().contains("aaaa"));
}

/// A log of 300 batches that are only on the disk.
struct ColdLog : Fetching {
    static constexpr size_t kBytes = 300UZ * 30'000;

    ColdLog() {
        bench.disk().faults.cache_bypass = 1'000'000;
        write(300);
        run_for(20s);
    }
};

TEST(ReadCache, ConcurrentFetchesShareOneReadAndKeepTheirOwnLimits) {
    ColdLog cold;
    const Offset end = cold.log->log_end();
    std::vector<Task<Result<LogSlice>>> reads;
    reads.push_back(cold.log->read_cold(Offset{0}, kFetchBytes, end, true, ReadUse::fetch_unread));
    reads.push_back(cold.log->read_cold(Offset{0}, 100'000, end, true, ReadUse::fetch));
    reads.push_back(cold.log->read_cold(Offset{0}, kFetchBytes, Offset{2}, true, ReadUse::fetch));
    reads.push_back(cold.log->read_cold(Offset{0}, 100, end, true, ReadUse::fetch));
    reads.push_back(cold.log->read_cold(Offset{0}, 100, end, false, ReadUse::fetch));
    Runtime& runtime = cold.log->instance().directory().runtime();
    const auto slices = cold.bench.run(when_all(runtime, std::move(reads)));
    std::vector<int64_t> ends;
    ends.reserve(slices.size());
    for (const auto& slice : slices) ends.push_back(slice.value().next.value());
    EXPECT_EQ(ends, (std::vector<int64_t>{9, 3, 2, 1, 0}));
    EXPECT_TRUE(slices.back()->first_too_large);
    EXPECT_LT(cold.bytes_read(), 2 * kFetchBytes);
}

TEST(ReadCache, ConcurrentConsumersFillThePageCache) {
    ColdLog cold;
    LogInstance& log = cold.log->instance();
    Runtime& runtime = log.directory().runtime();
    Offset next{0};
    for (const int consumers : {1, 1, 1, 2}) {
        std::vector<Task<Result<LogSlice>>> reads;
        reads.reserve(2);
        for (int i = 0; i < consumers; ++i)
            reads.push_back(cold.log->read_cold(next, kFetchBytes, cold.log->log_end(), true,
                                                ReadUse::fetch_unread));
        next = cold.bench.run(when_all(runtime, std::move(reads))).front()->next;
        EXPECT_EQ(
            log.reader().context().verified_ranges.is_shared(log.view().instance(), runtime.now()),
            consumers > 1);
    }
}

TEST(ReadCache, ConsumersThatTrailAnotherDoNotReadTheDiskAgain) {
    ColdLog cold;
    std::array<Offset, 3> next{Offset{0}, Offset{0}, Offset{0}};
    for (size_t round = 0; next.back() < cold.log->log_end(); ++round) {
        for (size_t i = 0; i < next.size() && i <= round; ++i)
            next.at(i) = cold.fetch(next.at(i)).next;
    }
    EXPECT_LT(cold.bytes_read(), ColdLog::kBytes * 7 / 4);
    EXPECT_EQ(cold.cached_bytes(), 0U);
}

TEST(ReadCache, KeepsNothingBehindASingleConsumer) {
    ColdLog cold;
    for (Offset next{0}; next < cold.log->log_end();) {
        next = cold.fetch(next).next;
        cold.run_for(20ms);
        ASSERT_LT(cold.cached_bytes(), 2 * kFetchBytes);
    }
}

TEST(ReadCache, ConsumersThatStopInTheMiddleReadTheDiskTwiceInAllAndLeaveNothing) {
    ColdLog cold;
    for (int consumer = 0; consumer < 5; ++consumer) {
        for (Offset next{0}; next < Offset{150};) next = cold.fetch(next).next;
    }
    EXPECT_LT(cold.bytes_read(), ColdLog::kBytes / 2 * 5 / 2);
    cold.run_for(2 * cold.settings.checkpoint_interval);
    EXPECT_EQ(cold.cached_bytes(), 0U);
}

TEST(ReadCache, PrefetchesWithinItsBudget) {
    ColdLog cold;
    for (int64_t from = 0; from < 300; from += 20)
        cold.log->prefetch_cold(Offset{from}, kFetchBytes, cold.log->log_end(), ReadUse::fetch);
    EXPECT_EQ(cold.cached_bytes(), cold.settings.read_ahead_bytes);
    cold.run_for(50ms);
    const uint64_t before = cold.bytes_read();
    EXPECT_EQ(cold.fetch(Offset{60}).next, Offset{69});
    EXPECT_EQ(cold.bytes_read(), before);
    cold.fetch(Offset{80});
    EXPECT_GT(cold.bytes_read(), before);
}

TEST(VerifiedRanges, ARangeInThePageCacheIsReadOnceAMinute) {
    Fetching fetching;
    fetching.bench.disk().faults.cache_bypass = 0;
    fetching.write(100);
    const LogSlice first = fetching.fetch(Offset{0});
    const uint64_t one_read = fetching.bytes_read();
    const LogSlice again = fetching.fetch(Offset{0});
    EXPECT_EQ(fetching.bytes_read(), one_read);
    EXPECT_EQ(again.bytes, first.bytes);
    EXPECT_EQ(again.next, first.next);
    EXPECT_EQ(fetching.fetch(Offset{3}).next, first.next) << "a reader inside a range gets in step";

    uint64_t before = fetching.bytes_read();
    fetching.fetch(Offset{0}, ReadUse::fetch);
    EXPECT_GT(fetching.bytes_read(), before) << "TLS needs the bytes in memory";
    before = fetching.bytes_read();
    fetching.run_for(VerifiedRanges::kLifetime);
    fetching.fetch(Offset{0});
    EXPECT_GT(fetching.bytes_read(), before);
}

TEST(VerifiedRanges, TheSecondConsumerFillsThePageCacheAndTheThirdIsServedFromIt) {
    Fetching fetching;
    fetching.bench.disk().faults.cache_bypass = 1'000'000;
    fetching.write(100);
    const LogSlice first = fetching.fetch(Offset{0});
    const uint64_t one_read = fetching.bytes_read();
    fetching.fetch(Offset{0});
    EXPECT_EQ(fetching.bytes_read(), 2 * one_read) << "the cache's copy has to be verified";
    EXPECT_EQ(fetching.fetch(Offset{0}).bytes, first.bytes);
    EXPECT_EQ(fetching.bytes_read(), 2 * one_read);
}

TEST(VerifiedRanges, AConsumerThatIsFollowedFillsThePageCacheUntilItIsAloneAgain) {
    Fetching fetching(0);
    fetching.bench.disk().faults.cache_bypass = 1'000'000;
    fetching.write(100);
    const auto follower_reads_disk = [&fetching](Offset from) {
        const uint64_t before = fetching.bytes_read();
        fetching.fetch(from);
        return fetching.bytes_read() > before;
    };
    const Offset second = fetching.fetch(Offset{0}).next;
    EXPECT_TRUE(follower_reads_disk(Offset{0}));
    const Offset third = fetching.fetch(second).next;
    EXPECT_FALSE(follower_reads_disk(second));
    fetching.run_for(VerifiedRanges::kSharedTime);
    fetching.fetch(third);
    EXPECT_TRUE(follower_reads_disk(third));
}

TEST(VerifiedRanges, ConsumersWithTlsFillThePageCacheAndInternalReadsDoNot) {
    for (const ReadUse use : {ReadUse::internal, ReadUse::fetch}) {
        Fetching fetching;
        fetching.bench.disk().faults.cache_bypass = 1'000'000;
        fetching.write(100);
        fetching.fetch(Offset{0}, use);
        const uint64_t one_read = fetching.bytes_read();
        fetching.fetch(Offset{0}, use);
        fetching.fetch(Offset{0});
        EXPECT_EQ(fetching.bytes_read(), (use == ReadUse::fetch ? 2 : 3) * one_read);
    }
}

TEST(VerifiedRanges, ASequentialReaderDoesNotReadItsLastBatchAgain) {
    constexpr int kBatches = 20;
    constexpr size_t kBatchBytes = kFetchBytes - 20'000;
    for (const ReadUse use : {ReadUse::internal, ReadUse::fetch, ReadUse::fetch_unread}) {
        Fetching fetching;
        fetching.bench.disk().faults.cache_bypass = 1'000'000;
        fetching.write(kBatches, 'a', kBatchBytes);
        fetching.run_for(20s);
        const uint64_t before = fetching.bytes_read();
        for (Offset next{0}; next < Offset{kBatches}; next = next + 1) {
            ASSERT_EQ(fetching.fetch(next, use).next, next + 1);
        }
        EXPECT_LT(fetching.bytes_read() - before, kBatches * kBatchBytes * 3 / 2);
    }
}

TEST(VerifiedRanges, ScansThatAreFarApartBypassThePageCache) {
    Fetching fetching;
    fetching.bench.disk().faults.cache_bypass = 1'000'000;
    fetching.write(100);
    fetching.fetch(Offset{0});
    fetching.run_for(VerifiedRanges::kLifetime);
    fetching.fetch(Offset{0});
    const uint64_t before = fetching.bytes_read();
    fetching.fetch(Offset{0});
    EXPECT_GT(fetching.bytes_read(), before);
}

TEST(HotTail, KeepsRecentRecordsForAConsumerThatHasPaused) {
    Fetching fetching;
    const Journal& journal = fetching.log->instance().directory().journal();
    fetching.log->note_consumer();
    fetching.write(static_cast<int>(4 * fetching.settings.chunk_budget_bytes / 30'000));
    fetching.run_for(TailPolicy::kRetention / 2);
    EXPECT_FALSE(fetching.log->is_cold(Offset{0}));
    fetching.write(300);
    EXPECT_TRUE(fetching.log->is_cold(Offset{0}));
    EXPECT_LE(journal.memory_bytes(), fetching.settings.max_tail_bytes);
    fetching.run_for(TailPolicy::kRetention + 2 * fetching.settings.checkpoint_interval);
    EXPECT_EQ(journal.memory_bytes(), 0U);

    fetching.run_for(TailPolicy::kConsumerTimeout);
    fetching.write(300);
    EXPECT_LE(journal.memory_bytes(), fetching.settings.chunk_budget_bytes);
}

TEST(HotTail, KeepsRecentRecordsForANewConsumerIfTheDeviceIsSlow) {
    Fetching fetching;
    fetching.bench.disk().faults.sync = 2ms;
    fetching.write(40, 'a', 100);
    fetching.write(static_cast<int>(4 * fetching.settings.chunk_budget_bytes / 30'000));
    EXPECT_FALSE(fetching.log->is_cold(Offset{0}));
    fetching.run_for(TailPolicy::kRetention + 2 * fetching.settings.checkpoint_interval);
    EXPECT_EQ(fetching.log->instance().directory().journal().memory_bytes(), 0U);
}

TEST(HotTail, DoesNotGrowForAConsumerThatKeepsUp) {
    Fetching fetching;
    for (int i = 0; i < 100; ++i) {
        fetching.log->note_consumer();
        fetching.write(3);
    }
    EXPECT_LE(fetching.log->instance().directory().journal().memory_bytes(),
              fetching.settings.chunk_budget_bytes);
}

TEST(HotTail, HardlyGrowsIfMostRecordsHaveNoConsumers) {
    Fetching fetching;
    Log& unread = *fetching.log;
    Log& read = fetching.create("other");
    read.note_consumer();
    for (int i = 0; i < 300; ++i) {
        fetching.log = i % 10 == 0 ? &read : &unread;
        fetching.write(1);
    }
    EXPECT_LE(read.instance().directory().journal().memory_bytes(),
              fetching.settings.chunk_budget_bytes * 3 / 2);
}

TEST(HotTail, GrowsForAConsumerThatLagsAndNotForOneThatIsFarBehind) {
    Fetching fetching;
    const size_t budget = fetching.settings.chunk_budget_bytes;
    const Journal& journal = fetching.log->instance().directory().journal();
    fetching.write(300);
    fetching.fetch(Offset{0});
    fetching.write(60);
    EXPECT_LE(journal.memory_bytes(), budget);

    constexpr int64_t kLag = 40;
    EXPECT_FALSE(
        fetching.log->read(fetching.log->log_end() - kLag, 1, fetching.log->log_end(), true));
    for (int i = 0; i < 2; ++i) {
        fetching.fetch(fetching.log->log_end() - kLag);
        fetching.write(50);
    }
    EXPECT_TRUE(
        fetching.log->read(fetching.log->log_end() - kLag, 1, fetching.log->log_end(), true));
    EXPECT_LE(journal.memory_bytes(), fetching.settings.max_tail_bytes);
    fetching.run_for(20s);
    EXPECT_FALSE(fetching.log->is_cold(fetching.log->log_end() - kLag));
    fetching.run_for(TailPolicy::kRetention);
    EXPECT_EQ(journal.memory_bytes(), 0U);
}

TEST(HotTail, GrowsOnlyWhileAConsumerKeepsMissingIt) {
    Fetching fetching;
    Log& log = *fetching.log;
    const size_t budget = fetching.settings.chunk_budget_bytes;
    const auto lag = static_cast<int64_t>(5 * budget / 30'000);
    fetching.write(300);
    fetching.fetch(log.log_end() - lag);
    fetching.write(300);
    EXPECT_LE(log.instance().directory().journal().memory_bytes(), 2 * budget);

    for (int i = 0; i < 10; ++i) {
        fetching.fetch(log.log_end() - lag);
        fetching.write(30);
    }
    EXPECT_TRUE(log.read(log.log_end() - lag, 1, log.log_end(), true));
}

}  // namespace

}  // namespace ottla::storage::test
