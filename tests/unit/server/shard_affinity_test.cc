// SPDX-License-Identifier: Apache-2.0
#include "server/shard_affinity.h"

#include <gtest/gtest.h>

namespace ottla::server {

namespace {

constexpr ShardIndex kHere{0};
constexpr ShardIndex kThere{1};

/// The calls until it wants to move; 0 if it does not.
int calls_until_move(ShardAffinity& affinity,
                     ShardIndex here,
                     int foreign_every = 0,
                     size_t bytes = 100) {
    const ShardIndex other = here == kHere ? kThere : kHere;
    for (int call = 1; call <= 10'000; ++call) {
        affinity.note_call(foreign_every != 0 && call % foreign_every == 0 ? ShardIndex{2} : other);
        affinity.note_size(bytes);
        if (affinity.take_target(here) == other) return call;
    }
    return 0;
}

TEST(ShardAffinity, EachMoveTakesTwiceAsManyCalls) {
    ShardAffinity affinity;
    EXPECT_EQ(calls_until_move(affinity, kHere), ShardAffinity::kFirstThreshold);
    EXPECT_EQ(calls_until_move(affinity, kThere), 2 * ShardAffinity::kFirstThreshold);
}

TEST(ShardAffinity, OnlyNearlyAllCallsAndSmallRequestsMoveAConnection) {
    ShardAffinity mostly;
    EXPECT_NE(calls_until_move(mostly, kHere, 20), 0);
    ShardAffinity spread;
    EXPECT_EQ(calls_until_move(spread, kHere, 4), 0);
    ShardAffinity large;
    EXPECT_EQ(calls_until_move(large, kHere, 0, ShardAffinity::kLargeBytes), 0);
}

}  // namespace

}  // namespace ottla::server
