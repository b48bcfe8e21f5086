// SPDX-License-Identifier: Apache-2.0
// What the metrics say about the groups of one shard.
#include "features/groups/group_coordinators.h"
#include "features/groups/share/share_groups.h"
#include "features/groups/share/share_state_driver.h"
#include "features/groups/streams/streams_groups.h"

namespace ottla::broker {

namespace {

GroupMembership membership_of(const coordinator::StreamsGroup& group) {
    GroupMembership result{group.id, coordinator::StreamsGroup::kType, group.state(),
                           group.members.size()};
    for (const auto& [id, member] : group.members) {
        for (const auto& [task, role] : member.current.assigned) {
            ++(role == coordinator::TaskRole::active ? result.active_tasks : result.standby_tasks);
        }
    }
    return result;
}

}  // namespace

Task<GroupCounts> GroupCoordinators::count_groups() const {
    GroupCounts counts;
    for (const PartitionKey& key : led()) {
        const coordinator::Groups* const groups = co_await readable(key);
        if (groups == nullptr) continue;
        const std::vector<coordinator::GroupSummary> summaries = groups->summaries();
        for (const coordinator::GroupSummary& group : summaries)
            ++counts[{group.type, group.state}];
        if (!summaries.empty()) co_await runtime().yield();
    }
    co_return counts;
}

Task<GroupActivity> GroupCoordinators::activity() const {
    GroupActivity result;
    ShareStateDriver::PartitionsByGroup initialized;
    for (const PartitionKey& key : led()) {
        const coordinator::Groups* const found = co_await readable(key);
        if (found == nullptr) continue;
        const coordinator::Groups& groups = *found;
        for (const auto& [id, group] : groups.streams().all())
            result.memberships.push_back(membership_of(group));
        for (const auto& [id, group] : groups.share().all()) {
            result.memberships.push_back(
                {id, coordinator::ShareGroup::kType, group.state(), group.members.size()});
            for (const auto& [topic, indexes] : group.partitions.initialized) {
                for (const int32_t index : indexes)
                    initialized[id].push_back({topic, PartitionIndex{index}});
            }
        }
    }
    share_reporter_.report(result.deliveries);
    result.share_positions = co_await share_state_->positions(std::move(initialized));
    co_return result;
}

}  // namespace ottla::broker
