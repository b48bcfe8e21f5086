// SPDX-License-Identifier: Apache-2.0
#include "coordinator/complete_list.h"

#include <gtest/gtest.h>

#include <memory>
#include <utility>
#include <vector>

#include "shard/partition_table.h"
#include "tests/unit/storage/store_bench.h"

namespace ottla::broker {
namespace {

class CompleteListTest : public testing::Test {
protected:
    static constexpr BrokerId kHere{1};
    static constexpr BrokerId kElsewhere{2};
    static constexpr ErrorCode kLoading = ErrorCode::coordinator_load_in_progress;

    CompleteListTest() {
        bench_.start();
        log_ = &bench_.create("t");
        table_ = std::make_unique<PartitionTable>(bench_.ports().runtime, kHere);
        topic_.id = key_.topic_id;
    }
    ~CompleteListTest() override { log_->observe(nullptr); }

    void set_role(BrokerId leader, int32_t epoch) {
        const std::vector both{kHere, kElsewhere};
        table_->set_role(key_, {leader, LeaderEpoch{epoch}, epoch, both, both}, {});
    }
    void set_image(BrokerId leader, int32_t epoch) {
        metadata::Partition partition;
        partition.leader = leader;
        partition.leader_epoch = LeaderEpoch{epoch};
        topic_.partitions = topic_.partitions.with(
            key_.index, std::make_shared<const metadata::Partition>(std::move(partition)));
    }
    [[nodiscard]] ErrorCode check(const CoordinatorEpochs& listed = {}) const {
        const Status status = check_all_listed(*table_, kHere, topic_, listed);
        return status ? ErrorCode::none : status.error().code;
    }

    const PartitionKey key_{Uuid{{5}}, PartitionIndex{0}};
    storage::test::StoreBench bench_;
    storage::Log* log_ = nullptr;
    std::unique_ptr<PartitionTable> table_;
    metadata::Topic topic_;
};

TEST_F(CompleteListTest, ANewLeaderIsLoadingUntilTheCoordinatorOfItsEpochWasListed) {
    set_role(kElsewhere, 1);
    set_image(kElsewhere, 1);
    ASSERT_NE(table_->opened(key_, *log_), nullptr);
    EXPECT_EQ(check(), ErrorCode::none);
    set_role(kHere, 2);
    EXPECT_EQ(check(), kLoading) << "the role comes before the image";
    set_image(kHere, 2);
    EXPECT_EQ(check({{key_, LeaderEpoch{2}}}), ErrorCode::none);
    set_role(kHere, 3);
    EXPECT_EQ(check({{key_, LeaderEpoch{2}}}), kLoading) << "that coordinator has resigned";
    set_role(kElsewhere, 4);
    EXPECT_EQ(check({{key_, LeaderEpoch{2}}}), ErrorCode::none);
}

TEST_F(CompleteListTest, ALogThatIsOpeningCountsUnlessItIsNewOrOffline) {
    set_image(kHere, 1);
    EXPECT_EQ(check(), ErrorCode::none) << "another shard owns it";
    set_role(kHere, 1);
    EXPECT_EQ(check(), kLoading);
    set_image(kElsewhere, 1);
    EXPECT_EQ(check(), ErrorCode::none);
    set_image(kHere, 0);
    EXPECT_EQ(check(), ErrorCode::none);
    set_image(kHere, 1);
    table_->cannot_open(key_);
    EXPECT_EQ(check(), ErrorCode::none);
}

}  // namespace
}  // namespace ottla::broker
