// SPDX-License-Identifier: Apache-2.0
// HeartbeatGroups: what share groups and streams groups have in common. The coordinator assigns the
// work, and members join, stay and leave by heartbeats alone.
//
// A heartbeat is a chain of writes (`write_then`): the member and the group epoch, the target
// assignment, the member's own assignment. Each link reads the group as the previous one left it,
// and no other input comes in between. Every prefix of the chain is a valid state of the group.
//
// Invariants: only `replay` changes what is stored; every member has a session deadline.
// pure
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/deadlines.h"
#include "features/groups/group_type.h"
#include "features/groups/heartbeat_rules.h"

namespace ottla::coordinator {

/// `Group` derives from GroupEpochs, and has `members`, `state()`, `replay()`, `kType` and
/// `kGroupRecord`.
template <class Group>
class HeartbeatGroups : public GroupType {
public:
    [[nodiscard]] const std::map<std::string, Group>& all() const { return groups_; }

    // GroupType
    Status replay(const RecordPlace& place,
                  int16_t type,
                  const std::string& id,
                  const StateRecord& record) final {
        if (!record.value && (type == Group::kGroupRecord || !contains(id))) {
            groups_.erase(id);
            return {};
        }
        Group& group = groups_[id];
        group.id = id;
        group.changed = place.offset + 1;
        group.changed_at = place.timestamp;
        return group.replay(type, record);
    }

    [[nodiscard]] Instant next_deadline() const final { return deadlines_.next(); }

    void expire(Turn step) final {
        std::map<std::string, std::pair<std::set<std::string>, RebalanceCause>> expired;
        while (const auto due = deadlines_.take_due(step.moment.now)) {
            const Group* group = find(due->group);
            if (group == nullptr || !group->members.contains(due->member)) continue;
            // The log may reject the removal.
            set_deadline(*due, kRemovalRetryMs, step);
            auto& [members, cause] = expired[due->group];
            members.insert(due->member);
            cause = timeout_cause(*due, members.size() - 1);
        }
        for (const auto& [id, removal] : expired) {
            step.effects.writes.push_back(remove(*find(id), removal.first, removal.second));
        }
    }

    [[nodiscard]] bool contains(const std::string& id) const final { return groups_.contains(id); }

    void list(std::vector<GroupSummary>& into) const final {
        for (const auto& [id, group] : groups_) {
            into.push_back({id, std::string(Group::kType), group.state(), Group::kType});
        }
    }

protected:
    explicit HeartbeatGroups(const GroupIds& ids) : ids_(ids) {}
    ~HeartbeatGroups() = default;

    /// The tombstones of these members, and the next group epoch.
    [[nodiscard]] virtual std::vector<StateRecord> removal_records(
        const Group& group, const std::set<std::string>& members) const = 0;

    [[nodiscard]] const GroupIds& ids() const { return ids_; }
    [[nodiscard]] Group& at(const std::string& id) { return groups_.at(id); }
    [[nodiscard]] const Group* find(const std::string& id) const {
        const auto found = groups_.find(id);
        return found == groups_.end() ? nullptr : &found->second;
    }
    [[nodiscard]] Error not_found(const std::string& id) const {
        return group_not_found(id, Group::kType, ids_.exists(id));
    }

    void set_deadline(const MemberTimeout& timeout, int64_t ms, Turn step) {
        deadlines_.set(timeout, step.moment.now + std::chrono::milliseconds(ms));
    }
    void cancel_deadline(const MemberTimeout& timeout) { deadlines_.cancel(timeout); }

    Write remove(const Group& group,
                 const std::set<std::string>& members,
                 const RebalanceCause& cause) {
        Write write{.records = removal_records(group, members)};
        write.next = follow_up([this, id = group.id, members, cause](const Status& ok, Turn next) {
            if (!ok) return;
            for (const std::string& member : members) {
                cancel_deadline({id, member, RebalanceKind::session_timeout});
                cancel_deadline({id, member, RebalanceKind::rebalance_timeout});
            }
            at(id).note_rebalance(cause, next);
        });
        return write;
    }

private:
    static constexpr int64_t kRemovalRetryMs = 5'000;

    const GroupIds& ids_;
    std::map<std::string, Group> groups_;
    Deadlines<MemberTimeout> deadlines_;
};

}  // namespace ottla::coordinator
