// SPDX-License-Identifier: Apache-2.0
#include "controller/balancer/placement.h"

#include <gtest/gtest.h>

namespace ottla::balancer {
namespace {

using Replicas = std::vector<int32_t>;

std::vector<Place> brokers(const std::vector<int32_t>& ids) {
    std::vector<Place> places;
    for (const int32_t id : ids) places.push_back({id, ""});
    return places;
}
std::vector<PlacedPartition> topic(const std::string& name, const std::vector<Replicas>& placed) {
    std::vector<PlacedPartition> partitions;
    for (const Replicas& replicas : placed) {
        partitions.push_back({name, static_cast<int32_t>(partitions.size()), replicas});
    }
    return partitions;
}
/// Applied to what was there.
std::vector<Replicas> after(std::vector<PlacedPartition> partitions,
                            const std::vector<Move>& moves) {
    std::vector<Replicas> result;
    for (const PlacedPartition& partition : partitions) {
        const auto move = std::ranges::find(moves, partition, &Move::from);
        result.push_back(move == moves.end() ? partition.replicas : move->to);
    }
    return result;
}
std::map<int32_t, int> counts(const std::vector<Replicas>& placed, bool leaders) {
    std::map<int32_t, int> result;
    for (const Replicas& replicas : placed) {
        for (const int32_t broker : replicas) {
            ++result[broker];
            if (leaders) break;
        }
    }
    return result;
}
/// Each on `factor` consecutive ones of the brokers 1 to 3.
std::vector<PlacedPartition> on_three(const std::string& name, int32_t count, int32_t factor) {
    std::vector<Replicas> placed(static_cast<size_t>(count));
    for (int32_t i = 0; i < count; ++i) {
        for (int32_t k = 0; k < factor; ++k)
            placed[static_cast<size_t>(i)].push_back((i + k) % 3 + 1);
    }
    return topic(name, placed);
}
std::vector<PlacedPartition> all_of(const std::vector<std::vector<PlacedPartition>>& topics) {
    std::vector<PlacedPartition> all;
    for (const auto& one : topics) all.insert(all.end(), one.begin(), one.end());
    return all;
}
/// Between the broker that has most and the one that has least.
int gap(const std::vector<Replicas>& placed, bool leaders, const Replicas& among) {
    auto counted = counts(placed, leaders);
    std::set<int> numbers;
    for (const int32_t broker : among) numbers.insert(counted[broker]);
    return *numbers.rbegin() - *numbers.begin();
}

TEST(Placement, ADrainedBrokerLeavesItsReplicasToThoseWithTheFewest) {
    const auto t = topic("t", {{1, 2}, {2, 3}, {3, 1}, {4, 1}});
    const auto moves = Placement(brokers({1, 2, 3, 4}), t).drain(1);
    ASSERT_TRUE(moves);
    const auto placed = after(t, *moves);
    EXPECT_EQ(moves->size(), 3U);  // Partition 1 stays as it is.
    EXPECT_EQ(placed[1], (Replicas{2, 3}));
    EXPECT_EQ(counts(placed, false), (std::map<int32_t, int>{{2, 3}, {3, 3}, {4, 2}}));
    for (const Move& move : *moves) EXPECT_EQ(move.copies(), 1U);
}

TEST(Placement, ABrokerThatTheOthersCannotReplaceIsNotDrained) {
    const auto moves = Placement(brokers({1, 2, 3}), topic("orders", {{1, 2, 3}})).drain(3);
    ASSERT_FALSE(moves);
    EXPECT_EQ(moves.error().code, ErrorCode::invalid_replication_factor);
    EXPECT_EQ(moves.error().detail,
              "orders-0 needs 3 brokers, but only 2 are available: add brokers, or lower the "
              "replication factor (ottla "
              "topic reassign orders --replication-factor 2)");
}

TEST(Placement, ANewBrokerGetsItsShareAndNothingElseMoves) {
    std::vector<Replicas> old;
    for (int32_t i = 0; i < 12; ++i) old.push_back({i % 3 + 1, (i + 1) % 3 + 1});
    const auto t = topic("t", old);
    const auto moves = Placement(brokers({1, 2, 3, 4}), t).level({"t"});
    const auto placed = after(t, moves);
    EXPECT_EQ(counts(placed, false), (std::map<int32_t, int>{{1, 6}, {2, 6}, {3, 6}, {4, 6}}));
    EXPECT_EQ(counts(placed, true), (std::map<int32_t, int>{{1, 3}, {2, 3}, {3, 3}, {4, 3}}));
    size_t copies = 0;
    for (const Move& move : moves) copies += move.copies();
    EXPECT_EQ(copies, 6U);
    EXPECT_TRUE(Placement(brokers({1, 2, 3, 4}), topic("t", placed)).level({"t"}).empty());
}

TEST(Placement, LeadersAreLevelledWithoutACopy) {
    const auto t = topic("t", {{1, 2}, {1, 2}, {1, 2}, {1, 2}});
    const auto moves = Placement(brokers({1, 2}), t).level({"t"});
    EXPECT_EQ(counts(after(t, moves), true), (std::map<int32_t, int>{{1, 2}, {2, 2}}));
    for (const Move& move : moves) EXPECT_EQ(move.copies(), 0U);
}

TEST(Placement, ReplicasOfOnePartitionGoToDifferentRacks) {
    const std::vector<Place> racks = {{1, "a"}, {2, "a"}, {3, "b"}, {4, "b"}};
    const auto t = topic("t", {{1, 3}, {1, 3}, {3, 1}, {1, 4}});
    const auto drained = Placement(racks, t).drain(1);
    ASSERT_TRUE(drained);
    for (const Replicas& replicas : after(t, *drained)) {
        EXPECT_EQ(std::ranges::count(replicas, 2), 1) << "the only other one in rack a";
    }
    const auto together = topic("t", {{1, 2}});
    const auto spread = after(together, Placement(racks, together).level({"t"}));
    EXPECT_EQ(spread[0], (Replicas{3, 2}));
}

TEST(Placement, TopicsArePutWhereSomebodyWantsThem) {
    const auto t = topic("t", {{1, 2}, {2, 3}, {3, 1}});
    const auto fewer = Placement(brokers({1, 2, 3, 4, 5}), t).put({"t"}, {4, 5}, std::nullopt);
    ASSERT_TRUE(fewer);
    for (const Replicas& replicas : after(t, *fewer)) EXPECT_GE(std::ranges::min(replicas), 4);
    const auto more = Placement(brokers({1, 2, 3}), t).put({"t"}, {1, 2, 3}, 3);
    ASSERT_TRUE(more);
    for (const Replicas& replicas : after(t, *more)) EXPECT_EQ(replicas.size(), 3U);
    for (const Move& move : *more) EXPECT_EQ(move.copies(), 1U);
    const auto nobody = Placement(brokers({1, 2}), t).put({"t"}, {1, 9}, std::nullopt);
    ASSERT_FALSE(nobody);
    EXPECT_EQ(nobody.error().detail, "broker 9 is not registered or is fenced or cordoned");
}

TEST(Placement, WhoIsGoneNeitherCountsNorStaysThePreferredLeader) {
    const auto t = topic("t", {{9, 1}, {9, 2}});  // 9 is unregistered.
    const auto moves = Placement(brokers({1, 2, 3}), t).drain(9);
    ASSERT_TRUE(moves);
    EXPECT_EQ(counts(after(t, *moves), false), (std::map<int32_t, int>{{1, 2}, {2, 1}, {3, 1}}));
}

TEST(Placement, ABrokerThatLeadsNothingElseDoesNotGetAllLeadersOfATopic) {
    const auto orders = on_three("orders", 6, 3);
    const auto tx = on_three("tx", 3, 3);
    const auto all = all_of({on_three("__offsets", 50, 3), orders, tx});
    const auto moves =
        Placement(brokers({1, 2, 3, 4}), all).put({"orders", "tx"}, {2, 3, 4}, std::nullopt);
    ASSERT_TRUE(moves);
    EXPECT_EQ(gap(after(orders, *moves), true, {2, 3, 4}), 0);
    EXPECT_EQ(gap(after(tx, *moves), true, {2, 3, 4}), 0);
}

TEST(Placement, EachTopicIsSpreadAndSoIsTheTotal) {
    Replicas ids = {1, 2, 3};
    for (int32_t joined = 4; joined <= 7; ++joined) {
        ids.push_back(joined);
        for (int32_t count = 1; count <= 12; ++count) {
            SCOPED_TRACE(testing::Message() << joined << " brokers, " << count << " partitions");
            const std::vector topics = {on_three("__offsets", 50, 3), on_three("orders", count, 3),
                                        on_three("tx", count, 1 + count % 3)};
            const auto all = all_of(topics);
            const auto moves = Placement(brokers(ids), all).level({"__offsets", "orders", "tx"});
            for (const auto& one : topics) {
                EXPECT_LE(gap(after(one, moves), false, ids), 1);
                EXPECT_LE(gap(after(one, moves), true, ids), 1);
            }
            EXPECT_LE(gap(after(all, moves), false, ids), 1);
            EXPECT_LE(gap(after(all, moves), true, ids), 2);  // No chain goes through two topics.
        }
    }
}

TEST(Placement, ATopicIsSpreadOverAllBrokersThatAreNamed) {
    const auto t = on_three("t", 6, 3);
    const auto named = Placement(brokers({1, 2, 3, 4}), t).put({"t"}, {1, 2, 3, 4}, std::nullopt);
    ASSERT_TRUE(named);
    EXPECT_EQ(counts(after(t, *named), false)[4], 4);
    const auto fewer = Placement(brokers({1, 2, 3, 4}), t).put({"t"}, {}, 2);
    ASSERT_TRUE(fewer);
    for (const Move& move : *fewer) EXPECT_EQ(move.copies(), 0U);
}

TEST(Placement, ALeadIsPassedOnThroughABrokerThatHasItsShare) {
    const auto ring = topic("t", {{1, 2}, {1, 4}, {2, 3}, {4, 3}});
    const auto levelled = Placement(brokers({1, 2, 3, 4}), ring).level({"t"});
    EXPECT_EQ(gap(after(ring, levelled), true, {1, 2, 3, 4}), 0);
}

TEST(Placement, APartitionWithoutALeaderIsLeftAndNamed) {
    auto t = topic("t", {{9}, {9, 1}});
    t[0].has_leader = false;
    Placement placement({{1, ""}, {2, ""}, {9, "", true}}, t);
    const auto moves = placement.drain(9);
    ASSERT_TRUE(moves);
    EXPECT_EQ(after(t, *moves), (std::vector<Replicas>{{9}, {2, 1}}));
    ASSERT_EQ(placement.left().size(), 1U);
    EXPECT_EQ(placement.left()[0].partition, t[0]);
}

TEST(Placement, AFencedBrokerKeepsItsReplicaAndAnUnregisteredOneDoesNot) {
    const auto t = topic("t", {{1, 8}, {2, 9}});
    const auto moves = Placement({{1, ""}, {2, ""}, {3, ""}, {8, "", true}}, t).level({"t"});
    EXPECT_EQ(after(t, moves), (std::vector<Replicas>{{1, 8}, {2, 3}}));
    Placement crowded(brokers({2}), topic("t", {{2, 9}}));
    EXPECT_TRUE(crowded.level({"t"}).empty());
    EXPECT_EQ(crowded.left().size(), 1U);
}

TEST(Placement, AReplicaThatIsLeavingIsWaitedForAndNotReplaced) {
    auto t = topic("t", {{1}});
    t[0].leaving = {4};
    const auto moves = Placement(brokers({1, 2, 4}), t).drain(4);
    ASSERT_TRUE(moves);
    ASSERT_EQ(moves->size(), 1U);
    EXPECT_EQ(moves->front().to, Replicas{1});
}

}  // namespace
}  // namespace ottla::balancer
