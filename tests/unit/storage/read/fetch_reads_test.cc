// SPDX-License-Identifier: Apache-2.0
// What fetches get besides a cold read: the read cache, and records that are sent from the page cache.
// covers storage/read/read_cache storage/read/mapped_read storage/segment/trusted_bytes
#include <gtest/gtest.h>

#include <array>
#include <vector>

#include "base/crc32c.h"
#include "storage/directory/shard_directory.h"
#include "storage/log/log_instance.h"
#include "storage/read/mapped_read.h"
#include "storage/segment/file_names.h"
#include "tests/unit/storage/store_bench.h"

namespace ottla::storage::test {

namespace {

using namespace std::chrono_literals;

constexpr size_t kFetchBytes = 300'000;

struct Fetching : StoreBench {
    explicit Fetching(size_t read_ahead_bytes = 4 * kHugePageBytes, uint64_t seed = 1)
        : StoreBench(seed) {
        settings.read_ahead_bytes = read_ahead_bytes;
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
    /// Afterwards nothing is in memory, and nothing is trusted.
    void write_long_ago(int batches, size_t bytes = 30'000) {
        write(batches, 'a', bytes);
        run_for(TrustedBytes::kLifetime + 10s);
    }
    void damage_found(const Damage& /*damage*/) override { ++damage_reports; }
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
    int damage_reports = 0;
};

TEST(ReadAhead, StartsWithTheSecondSequentialReadAndServesTheThird) {
    Fetching fetching;
    fetching.bench.disk().faults.cache_bypass = 1'000'000;
    fetching.write_long_ago(100);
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
    fetching.write_long_ago(100);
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
    fetching.write_long_ago(100);
    const Offset third = fetching.fetch(fetching.fetch(Offset{0}).next).next;
    fetching.run_for(10ms);
    const uint64_t before = fetching.bytes_read();
    fetching.fetch(third, ReadUse::fetch);
    EXPECT_EQ(fetching.bytes_read(), before);
}

TEST(ReadAhead, WhatATruncationTookIsNotServed) {
    Fetching fetching;
    fetching.bench.disk().faults.cache_bypass = 1'000'000;
    fetching.write_long_ago(100);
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
        write_long_ago(300);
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
            log.reader().context().recent_reads.is_shared(log.view().instance(), runtime.now()),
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

TEST(RecentReads, TheSecondConsumerFillsThePageCacheAndTheThirdIsServedFromIt) {
    Fetching fetching;
    fetching.bench.disk().faults.cache_bypass = 1'000'000;
    fetching.write_long_ago(100);
    const LogSlice first = fetching.fetch(Offset{0});
    const uint64_t one_read = fetching.bytes_read();
    fetching.fetch(Offset{0});
    EXPECT_EQ(fetching.bytes_read(), 2 * one_read) << "the cache's copy has to be verified";
    EXPECT_EQ(fetching.fetch(Offset{0}).bytes, first.bytes);
    EXPECT_EQ(fetching.bytes_read(), 2 * one_read);
}

TEST(RecentReads, AConsumerThatIsFollowedFillsThePageCacheUntilItIsAloneAgain) {
    Fetching fetching(0);
    fetching.bench.disk().faults.cache_bypass = 1'000'000;
    fetching.write_long_ago(100);
    const auto follower_reads_disk = [&fetching](Offset from) {
        const uint64_t before = fetching.bytes_read();
        fetching.fetch(from);
        return fetching.bytes_read() > before;
    };
    const Offset second = fetching.fetch(Offset{0}).next;
    EXPECT_TRUE(follower_reads_disk(Offset{0}));
    const Offset third = fetching.fetch(second).next;
    EXPECT_FALSE(follower_reads_disk(second));
    fetching.run_for(RecentReads::kSharedTime);
    fetching.fetch(third);
    EXPECT_TRUE(follower_reads_disk(third));
}

TEST(RecentReads, ConsumersWithTlsFillThePageCacheAndInternalReadsDoNot) {
    for (const ReadUse use : {ReadUse::internal, ReadUse::fetch}) {
        Fetching fetching;
        fetching.bench.disk().faults.cache_bypass = 1'000'000;
        fetching.write_long_ago(100);
        fetching.fetch(Offset{0}, use);
        const uint64_t one_read = fetching.bytes_read();
        fetching.fetch(Offset{0}, use);
        fetching.fetch(Offset{0});
        EXPECT_EQ(fetching.bytes_read(), (use == ReadUse::fetch ? 2 : 3) * one_read);
    }
}

TEST(RecentReads, ASequentialReaderDoesNotReadItsLastBatchAgain) {
    constexpr int kBatches = 20;
    constexpr size_t kBatchBytes = kFetchBytes - 20'000;
    for (const ReadUse use : {ReadUse::internal, ReadUse::fetch, ReadUse::fetch_unread}) {
        Fetching fetching;
        fetching.bench.disk().faults.cache_bypass = 1'000'000;
        fetching.write_long_ago(kBatches, kBatchBytes);
        const uint64_t before = fetching.bytes_read();
        for (Offset next{0}; next < Offset{kBatches}; next = next + 1) {
            ASSERT_EQ(fetching.fetch(next, use).next, next + 1);
        }
        EXPECT_LT(fetching.bytes_read() - before, kBatches * kBatchBytes * 3 / 2);
    }
}

TEST(RecentReads, ScansThatAreFarApartBypassThePageCache) {
    Fetching fetching;
    fetching.bench.disk().faults.cache_bypass = 1'000'000;
    fetching.write_long_ago(100);
    fetching.fetch(Offset{0});
    fetching.run_for(RecentReads::kLifetime);
    fetching.fetch(Offset{0});
    const uint64_t before = fetching.bytes_read();
    fetching.fetch(Offset{0});
    EXPECT_GT(fetching.bytes_read(), before);
}

TEST(TrustedBytes, ExpireAfterTheirLifetimeAlthoughTheFileKeepsGrowing) {
    TrustedBytes trusted;
    const Instant start;
    for (uint64_t second = 0; second < 1000; ++second) {
        const Instant now = start + std::chrono::seconds(second);
        trusted.add(second, second + 1, now);
        const uint64_t young = second - std::min<uint64_t>(second, 239);
        ASSERT_EQ(trusted.end_from(young, now), second + 1);
        if (second >= 300) ASSERT_EQ(trusted.end_from(second - 300, now), second - 300);
    }
    EXPECT_FALSE(trusted.has_any(start + 1300s));
}

TEST(TrustedBytes, EndAtAHoleAndKeepTheNewestRanges) {
    TrustedBytes trusted;
    for (uint64_t i = 0; i <= TrustedBytes::kMaxRanges; ++i) trusted.add(10 * i, 10 * i + 5, {});
    EXPECT_EQ(trusted.end_from(0, {}), 0U);
    EXPECT_EQ(trusted.end_from(12, {}), 15U);
    trusted.add(15, 20, {});
    EXPECT_EQ(trusted.end_from(12, {}), 25U);
    trusted.forget_from(22);
    EXPECT_EQ(trusted.end_from(12, {}), 22U);
    EXPECT_EQ(trusted.end_from(30, {}), 30U);
}

/// A log that was lately written, is synced, and has left journal memory.
struct CachedLog : Fetching {
    CachedLog() {
        bench.disk().faults.cache_bypass = 0;
        write(100);
        run_for(20s);
    }
    /// Whether an I/O thread had to read and verify for this fetch.
    bool verifies(Offset from, ReadUse use = ReadUse::fetch_unread) {
        const uint64_t before = bytes_read();
        EXPECT_GT(fetch(from, use).next, from);
        return bytes_read() > before;
    }
};

TEST(MappedRead, WhatWasWrittenIsSentUnreadUntilTheTrustEnds) {
    CachedLog cached;
    ASSERT_TRUE(cached.log->is_cold(Offset{99}));
    EXPECT_FALSE(cached.verifies(Offset{0}));
    EXPECT_FALSE(cached.verifies(Offset{55}));
    EXPECT_TRUE(cached.verifies(Offset{0}, ReadUse::fetch)) << "TLS needs the bytes in memory";
    cached.run_for(TrustedBytes::kLifetime);
    EXPECT_TRUE(cached.verifies(Offset{0}));
    EXPECT_FALSE(cached.verifies(Offset{0}));
    EXPECT_FALSE(cached.verifies(Offset{3}));
    EXPECT_TRUE(cached.verifies(Offset{55}));
}

TEST(MappedRead, AfterARestartWhatIsCachedIsVerifiedOnce) {
    CachedLog cached;
    cached.kill();
    cached.start();
    cached.log = cached.find("topic");
    EXPECT_TRUE(cached.verifies(Offset{0}));
    EXPECT_FALSE(cached.verifies(Offset{0}));
}

TEST(MappedRead, AMissEndsTheTrustInTheRestOfTheSegment) {
    CachedLog cached;
    sim::DiskFaults& faults = cached.bench.disk().faults;
    faults.cache_miss = faults.cache_bypass = 1'000'000;
    EXPECT_TRUE(cached.verifies(Offset{30}));
    faults.cache_miss = faults.cache_bypass = 0;
    EXPECT_FALSE(cached.verifies(Offset{0}));
    EXPECT_TRUE(cached.verifies(Offset{60}));
}

TEST(MappedRead, ATrustedPageThatComesBackCorruptFromTheDiskIsNotSent) {
    CachedLog cached;
    ASSERT_FALSE(cached.verifies(Offset{0}));
    cached.bench.disk().flip_bit_and_evict(kDirectory + "/topic-0/00000000000000000000.log", 20'000,
                                           0);
    for (const char* const page : {"evicted", "cached again"}) {
        const auto read = cached.bench.run(cached.log->read_cold(
            Offset{0}, kFetchBytes, Offset{100}, true, ReadUse::fetch_unread));
        EXPECT_FALSE(read) << page;
    }
    EXPECT_EQ(cached.damage_reports, 1);
}

TEST(MappedRead, NothingIsPrefetchedThatCanBeMapped) {
    CachedLog cached;
    cached.log->prefetch_cold(Offset{20}, kFetchBytes, Offset{100}, ReadUse::fetch_unread);
    cached.run_for(10ms);
    EXPECT_EQ(cached.cached_bytes(), 0U);
    cached.log->prefetch_cold(Offset{20}, kFetchBytes, Offset{100}, ReadUse::fetch);
    EXPECT_GT(cached.cached_bytes(), 0U);
}

TEST(MappedRead, ReturnsWhatAVerifiedReadDoesForAnyBatchesAndLimits) {
    for (const int64_t interval : {0, 4096, 50'000}) {
        SCOPED_TRACE(interval);
        Fetching fetching;
        fetching.bench.disk().faults.cache_bypass = 0;
        fetching.settings.send_file_min_bytes = 1;
        fetching.clean_stop();
        fetching.start();
        fetching.config.index_interval_bytes = interval;
        fetching.config.segment_bytes = 400'000;
        Log& log = fetching.create("mixed");
        fetching.log = &log;
        sim::Random random(7);
        for (int i = 0; i < 400; ++i)
            fetching.write(1, 'a', random.between(1, random.below(8) == 0 ? 40'000 : 900));
        fetching.run_for(20s);
        int mapped_reads = 0;
        for (int i = 0; i < 300; ++i) {
            const Offset from{static_cast<int64_t>(random.below(400))};
            const Wanted wanted{from, from + static_cast<int64_t>(random.between(1, 80)),
                                random.between(1, 100'000), random.below(2) == 0, true};
            const auto mapped =
                fetching.bench.run(read_mapped(log.instance().reader().context(), wanted));
            const auto verified = fetching.bench.run(
                log.read_cold(from, wanted.max_bytes, wanted.upper, wanted.at_least_one));
            ASSERT_EQ(mapped.has_value(), !verified->bytes.empty()) << i;
            if (!mapped) continue;
            ++mapped_reads;
            ASSERT_EQ(mapped->next, verified->next) << i;
            ASSERT_TRUE(mapped->bytes == verified->bytes) << i;
        }
        EXPECT_GT(mapped_reads, 250);
    }
}

TEST(MappedRead, ABatchWithoutRecordsIsNeverSentUnreadAlsoWhereTrustedOnesWere) {
    CachedLog cached;
    ASSERT_TRUE(cached.bench.run(cached.log->truncate_to(Offset{50})));
    std::string empty(make_batch(cached.codecs, "").text().substr(0, kBatchHeaderBytes));
    const auto bytes = std::as_writable_bytes(std::span(empty));
    store_be(bytes.data() + batch_layout::kBaseOffset, int64_t{50});
    store_be(bytes.data() + batch_layout::kLength, int32_t{kBatchHeaderBytes - kBatchPrefixBytes});
    store_be(bytes.data() + batch_layout::kRecordCount, int32_t{0});
    store_be(bytes.data() + batch_layout::kCrc,
             crc32c(0, bytes.subspan(batch_layout::kAttributes)));
    ASSERT_TRUE(cached.log->append({.batch = bytes, .mode = AppendMode::follower}));
    cached.write(30);
    cached.run_for(20s);
    EXPECT_EQ(cached.fetch(Offset{45}).next, Offset{50});
    EXPECT_TRUE(cached.verifies(Offset{50}));
    EXPECT_TRUE(cached.verifies(Offset{50}));
}

TEST(MappedRead, WhatAFailedWriteBackHasLostIsNeitherSentNorCalledCorrupt) {
    Fetching fetching;
    sim::DiskFaults& faults = fetching.bench.disk().faults;
    faults.only_under = kDirectory + "/topic-0/0";
    faults.early_write_back_error = faults.eviction = 1'000'000;
    fetching.write(22);
    faults.early_write_back_error = 0;
    ASSERT_TRUE(fetching.log->is_cold(Offset{1}));
    ASSERT_EQ(fetching.log->synced_end(), Offset{0});
    const auto read = fetching.bench.run(
        fetching.log->read_cold(Offset{0}, kFetchBytes, Offset{22}, true, ReadUse::fetch_unread));
    ASSERT_FALSE(read);
    EXPECT_EQ(read.error().code, ErrorCode::kafka_storage_error);
    fetching.run_for(20s);
    EXPECT_TRUE(fetching.log->is_offline());
    EXPECT_EQ(fetching.damage_reports, 0);
    fetching.kill();
    fetching.start();
    EXPECT_TRUE(fetching.values(*fetching.find("topic")) ==
                std::vector(22, std::string(30'000, 'a')));
}

/// Two reads of the same bytes can differ while the search for the next intact batch runs.
TEST(MappedRead, LostPagesThatLeaveTheCacheOneByOneAreNotCalledCorrupt) {
    for (uint64_t seed = 1; seed <= 200; ++seed) {
        Fetching fetching(0, seed);
        sim::DiskFaults& faults = fetching.bench.disk().faults;
        faults.only_under = kDirectory + "/topic-0/0";
        faults.early_write_back_error = 1'000'000;
        fetching.write(1);
        fetching.write(1, 'a', 100);
        fetching.write(22);
        faults.early_write_back_error = 0;
        faults.eviction = 100'000;
        ASSERT_TRUE(fetching.log->is_cold(Offset{1}));
        (void)fetching.bench.run(
            fetching.log->read_cold(Offset{0}, kFetchBytes, Offset{24}, true, ReadUse::internal));
        EXPECT_EQ(fetching.damage_reports, 0) << seed;
    }
}

TEST(MappedRead, UnsyncedBytesThatEndInTheBaseOffsetOfTheNextBatchAreNotCalledCorrupt) {
    Fetching fetching;
    fetching.write(1);
    const uint64_t second = fetching.log->size_bytes();
    fetching.write(21);
    ASSERT_TRUE(fetching.log->is_cold(Offset{1}));
    ASSERT_EQ(fetching.log->synced_end(), Offset{0});
    const std::string path = kDirectory + "/topic-0/" + offset_file_name(Offset{0}, kLogSuffix);
    ASSERT_TRUE(fetching.bench.disk().flip_bit(path, batch_layout::kMagic, 1));
    ASSERT_TRUE(fetching.bench.disk().flip_bit(path, second + sizeof(int64_t) - 1, 0));
    const auto read =
        fetching.bench.run(fetching.log->read_cold(Offset{0}, kFetchBytes, Offset{22}, true));
    ASSERT_FALSE(read);
    EXPECT_EQ(read.error().code, ErrorCode::kafka_storage_error);
    EXPECT_EQ(fetching.damage_reports, 0);
}

/// The truncated batch has the right offset, checksum and epoch, so no check of a read would reject it.
TEST(MappedRead, AFailedWriteBackDoesNotBringATruncatedBatchBack) {
    int failed_reads = 0;
    // The seed decides which sectors the failed write-back loses.
    for (uint64_t seed = 1; seed <= 8; ++seed) {
        Fetching fetching(4 * kHugePageBytes, seed);
        fetching.write(2, 'a', 500);
        ASSERT_TRUE(fetching.bench.run(fetching.store->checkpoint()));
        ASSERT_TRUE(fetching.bench.run(fetching.log->truncate_to(Offset{1})));
        sim::DiskFaults& faults = fetching.bench.disk().faults;
        faults.only_under = kDirectory + "/topic-0/0";
        faults.early_write_back_error = faults.eviction = 1'000'000;
        fetching.write(1, 'b', 500);
        fetching.write(22, 'b');
        ASSERT_TRUE(fetching.log->is_cold(Offset{1}));
        const auto read = fetching.bench.run(fetching.log->read_cold(
            Offset{1}, kFetchBytes, Offset{2}, true, ReadUse::fetch_unread));
        if (read) EXPECT_TRUE(read->bytes.flatten().text().contains(std::string(500, 'b'))) << seed;
        if (!read) EXPECT_EQ(read.error().code, ErrorCode::kafka_storage_error);
        failed_reads += read ? 0 : 1;
    }
    EXPECT_GT(failed_reads, 0);
}

TEST(HotTail, StaysWithinItsBudgetAndIsFreedWhenWritesStop) {
    Fetching fetching;
    const Journal& journal = fetching.log->instance().directory().journal();
    fetching.write(300);
    fetching.fetch(fetching.log->log_end() - 40);
    fetching.write(60);
    EXPECT_LE(journal.usage().memory_bytes, fetching.settings.chunk_budget_bytes);
    fetching.run_for(4 * fetching.settings.checkpoint_interval);
    EXPECT_EQ(journal.usage().memory_bytes, 0U);
}

}  // namespace

}  // namespace ottla::storage::test
