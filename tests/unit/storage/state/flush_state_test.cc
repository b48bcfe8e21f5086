// SPDX-License-Identifier: Apache-2.0
// What one trip to the disk takes of a log's newest batches, and what of it counts when a
// truncation came between.
#include "storage/state/flush_state.h"

#include <gtest/gtest.h>

namespace ottla::storage::test {
namespace {

/// Batches of one offset each, behind each other, in as many segments as a test rolls.
struct FlushBench {
    explicit FlushBench(TestFaults faults = {}) : flush(faults) { group.durable = true; }

    void append(uint32_t bytes, JournalGroup* of = nullptr) {
        TailBatch batch;
        batch.base = batch.last = end;
        batch.group = of == nullptr ? &group : of;
        batch.bytes = bytes;
        batch.segment_base = segment_base;
        batch.position = position;
        flush.append(batch);
        position += bytes;
        end = end + 1;
    }
    void roll() {
        segment_base = end;
        position = 0;
    }
    FlushRun run_of() { return flush.next_run(64UZ * 1024); }
    /// A trip without anything in between; how many batches are whole in the file then.
    uint64_t write(const FlushRun& run) {
        flush.begin(run);
        return flush.finish(run) - run.first;
    }

    JournalGroup group;
    FlushState flush;
    Offset end{0};
    Offset segment_base{0};
    uint32_t position = 0;
};

TEST(FlushState, ARunTakesDurableBatchesOfOneSegment) {
    FlushBench bench;
    JournalGroup open;
    bench.append(100);
    bench.append(200);
    bench.roll();
    bench.append(300);
    bench.append(400, &open);
    ASSERT_TRUE(bench.flush.has_work(0, Offset{3}));
    const FlushRun first = bench.run_of();
    EXPECT_EQ(first.size(), 300U);
    EXPECT_EQ(bench.write(first), 2U);
    const FlushRun second = bench.run_of();
    EXPECT_EQ(second.begin, 0U) << "of the next file";
    EXPECT_EQ(second.size(), 300U);
    EXPECT_EQ(bench.write(second), 1U);
    EXPECT_FALSE(bench.flush.has_work(0, Offset{3})) << "the journal has not synced the last one";
    EXPECT_EQ(bench.flush.readable_end(Offset{0}, 300), 300U);
    EXPECT_EQ(bench.flush.readable_end(Offset{2}, 700), 300U) << "what follows is not in the file";
}

TEST(FlushState, WorkIsDueWithEnoughBytesOrTheEndOfASegment) {
    FlushBench bench;
    bench.append(600);
    const FlushRun run = bench.run_of();
    EXPECT_FALSE(bench.flush.has_work(1000, bench.end));
    bench.append(400);
    EXPECT_TRUE(bench.flush.has_work(1000, bench.end));
    bench.write(run);
    EXPECT_TRUE(bench.flush.has_work(400, bench.end));
    EXPECT_FALSE(bench.flush.has_work(401, bench.end));
    bench.roll();
    bench.append(100);
    EXPECT_TRUE(bench.flush.has_work(1000, bench.end));
    bench.write(bench.run_of());
    EXPECT_TRUE(bench.flush.has_work(100, bench.end));
    EXPECT_FALSE(bench.flush.has_work(101, bench.end));
}

TEST(FlushState, WhatATruncationTookOfARunUnderWayDoesNotCount) {
    FlushBench bench;
    for (int i = 0; i < 4; ++i) bench.append(100);
    const FlushRun run = bench.run_of();
    bench.flush.begin(run);
    const std::vector<TailBatch> cut = bench.flush.truncate(Offset{1});
    ASSERT_EQ(cut.size(), 3U);
    EXPECT_EQ(cut.front().base, Offset{3}) << "the newest first";
    // Others take their numbers before the write comes back.
    bench.end = Offset{1};
    bench.position = 100;
    bench.append(50);
    EXPECT_EQ(bench.flush.finish(run), run.first + 1);
    ASSERT_NE(bench.flush.next(), nullptr);
    EXPECT_EQ(bench.flush.next()->bytes, 50U) << "is still to be written";
}

TEST(FlushState, AFailedRunIsPlannedAgainAsItWas) {
    FlushBench bench;
    bench.append(100);
    const FlushRun run = bench.run_of();
    bench.flush.begin(run);
    EXPECT_TRUE(bench.flush.is_under_way());
    bench.flush.abandon();
    EXPECT_EQ(bench.run_of().begin, run.begin);
    EXPECT_EQ(bench.write(bench.run_of()), 1U);
}

TEST(FlushState, OnlyWhatIsInItsFileLeavesMemory) {
    FlushBench bench;
    Chunk chunk;
    bench.group.chunk = &chunk;
    bench.append(100);
    EXPECT_DEATH(bench.flush.forget_chunk(chunk), "in their files leave memory");
    bench.write(bench.run_of());
    bench.flush.forget_chunk(chunk);
    EXPECT_TRUE(bench.flush.tail().empty());
}

TEST(FlushState, EnoughBytesOrTheEndOfASegmentAreWorthATrip) {
    FlushBench bench;
    bench.append(100);
    bench.append(100);
    EXPECT_TRUE(bench.flush.has_work(200, bench.end));
    EXPECT_FALSE(bench.flush.has_work(201, bench.end));
    EXPECT_FALSE(bench.flush.has_work(200, Offset{1})) << "only one of them is durable";
    bench.roll();
    bench.append(1);
    EXPECT_TRUE(bench.flush.has_work(1000, bench.end));
}

}  // namespace
}  // namespace ottla::storage::test
