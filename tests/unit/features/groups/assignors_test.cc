// SPDX-License-Identifier: Apache-2.0
// Properties of the assignors over random groups: what they promise whoever subscribes to what.
#include "features/groups/consumer/assignors.h"

#include <gtest/gtest.h>

#include <fmt/format.h>

#include <algorithm>

namespace ottla::coordinator {
namespace {

/// The same numbers in every build.
class Dice {
public:
    explicit Dice(uint64_t seed) : state_(seed * 2 + 1) {}
    size_t below(size_t end) {
        state_ = state_ * 6364136223846793005ULL + 1442695040888963407ULL;
        return static_cast<size_t>((state_ >> 33) % end);
    }

private:
    uint64_t state_;
};

Uuid topic(size_t number) {
    Uuid id;
    id.bytes[15] = static_cast<uint8_t>(number + 1);
    return id;
}

struct Member {
    std::optional<std::string> instance;
    std::set<Uuid> topics;
    Assignment target;
};

struct Group {
    std::map<std::string, Member> members;
    PartitionCounts topics;

    Targets run(Assignor assignor) {
        std::vector<Subscriber> subscribers;
        PartitionCounts subscribed;
        for (const auto& [id, member] : members) {
            subscribers.push_back({id, member.instance, &member.topics, &member.target});
            for (const Uuid& one : member.topics) subscribed[one] = topics.at(one);
        }
        Targets targets = assignor(subscribers, subscribed);
        for (auto& [id, member] : members) member.target = targets.at(id);
        return targets;
    }
    [[nodiscard]] size_t load(const std::string& id) const {
        size_t load = 0;
        for (const auto& [one, partitions] : members.at(id).target) load += partitions.size();
        return load;
    }
    /// Every partition of a subscribed topic has one owner, which subscribes to it.
    void check_whole() const {
        std::map<std::pair<Uuid, int32_t>, int> owners;
        std::set<Uuid> subscribed;
        for (const auto& [id, member] : members) {
            subscribed.insert(member.topics.begin(), member.topics.end());
            for (const auto& [one, partitions] : member.target) {
                EXPECT_TRUE(member.topics.contains(one));
                EXPECT_FALSE(partitions.empty());
                for (const int32_t partition : partitions) ++owners[{one, partition}];
            }
        }
        size_t expected = 0;
        for (const Uuid& one : subscribed) expected += static_cast<size_t>(topics.at(one));
        EXPECT_EQ(owners.size(), expected);
        EXPECT_TRUE(std::ranges::all_of(owners, [](const auto& one) { return one.second == 1; }));
    }
    /// No partition could go to a member that subscribes to it and has two less than its owner.
    void check_even() const {
        for (const auto& [id, member] : members) {
            for (const auto& [one, partitions] : member.target) {
                for (const auto& [other, its] : members) {
                    if (its.topics.contains(one)) EXPECT_LE(load(id), load(other) + 1);
                }
            }
        }
    }
};

Group random_group(Dice& dice, bool is_homogeneous) {
    Group group;
    const size_t topics = 1 + dice.below(4);
    for (size_t i = 0; i < topics; ++i) {
        group.topics[topic(i)] = static_cast<int32_t>(dice.below(12));
    }
    const size_t members = 1 + dice.below(7);
    for (size_t i = 0; i < members; ++i) {
        Member& member = group.members[fmt::format("m{}", i)];
        for (const auto& [one, partitions] : group.topics) {
            if (is_homogeneous || dice.below(2) == 0) member.topics.insert(one);
        }
    }
    return group;
}

TEST(Assignors, UniformIsWholeEvenAndTakesAwayNoMoreThanThatNeeds) {
    for (uint64_t seed = 1; seed <= 300; ++seed) {
        SCOPED_TRACE(seed);
        Dice dice(seed);
        Group group = random_group(dice, seed % 2 == 0);
        group.run(assign_uniform);
        group.check_whole();
        group.check_even();
        const Targets before = group.run(assign_uniform);
        EXPECT_EQ(group.run(assign_uniform), before) << "nothing has changed";
        // Somebody joins or leaves, a topic grows.
        if (dice.below(2) == 0 && group.members.size() > 1) {
            group.members.erase(group.members.begin());
        } else {
            group.members["new"].topics = group.members.begin()->second.topics;
        }
        group.topics.begin()->second += static_cast<int32_t>(dice.below(3));
        group.run(assign_uniform);
        group.check_whole();
        group.check_even();
    }
}

TEST(Assignors, UniformMovesToANewMemberOnlyItsShare) {
    Group group;
    group.topics[topic(0)] = 12;
    for (const char* id : {"a", "b", "c"}) group.members[id].topics = {topic(0)};
    const Targets before = group.run(assign_uniform);
    group.members["d"].topics = {topic(0)};
    const Targets after = group.run(assign_uniform);
    EXPECT_EQ(group.load("d"), 3U);
    for (const char* id : {"a", "b", "c"}) {
        EXPECT_EQ(group.load(id), 3U);
        for (const int32_t partition : after.at(id).at(topic(0))) {
            EXPECT_TRUE(before.at(id).at(topic(0)).contains(partition));
        }
    }
}

TEST(Assignors, RangeGivesNeighboursAndTheSameNumbersOfEqualTopics) {
    for (uint64_t seed = 1; seed <= 100; ++seed) {
        SCOPED_TRACE(seed);
        Dice dice(seed);
        Group group = random_group(dice, true);
        for (auto& [one, partitions] : group.topics) partitions = group.topics.begin()->second;
        group.run(assign_range);
        group.check_whole();
        for (const auto& [id, member] : group.members) {
            for (const auto& [one, partitions] : member.target) {
                EXPECT_EQ(partitions, member.target.begin()->second) << "of every topic";
                const int32_t run = *partitions.rbegin() - *partitions.begin() + 1;
                EXPECT_EQ(static_cast<size_t>(run), partitions.size());
            }
        }
    }
}

TEST(Assignors, RangeGivesAStaticMemberItsPlaceBack) {
    Group group;
    group.topics[topic(0)] = 5;
    group.members["x"] = {"one", {topic(0)}, {}};
    group.members["b"] = {std::nullopt, {topic(0)}, {}};
    group.run(assign_range);
    EXPECT_EQ(group.members["x"].target.at(topic(0)), (std::set<int32_t>{0, 1, 2}));
    group.members["a"] = group.members["x"];
    group.members.erase("x");
    group.run(assign_range);
    EXPECT_EQ(group.members["a"].target.at(topic(0)), (std::set<int32_t>{0, 1, 2}));
    EXPECT_EQ(group.members["b"].target.at(topic(0)), (std::set<int32_t>{3, 4}));
}

TEST(Assignors, AreFoundByTheirNames) {
    EXPECT_EQ(find_assignor("uniform"), assign_uniform);
    EXPECT_EQ(find_assignor("range"), assign_range);
    EXPECT_EQ(find_assignor("sticky"), nullptr);
}

TEST(Assignors, ACommonSubscriptionToManyTopicsIsSpreadEvenly) {
    std::set<Uuid> topics;
    PartitionCounts counts;
    for (size_t i = 0; i < 20'000; ++i) {
        Uuid id = topic(i);
        id.bytes[14] = static_cast<uint8_t>(i / 256);
        topics.insert(id);
        counts[id] = 1;
    }
    const Assignment none;
    std::vector<Subscriber> members;
    for (int i = 0; i < 1000; ++i) members.push_back({fmt::format("{:04}", i), {}, &topics, &none});
    const Targets targets = assign_uniform(members, counts);
    for (const Subscriber& one : members) EXPECT_EQ(targets.at(one.member).size(), 20U);
    EXPECT_EQ(assign_range(members, counts).at("0000").size(), 20'000U);
}

}  // namespace
}  // namespace ottla::coordinator
