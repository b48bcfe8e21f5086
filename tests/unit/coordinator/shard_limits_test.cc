// SPDX-License-Identifier: Apache-2.0
// What the coordinators of a shard share: its time and its memory.
#include <gtest/gtest.h>

#include "coordinator/pacer.h"
#include "coordinator/state_budget.h"

namespace ottla::coordinator {
namespace {

using namespace std::chrono_literals;

TEST(Pacer, OnlyMuchWorkInOneIterationOfTheLoopCausesAPause) {
    Pacer pacer;
    pacer.charge(Instant{1s}, Instant{1000ms}, Instant{1012ms});
    pacer.charge(Instant{2s}, Instant{1500ms}, Instant{2001ms});
    pacer.charge(Instant{2s}, Instant{2001ms}, Instant{2013ms});
    EXPECT_EQ(pacer.resume_at(), Instant{});
    pacer.charge(Instant{2s}, Instant{2013ms}, Instant{2025ms});
    EXPECT_EQ(pacer.resume_at(), Instant{2028ms});
}

TEST(StateBudget, MembersOfGroupsThatWereLoadedBeyondTheLimitCanRestart) {
    using enum StateBudget::Growth;
    size_t used = 4000;
    StateBudget budget(1600, [&used] { return used; }, [] {});
    budget.note_load();
    EXPECT_FALSE(budget.admit(10, new_group, Instant{1s}));
    while (budget.admit(10, other, Instant{1s})) used += 10;
    EXPECT_TRUE(used >= 4400 && used <= 4510) << used;
}

TEST(StateBudget, NewGroupsAreRefusedFirstAndFreedMemoryIsNoticed) {
    using enum StateBudget::Growth;
    size_t used = 0;
    int rejected = 0;
    StateBudget budget(1600, [&used] { return used; }, [&rejected] { ++rejected; });
    for (int i = 0; i < 1000; ++i)
        ASSERT_TRUE(budget.admit(10, new_group, Instant{1s})) << "nothing was kept";
    while (budget.admit(10, new_group, Instant{1s})) used += 10;
    EXPECT_TRUE(used >= 1200 && used <= 1310) << used;
    while (budget.admit(10, other, Instant{1s})) used += 10;
    EXPECT_TRUE(used >= 1600 && used <= 1710) << used;
    EXPECT_EQ(rejected, 2);
    used = 0;
    EXPECT_TRUE(budget.admit(10, new_group, Instant{2s}));
}

}  // namespace
}  // namespace ottla::coordinator
