// SPDX-License-Identifier: Apache-2.0
#include "controller/elections.h"

#include <gtest/gtest.h>

#include <map>
#include <set>

#include "base/uuid.h"
#include "controller/placement.h"
#include "metadata/extensions.h"

namespace ottla::controller {
namespace {

metadata::MetadataImage brokers(const std::vector<int32_t>& live,
                                const std::vector<int32_t>& fenced) {
    metadata::MetadataImage image;
    const auto add = [&image](int32_t id, bool is_fenced) {
        auto broker = std::make_shared<metadata::Broker>();
        broker->id = BrokerId{id};
        broker->fenced = is_fenced;
        image.brokers = image.brokers.with(broker->id, broker);
    };
    for (int32_t id : live) add(id, false);
    for (int32_t id : fenced) add(id, true);
    return image;
}

struct Case {
    std::vector<int32_t> isr;
    int32_t leader;
    int32_t leaving;
    int32_t coming;
    int32_t expected_leader;            // -2: no change of leader
    std::vector<int32_t> expected_isr;  // empty: no change
};

TEST(Elections, AStoppingBrokerThatWaitsForASlowReplicaLeavesOnlyByItsOwnShutdown) {
    const BrokerId leader{1};
    const BrokerId stopping{2};
    const BrokerId slow{3};
    metadata::MetadataImage image;
    for (const BrokerId id : {leader, stopping, slow}) {
        metadata::Broker broker{.id = id, .epoch = BrokerEpoch{5}, .log_dirs = {make_uuid(7, 8)}};
        broker.fenced = false;
        broker.in_controlled_shutdown = id == stopping;
        broker.features[std::string(metadata::kOttlaVersion)] = {0, metadata::kSlowDisksLevel};
        image.brokers = image.brokers.with(id, std::make_shared<const metadata::Broker>(broker));
    }
    image.configs = image.configs.with(
        {metadata::ResourceType::topic, std::string(metadata::kSlowDisksResource)},
        std::make_shared<const metadata::ConfigValues>(
            metadata::ConfigValues{{to_string(make_uuid(7, 8)), "3,5"}}));
    const metadata::SlowDisks marks(image);
    metadata::Partition partition;
    partition.replicas = {leader, stopping, slow};
    partition.isr = {leader, stopping};
    partition.leader = leader;
    const auto change = [&](ElectionView view) {
        return elect(view, {}, PartitionIndex{0}, partition, Cause::failure).record;
    };

    EXPECT_FALSE(change({.image = image, .coming = leader, .slow_disks = &marks}));
    EXPECT_EQ(change({.image = image, .leaving = stopping, .slow_disks = &marks}).value().isr,
              std::vector{1});
    EXPECT_EQ(change({.image = image, .coming = leader}).value().isr, std::vector{1});
}

TEST(Elections, FollowTheTable) {
    // Brokers 1-3 are live, 4 is fenced; replicas in order 1 2 3 4.
    const metadata::MetadataImage image = brokers({1, 2, 3}, {4});
    const Case cases[] = {
        {{1, 2, 3}, 1, 1, -1, 2, {2, 3}},   // the leader leaves: the next in order
        {{1, 2, 3}, 1, 2, -1, -2, {1, 3}},  // a follower leaves
        {{1}, 1, 1, -1, -1, {}},            // the last one stays in sync, nobody leads
        {{2, 3}, -1, -1, 2, 2, {}},         // somebody comes back
        {{4}, -1, -1, 4, 4, {}},            // a fenced one that is being unfenced
        {{4}, -1, -1, 3, -2, {}},           // not in sync: no help
        {{1, 4}, 1, 1, -1, -1, {}},         // nobody is left to say who has the records
    };
    for (const Case& one : cases) {
        metadata::Partition partition;
        partition.replicas = {BrokerId{1}, BrokerId{2}, BrokerId{3}, BrokerId{4}};
        for (int32_t id : one.isr) partition.isr.emplace_back(id);
        partition.leader = BrokerId{one.leader};
        const auto change = elect({image, BrokerId{one.leaving}, BrokerId{one.coming}}, {},
                                  PartitionIndex{0}, partition, Cause::failure)
                                .record;
        SCOPED_TRACE(&one - cases);
        const bool changes = one.expected_leader != -2 || !one.expected_isr.empty();
        ASSERT_EQ(change.has_value(), changes);
        if (!change) continue;
        EXPECT_EQ(change->leader, one.expected_leader);
        EXPECT_EQ(change->isr.value_or(std::vector<int32_t>{}), one.expected_isr);
    }
}

struct ElrCase {
    std::vector<int32_t> isr, eligible, last_known;
    int32_t leader;
    int32_t leaving;
    int32_t coming;
    int32_t expected_leader;
    std::vector<int32_t> expected_isr, expected_eligible, expected_last_known;
    int8_t expected_recovery = 0;
};

TEST(Elections, WithEligibleReplicasFollowTheTable) {
    // Brokers 1-3 are live, 4 is fenced; two of four replicas must be in sync.
    metadata::MetadataImage image = brokers({1, 2, 3}, {4});
    image.features["eligible.leader.replicas.version"] = 1;
    const ElrCase cases[] = {
        // Enough stay in sync.
        {{1, 2, 3}, {}, {}, 1, 1, -1, 2, {2, 3}, {}, {}},
        // Who leaves too small an ISR stays eligible.
        {{1, 2}, {}, {}, 1, 1, -1, 2, {2}, {1}, {}},
        // The last one too: Kafka and we both leave such partitions behind at a stop.
        {{1}, {4}, {}, 1, 1, -1, -1, {}, {4, 1}, {1}},
        // Also one that could not lead any more is remembered: else nobody would ever be the last resort.
        {{1}, {}, {}, -1, 1, -1, -1, {}, {1}, {1}},
        // An eligible one that is there takes over.
        {{1}, {2}, {}, 1, 1, -1, 2, {2}, {1}, {}},
        {{}, {1}, {1}, -1, -1, 1, 1, {1}, {}, {}},
        {{}, {4, 2}, {4}, -1, -1, 2, 2, {2}, {4}, {}},
        {{}, {4}, {4}, -1, -1, 2, -1, {}, {4}, {4}},
        // Nobody is eligible: who led last, and it must recover.
        {{}, {}, {1}, -1, -1, 1, 1, {1}, {}, {}, 1},
        {{}, {}, {4}, -1, -1, 2, -1, {}, {}, {4}},
    };
    const auto ids = [](const std::vector<int32_t>& numbers) {
        std::vector<BrokerId> made;
        for (int32_t number : numbers) made.emplace_back(number);
        return made;
    };
    for (const ElrCase& one : cases) {
        SCOPED_TRACE(&one - cases);
        metadata::Partition partition;
        partition.replicas = ids({1, 2, 3, 4});
        partition.isr = ids(one.isr);
        partition.eligible = ids(one.eligible);
        partition.last_known_eligible = ids(one.last_known);
        partition.leader = BrokerId{one.leader};
        const auto change = elect({image, BrokerId{one.leaving}, BrokerId{one.coming}, 2}, {},
                                  PartitionIndex{0}, partition, Cause::failure)
                                .record;
        const auto after = change.value_or(protocol::PartitionChangeRecord{});
        EXPECT_EQ(after.leader == -2 ? one.leader : after.leader, one.expected_leader);
        EXPECT_EQ(after.isr.value_or(one.isr), one.expected_isr);
        EXPECT_EQ(after.eligible_leader_replicas.value_or(one.eligible), one.expected_eligible);
        EXPECT_EQ(after.last_known_elr.value_or(one.last_known), one.expected_last_known);
        EXPECT_EQ(std::max(after.leader_recovery_state, int8_t{0}), one.expected_recovery);
    }
}

TEST(Elections, TheTopicsOwnNumberOfInSyncReplicasCounts) {
    metadata::MetadataImage image = brokers({1, 2}, {});
    image.features["eligible.leader.replicas.version"] = 1;
    metadata::Partition partition;
    partition.replicas = partition.isr = {BrokerId{1}, BrokerId{2}};
    partition.leader = BrokerId{1};
    metadata::Topic topic;
    topic.name = "t";
    const auto eligible = [&](int32_t of_the_brokers) {
        const auto change = elect({image, BrokerId{2}, kNoBroker, of_the_brokers}, topic,
                                  PartitionIndex{0}, partition, Cause::failure)
                                .record;
        return change->eligible_leader_replicas.value_or(std::vector<int32_t>{});
    };
    EXPECT_TRUE(eligible(1).empty());
    EXPECT_EQ(eligible(2), std::vector{2});
    const metadata::ConfigValues own{{"min.insync.replicas", " 1 "}};
    image.configs = image.configs.with({metadata::ResourceType::topic, "t"},
                                       std::make_shared<const metadata::ConfigValues>(own));
    EXPECT_TRUE(eligible(2).empty());
}

/// Brokers 1 to 3, and who of them was heard in this term.
struct Heard {
    explicit Heard(const std::vector<int32_t>& ids) : image(brokers({1, 2, 3}, {})) {
        for (int32_t id : ids) sessions.heard(BrokerId{id}, BrokerEpoch{-1}, {});
    }
    [[nodiscard]] std::vector<int32_t> isr_without(int32_t leaving, bool unclean = false) const {
        metadata::Partition partition;
        partition.replicas = partition.isr = {BrokerId{1}, BrokerId{2}, BrokerId{3}};
        partition.leader = BrokerId{1};
        ElectionView view{.image = image, .leaving = BrokerId{leaving}, .sessions = &sessions};
        view.unclean = unclean;
        const auto change = elect(view, {}, PartitionIndex{0}, partition, Cause::failure).record;
        return change && change->isr ? *change->isr : std::vector{1, 2, 3};
    }
    metadata::MetadataImage image;
    BrokerSessions sessions{std::chrono::seconds(9)};
};

TEST(Elections, NobodyLeavesTheIsrForSilenceUntilAnotherMemberWasHeard) {
    EXPECT_EQ(Heard({}).isr_without(1), (std::vector{1, 2, 3}));
    EXPECT_EQ(Heard({1}).isr_without(1), (std::vector{1, 2, 3})) << "it cannot speak for itself";
    EXPECT_EQ(Heard({3}).isr_without(1), (std::vector{2, 3}));
    EXPECT_EQ(Heard({}).isr_without(1, true), (std::vector{2, 3})) << "it lost what it had";
}

/// Broker 1 has its replica in a directory that can fail; `heard` were heard in this term.
struct FailingDirectory {
    explicit FailingDirectory(const std::vector<int32_t>& heard, bool is_offline) : brokers(heard) {
        auto first = std::make_shared<metadata::Broker>(*brokers.image.broker(BrokerId{1}));
        if (!is_offline) first->log_dirs = {directory};
        brokers.image.brokers = brokers.image.brokers.with(first->id, first);
        partition.replicas = partition.isr = {BrokerId{1}, BrokerId{2}};
        partition.directories = {directory, Uuid{}};
        partition.leader = BrokerId{2};
    }
    [[nodiscard]] ElectionView view() const {
        return {.image = brokers.image, .sessions = &brokers.sessions};
    }
    [[nodiscard]] std::vector<int32_t> isr(const ElectionView& view) const {
        const auto change = elect(view, {}, PartitionIndex{0}, partition, Cause::failure).record;
        return change && change->isr ? *change->isr : std::vector{1, 2};
    }
    const Uuid directory = make_uuid(7, 7);
    Heard brokers;
    metadata::Partition partition;
};

TEST(Elections, AReplicaInAnOfflineDirectoryLeavesOnceAnotherMemberIsHeard) {
    const FailingDirectory cluster({1}, true);
    ElectionView view = cluster.view();
    EXPECT_EQ(cluster.isr(view), (std::vector{1, 2}));
    view.coming = BrokerId{2};
    EXPECT_EQ(cluster.isr(view), (std::vector{2}));
}

TEST(Elections, AReplicaInAnOfflineDirectoryVouchesForNobody) {
    const FailingDirectory cluster({1}, true);
    ElectionView view = cluster.view();
    view.leaving = BrokerId{2};
    EXPECT_EQ(cluster.isr(view), (std::vector{1, 2}));
}

TEST(Elections, ABrokerThatLosesOneDirectoryKeepsItsReplicasInTheOthers) {
    const FailingDirectory cluster({1, 2}, false);
    const Uuid other = make_uuid(8, 8);
    ElectionView view = cluster.view();
    view.leaving = BrokerId{1};
    view.lost_directories = std::span(&other, 1);
    EXPECT_EQ(cluster.isr(view), (std::vector{1, 2}));
    view.lost_directories = std::span(&cluster.directory, 1);
    EXPECT_EQ(cluster.isr(view), (std::vector{2}));
}

TEST(Placement, SpreadsLeadersAndFollowers) {
    const auto placed = place_replicas(brokers({1, 2, 3}, {}), 6, 2, 0);
    ASSERT_TRUE(placed);
    std::map<BrokerId, int> leads;
    std::map<std::pair<BrokerId, BrokerId>, int> pairs;
    for (const NewPartition& one : *placed) {
        ASSERT_EQ(one.replicas.size(), 2U);
        EXPECT_NE(one.replicas[0], one.replicas[1]);
        ++leads[one.replicas[0]];
        ++pairs[{one.replicas[0], one.replicas[1]}];
    }
    for (const auto& [broker, count] : leads) EXPECT_EQ(count, 2) << broker.value();
    EXPECT_EQ(pairs.size(), 6U) << "the second round follows at another distance";
}

TEST(Placement, EveryRackHasAReplicaBeforeOneHasTwo) {
    metadata::MetadataImage image = brokers({1, 2, 3, 4, 5}, {});
    for (const auto& [id, rack] :
         std::map<int32_t, std::string>{{1, "a"}, {2, "a"}, {3, "a"}, {4, "b"}, {5, "c"}}) {
        auto broker = std::make_shared<metadata::Broker>(*image.broker(BrokerId{id}));
        broker->rack = rack;
        image.brokers = image.brokers.with(broker->id, broker);
    }
    for (const int16_t replicas : std::vector<int16_t>{2, 3, 4}) {
        const auto placed = place_replicas(image, 20, replicas, 3);
        ASSERT_TRUE(placed);
        std::map<BrokerId, int> leads;
        for (const NewPartition& one : *placed) {
            std::set<std::string> racks;
            for (BrokerId replica : one.replicas) racks.insert(*image.broker(replica)->rack);
            EXPECT_EQ(racks.size(), std::min<size_t>(3, one.replicas.size()));
            ++leads[one.replicas.front()];
        }
        for (const auto& [broker, count] : leads) EXPECT_EQ(count, 4) << broker.value();
    }
}

TEST(Placement, ARackThatIsDownGetsAReplicaBeforeAnotherGetsTwo) {
    metadata::MetadataImage image = brokers({1, 2, 3, 4}, {5, 6});
    for (int32_t id = 1; id <= 6; ++id) {
        auto broker = std::make_shared<metadata::Broker>(*image.broker(BrokerId{id}));
        broker->rack = std::to_string((id + 1) / 2);
        image.brokers = image.brokers.with(broker->id, broker);
    }
    std::map<BrokerId, int> counts;
    for (const int16_t replicas : std::vector<int16_t>{2, 3}) {
        const auto placed = place_replicas(image, 12, replicas, 3);
        ASSERT_TRUE(placed);
        for (const NewPartition& one : *placed) {
            std::set<std::string> racks;
            for (BrokerId replica : one.replicas) {
                racks.insert(*image.broker(replica)->rack);
                ++counts[replica];
            }
            EXPECT_EQ(std::ssize(racks), replicas);
            EXPECT_EQ(one.isr, std::vector(one.replicas.begin(), one.replicas.begin() + 2));
        }
    }
    EXPECT_EQ(counts[BrokerId{5}], 6);
    EXPECT_EQ(counts[BrokerId{6}], 6);
}

TEST(Placement, FencedBrokersOnlyFillUp) {
    const auto placed = place_replicas(brokers({1, 2}, {3, 4}), 4, 4, 1);
    ASSERT_TRUE(placed);
    for (const NewPartition& one : *placed) {
        EXPECT_EQ(one.isr.size(), 2U);
        std::set<BrokerId> distinct(one.replicas.begin(), one.replicas.end());
        EXPECT_EQ(distinct.size(), 4U);
    }
    EXPECT_FALSE(place_replicas(brokers({1, 2}, {3}), 1, 4, 0));
    EXPECT_FALSE(place_replicas(brokers({}, {3}), 1, 1, 0));
}

}  // namespace
}  // namespace ottla::controller
