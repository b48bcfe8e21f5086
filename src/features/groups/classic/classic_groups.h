// SPDX-License-Identifier: Apache-2.0
// ClassicGroups: the groups of the classic protocol (JoinGroup, SyncGroup) in one partition of
// `__consumer_offsets`, and the simple groups that only commit offsets. A part of the machine in groups.h.
// JoinGroup and SyncGroup get their response when the group is ready, which can take minutes.
//
// Invariants:
//  - one assignment per member and generation: it is sent only after the group's record with it is
//    committed, and only while that generation lasts;
//  - a member is removed for silence only when none of its requests is pending, except a new one that has
//    not been told of any generation (kNewMemberTimeoutMs).
// pure
#pragma once

#include <map>
#include <string>
#include <vector>

#include "coordinator/deadlines.h"
#include "features/groups/classic/classic_group.h"
#include "features/groups/group_settings.h"
#include "features/groups/group_type.h"
#include "protocol/heartbeat.h"
#include "protocol/join_group.h"
#include "protocol/leave_group.h"
#include "protocol/sync_group.h"

namespace ottla::coordinator {

class ClassicGroups final : public GroupType {
public:
    /// The settings outlive this.
    explicit ClassicGroups(const GroupSettings& settings) : settings_(settings) {}

    // The requests of these names in groups.h.
    void join(Ticket ticket,
              const Asker& who,
              const protocol::JoinGroupRequest& request,
              Turn step);
    void sync(Ticket ticket, const protocol::SyncGroupRequest& request, Turn step);
    void heartbeat(Ticket ticket, const protocol::HeartbeatRequest& request, Turn step);
    void leave(Ticket ticket, const protocol::LeaveGroupRequest& request, Turn step);
    /// Machine::written
    void written(uint64_t id, const Status& outcome, Turn step);

    /// An offset was committed for an id that no type contains: a simple group begins.
    void add_simple_group(const std::string& group) { find_or_make(group, kNoTimestamp); }
    /// Another type has a record for this id, so a group without members was only implied by an offset.
    void remove_if_memberless(const std::string& group);
    /// The group is being converted to the consumer protocol: members that wait have to join again.
    void begin_upgrade(const std::string& id, Turn step);
    /// It was a consumer group until now. `why` it has to rebalance; empty if it need not.
    void finish_downgrade(const std::string& id, const std::string& why, Turn step);

    [[nodiscard]] const ClassicGroup* find(const std::string& group) const;
    [[nodiscard]] const std::map<std::string, ClassicGroup, std::less<>>& all() const {
        return groups_;
    }

    // GroupType
    [[nodiscard]] bool owns_record(int16_t type) const override;
    Status replay(const RecordPlace& place,
                  int16_t type,
                  const std::string& group,
                  const StateRecord& record) override;
    void loaded(Turn step) override;
    [[nodiscard]] Instant next_deadline() const override { return deadlines_.next(); }
    void expire(Turn step) override;
    [[nodiscard]] bool contains(const std::string& group) const override;
    void list(std::vector<GroupSummary>& into) const override;
    [[nodiscard]] ErrorCode check_delete(const std::string& group) const override;
    void add_tombstones(const std::string& group, std::vector<StateRecord>& into) const override;
    [[nodiscard]] CommitRule check_commit(const Committer& who, int16_t version) const override;
    [[nodiscard]] CommitRule check_transactional_commit(const Committer& who) const override;
    void committed(const Committer& who, Turn step) override;
    [[nodiscard]] ErrorCode check_offset_delete(const std::string& group) const override;
    [[nodiscard]] bool reads_topic(const std::string& group,
                                   const std::string& topic) const override;
    void visit_slice(PeriodicWalk& walk,
                     Instant now,
                     Duration interval,
                     GroupVisitor& visitor) const override;

private:
    using State = ClassicGroup::State;

