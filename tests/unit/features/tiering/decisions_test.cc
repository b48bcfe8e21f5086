// SPDX-License-Identifier: Apache-2.0
#include "features/tiering/state/decisions.h"

#include <gtest/gtest.h>

namespace ottla::tiering {
namespace {

/// A leader in epoch 0 whose segments have one byte for each offset, and the timestamp of their end offset.
class TieringDecisions : public testing::Test {
protected:
    TieringDecisions() {
        config.retention_ms = -1;
        config.tiering = {.is_enabled = true, .local_retention_ms = 0};
        epochs.assign(LeaderEpoch{0}, Offset{0});
    }
    void set_local(const std::vector<int64_t>& bounds) {
        local.clear();
        for (size_t i = 1; i < bounds.size(); ++i)
            local.push_back({Offset{bounds[i - 1]},
                             static_cast<uint64_t>(bounds[i] - bounds[i - 1]),
                             WallTime{bounds[i]}});
        end = last_stable = Offset{bounds.back()};
    }
    Uuid start_copy(int64_t start, int64_t stop, int32_t epoch = 0) {
        remote::MetadataEvent event;
        event.segment = {.id = {{++serial}},
                         .start = Offset{start},
                         .end = Offset{stop},
                         .max_timestamp = WallTime{stop},
                         .size = static_cast<uint32_t>(stop - start),
                         .epochs = {{LeaderEpoch{epoch}, Offset{start}}}};
        log.apply(event);
        return event.segment.id;
    }
    Uuid update(Uuid id, SegmentState state) {
        log.apply({remote::MetadataEvent::Kind::update_segment,
                   {},
                   {.id = id, .event_time = WallTime{500}, .state = state}});
        return id;
    }
    Uuid copy(int64_t start, int64_t stop, int32_t epoch = 0) {
        return update(start_copy(start, stop, epoch), SegmentState::copy_finished);
    }
    ReplicaState replica() const {
        return {config,
                log,
                epochs,
                {local, log_start, end, end, WallTime{1000}},
                std::max(local.front().base, log_start),
                last_stable,
                epochs.latest()->epoch};
    }
    std::vector<Uuid> deletions() const {
        std::vector<Uuid> ids;
        for (const RemoteSegment& segment : segments_to_delete(replica(), 10))
            ids.push_back(segment.id);
        return ids;
    }

    storage::LogConfig config;
    storage::LeaderEpochs epochs;
    RemoteLog log;
    std::vector<storage::SegmentFacts> local;
    Offset log_start{0};
    Offset end;
    Offset last_stable;
    uint8_t serial = 0;
};

TEST_F(TieringDecisions, LocalSegmentsGoOnlyWhenFinishedCopiesCoverThem) {
    set_local({0, 100, 200, 300});
    const Uuid first = start_copy(0, 150);
    copy(150, 250);
    EXPECT_EQ(decide_local_retention(replica()).local_start, Offset{0});
    update(first, SegmentState::copy_finished);
    EXPECT_EQ(decide_local_retention(replica()).local_start, Offset{200});
    EXPECT_TRUE(decide_local_retention(replica()).roll);
    local[0].largest_timestamp = WallTime{INT64_MAX};
    EXPECT_EQ(decide_local_retention(replica()).local_start, Offset{200})
        << "it ages from its upload";
}

TEST_F(TieringDecisions, SegmentsOfADeadLineageCountForNothing) {
    set_local({0, 100, 200});
    copy(0, 100);
    epochs.assign(LeaderEpoch{1}, Offset{60});
    EXPECT_EQ(decide_local_retention(replica()).local_start, Offset{0});
    EXPECT_EQ(segments_to_copy(replica()).size(), 1U);
    EXPECT_NE(log.readable(Offset{59}, replica().lineage()), nullptr);
    EXPECT_EQ(log.readable(Offset{60}, replica().lineage()), nullptr);
}

TEST_F(TieringDecisions, EpochsWithoutRecordsDoNotChangeALineage) {
    epochs.assign(LeaderEpoch{2}, Offset{50});
    const RemoteSegment segment{.start = Offset{0},
                                .end = Offset{100},
                                .epochs = {{LeaderEpoch{0}, Offset{0}},
                                           {LeaderEpoch{1}, Offset{50}},
                                           {LeaderEpoch{2}, Offset{50}},
                                           {LeaderEpoch{3}, Offset{100}}}};
    EXPECT_TRUE((Lineage{epochs, Offset{200}}.contains(segment)));
}

TEST_F(TieringDecisions, RetentionCountsEachOffsetOnce) {
    set_local({200, 300, 400});
    const Uuid oldest = copy(0, 100);
    copy(100, 220);
    copy(100, 200);
    copy(150, 250);
    start_copy(200, 300);
    config.retention_bytes = 301;
    EXPECT_EQ(decide_total_retention(replica()).remote_bytes, 250U);
    EXPECT_EQ(decide_total_retention(replica()).log_start, Offset{0});
    config.retention_bytes = 300;
    log_start = decide_total_retention(replica()).log_start;
    EXPECT_EQ(log_start, Offset{100});
    EXPECT_EQ(deletions(), std::vector{oldest});
}

TEST_F(TieringDecisions, OnlyADeletionExplainsMissingSegments) {
    set_local({200, 300});
    copy(100, 200);
    EXPECT_EQ(decide_total_retention(replica()).log_start, Offset{0});
    EXPECT_EQ(decide_total_retention(replica()).missing_end, Offset{100});
    const Uuid deleted = update(copy(0, 100), SegmentState::delete_started);
    update(deleted, SegmentState::copy_finished);  // Late, from a deposed leader.
    EXPECT_EQ(decide_total_retention(replica()).log_start, Offset{100});
    EXPECT_EQ(decide_total_retention(replica()).missing_end, std::nullopt);
}

TEST_F(TieringDecisions, AnUnfinishedCopyGoesOnceItIsCoveredAndALaterLeadersStays) {
    set_local({0, 100, 200});
    const Uuid unfinished = start_copy(0, 80);
    copy(20, 90, 5);
    EXPECT_TRUE(deletions().empty());
    copy(0, 100);
    EXPECT_EQ(deletions(), std::vector{unfinished});
    log_start = Offset{95};
    EXPECT_EQ(deletions(), std::vector{unfinished});
}

TEST_F(TieringDecisions, CopiesWaitForTransactionsAndForTheLag) {
    set_local({0, 100, 200, 300, 400});
    last_stable = Offset{299};
    EXPECT_EQ(segments_to_copy(replica()).size(), 2U);
    config.tiering.copy_lag_ms = 850;
    EXPECT_EQ(segments_to_copy(replica()).size(), 1U);
    config.tiering.copy_lag_bytes = 200;
    EXPECT_EQ(segments_to_copy(replica()).size(), 2U);
}

}  // namespace
}  // namespace ottla::tiering
