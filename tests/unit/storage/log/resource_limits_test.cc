// SPDX-License-Identifier: Apache-2.0
// A store at its limits of descriptors and producer state.
// covers storage/segment/producer_budget, storage/log/interim_snapshots
#include <gtest/gtest.h>

#include "storage/segment/producer_state.h"
#include "tests/unit/storage/store_bench.h"

namespace ottla::storage::test {
namespace {

using namespace std::chrono_literals;

class ResourceLimits : public testing::Test, public StoreBench {
public:
    ResourceLimits() { config.retention_ms = -1; }

    void producer_state_resized(size_t bytes) override { producer_bytes = bytes; }
    void producer_dropped() override { ++dropped; }
    void damage_found(const Damage& damage) override { corruption.push_back(damage.what); }

    AppendResult produce(
        Log& log, int64_t id, int32_t sequence, size_t bytes = 1, bool transactional = false) {
        const BatchOptions options{.transactional = transactional,
                                   .producer_id = ProducerId{id},
                                   .producer_epoch = ProducerEpoch{0},
                                   .base_sequence = sequence};
        while (true) {
            const auto result = append(log, std::string(bytes, 'x'), options);
            if (!result && result.error().code == ErrorCode::would_block) {
                run_for(1ms);
                continue;
            }
            wait_until_durable(log);
            log.note_high_watermark(log.log_end());
            return result.value();
        }
    }
    bool knows(const std::string& topic, int64_t id) {
        return find(topic)->producers().find(ProducerId{id}).has_value();
    }

