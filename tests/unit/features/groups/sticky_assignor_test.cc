// SPDX-License-Identifier: Apache-2.0
#include "features/groups/streams/sticky_assignor.h"

#include <gtest/gtest.h>

#include <set>

#include "tests/sim/random.h"

namespace ottla::coordinator {
namespace {

void reassign(std::vector<AssignorMember>& members,
              const std::vector<AssignorSubtopology>& subtopologies,
              size_t standbys) {
    const std::vector<Tasks> targets = assign_sticky(members, subtopologies, standbys);
    for (size_t i = 0; i < members.size(); ++i) members[i].previous = targets[i];
}

std::map<TaskId, size_t> active_owners(const std::vector<AssignorMember>& members) {
    std::map<TaskId, size_t> owners;
    for (size_t i = 0; i < members.size(); ++i) {
        for (const auto& [task, role] : members[i].previous) {
            if (role == TaskRole::active) EXPECT_TRUE(owners.emplace(task, i).second);
        }
    }
    return owners;
}

TEST(StickyAssignor, IsCompleteEvenAndStable) {
    sim::Random random(1);
    std::vector<AssignorMember> members;
    for (int round = 0; round < 300; ++round) {
        members.resize(random.between(1, 9));
        std::set<std::string> processes;
        for (AssignorMember& member : members) {
            if (member.process.empty()) member.process = std::to_string(random.below(4));
            processes.insert(member.process);
        }
        const auto count = static_cast<int32_t>(random.between(1, 12));
        const size_t standbys = random.below(3);
        const std::vector<AssignorSubtopology> subtopologies{{"plain", 3, false},
                                                             {"store", count, true}};
        reassign(members, subtopologies, standbys);
        const auto owners = active_owners(members);
        ASSERT_EQ(owners.size(), static_cast<size_t>(count) + 3);
        std::vector<size_t> loads(members.size());
        for (const auto& [task, owner] : owners) ++loads[owner];
        ASSERT_LE(std::ranges::max(loads) - std::ranges::min(loads), 1U);
        std::vector<size_t> stateful(members.size());
        for (const auto& [task, owner] : owners)
            stateful[owner] += task.subtopology == "store" ? 1U : 0U;
        ASSERT_LE(std::ranges::max(stateful) - std::ranges::min(stateful), 1U);
        std::map<TaskId, std::set<std::string>> copies;
        for (const AssignorMember& member : members) {
            for (const auto& [task, role] : member.previous)
                ASSERT_TRUE(copies[task].insert(member.process).second);
        }
        for (const auto& [task, holders] : copies)
            ASSERT_EQ(holders.size(),
                      task.subtopology == "plain" ? 1 : std::min(standbys + 1, processes.size()));
        reassign(members, subtopologies, standbys);
        ASSERT_TRUE(active_owners(members) == owners) << round;
    }
}

TEST(StickyAssignor, ANewMemberGetsTasksOfEverySubtopology) {
    std::vector<AssignorMember> members{{"a"}};
    reassign(members, {{"0", 2}, {"1", 2}}, 0);
    members.push_back({"b"});
    reassign(members, {{"0", 2}, {"1", 2}}, 0);
    EXPECT_TRUE(
        (members[1].previous == Tasks{{{"0", 1}, TaskRole::active}, {{"1", 1}, TaskRole::active}}));
}

TEST(StickyAssignor, ASecondInstanceGetsHalfOfTheStatefulTasks) {
    for (const size_t threads : {1U, 2U, 4U, 16U}) {
        const std::vector<AssignorSubtopology> subtopologies{{"0", 12, false}, {"1", 4, true}};
        std::vector<AssignorMember> members;
        for (size_t i = 0; i < 2 * threads; ++i) {
            members.push_back({i < threads ? "a" : "b"});
            reassign(members, subtopologies, 0);
        }
        std::map<std::string, int> of_second;
        for (const auto& [task, owner] : active_owners(members))
            of_second[task.subtopology] += owner >= threads ? 1 : 0;
        EXPECT_EQ(of_second["1"], 2) << threads;
        EXPECT_EQ(of_second["0"], 6) << threads;
    }
}

TEST(StickyAssignor, ANarrowSubtopologyIsSplitLikeAWideOne) {
    const std::vector<AssignorSubtopology> subtopologies{{"0", 12, true}, {"1", 4, true}};
    std::vector<AssignorMember> members{{"a"}};
    reassign(members, subtopologies, 0);
    members.push_back({"b"});
    reassign(members, subtopologies, 0);
    EXPECT_EQ(std::ranges::count_if(members[1].previous,
                                    [](const auto& one) { return one.first.subtopology == "1"; }),
              2);
}

TEST(StickyAssignor, AnOrphanedTaskGoesToItsStandbyOrElseToTheNewestState) {
    const TaskId task{"0", 0};
    std::vector<AssignorMember> members{{"a"}, {"b", {}, {{task, 5}}}, {"c", {}, {{task, 9}}}};
    EXPECT_TRUE(has_active(assign_sticky(members, {{"0", 1, true}}, 0)[2], task));
    members.push_back({"d", {{task, TaskRole::standby}}});
    EXPECT_TRUE(has_active(assign_sticky(members, {{"0", 1, true}}, 0)[3], task));
}

TEST(StickyAssignor, AStandbyIsInAnotherZone) {
    std::vector<AssignorMember> members{{"a"}, {"b"}, {"c"}, {"d"}};
    reassign(members, {{"0", 8, true}}, 1);
    for (size_t i = 0; i < members.size(); ++i) members[i].rack_tags = {i < 2 ? "east" : "west"};
    reassign(members, {{"0", 8, true}}, 1);
    std::set<std::pair<TaskId, std::string>> copies;
    for (const AssignorMember& member : members) {
        for (const auto& [task, role] : member.previous) copies.emplace(task, member.rack_tags[0]);
    }
    EXPECT_EQ(copies.size(), 16U);
}

}  // namespace
}  // namespace ottla::coordinator
