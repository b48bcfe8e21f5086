// SPDX-License-Identifier: Apache-2.0
#include "shard/partition_table.h"

#include <gtest/gtest.h>

#include "tests/unit/storage/store_bench.h"

namespace ottla::broker {
namespace {

using namespace std::chrono_literals;

constexpr BrokerId kSelf{1};
constexpr BrokerId kOther{2};
const PartitionKey kKey{Uuid{{5}}, PartitionIndex{0}};
const Error kDeleted{ErrorCode::unknown_topic_or_partition, "the topic was deleted"};

replication::Leadership led_by(BrokerId leader, int32_t epoch) {
    return {leader, LeaderEpoch{epoch}, epoch, {kSelf, kOther}, {kSelf, kOther}};
}

class PartitionTableTest : public testing::Test {
protected:
    PartitionTableTest() {
        bench.start();
        log = &bench.create("t");
        hosted = std::make_unique<PartitionTable>(bench.ports().runtime, kSelf);
    }
    ~PartitionTableTest() override { log->observe(nullptr); }

    static Task<> wait_until_open(PartitionTable& on, Instant deadline, bool& ended) {
        co_await on.wait_while_opening(kKey, deadline);
        ended = true;
    }
    static Task<> wait_for_commit(replication::Partition& partition,
                                  Instant deadline,
                                  Error& told) {
        auto waiting = partition.wait_committed(Offset{1}, partition.leadership().epoch, deadline);
        const Status done = co_await std::move(waiting);
        if (!done) told = done.error();
    }
    [[nodiscard]] Instant in(Duration span) { return bench.ports().runtime.now() + span; }

    storage::test::StoreBench bench;
    storage::Log* log = nullptr;
    std::unique_ptr<PartitionTable> hosted;
};

TEST_F(PartitionTableTest, ALogOpensIntoTheRoleThatTheMetadataGaveLast) {
    hosted->set_role(kKey, led_by(kSelf, 1), {});
    replication::PartitionConfig config;
    config.log.segment_bytes = 12345;
    hosted->set_role(kKey, led_by(kOther, 2), config);
    EXPECT_TRUE(hosted->is_opening(kKey));
    EXPECT_EQ(hosted->find(kKey), nullptr);
    EXPECT_EQ(hosted->why_missing(kKey).code, ErrorCode::not_leader_or_follower);
    replication::Partition* const partition = hosted->opened(kKey, *log);
    ASSERT_NE(partition, nullptr);
    EXPECT_EQ(hosted->find(kKey), partition);
    EXPECT_EQ(partition->leadership(), led_by(kOther, 2));
    EXPECT_EQ(log->config().segment_bytes, 12345);
    EXPECT_FALSE(hosted->is_opening(kKey));
}

TEST_F(PartitionTableTest, AnOpenPartitionChangesItsRoleAtOnce) {
    hosted->set_role(kKey, led_by(kSelf, 1), {});
    replication::Partition& partition = *hosted->opened(kKey, *log);
    Error told;
    bench.ports().runtime.spawn(wait_for_commit(partition, in(1h), told));
    hosted->set_role(kKey, led_by(kOther, 2), {});
    bench.run_for(1ms);
    EXPECT_EQ(told.code, ErrorCode::not_leader_or_follower)
        << "nobody waits for what another leader decides";
    hosted->set_role(kKey, led_by(kSelf, 3), {});
    EXPECT_EQ(log->latest_epoch(), LeaderEpoch{3});
    EXPECT_EQ(log->end_offset_for_epoch(LeaderEpoch{3}),
              (storage::EpochEnd{LeaderEpoch{3}, Offset{0}}));
}

TEST_F(PartitionTableTest, WhoWaitsForALogGoesOnWhenItOpensOrCannotOrIsTooLate) {
    hosted->set_role(kKey, led_by(kSelf, 1), {});
    bool late = false;
    bool waited = false;
    bench.ports().runtime.spawn(wait_until_open(*hosted, in(10ms), late));
    bench.ports().runtime.spawn(wait_until_open(*hosted, in(1h), waited));
    bench.run_for(20ms);
    EXPECT_TRUE(late);
    EXPECT_FALSE(waited);
    hosted->cannot_open(kKey);
    bench.run_for(1ms);
    EXPECT_TRUE(waited);
    EXPECT_EQ(hosted->why_missing(kKey).code, ErrorCode::kafka_storage_error);
}

TEST_F(PartitionTableTest, APartitionThatIsGoneIsOutOfSightAtOnceAndItsLogStaysUntilEverybodyLeft) {
    hosted->set_role(kKey, led_by(kSelf, 1), {});
    replication::Partition& partition = *hosted->opened(kKey, *log);
    Error told;
    bench.ports().runtime.spawn(wait_for_commit(partition, in(1h), told));
    hosted->remove(kKey, kDeleted);
    EXPECT_EQ(hosted->find(kKey), nullptr);
    bench.bench.run(hosted->let_go(kKey));
    EXPECT_EQ(told.code, kDeleted.code);
    bench.bench.run(hosted->let_go(kKey));  // Nothing to let go of.
}

TEST_F(PartitionTableTest, APartitionThatComesBackWaitsUntilItsOldLogIsGone) {
    hosted->set_role(kKey, led_by(kSelf, 1), {});
    hosted->remove(kKey, kDeleted);
    hosted->set_role(kKey, led_by(kSelf, 3), {});
    EXPECT_EQ(hosted->opened(kKey, *log), nullptr) << "the log that was opened for its first life";
    hosted->cannot_open(kKey);
    EXPECT_TRUE(hosted->is_opening(kKey)) << "nor does it matter what became of that";
    bench.bench.run(hosted->let_go(kKey));
    ASSERT_NE(hosted->opened(kKey, *log), nullptr);
    EXPECT_EQ(hosted->find(kKey)->leadership(), led_by(kSelf, 3));
}

TEST_F(PartitionTableTest, ALogThatOpensTooLateIsNobodys) {
    hosted->set_role(kKey, led_by(kSelf, 1), {});
    hosted->remove(kKey, kDeleted);
    EXPECT_EQ(hosted->opened(kKey, *log), nullptr);
    EXPECT_EQ(hosted->find(kKey), nullptr);
}

}  // namespace
}  // namespace ottla::broker
