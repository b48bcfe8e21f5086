// SPDX-License-Identifier: Apache-2.0
// One partition over a real log on a simulated disk.
#include "replication/partition.h"

#include <gtest/gtest.h>

#include "records/control.h"
#include "tests/unit/storage/store_bench.h"

namespace ottla::replication {
namespace {

constexpr BrokerId kSelf{1};
constexpr BrokerId kOther{2};

class PartitionTest : public testing::Test {
protected:
    PartitionTest() {
        bench.start();
        log = &bench.create("t");
        partition = std::make_unique<Partition>(bench.ports().runtime, kSelf, *log,
                                                PartitionConfig{}, alone);
        log->observe(partition.get());
    }
    ~PartitionTest() override { log->observe(nullptr); }

    static Leadership led_by(BrokerId leader, int32_t epoch) {
        return {leader, LeaderEpoch{epoch}, epoch, {kSelf, kOther}, {kSelf}};
    }
    Offset append(std::string_view value) {
        AppendAsk ask;
        ask.records = storage::test::make_batch(bench.codecs, value);
        auto appended = partition->append_as_leader(ask, WallTime{1000}, bench.codecs);
        EXPECT_TRUE(appended) << appended.error().error.detail;
        return appended ? appended->end : kNoOffset;
    }
    /// What a coordinator of transactions writes goes past the checks for clients.
    void append_to_log(const Buffer& batch) {
        storage::AppendRequest request;
        request.batch = batch.span();
        request.leader_epoch = LeaderEpoch{1};
        ASSERT_TRUE(log->append(request));
    }

    /// A parked fetch of this partition alone.
    struct Parked {
        Parked(PartitionTest& test, FetchIsolation isolation, Offset seen, size_t missing = 1)
            : waiter(test.bench.ports().runtime) {
            waiter.set_missing(missing);
            watch.waiter = &waiter;
            const FetchView view{.isolation = isolation,
                                 .readable_end = seen,
                                 .log_start = test.log->log_start(),
                                 .high_watermark = test.partition->high_watermark()};
            is_parked = test.partition->watch(watch, view);
        }
        FetchWaiter waiter;
        FetchWatch watch;
        bool is_parked = false;
    };

