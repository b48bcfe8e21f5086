// SPDX-License-Identifier: Apache-2.0
// Hashes are those that Apache Kafka 4.3.1 computes for the same topics (Utils.computeTopicHash and computeGroupHash).
// Covers coordinator/topic_pattern.
#include "features/groups/cluster_facts.h"

#include <gtest/gtest.h>

namespace ottla::coordinator {
namespace {

class ClusterFactsTest : public testing::Test {
protected:
    void put(const std::string& name, int32_t partitions, std::vector<BrokerId> replicas) {
        metadata::Topic topic{name, {{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16}}, {}};
        metadata::Partition partition;
        partition.replicas = std::move(replicas);
        for (int32_t i = 0; i < partitions; ++i) {
            topic.partitions = topic.partitions.with(
                PartitionIndex{i}, std::make_shared<const metadata::Partition>(partition));
        }
        image.topics = image.topics.with(name, std::make_shared<const metadata::Topic>(topic));
        facts.see(image);
    }
    void add_broker(int32_t id, std::string rack) {
        metadata::Broker broker;
        broker.id = BrokerId{id};
        broker.rack = std::move(rack);
        image.brokers =
            image.brokers.with(broker.id, std::make_shared<const metadata::Broker>(broker));
    }
    void configure(std::string value) {
        image.configs = image.configs.with({metadata::ResourceType::group, "g"},
                                           std::make_shared<const metadata::ConfigValues>(
                                               metadata::ConfigValues{{"time", std::move(value)}}));
        facts.see(image);
    }

    metadata::MetadataImage image;
    ClusterFacts facts;
};

TEST_F(ClusterFactsTest, HashesTopicsAsKafkaDoes) {
    const std::map<int32_t, int64_t> known{
        {1, 4573825593198515515},   {3, 8179300238714719308},   {5, -6905377121419450335},
        {8, -6782072215545583545},  {12, -2528629453182844017}, {20, -2142626866410529590},
        {40, -6865626544786792137}, {60, 973353643318128550},   {100, 1766565084500074147}};
    for (const auto& [partitions, hash] : known) {
        put("t", partitions, {});
        EXPECT_EQ(facts.hash_of({"t"}), hash) << partitions << " partitions";
    }
    EXPECT_EQ(facts.hash_of({}), 0);
    EXPECT_EQ(facts.hash_of({"unknown"}), 0);
}

TEST_F(ClusterFactsTest, RacksOfReplicasAreInTheHash) {
    add_broker(1, "zone-b");
    add_broker(2, "zone-a");
    put("orders", 100, {BrokerId{1}, BrokerId{2}});
    EXPECT_EQ(facts.hash_of({"orders"}), -3002219964695123952);
    put("orders", 3, {BrokerId{1}, BrokerId{2}});
    EXPECT_EQ(facts.hash_of({"orders"}), 6877323968246730224);
    put("t", 1, {});
    EXPECT_EQ(facts.hash_of({"t", "orders", "unknown"}), -8199082748889715139);
}

TEST_F(ClusterFactsTest, AnExpressionMatchesWholeNamesUntilTopicsChange) {
    put("orders", 1, {});
    put("orders-eu", 1, {});
    put("old-orders", 1, {});
    EXPECT_EQ(*facts.matching("orders.*"), (std::set<std::string>{"orders", "orders-eu"}));
    const uint64_t version = facts.topics_version();
    configure("1");
    EXPECT_EQ(facts.topics_version(), version);
    put("orders-us", 1, {});
    EXPECT_GT(facts.topics_version(), version);
    EXPECT_EQ(facts.matching("orders.*")->size(), 3U);
}

TEST_F(ClusterFactsTest, AnExpressionThatIsNoneSaysWhere) {
    const auto refused = facts.matching("orders(");
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, ErrorCode::invalid_regular_expression);
    EXPECT_NE(refused.error().detail.find("orders("), std::string::npos);
    // What others need exponential time for.
    put(std::string(200, 'a'), 1, {});
    EXPECT_TRUE(facts.matching("(a*)*b")->empty());
    // What would take more memory than it is worth.
    EXPECT_FALSE(facts.matching("((a{100}){100}){100}"));
}

TEST_F(ClusterFactsTest, TimesOfAGroupStayWithinTheBroker) {
    constexpr GroupNumberKey kTime{"time"};
    const GroupTime time{45, 40, 60};
    EXPECT_EQ(facts.group_time("g", kTime, time), 45);
    configure("50");
    EXPECT_EQ(facts.group_time("g", kTime, time), 50);
    EXPECT_EQ(facts.group_time("other", kTime, time), 45);
    configure("5");
    EXPECT_EQ(facts.group_time("g", kTime, time), 40);
    configure("soon");
    EXPECT_EQ(facts.group_time("g", kTime, time), 45);
}

}  // namespace
}  // namespace ottla::coordinator