    size_t producer_bytes = 0;
    size_t dropped = 0;
    std::vector<std::string> corruption;
};

TEST_F(ResourceLimits, ShortLivedProducersDisplaceOnlyEachOther) {
    settings.producer_state_bytes = 100 * ProducerState::bytes_per_producer();
    start();
    Log& quiet = create("quiet");
    Log& busy = create("busy");
    for (int64_t id = 0; id < 20; ++id) produce(quiet, id, 0);
    produce(busy, 1, 0, 1, /*transactional=*/true);
    for (int32_t i = 0; i < 1000; ++i) {
        produce(busy, 100 + i, 0);
        if (i % 10 == 0) produce(busy, 2, i / 10);
    }
    EXPECT_EQ(dropped, 20U + 2 + 1000 - 100);
    for (int run = 0; run < 2; ++run) {
        EXPECT_EQ(producer_bytes, settings.producer_state_bytes);
        EXPECT_EQ(find("quiet")->producers().size(), 20U);
        EXPECT_EQ(find("busy")->first_open_transaction(), Offset{0});
        EXPECT_EQ(produce(*find("busy"), 2, 95).verdict, AppendResult::Verdict::duplicate);
        EXPECT_TRUE(knows("busy", 1099));
        EXPECT_FALSE(knows("busy", 100));
        kill();
        start();
    }
    EXPECT_EQ(produce(*find("busy"), 100, 1).verdict, AppendResult::Verdict::appended);
    ASSERT_TRUE(bench.run(store->delete_log(*find("busy"))));
    EXPECT_EQ(producer_bytes, 20 * ProducerState::bytes_per_producer());
}

TEST_F(ResourceLimits, ANearlyFullBudgetDropsProducersThatAreLongIdle) {
    settings.producer_state_bytes = 80 * ProducerState::bytes_per_producer();
    start();
    Log& log = create("t");
    for (int64_t id = 0; id < 80; ++id) produce(log, id, 0);
    run_for(11min);
    EXPECT_EQ(dropped, 0U);
    run_for(11min);
    EXPECT_EQ(dropped, 10U);
}

TEST_F(ResourceLimits, AProducerExpiresByTheBrokersClockWhateverItsTimestampsSay) {
    start();
    Log& log = create("t");
    produce(log, 1, 0);
    const int64_t due = ports().runtime.wall_time().value() + config.producer_id_expiration_ms;
    log.expire_producers(WallTime{due - 1000});
    EXPECT_TRUE(knows("t", 1));
    log.expire_producers(WallTime{due + 1000});
    EXPECT_FALSE(knows("t", 1));
}

TEST_F(ResourceLimits, ARestartWithManyProducersReadsOnlyTheEndOfTheLog) {
    start();
    Log& log = create("t");
    for (int32_t i = 0; i < 2000; ++i) produce(log, i % 500, i / 500, 15'000);
    const std::vector<ProducerFacts> before = log.producers().facts();
    const uint64_t size = log.size_bytes();
    kill();
    bench.disk().read_bytes.clear();
    start();
    EXPECT_LT(bench.disk().read_bytes[kDirectory + "/t-0/00000000000000000000.log"], size / 3);
    EXPECT_EQ(find("t")->producers().facts(), before);
    const auto is_snapshot = [](const std::string& path) { return path.ends_with(".snapshot"); };
    EXPECT_EQ(std::ranges::count_if(bench.disk().files(), is_snapshot), 2);
}

TEST_F(ResourceLimits, FewerDescriptorsThanPlannedOnlyDelay) {
    bench.disk().descriptors.limit = 3;
    config.segment_bytes = 1000;
    start();
    const std::vector<std::string> written(10, std::string(600, 'x'));
    for (int32_t partition = 0; partition < 20; ++partition) {
        Log& log = create("t", partition);
        for (const std::string& value : written) ASSERT_TRUE(append(log, value));
        wait_until_durable(log);
        if (partition == 10) ASSERT_TRUE(bench.run(store->checkpoint()));
    }
    power_cut();
    start();
    for (Log* const log : store->logs()) EXPECT_EQ(values(*log), written);
    clean_stop();
    EXPECT_GT(bench.disk().descriptors.shortages, 0U);
    EXPECT_TRUE(failures.empty());
    EXPECT_TRUE(corruption.empty());
}

TEST_F(ResourceLimits, ATransactionIndexThatReachesBeyondTheLogIsRebuilt) {
    start();
    produce(create("t"), 1, 0);
    clean_stop();
    disown();
    TransactionIndex index;
    index.append({ProducerId{1}, Offset{0}, Offset{1000}, Offset{1001}});
    bench.disk().put(kDirectory + "/t-0/00000000000000000000.txnindex", index.bytes().text());
    start();
    EXPECT_TRUE(bench.run(find("t")->aborted_transactions(Offset{0}, Offset{1})).value().empty());
    EXPECT_EQ(corruption.size(), 1U);
}

TEST_F(ResourceLimits, NoSpaceForTheNameOfTheEpochFileIsNoFailedDisk) {
    start();
    produce(create("t"), 1, 0);
    bench.disk().plan({.of_file = false,
                       .name_kind = FileSystemOp::Kind::rename,
                       .path = "leader-epoch-checkpoint",
                       .error = ErrorCode::no_space});
    run_for(20s);
    EXPECT_TRUE(failures.empty());
    EXPECT_TRUE(bench.disk().exists(kDirectory + "/t-0/leader-epoch-checkpoint"));
}

// A roll right after a clean start writes the snapshot of the stop again. In place, a power cut
// could leave the old size with a part of the new bytes, which looks like corruption.
TEST_F(ResourceLimits, ASyncedSnapshotIsReplacedAndNotOverwritten) {
    start();
    produce(create("t"), 1, 0);
    clean_stop();
    start();
    const std::string path = kDirectory + "/t-0/00000000000000000001.snapshot";
    const auto old_file = bench.run(ports().files.open(path, {})).value();
    ASSERT_TRUE(find("t")->roll());
    ASSERT_TRUE(bench.run(store->checkpoint()));
    EXPECT_TRUE(bench.disk().exists(path));
    EXPECT_EQ(bench.disk().opens(path), 0U);
}

TEST_F(ResourceLimits, CompactionMergesMoreSegmentsThanThereAreDescriptorsWhileTheyAreRead) {
    bench.disk().descriptors.limit = 3;
    config.compacts = true;
    settings.cleaner_backoff = 200ms;
    start();
    Log& log = create("t");
    std::vector<std::string> written;
    for (int i = 0; i < 20; ++i) {
        written.push_back(std::to_string(i));
        BatchBuilder builder(codecs, {});
        builder.append(WallTime{1000}, as_bytes(written.back()), as_bytes(written.back()));
        const Buffer batch = builder.finish().value();
        ASSERT_TRUE(log.append({.batch = batch.span(), .leader_epoch = epoch}));
        ASSERT_TRUE(log.roll());
    }
    clean_stop();
    start();
    find("t")->note_high_watermark(Offset{20});
    const Duration end = bench.world.now() + 2s;
    while (bench.world.now() < end) {
        ASSERT_EQ(values(*find("t")), written);
        run_for(100us);
    }
    const auto is_segment = [](const std::string& path) { return path.ends_with(".log"); };
    EXPECT_EQ(std::ranges::count_if(bench.disk().files(), is_segment), 2);
    EXPECT_TRUE(corruption.empty());
}

}  // namespace
}  // namespace ottla::storage::test
