// SPDX-License-Identifier: Apache-2.0
#include "config/memory_plan.h"

#include <gtest/gtest.h>

#include "config/memory_fit.h"

namespace ottla::broker {
namespace {

constexpr uint64_t kMebibyte = uint64_t{1} << 20U;

uint64_t sum_of(const MemoryPlan& plan) {
    return plan.hot_tail_bytes + static_cast<uint64_t>(plan.request_bytes) + plan.client_bytes +
           plan.cleaner_map_bytes + plan.index_cache_bytes;
}

TEST(MemoryPlan, LargeMachinesGetNoMoreThanIsOfUse) {
    const MemoryPlan plan = plan_memory(0, 1'000'000 * kMebibyte, 2);
    EXPECT_EQ(plan.hot_tail_bytes, 32 * kMebibyte);
    EXPECT_EQ(plan.client_bytes, 64 * kMebibyte);
    EXPECT_EQ(plan.index_cache_bytes, 64 * kMebibyte);
    EXPECT_EQ(plan.receive_bytes, kMebibyte / 4);
    EXPECT_EQ(plan.decompressed_bytes, 128 * kMebibyte);
    const MemoryPlan unknown = plan_memory(0, 0, 2);
    EXPECT_EQ(sum_of(unknown), sum_of(plan));
    EXPECT_FALSE(plan.is_low);
    EXPECT_FALSE(unknown.is_low);
    EXPECT_FALSE(plan.returns_large_blocks || unknown.returns_large_blocks);
    EXPECT_EQ(plan.replay_bytes, 512 * kMebibyte) << "the journals of four shards";
    EXPECT_EQ(unknown.replay_bytes, plan.replay_bytes);
}

TEST(MemoryPlan, WhatSlowClientsAndLargeBatchesMayTakeFollowsTheMachine) {
    const auto plan_of = [](uint64_t mebibytes) {
        return fit_memory(Settings(), mebibytes * kMebibyte, 2);
    };
    EXPECT_EQ(plan_of(64).slow_client_bytes, 0U);
    EXPECT_EQ(plan_of(1024).slow_client_bytes, 0U);
    EXPECT_EQ(plan_of(24'576).slow_client_bytes, 736 * kMebibyte);
    EXPECT_EQ(plan_of(64).max_decompressed_bytes, 8 * kMebibyte);
    EXPECT_EQ(plan_of(1024).max_decompressed_bytes, 128 * kMebibyte);
    EXPECT_EQ(plan_of(24'576).max_decompressed_bytes, 1000 * kMebibyte);
}

TEST(MemoryPlan, AllPartsFitTogetherWithEveryFeature) {
    Settings settings;
    for (const auto& [name, value] : {std::pair("ottla.memory.bytes", "0"),
                                      {"remote.log.storage.system.enable", "true"},
                                      {"schema.registry.listener", "localhost:8081"},
                                      {"ottla.rest.listener", "localhost:8082"}}) {
        ASSERT_TRUE(settings.set(name, value, Settings::Source::file));
        for (uint64_t allowed = 256 * kMebibyte; allowed < kMebibyte << 20U;
             allowed += allowed / 2) {
            for (const uint32_t shards : {1U, 2U, 3U, 8U}) {
                const MemoryPlan plan = fit_memory(settings, allowed, shards);
                EXPECT_LE(total_bytes(memory_parts(plan, settings, shards)), allowed / 8 * 7)
                    << name << ", " << allowed / kMebibyte << " MiB, " << shards << " shards";
                EXPECT_EQ(plan.decompressed_bytes,
                          plan_memory(0, allowed, shards).decompressed_bytes);
            }
        }
    }
    EXPECT_EQ(sum_of(fit_memory(Settings(), 1024 * kMebibyte, 2)),
              sum_of(plan_memory(0, 1024 * kMebibyte, 2)));
}

TEST(MemoryPlan, JournalsOnATmpfsTakeASixteenthOfTheMemoryOrOfItsSize) {
    using Sizes = std::map<std::string, uint64_t>;
    const auto journals = [](uint64_t allowed, const Sizes& directories) {
        const MemoryPlan plan = fit_memory(Settings(), allowed, 8, directories);
        const std::vector<MemoryPart> parts = memory_parts(plan, Settings(), 8);
        EXPECT_LE(total_bytes(parts), plannable_bytes(allowed));
        const auto part = std::ranges::find(parts, "journals on tmpfs", &MemoryPart::name);
        return part == parts.end() ? 0 : part->bytes / kMebibyte;
    };
    EXPECT_EQ(journals(512 * kMebibyte, {}), 0U);
    EXPECT_EQ(journals(512 * kMebibyte, {{"/a", 0}}), 32U);
    EXPECT_EQ(journals(512 * kMebibyte, {{"/a", 0}, {"/b", 8192 * kMebibyte}}), 32U);
    EXPECT_EQ(journals(65'536 * kMebibyte, {{"/a", 256 * kMebibyte}}), 16U);
    EXPECT_EQ(journals(65'536 * kMebibyte, {{"/a", 0}}), 8 * 208U);
}

TEST(MemoryPlan, TheReadCacheTakesASixteenthUpToItsMaximum) {
    for (const uint64_t machine : {64U, 1024U, 8192U}) {
        const MemoryPlan plan = plan_memory(0, machine * kMebibyte, 2);
        EXPECT_EQ(2 * plan.read_ahead_bytes, std::min(machine * kMebibyte / 32, 64 * kMebibyte));
    }
}

TEST(MemoryPlan, AGroupOf64MebibytesIsNotOverspent) {
    for (const uint32_t shards : {1U, 2U}) {
        const MemoryPlan plan = plan_memory(0, 64 * kMebibyte, shards);
        EXPECT_LE(shards * sum_of(plan), 32 * kMebibyte) << shards;
        EXPECT_GE(plan.hot_tail_bytes, 2 * kMebibyte);
        EXPECT_EQ(plan.index_cache_bytes, kMebibyte);
        EXPECT_EQ(plan.journal_file_bytes, 16 * kMebibyte);
        EXPECT_TRUE(plan.is_low && plan.returns_large_blocks);
        EXPECT_LE(plan.decompressed_bytes * shards, 8 * kMebibyte)
            << "small batches claim any size";
        EXPECT_EQ(plan.receive_bytes, kMebibyte / 16) << "100 connections at once are 6 MiB";
        EXPECT_EQ(plan.replay_bytes, 8 * kMebibyte) << "before anybody needs the rest";
    }
}

TEST(MemoryPlan, WhatIsAskedForIsTakenAtItsWord) {
    const MemoryPlan plan = plan_memory(static_cast<int64_t>(4096 * kMebibyte), 64 * kMebibyte, 2);
    EXPECT_EQ(plan.hot_tail_bytes, 512 * kMebibyte);
    EXPECT_EQ(plan.client_bytes, 512 * kMebibyte);
    EXPECT_EQ(plan.index_cache_bytes, 64 * kMebibyte) << "more of them is of no use";
    EXPECT_FALSE(plan.is_low);
}

TEST(MemoryPlan, TheLeastThatWorksIsGivenInAnyCase) {
    const MemoryPlan plan = plan_memory(1, 0, 8);
    EXPECT_EQ(plan.hot_tail_bytes, 2 * kMebibyte);
    EXPECT_EQ(plan.client_bytes, 4 * kMebibyte);
    EXPECT_GE(plan.request_bytes, 1);
    EXPECT_GT(plan.cleaner_map_bytes, 0U);
}

}  // namespace
}  // namespace ottla::broker
