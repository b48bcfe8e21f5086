// SPDX-License-Identifier: Apache-2.0
#include "base/backoff.h"

#include <gtest/gtest.h>

#include <chrono>
#include <set>

namespace ottla {
namespace {

using namespace std::chrono_literals;

TEST(Backoff, TheLimitDoublesUpToTheMaxAndStartsAgainAfterAReset) {
    Backoff backoff(10ms, 50ms);
    for (const Duration limit : {10ms, 20ms, 40ms, 50ms, 50ms}) EXPECT_EQ(backoff.next(0), limit);
    backoff.reset();
    EXPECT_EQ(backoff.next(0), 10ms);
}

TEST(Backoff, PausesCoverTheUpperHalfOfTheLimit) {
    const Backoff backoff(3ns, 1s);
    std::set<Duration> pauses;
    for (uint64_t draw = 0; draw < 100; ++draw) pauses.insert(backoff.after(1, UINT64_MAX - draw));
    EXPECT_EQ(pauses, (std::set<Duration>{3ns, 4ns, 5ns, 6ns}));
}

TEST(Backoff, NoCountOverflowsIt) {
    EXPECT_EQ(Backoff(3ns, Duration::max()).after(UINT64_MAX, 0), Duration::max());
}

}  // namespace
}  // namespace ottla
