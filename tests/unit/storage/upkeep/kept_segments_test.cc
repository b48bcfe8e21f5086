// SPDX-License-Identifier: Apache-2.0
// Segments from which a compaction removes nothing.
// covers storage/upkeep/hashed_records
#include <gtest/gtest.h>

#include "records/control.h"
#include "storage/upkeep/cleaning_plan.h"
#include "tests/unit/storage/cleaner_bench.h"

namespace ottla::storage::test {
namespace {

TEST(CleaningStep, MergesSmallSegmentsAndCopiesNoLargeOneForThat) {
    const auto step = [](const std::vector<uint64_t>& sizes) {
        std::vector<CleanerSegment> segments;
        segments.reserve(sizes.size());
        for (const uint64_t bytes : sizes) segments.push_back({.bytes = bytes});
        const CleaningStep next = next_step({.segment_bytes = 8000}, segments, {0, sizes.size()});
        return std::pair{next.merged.last, next.may_keep_first};
    };
    EXPECT_EQ(step({0}), std::pair(1UZ, true));
    EXPECT_EQ(step({100, 100, 100}), std::pair(3UZ, false));
    EXPECT_EQ(step({900, 100, 100}), std::pair(3UZ, true));
    EXPECT_EQ(step({1000, 1000, 1000}), std::pair(3UZ, true));
    EXPECT_EQ(step({100, 100, 900, 100}), std::pair(2UZ, false));
    EXPECT_EQ(step({0, 8, 0}), std::pair(3UZ, false));
}

class KeptSegments : public testing::Test, public CleanerBench {
public:
    KeptSegments() {
        settings.cleaner_enabled = false;
        config.min_cleanable_dirty_millionths = 0;
        config.delete_retention_ms = 10'000;
        start();
        log = &create("t");
    }
    void add_new_keys(int count) {
        for (int i = 0; i < count; ++i) put(*log, fmt::format("unique {}", added++), "value");
        ASSERT_TRUE(log->roll());
        replicate(*log);
    }
    void clean() {
        wait();
        ASSERT_TRUE(bench.run(directory_of(*log).upkeep().cleaner().clean_dirtiest()));
        ASSERT_EQ(log->instance().state().cleaned_end(), log->log_end());
    }
    void begin_transaction() {
        BatchOptions options;
        options.producer_id = ProducerId{5};
        options.producer_epoch = ProducerEpoch{0};
        options.base_sequence = 0;
        options.transactional = true;
        put(*log, "transactional", "value", options);
    }
    void end_transaction(bool commits) {
        MarkerOptions marker;
        marker.producer_id = ProducerId{5};
        marker.producer_epoch = ProducerEpoch{0};
        marker.timestamp = ports().runtime.wall_time();
        const Buffer batch = build_end_transaction_batch(marker, {commits, 0});
        AppendRequest request;
        request.batch = batch.span();
        request.leader_epoch = epoch;
        ASSERT_TRUE(log->append(request));
    }
    std::shared_ptr<Segment> segment(size_t index) {
        return log->instance().state().segments()[index];
    }

    Log* log = nullptr;
};

TEST_F(KeptSegments, ALogOfUniqueKeysIsNotWrittenAgain) {
    bench.disk().plan({.of_file = false, .path = ".log.cleaned"});
    add_new_keys(100);
    clean();
    EXPECT_EQ(swaps(*log), 0U);
    power_cut();
    start();
    EXPECT_EQ(read(*find("t")).records, 100U);
}

TEST_F(KeptSegments, OnlyTheSegmentThatLosesItsLastRecordIsRewritten) {
    for (int i = 0; i < 3; ++i) add_new_keys(6);
    put(*log, "unique 11", "newer");
    add_new_keys(6);
    clean();
    EXPECT_EQ(swaps(*log), 1U);
    EXPECT_EQ(read(*log).records, 24U);
    EXPECT_EQ(read(*log).table.at("unique 11"), "newer");
}

TEST_F(KeptSegments, ATombstoneCostsOneRewriteForItsHorizonAndOneForItsRemoval) {
    put(*log, "gone", std::nullopt);
    for (int i = 0; i < 2; ++i) {
        add_new_keys(6);
        clean();
        EXPECT_EQ(swaps(*log), 1U);
    }
    EXPECT_EQ(read(*log).records, 13U);
    run_for(std::chrono::seconds(10));
    add_new_keys(6);
    clean();
    EXPECT_EQ(swaps(*log), 2U);
    EXPECT_EQ(read(*log).records, 18U);
}

TEST_F(KeptSegments, AMarkerDoesNotExpireWhileAKeptSegmentHasItsRecords) {
    begin_transaction();
    add_new_keys(6);
    end_transaction(true);
    add_new_keys(6);
    clean();
    EXPECT_EQ(swaps(*log), 0U) << "the marker got a delete horizon";
}

TEST_F(KeptSegments, AnAbortedTransactionStaysInTheIndexOfItsKeptSegmentOnly) {
    begin_transaction();
    add_new_keys(6);
    end_transaction(false);
    add_new_keys(6);
    put(*log, "unique 12", "older");
    add_new_keys(6);
    const auto with_marker = segment(1);
    clean();
    EXPECT_EQ(swaps(*log), 2U);
    EXPECT_EQ(segment(1), with_marker);
    EXPECT_EQ(names(".txnindex"), std::vector<std::string>{"00000000000000000007.txnindex"});
}

TEST_F(KeptSegments, SmallSegmentsAreStillMerged) {
    config.segment_bytes = 100'000;
    log->configure(config);
    for (int i = 0; i < 60; ++i) {
        add_new_keys(1);
        clean();
        ASSERT_LE(log->instance().state().segments().size(), 8U);
    }
    EXPECT_EQ(read(*log).records, 60U);
}

}  // namespace
}  // namespace ottla::storage::test
