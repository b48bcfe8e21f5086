// SPDX-License-Identifier: Apache-2.0
// What fetches get besides a cold read: read-ahead, verified ranges, and a hot tail that grows.
#include <gtest/gtest.h>

#include "storage/log/log_parts.h"
#include "storage/log/shard_directory.h"
#include "storage/segment/file_names.h"
#include "tests/storage/store_bench.h"

namespace ottla::storage::test {

namespace {

using namespace std::chrono_literals;

constexpr size_t kFetchBytes = 300'000;

struct Fetching : StoreBench {
    Fetching() {
        settings.read_ahead_bytes = 4 * kHugePageBytes;
        settings.max_tail_bytes = 8 * settings.chunk_budget_bytes;
        bench.disk().faults.cache_miss = 0;
        start();
        log = &create("topic");
    }

    void write(int batches, char letter = 'a') {
        for (int i = 0; i < batches; ++i) {
            while (!append(*log, std::string(30'000, letter)))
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

TEST(VerifiedRanges, WhatCameFromTheDiskIsVerifiedEachTime) {
    Fetching fetching;
    fetching.bench.disk().faults.cache_bypass = 1'000'000;
    fetching.write(100);
    fetching.fetch(Offset{0});
    const uint64_t one_read = fetching.bytes_read();
    fetching.fetch(Offset{0});
    EXPECT_EQ(fetching.bytes_read(), 2 * one_read);
}

TEST(HotTail, GrowsForAConsumerThatLagsAndNotForOneThatIsFarBehind) {
    Fetching fetching;
    const size_t budget = fetching.settings.chunk_budget_bytes;
    const Journal& journal = fetching.log->parts().home.journal();
    fetching.write(300);
    fetching.fetch(Offset{0});
    fetching.write(60);
    EXPECT_LE(journal.memory_bytes(), budget);

    constexpr int64_t kLag = 40;
    EXPECT_FALSE(
        fetching.log->read(fetching.log->log_end() - kLag, 1, fetching.log->log_end(), true));
    fetching.fetch(fetching.log->log_end() - kLag);
    fetching.write(100);
    EXPECT_TRUE(
        fetching.log->read(fetching.log->log_end() - kLag, 1, fetching.log->log_end(), true));
    EXPECT_LE(journal.memory_bytes(), fetching.settings.max_tail_bytes);
    fetching.run_for(20s);
    EXPECT_EQ(journal.memory_bytes(), 0U);
}

}  // namespace

}  // namespace ottla::storage::test
