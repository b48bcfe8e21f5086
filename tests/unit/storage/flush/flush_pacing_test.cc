// SPDX-License-Identifier: Apache-2.0
// Many logs that are written together are not flushed together: commits would wait behind them.
#include <gtest/gtest.h>

#include <algorithm>

#include "tests/unit/storage/store_bench.h"

namespace ottla::storage::test {
namespace {

using namespace std::chrono_literals;

struct PacedLogs : StoreBench {
    static constexpr size_t kLogs = 40;

    explicit PacedLogs(Duration flush_delay) {
        settings.flush_delay = flush_delay;
        settings.checkpoint_interval = 1h;
        settings.journal_limit_bytes = 4 * settings.chunk_budget_bytes;
        start();
        for (size_t i = 0; i < kLogs; ++i)
            logs.push_back(&create("topic", static_cast<int32_t>(i)));
    }

    void append_to_all() {
        for (Log* log : logs) ASSERT_TRUE(append(*log, "value"));
    }

    /// Runs for that long, and returns how many logs were flushed meanwhile.
    size_t count_flushes(Duration span) {
        run_for(span);
        size_t count = 0;
        for (size_t i = 0; i < kLogs; ++i) {
            const Offset end = logs[i]->flushed_end();
            if (std::exchange(flushed[i], end) != end) ++count;
        }
        return count;
    }

    std::vector<Log*> logs;
    std::vector<Offset> flushed{kLogs, Offset{0}};
};

TEST(FlushPacing, LogsThatAreDueTogetherTakeTurns) {
    PacedLogs paced(100s);
    paced.append_to_all();
    size_t total = 0;
    for (int second = 0; second < 150; ++second) {
        const size_t flushes = paced.count_flushes(1s);
        EXPECT_LE(flushes, PacedLogs::kLogs / 4) << "in second " << second;
        total += flushes;
    }
    EXPECT_EQ(total, PacedLogs::kLogs);
}

TEST(FlushPacing, ABusyJournalFlushesAFewLogsPerCommitEvenAtCheckpoints) {
    constexpr int kWarmUpCommits = 200;
    PacedLogs paced(1h);
    size_t max_flushes = 0;
    for (int commit = 0; commit < 4 * kWarmUpCommits; ++commit) {
        paced.append_to_all();
        const size_t flushes = paced.count_flushes(1s);
        if (commit >= kWarmUpCommits) max_flushes = std::max(max_flushes, flushes);
    }
    EXPECT_LE(max_flushes, PacedLogs::kLogs / 4);
    EXPECT_GT(paced.logs.front()->synced_end(), Offset{kWarmUpCommits});
}

}  // namespace
}  // namespace ottla::storage::test
