// SPDX-License-Identifier: Apache-2.0
#include "io/heap.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <string>
#include <thread>
#include <vector>

namespace ottla::io {
namespace {

TEST(TrimPolicy, LeavesAProcessWithRoomAlone) {
    TrimPolicy policy(1024);
    EXPECT_FALSE(policy.is_due(0));
    EXPECT_FALSE(policy.is_due(512));
    EXPECT_TRUE(policy.is_due(513));
}

TEST(TrimPolicy, WaitsForGrowthAfterATrimThatFreedNothing) {
    TrimPolicy policy(1024);
    policy.on_trimmed(900);
    EXPECT_FALSE(policy.is_due(900));
    EXPECT_FALSE(policy.is_due(932));
    EXPECT_TRUE(policy.is_due(933));
}

TEST(TrimPolicy, MeasuresGrowthFromTheLowestPoint) {
    TrimPolicy policy(1024);
    policy.on_trimmed(900);
    EXPECT_FALSE(policy.is_due(600));
    EXPECT_TRUE(policy.is_due(700));
}

// The sanitizers have their own allocators.
#ifndef OTTLA_SANITIZED

constexpr size_t kHeapMebibyte = 1024UZ * 1024;

/// The settings cannot be undone, so this runs in a child process.
[[noreturn]] void exit_with_growth_after_a_large_block() {
    configure_heap(1024 * kHeapMebibyte, false);
    trim_heap();
    const uint64_t before = anonymous_memory();
    std::thread([] {
        // By default, freeing the first block makes the arena keep the second.
        for (int round = 0; round < 2; ++round) {
            const std::string block(24 * kHeapMebibyte, 'x');
            if (block.contains('y')) std::abort();
        }
    }).join();
    std::_Exit(anonymous_memory() < before + 8 * kHeapMebibyte ? 0 : 1);
}

TEST(HeapDeathTest, AThreadKeepsNoLargeFreedBlock) {
    EXPECT_EXIT(exit_with_growth_after_a_large_block(), testing::ExitedWithCode(0), "");
}

TEST(Heap, TrimmingReturnsTheGapsInTheArenaOfAnotherThread) {
    std::vector<std::string> blocks(2048);
    std::thread([&blocks] {
        for (std::string& block : blocks) block.assign(32UZ * 1024, 'x');
    }).join();
    trim_heap();
    const uint64_t full = anonymous_memory();
    for (size_t i = 0; i < blocks.size(); ++i) {
        if (i % 16 != 15) std::string().swap(blocks[i]);
    }
    trim_heap();
    EXPECT_LT(anonymous_memory() + 40 * kHeapMebibyte, full);
}

#endif

}  // namespace
}  // namespace ottla::io
