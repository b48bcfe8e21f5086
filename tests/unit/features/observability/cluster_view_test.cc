// SPDX-License-Identifier: Apache-2.0
#include "features/observability/cluster_view.h"

#include <gtest/gtest.h>

namespace ottla::admin {
namespace {

using Ids = std::vector<BrokerId>;

constexpr BrokerId kOne{1};
constexpr BrokerId kTwo{2};
constexpr BrokerId kThree{3};

metadata::TopicPtr topic_of(std::vector<metadata::Partition> partitions) {
    metadata::Topic topic;
    topic.name = "t";
    int32_t index = 0;
    for (metadata::Partition& one : partitions) {
        topic.partitions = topic.partitions.with(
            PartitionIndex{index++}, std::make_shared<const metadata::Partition>(std::move(one)));
    }
    return std::make_shared<const metadata::Topic>(std::move(topic));
}
metadata::Partition partition_of(Ids replicas, Ids isr, BrokerId leader) {
    metadata::Partition partition;
    partition.replicas = std::move(replicas);
    partition.isr = std::move(isr);
    partition.leader = leader;
    return partition;
}

TEST(ClusterView, CountsWhatIsMissingForEverybodyAndForOneNode) {
    ClusterView view;
    view.count(*topic_of({partition_of({kOne, kTwo}, {kOne, kTwo}, kOne),
                          partition_of({kTwo, kOne}, {kTwo}, kTwo),
                          partition_of({kThree}, {kThree}, kNoBroker)}),
               kOne);
    EXPECT_EQ(view.partitions.total, 3);
    EXPECT_EQ(view.partitions.offline.count, 1);
    EXPECT_EQ(view.partitions.under_replicated.count, 1);
    EXPECT_EQ(view.replicas, 2);
    EXPECT_EQ(view.behind.count, 1);
    EXPECT_EQ(view.behind.names, std::vector<std::string>{"t-1"});
}

TEST(ClusterView, AReplicaThatIsOnlyBeingAddedIsMissedByNobody) {
    metadata::Partition moving = partition_of({kTwo, kOne}, {kTwo}, kTwo);
    moving.adding_replicas = {kOne};
    ClusterView view;
    view.count(*topic_of({moving}), kOne);
    EXPECT_EQ(view.partitions.reassigning, 1);
    EXPECT_EQ(view.behind.count, 0);
}

TEST(ClusterView, ChangesOfInSyncReplicasCountWhereThePartitionIsLed) {
    const auto before = topic_of({partition_of({kOne, kTwo}, {kOne, kTwo}, kOne),
                                  partition_of({kOne, kTwo}, {kOne}, kOne),
                                  partition_of({kTwo, kOne}, {kOne, kTwo}, kTwo)});
    const auto after = topic_of({partition_of({kOne, kTwo}, {kOne}, kOne),
                                 partition_of({kOne, kTwo}, {kOne, kTwo}, kOne),
                                 partition_of({kTwo, kOne}, {kTwo}, kTwo)});
    metadata::MetadataChanges changes;
    changes.topics.push_back(
        {before, after, {PartitionIndex{0}, PartitionIndex{1}, PartitionIndex{2}}});
    EXPECT_EQ(isr_changes(changes, kOne).shrinks, 1U);
    EXPECT_EQ(isr_changes(changes, kOne).expands, 1U);
    EXPECT_EQ(isr_changes(changes, kTwo).shrinks, 1U);
    changes.topics.push_back(
        {nullptr, after, {PartitionIndex{0}}});  // A new topic shrinks nothing.
    EXPECT_EQ(isr_changes(changes, kOne).shrinks, 1U);
}

}  // namespace
}  // namespace ottla::admin
