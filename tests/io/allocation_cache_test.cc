// SPDX-License-Identifier: Apache-2.0
// The free lists behind operator new. Sanitizers replace them.
#ifndef OTTLA_SANITIZED

#include <gtest/gtest.h>
#include <malloc.h>

#include <new>
#include <thread>
#include <vector>

namespace ottla {

namespace {

std::vector<std::vector<char>> blocks_of_every_size() {
    std::vector<std::vector<char>> blocks(30'000);
    for (size_t i = 0; i < blocks.size(); ++i) blocks[i].resize(1 + i % 2200);
    return blocks;
}

TEST(AllocationCache, AReusedBlockIsLargeEnough) {
    for (size_t bytes = 0; bytes < 5000; ++bytes) {
        void* const block = ::operator new(bytes);
        EXPECT_GE(::malloc_usable_size(block), bytes);
        ::operator delete(block, bytes);
    }
}

TEST(AllocationCache, AThreadKeepsABoundedAmountAndFreesItWhenItEnds) {
    constexpr size_t kMiB = 1024UZ * 1024;
    const size_t before = ::mallinfo2().uordblks;
    std::thread([before] {
        // Constructed before the thread's first allocation, so destroyed after its lists.
        thread_local std::vector<std::vector<char>> freed_last;
        EXPECT_FALSE(blocks_of_every_size().empty());
        EXPECT_GT(::mallinfo2().uordblks, before + 3 * kMiB);
        EXPECT_LT(::mallinfo2().uordblks, before + 5 * kMiB);
        freed_last = blocks_of_every_size();
    }).join();
    EXPECT_LT(::mallinfo2().uordblks, before + kMiB / 8);
}

}  // namespace

}  // namespace ottla

#endif
