// SPDX-License-Identifier: Apache-2.0
// A log whose replica changes roles: epochs that begin, a follower that begins anew.
#include <gtest/gtest.h>

#include "tests/unit/storage/store_bench.h"

namespace ottla::storage::test {
namespace {

using Values = std::vector<std::string>;

class LogRoleTest : public testing::Test {
protected:
    void begin() {
        bench.start();
        log = &bench.create("t");
    }
    void restart(bool cleanly) {
        cleanly ? bench.clean_stop() : bench.kill();
        bench.start();
        log = bench.find("t");
        ASSERT_NE(log, nullptr);
    }
    /// As a leader of `epoch` sent it.
    Status follow(std::string_view value, int64_t base, int32_t epoch) {
        BatchOptions options;
        options.base_offset = Offset{base};
        options.leader_epoch = LeaderEpoch{epoch};
        const Buffer batch = make_batch(bench.codecs, value, options);
        AppendRequest request;
        request.batch = batch.span();
        request.mode = AppendMode::follower;
        const auto appended = log->append(request);
        return appended ? Status() : std::unexpected(appended.error());
    }
    EpochEnd end_of(int32_t epoch) { return log->end_offset_for_epoch(LeaderEpoch{epoch}); }
    static EpochEnd ends(int32_t epoch, int64_t end) { return {LeaderEpoch{epoch}, Offset{end}}; }

    StoreBench bench;
    Log* log = nullptr;
};

TEST_F(LogRoleTest, AnEpochIsKnownBeforeItsFirstRecord) {
    begin();
    bench.epoch = LeaderEpoch{2};
    log->begin_epoch(LeaderEpoch{2});
    EXPECT_EQ(log->latest_epoch(), LeaderEpoch{2});
    EXPECT_EQ(end_of(2), ends(2, 0));
    ASSERT_TRUE(bench.append(*log, "a"));
    log->begin_epoch(LeaderEpoch{5});
    EXPECT_EQ(log->latest_epoch(), LeaderEpoch{5});
    EXPECT_EQ(end_of(2), ends(2, 1));
    EXPECT_EQ(end_of(4), ends(2, 1)) << "what an epoch without records ends with";
    EXPECT_EQ(end_of(5), ends(5, 1));
    EXPECT_EQ(end_of(6), EpochEnd{});
    EXPECT_EQ(log->epoch_at(Offset{0}), LeaderEpoch{2});
    log->begin_epoch(LeaderEpoch{3});
    EXPECT_EQ(log->latest_epoch(), LeaderEpoch{5}) << "epochs do not go back";
    bench.wait_until_durable(*log);
    restart(true);
    EXPECT_EQ(log->latest_epoch(), LeaderEpoch{2}) << "no file knows an epoch without records";
}

TEST_F(LogRoleTest, AnEpochThatNeverHadARecordIsForgottenByAFollower) {
    begin();
    ASSERT_TRUE(bench.append(*log, "a"));
    log->begin_epoch(LeaderEpoch{5});
    // It lost the leadership to one that has more of an earlier epoch.
    ASSERT_TRUE(follow("b", 1, 3));
    EXPECT_EQ(log->latest_epoch(), LeaderEpoch{3});
    EXPECT_EQ(log->epoch_at(Offset{1}), LeaderEpoch{3});
    log->begin_epoch(LeaderEpoch{6});
    ASSERT_TRUE(bench.bench.run(log->truncate_to(Offset{2}))) << "nothing to cut but the epoch";
    EXPECT_EQ(log->latest_epoch(), LeaderEpoch{3});
}

TEST_F(LogRoleTest, AFollowerBelowItsLeadersStartBeginsAnewThere) {
    bench.config.segment_bytes = 500;
    begin();
    BatchOptions producer;
    producer.producer_id = ProducerId{7};
    producer.producer_epoch = ProducerEpoch{0};
    producer.transactional = true;
    for (int i = 0; i < 12; ++i) {
        producer.base_sequence = i;
        ASSERT_TRUE(bench.append(*log, "old", producer));
    }
    EXPECT_EQ(bench.bench.run(log->restart_at(Offset{11})).error().code,
              ErrorCode::offset_out_of_range);
    ASSERT_TRUE(bench.bench.run(log->restart_at(Offset{5'000'000'000})));
    const Offset start{5'000'000'000};
    EXPECT_EQ(log->log_start(), start);
    EXPECT_EQ(log->log_end(), start);
    EXPECT_EQ(log->durable_end(), start);
    EXPECT_EQ(log->noted_high_watermark(), start);
    EXPECT_EQ(log->last_stable_offset(), start) << "the open transaction was another log's";
    EXPECT_EQ(log->latest_epoch(), kNoLeaderEpoch);
    ASSERT_TRUE(follow("new", start.value(), 4));
    bench.wait_until_durable(*log);
    log->note_high_watermark(log->log_end());
    EXPECT_EQ(log->last_stable_offset(), start + 1);
    bench.run_for(std::chrono::seconds(1));
    for (const std::string& path : bench.bench.disk().files()) {
        EXPECT_FALSE(path.ends_with("/t-0/00000000000000000000.log"))
            << "its old segments are gone";
    }
    for (const bool cleanly : {false, true}) {
        restart(cleanly);
        EXPECT_EQ(log->log_start(), start);
        EXPECT_EQ(bench.values(*log), Values{"new"});
        EXPECT_EQ(log->latest_epoch(), LeaderEpoch{4});
        EXPECT_FALSE(log->first_open_transaction());
    }
    // It may lead from here on, and knows no producer of the old records.
    producer.base_sequence = 0;
    producer.transactional = false;
    const auto first = bench.append(*log, "first", producer);
    ASSERT_TRUE(first) << first.error().detail;
    EXPECT_EQ(first->verdict, AppendResult::Verdict::appended);
}

TEST_F(LogRoleTest, AnEmptyLogMayBeginAnywhere) {
    begin();
    ASSERT_TRUE(bench.bench.run(log->restart_at(Offset{0})));
    ASSERT_TRUE(bench.bench.run(log->restart_at(Offset{42})));
    EXPECT_EQ(log->log_start(), Offset{42});
    EXPECT_EQ(log->log_end(), Offset{42});
    ASSERT_TRUE(bench.bench.run(log->restart_at(Offset{50})));
    ASSERT_TRUE(bench.append(*log, "a"));
    EXPECT_EQ(log->log_end(), Offset{51});
}

}  // namespace
}  // namespace ottla::storage::test
