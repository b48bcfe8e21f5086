// SPDX-License-Identifier: Apache-2.0
#include "ottla/frame_cache.h"

#include <gtest/gtest.h>

#include <cstring>
#include <memory>
#include <vector>

#include "ottla/task.h"

namespace ottla {
namespace {

Task<int> never_started() { co_return 1; }

TEST(FrameCache, TasksReuseTheFramesOfDestroyedOnes) {
    const auto cache = std::make_unique<FrameCache>();
    std::vector<Task<int>> tasks;
    for (int round = 0; round < 2; ++round) {
        while (tasks.size() < 50) tasks.push_back(never_started());
        EXPECT_EQ(cache->bytes(), 0U);
        tasks.clear();
        EXPECT_GT(cache->bytes(), 0U);
    }
}

TEST(FrameCache, StaysWithinItsLimitAndNeverGivesOutAFrameTwice) {
    const auto cache = std::make_unique<FrameCache>();
    for (size_t bytes = sizeof(size_t); bytes < 2000; bytes += 15) {
        std::vector<size_t*> frames(1200);
        for (size_t i = 0; i < frames.size(); ++i)
            frames[i] = new (std::memset(FrameCache::allocate(bytes), 0xff, bytes)) size_t(i);
        for (size_t i = 0; i < frames.size(); ++i) {
            ASSERT_EQ(*frames[i], i);
            FrameCache::release(frames[i], bytes);
        }
    }
    EXPECT_LE(cache->bytes(), FrameCache::kMaxCachedBytes);
    EXPECT_GT(cache->bytes(), FrameCache::kMaxCachedBytes / 2);
}

TEST(FrameCache, AFrameMayPrecedeAndOutliveIt) {
    void* const earlier = FrameCache::allocate(97);
    void* later = nullptr;
    {
        const auto cache = std::make_unique<FrameCache>();
        FrameCache::release(earlier, 97);
        later = std::memset(FrameCache::allocate(128), 0xff, 128);
        EXPECT_EQ(later, earlier);
    }
    FrameCache::release(later, 128);
}

}  // namespace
}  // namespace ottla
