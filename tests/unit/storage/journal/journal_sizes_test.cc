// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/journal_sizes.h"

#include <gtest/gtest.h>

#include "tests/unit/storage/store_bench.h"

namespace ottla::storage::test {
namespace {

constexpr uint64_t kMiB = 1024ULL * 1024;

/// Writes 24 MiB to each directory as fast as it takes them. Returns the largest size of its other files.
std::vector<uint64_t> journal_bytes_under_load(uint64_t offer, size_t batch_bytes) {
    StorageSettings settings;
    settings.journal_memory_bytes[kDirectory] = offer;
    StoreBench bench(1, settings);
    bench.paths.emplace_back("/data/disk");
    bench.config.durability = Durability::relaxed;
    bench.start();
    std::vector<uint64_t> sizes;
    for (const std::string& path : bench.paths) {
        Log& log = bench.create("topic", static_cast<int32_t>(sizes.size()), path);
        const std::string value(batch_bytes, 'x');
        for (uint64_t bytes = 0; bytes < 24 * kMiB; bytes += batch_bytes) {
            while (!bench.append(log, value)) bench.bench.run(bench.store->wait_for_room(path));
            if (bytes / batch_bytes % 4 == 3) bench.wait_until_durable(log);
        }
        // These files never shrink.
        uint64_t& size = sizes.emplace_back();
        for (const std::string& file : bench.bench.disk().files()) {
            if (file.starts_with(path) && (file.contains("journal-0") || file.contains("pending-")))
                size += bench.bench.disk().status(file)->size;
        }
    }
    return sizes;
}

TEST(JournalSizes, AJournalInMemoryKeepsToItsOfferAndOneOnADiskIsAsLargeAsEver) {
    for (const uint64_t offer : {1 * kMiB, 7 * kMiB}) {
        const std::vector<uint64_t> sizes = journal_bytes_under_load(offer, 30'000);
        EXPECT_LE(sizes[0], journal_memory_bytes(offer));
        EXPECT_LE(journal_memory_bytes(offer), offer);
        EXPECT_GT(sizes[1], 24 * kMiB);
    }
}

TEST(JournalSizes, BatchesMayBeLargerThanTheFiles) {
    // Each of the four batches in flight takes a file, and the file before them is still needed.
    EXPECT_LT(journal_bytes_under_load(0, kMiB)[0], 6 * kMiB);
}

TEST(JournalSizes, WithEnoughMemoryOnlyReservationsAreLeftOut) {
    StorageSettings shard;
    shard.journal_memory_bytes["/ram"] = journal_memory_bytes(1024 * kMiB);
    const StorageSettings directory = settings_of_directory(shard, "/ram");
    EXPECT_TRUE(directory.journal_grows);
    EXPECT_EQ(directory.journal_limit_bytes, shard.journal_limit_bytes);
    EXPECT_EQ(directory.direct_reserve_bytes, 0U);
}

}  // namespace
}  // namespace ottla::storage::test
