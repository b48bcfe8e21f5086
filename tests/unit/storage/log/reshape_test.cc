// SPDX-License-Identifier: Apache-2.0
// At no event of a truncation or a restart does a log show a state between the old one and the new one.
// covers storage/log/log_truncate
#include <gtest/gtest.h>

#include <set>
#include <tuple>

#include "storage/flush/catalogue_entry.h"
#include "tests/unit/storage/store_bench.h"

namespace ottla::storage::test {
namespace {

class Reshape : public testing::Test {
public:
    /// The start, the end, the number of producers, and the largest timestamp of the active segment.
    using Seen = std::tuple<int64_t, int64_t, size_t, int64_t>;

    /// Ten batches, each of its own producer, that are only in their segment.
    void SetUp() override {
        bench.start();
        Log& written = bench.create("t");
        for (int i = 0; i < 10; ++i) {
            const BatchOptions options{.producer_id = ProducerId{i},
                                       .producer_epoch = ProducerEpoch{0},
                                       .base_sequence = 0};
            const Buffer batch = make_batch(bench.codecs, "value", options, WallTime{100 + i});
            ASSERT_TRUE(written.append({.batch = batch.span(), .leader_epoch = LeaderEpoch{0}}));
        }
        bench.clean_stop();
        bench.start();
        bench.bench.disk().faults.cache_miss = 1'000'000;
        log = bench.find("t");
    }

    static Task<> keep_result(Task<Status> change, std::optional<Status>& result) {
        result = co_await std::move(change);
    }
    /// All that the log and its catalogue entry show while `change` runs.
    std::set<Seen> watch(Task<Status> change) {
        std::set<Seen> seen;
        bench.ports().runtime.spawn(keep_result(std::move(change), result));
        do {
            const CatalogueEntry entry = catalogue_entry(log->instance().state());
            EXPECT_TRUE(entry.whole);
            seen.emplace(log->log_start().value(), log->log_end().value(), log->producers().size(),
                         entry.whole ? entry.segments.back().max_timestamp.value() : 0);
        } while (!result && bench.bench.world.step());
        seen.emplace(log->log_start().value(), log->log_end().value(), log->producers().size(),
                     log->instance().state().segments().active().extent().max_timestamp.value());
        return seen;
    }

    static constexpr Seen kBefore{0, 10, 10, 109};
    StoreBench bench;
    Log* log = nullptr;
    std::optional<Status> result;
};

TEST_F(Reshape, ATruncationIsOneStep) {
    EXPECT_EQ(watch(log->truncate_to(Offset{4})), (std::set<Seen>{kBefore, {0, 4, 4, 103}}));
    EXPECT_TRUE(result && *result);
}

TEST_F(Reshape, ARestartIsOneStep) {
    EXPECT_EQ(watch(log->restart_at(Offset{50})), (std::set<Seen>{kBefore, {50, 50, 0, -1}}));
    EXPECT_TRUE(result && *result);
    EXPECT_EQ(log->noted_high_watermark(), Offset{50});
}

}  // namespace
}  // namespace ottla::storage::test
