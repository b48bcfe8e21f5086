// SPDX-License-Identifier: Apache-2.0
// Which loads get huge pages for journal memory.
// covers storage/journal/chunk_pool
#include <gtest/gtest.h>

#include "storage/log/log_instance.h"
#include "tests/unit/storage/store_bench.h"

namespace ottla::storage::test {

namespace {

using namespace std::chrono_literals;

struct JournalMemory : testing::Test, StoreBench {
    JournalMemory() : StoreBench(1, {.chunk_bytes = kHugePageBytes}) {
        start();
        log = &create("topic");
    }

    static Task<Status> wait_for(Runtime& runtime, Duration span) {
        co_return co_await runtime.sleep_for(span);
    }
    /// One batch in each group. Returns the size of the chunk that has the last one.
    size_t commit(int batches, size_t bytes, Duration interval) {
        for (int i = 0; i < batches; ++i) {
            EXPECT_TRUE(bench.run(wait_for(bench.runtime(), interval)));
            EXPECT_TRUE(append(*log, std::string(bytes, 'x')));
            wait_until_durable(*log);
        }
        return last().group->chunk->capacity;
    }
    [[nodiscard]] const TailBatch& last() const {
        return log->instance().state().flush().tail().back();
    }

    Log* log = nullptr;
};

TEST_F(JournalMemory, LargeGroupsAtAModerateRateGetHugePagesUntilTheJournalIsIdle) {
    EXPECT_EQ(commit(20, 64'000, 3ms), kHugePageBytes);
    EXPECT_EQ(commit(70, 64'000, 50ms), kHugePageBytes);
    EXPECT_LT(commit(1, 64'000, 4 * settings.checkpoint_interval), kHugePageBytes);
}

TEST_F(JournalMemory, SmallOrRareGroupsGetNoHugePages) {
    EXPECT_LT(commit(600, 100, 0ms), kHugePageBytes);
    EXPECT_LT(commit(40, 64'000, 50ms), kHugePageBytes);
}

}  // namespace

}  // namespace ottla::storage::test
