// SPDX-License-Identifier: Apache-2.0
#include "base/backoff.h"

#include <gtest/gtest.h>

#include <chrono>
#include <set>

#include "tests/sim/machine.h"

namespace ottla {
namespace {

using namespace std::chrono_literals;

TEST(Backoff, TheLimitDoublesUpToTheMaxAndStartsAgainAfterAReset) {
    sim::Bench bench(1);
    Backoff backoff(bench.runtime(), {10ms, 50ms});
    for (const Duration limit : {10ms, 20ms, 40ms, 50ms, 50ms}) {
        const Duration pause = backoff.next();
        EXPECT_TRUE(pause >= limit / 2 && pause <= limit) << limit.count();
    }
    backoff.reset();
    EXPECT_LE(backoff.next(), 10ms);
}

Task<> notify(Event& event, Runtime& runtime, Duration after) {
    (void)co_await runtime.sleep_for(after);
    event.notify_all();
}

TEST(Backoff, AnEventOrADeadlineEndsAPause) {
    sim::Bench bench(1);
    Runtime& runtime = bench.runtime();
    Backoff backoff(runtime, {1h, 1h});
    Event event(runtime);
    const Instant start = runtime.now();
    EXPECT_TRUE(backoff.has_time(start + 2h));
    EXPECT_FALSE(backoff.has_time(start + 1h));
    runtime.spawn(notify(event, runtime, 1s));
    bench.run(backoff.sleep_unless(event));
    bench.run(backoff.sleep_unless(event, start + 2s));
    EXPECT_EQ((runtime.now() - start) / 1s, 2);
    bench.run(backoff.sleep_unless(event));
    EXPECT_GE(runtime.now() - start, 30min);
}

TEST(Backoff, PausesCoverTheUpperHalfOfTheLimit) {
    const BackoffPolicy backoff{3ns, 1s};
    std::set<Duration> pauses;
    for (uint64_t draw = 0; draw < 100; ++draw) pauses.insert(backoff.after(1, UINT64_MAX - draw));
    EXPECT_EQ(pauses, (std::set<Duration>{3ns, 4ns, 5ns, 6ns}));
}

TEST(Backoff, NoCountOverflowsIt) {
    EXPECT_EQ((BackoffPolicy{3ns, Duration::max()}).after(UINT64_MAX, 0), Duration::max());
}

}  // namespace
}  // namespace ottla
