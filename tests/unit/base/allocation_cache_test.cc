// SPDX-License-Identifier: Apache-2.0
#include "ottla/allocation_cache.h"

#include <gtest/gtest.h>

#include <cstring>
#include <memory>
#include <string>
#include <vector>

#include "ottla/buffer.h"
#include "ottla/task.h"

namespace ottla {
namespace {

#ifndef OTTLA_SANITIZED

Task<int> never_started() { co_return 1; }

TEST(AllocationCache, TasksReuseTheFramesOfDestroyedOnes) {
    const auto cache = std::make_unique<AllocationCache>();
    std::vector<Task<int>> tasks;
    for (int round = 0; round < 2; ++round) {
        while (tasks.size() < 50) tasks.push_back(never_started());
        EXPECT_EQ(cache->bytes(), 0U);
        tasks.clear();
        EXPECT_GT(cache->bytes(), 0U);
    }
}

TEST(AllocationCache, StaysWithinItsLimitAndNeverGivesOutABlockTwice) {
    const auto cache = std::make_unique<AllocationCache>();
    for (size_t bytes = sizeof(size_t); bytes < 3000; bytes += 15) {
        std::vector<size_t*> frames(1200);
        for (size_t i = 0; i < frames.size(); ++i)
            frames[i] = new (std::memset(AllocationCache::allocate(bytes), 0xff, bytes)) size_t(i);
        for (size_t i = 0; i < frames.size(); ++i) {
            ASSERT_EQ(*frames[i], i);
            AllocationCache::release(frames[i], bytes);
        }
    }
    EXPECT_LE(cache->bytes(), AllocationCache::kMaxCachedBytes);
    EXPECT_GT(cache->bytes(), AllocationCache::kMaxCachedBytes / 2);
}

TEST(AllocationCache, ABlockMayPrecedeAndOutliveIt) {
    void* const earlier = AllocationCache::allocate(97);
    void* later = nullptr;
    {
        const auto cache = std::make_unique<AllocationCache>();
        AllocationCache::release(earlier, 97);
        later = std::memset(AllocationCache::allocate(128), 0xff, 128);
        EXPECT_EQ(later, earlier);
    }
    AllocationCache::release(later, 128);
}

TEST(AllocationCache, ChainsAndSmallBuffersReuseMemory) {
    const auto cache = std::make_unique<AllocationCache>();
    const std::string text(300, 'x');
    std::vector<Chain> chains;
    for (int round = 0; round < 2; ++round) {
        while (chains.size() < 50) chains.emplace_back(Buffer::copy_of(text));
        EXPECT_EQ(cache->bytes(), 0U);
        for (const Chain& chain : chains) EXPECT_EQ(chain.flatten().text(), text);
        chains.clear();
        EXPECT_GT(cache->bytes(), 50 * text.size());
    }
}

#endif

TEST(AllocationCache, BlocksOfEverySizeAndAlignmentAreAlignedAndSeparate) {
    const auto cache = std::make_unique<AllocationCache>();
    for (const size_t alignment : {1UZ, 16UZ, 64UZ, 4096UZ}) {
        std::vector<BlockRef> blocks;
        for (size_t bytes = 0; bytes < 2200; ++bytes) {
            blocks.push_back(make_block(bytes, alignment));
            std::memset(blocks.back()->data(), static_cast<char>(bytes), bytes);
        }
        for (size_t bytes = 0; bytes < blocks.size(); ++bytes) {
            const Buffer whole(blocks[bytes], 0, blocks[bytes]->capacity());
            ASSERT_EQ(reinterpret_cast<uintptr_t>(whole.data()) % alignment, 0U);
            ASSERT_EQ(whole.text(), std::string(bytes, static_cast<char>(bytes)));
        }
    }
}

}  // namespace
}  // namespace ottla