    storage::test::StoreBench bench;
    const ReplicaSurroundings alone;
    storage::Log* log = nullptr;
    std::unique_ptr<Partition> partition;
};

TEST_F(PartitionTest, AFollowersFetchWakesWithTheAppendAndAConsumersWithTheCommit) {
    partition->apply(led_by(kSelf, 1), {});
    Parked follower(*this, FetchIsolation::log_end, Offset{0});
    Parked consumer(*this, FetchIsolation::high_watermark, Offset{0});
    ASSERT_TRUE(follower.is_parked && consumer.is_parked);
    append("a");
    EXPECT_TRUE(follower.waiter.is_due()) << "its sync and ours overlap";
    EXPECT_FALSE(consumer.waiter.is_due()) << "nothing is durable yet";
    bench.wait_until_durable(*log);
    EXPECT_TRUE(consumer.waiter.is_due());
}

TEST_F(PartitionTest, AnOpenTransactionDoesNotWakeWhoReadsCommittedOnes) {
    partition->apply(led_by(kSelf, 1), {});
    Parked committed(*this, FetchIsolation::last_stable_offset, Offset{0});
    Parked consumer(*this, FetchIsolation::high_watermark, Offset{0});
    BatchOptions options;
    options.producer_id = ProducerId{7};
    options.producer_epoch = ProducerEpoch{0};
    options.base_sequence = 0;
    options.transactional = true;
    append_to_log(storage::test::make_batch(bench.codecs, "in a transaction", options));
    bench.wait_until_durable(*log);
    EXPECT_TRUE(consumer.waiter.is_due());
    EXPECT_FALSE(committed.waiter.is_due());
    append("behind it");
    bench.wait_until_durable(*log);
    EXPECT_FALSE(committed.waiter.is_due()) << "it may not read past the open transaction";
    MarkerOptions marker;
    marker.producer_id = ProducerId{7};
    marker.producer_epoch = ProducerEpoch{0};
    marker.timestamp = WallTime{1000};
    append_to_log(build_end_transaction_batch(marker, {true, 0}));
    bench.wait_until_durable(*log);
    EXPECT_TRUE(committed.waiter.is_due());
}

TEST_F(PartitionTest, ASequenceOfAnAbortedTransactionIsNoDuplicateInTheNextOne) {
    partition->apply(led_by(kSelf, 1), {});
    const auto send = [this](int32_t sequence, std::string_view value) {
        BatchOptions options;
        options.producer_id = ProducerId{7};
        options.producer_epoch = ProducerEpoch{0};
        options.base_sequence = sequence;
        options.transactional = true;
        AppendAsk ask;
        ask.must_be_admitted = false;
        ask.records = storage::test::make_batch(bench.codecs, value, options);
        const auto appended = partition->append_as_leader(ask, WallTime{1000}, bench.codecs);
        return appended ? ErrorCode::none : appended.error().error.code;
    };
    ASSERT_EQ(send(0, "stored, but the answer is lost"), ErrorCode::none);
    EXPECT_EQ(send(0, "stored, but the answer is lost"), ErrorCode::none);
    const TransactionMarker abort{
        .producer = ProducerId{7}, .epoch = ProducerEpoch{0}, .end = {false, 0}};
    ASSERT_TRUE(partition->append_marker(abort, WallTime{1000}));
    EXPECT_EQ(send(0, "a payment"), ErrorCode::out_of_order_sequence_number);
    ASSERT_EQ(send(1, "the next one"), ErrorCode::none);
    EXPECT_EQ(send(0, "a payment"), ErrorCode::out_of_order_sequence_number);
}

TEST_F(PartitionTest, AParkedFetchCountsTheBytesThatItsEndPassed) {
    partition->apply(led_by(kSelf, 1), {});
    const size_t one = storage::test::make_batch(bench.codecs, "a").size();
    Parked first(*this, FetchIsolation::high_watermark, Offset{0}, 3 * one);
    append("a");
    bench.wait_until_durable(*log);
    Parked second(*this, FetchIsolation::high_watermark, Offset{1}, 2 * one);
    append("b");
    bench.wait_until_durable(*log);
    EXPECT_FALSE(first.waiter.is_due());
    EXPECT_FALSE(second.waiter.is_due()) << "what came before it was parked is not its own";
    append("c");
    bench.wait_until_durable(*log);
    EXPECT_TRUE(first.waiter.is_due());
    EXPECT_TRUE(second.waiter.is_due());
}

TEST_F(PartitionTest, AFetchThatSawAnotherEndIsNotParked) {
    partition->apply(led_by(kSelf, 1), {});
    append("a");
    EXPECT_FALSE(Parked(*this, FetchIsolation::log_end, Offset{0}).is_parked);
    EXPECT_TRUE(Parked(*this, FetchIsolation::log_end, Offset{1}).is_parked);
    EXPECT_TRUE(Parked(*this, FetchIsolation::high_watermark, Offset{0}).is_parked);
    bench.wait_until_durable(*log);
    EXPECT_FALSE(Parked(*this, FetchIsolation::high_watermark, Offset{0}).is_parked);
}

TEST_F(PartitionTest, ABatchThatCameBeforeTheLeadershipIsNotOvertaken) {
    const auto send = [this](int32_t sequence) {
        BatchOptions options;
        options.producer_id = ProducerId{7};
        options.producer_epoch = ProducerEpoch{0};
        options.base_sequence = sequence;
        const AppendAsk ask{.records = storage::test::make_batch(bench.codecs, "a", options)};
        const auto appended = partition->append_as_leader(ask, WallTime{1000}, bench.codecs);
        return appended ? ErrorCode::none : appended.error().error.code;
    };
    partition->apply(led_by(kOther, 1), {});
    EXPECT_EQ(send(0), ErrorCode::not_leader_or_follower);
    EXPECT_EQ(send(1), ErrorCode::not_leader_or_follower);
    partition->apply(led_by(kSelf, 2), {});
    EXPECT_EQ(send(2), ErrorCode::kafka_storage_error);
    for (const int32_t sequence : {0, 1, 2}) EXPECT_EQ(send(sequence), ErrorCode::none);
}

TEST_F(PartitionTest, ALostLeadershipWakesEveryFetch) {
    partition->apply(led_by(kSelf, 1), {});
    Parked follower(*this, FetchIsolation::log_end, Offset{0});
    Parked consumer(*this, FetchIsolation::high_watermark, Offset{0});
    partition->apply(led_by(kOther, 2), {});
    EXPECT_TRUE(follower.waiter.is_due());
    EXPECT_TRUE(consumer.waiter.is_due());
    EXPECT_FALSE(Parked(*this, FetchIsolation::high_watermark, Offset{0}).is_parked);
}

}  // namespace
}  // namespace ottla::replication