    enum class Due : uint8_t { member, join, sync };
    struct DueKey {
        std::string group;
        Due what = Due::member;
        std::string member;
        auto operator<=>(const DueKey&) const = default;
    };
    /// What happens once a group's record is committed.
    struct AssignmentWrite {
        std::string group;
        int32_t generation = 0;
        ClassicGroup::Assignments assignments;
    };
    struct StaticWrite {
        std::string group;
        int32_t generation = 0;
        std::string member;  // its new id
        int16_t version = 0;
        ClassicMember before;  // as it was
        std::optional<std::string> leader_before;
    };

    // classic_groups_join.cc
    void join_new(Ticket ticket,
                  const Asker& who,
                  const protocol::JoinGroupRequest& request,
                  ClassicGroup& group,
                  Turn step);
    void join_known(Ticket ticket,
                    const Asker& who,
                    const protocol::JoinGroupRequest& request,
                    ClassicGroup& group,
                    Turn step);
    void join_again(Ticket ticket,
                    const protocol::JoinGroupRequest& request,
                    ClassicGroup& group,
                    ClassicMember& member,
                    Turn step);
    void add_member(Ticket ticket,
                    const Asker& who,
                    const protocol::JoinGroupRequest& request,
                    ClassicGroup& group,
                    const std::string& member,
                    Turn step);
    void replace_static(Ticket ticket,
                        const Asker& who,
                        const protocol::JoinGroupRequest& request,
                        ClassicGroup& group,
                        const std::string& old_id,
                        const std::string& new_id,
                        Turn step);
    void static_written(StaticWrite write, const Status& outcome, Turn step);
    [[nodiscard]] bool has_capacity(const ClassicGroup& group, const std::string& member) const;

    // classic_groups_rebalance.cc
    void rebalance(ClassicGroup& group, RebalanceCause cause, Turn step);
    void rebalance_or_complete(ClassicGroup& group, RebalanceCause cause, Turn step);
    void complete_join_if_all(ClassicGroup& group, Turn step);
    void complete_join(ClassicGroup& group, Turn step);
    void tell_generation(ClassicGroup& group, Turn step);
    void end_initial_delay(ClassicGroup& group, Turn step);
    void expire_member(ClassicGroup& group, const std::string& member, Turn step);
    void expire_sync(ClassicGroup& group, Turn step);
    /// Takes it out and answers what it still waits for; the group goes on as it was.
    void drop_member(ClassicGroup& group, const std::string& member, Turn step);
    /// The same for one that fell silent, and the remaining members rebalance.
    void remove_member(ClassicGroup& group,
                       const std::string& member,
                       RebalanceCause cause,
                       Turn step);
    void send_assignments(ClassicGroup& group, ErrorCode error, Turn step);
    void keep_alive(const ClassicGroup& group, const ClassicMember& member, Turn step);
    void set_deadline(const ClassicGroup& group,
                      Due what,
                      const std::string& member,
                      int64_t timeout_ms,
                      Turn step);

    // classic_groups_members.cc
    [[nodiscard]] static ErrorCode check_sync(const ClassicGroup& group,
                                              const protocol::SyncGroupRequest& request);
    void take_assignment(ClassicGroup& group, const protocol::SyncGroupRequest& request, Turn step);
    void assignment_written(const AssignmentWrite& write, const Status& outcome, Turn step);
    void member_synced(ClassicGroup& group, const std::string& member);
    ErrorCode leave_one(ClassicGroup& group,
                        const std::string& member,
                        const std::optional<std::string>& instance,
                        Turn step);

    // classic_groups.cc
    ClassicGroup* find_mutable(const std::string& group);
    ClassicGroup& find_or_make(const std::string& group, WallTime now);
    void forget(const std::string& group);

    const GroupSettings& settings_;
    std::map<std::string, ClassicGroup, std::less<>> groups_;
    Deadlines<DueKey> deadlines_;
    std::map<uint64_t, AssignmentWrite> assignment_writes_;
    std::map<uint64_t, StaticWrite> static_writes_;
    uint64_t next_write_ = 1;
};

/// What a member is told about the generation that the group is in; the leader also who is with it.
protocol::JoinGroupResponse generation_response(const ClassicGroup& group,
                                                const ClassicMember& member);

}  // namespace ottla::coordinator
