// SPDX-License-Identifier: Apache-2.0
// ConsumerGroups: the groups of the consumer protocol (KIP-848) in one partition of `__consumer_offsets`; a part of
// the machine in groups.h, which holds them beside classic groups and offsets. Members only ever send
// heartbeats: with epoch 0 to join, then with the epoch that they have reached, with -1 to leave and -2 to come
// back under the same instance id.
//
// Decisions read the groups and write records; only `replay` changes a group. Deadlines are set when a decision
// is made: one for a member that never came to be changes nothing when it is due. They go only when the log
// has the removal of their member, which is tried until then.
//
// Invariants: a partition is told to a member only when its owner before has said that it stopped reading; a
// member that holds up others is named in the log, and removed when its rebalance timeout is over.
// pure
#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "coordinator/deadlines.h"
#include "coordinator/machine.h"
#include "features/groups/cluster_facts.h"
#include "features/groups/consumer/consumer_change.h"
#include "features/groups/consumer/consumer_group.h"
#include "features/groups/consumer/owner.h"
#include "features/groups/group_settings.h"
#include "features/groups/group_type.h"
#include "protocol/consumer_group_describe.h"
#include "protocol/consumer_group_heartbeat.h"
#include "protocol/heartbeat.h"
#include "protocol/join_group.h"
#include "protocol/leave_group.h"
#include "protocol/sync_group.h"

namespace ottla::coordinator {

class ConsumerGroups final : public GroupType {
public:
    using Home = ConsumerGroupsOwner;

    /// All of them outlive this.
    ConsumerGroups(const GroupSettings& settings, ClusterFacts& cluster, Home& home)
        : settings_(settings), cluster_(cluster), home_(home) {}

    using HeartbeatRequest = protocol::ConsumerGroupHeartbeatRequest;
    using HeartbeatResponse = protocol::ConsumerGroupHeartbeatResponse;
    using DescribedGroup = protocol::ConsumerGroupDescribeResponse::DescribedGroup;

    /// Answers HeartbeatResponse. `first` are records that make room for the group, or make it of another; they
    /// are written with its own. False: nothing is written.
    bool heartbeat(Ticket ticket,
                   const Asker& who,
                   const HeartbeatRequest& request,
                   std::vector<StateRecord> first,
                   Turn turn);
    [[nodiscard]] DescribedGroup describe(const ConsumerGroup& group) const;

    // Members that speak the classic protocol, in a group that has members of both (consumer_groups_classic.cc). Answers
    // are those of the methods of these names in groups.h.
    void join(Ticket ticket,
              const Asker& who,
              const protocol::JoinGroupRequest& request,
              Turn turn);
    void sync(Ticket ticket, const protocol::SyncGroupRequest& request, Turn turn);
    void heartbeat_classic(Ticket ticket, const protocol::HeartbeatRequest& request, Turn turn);
    void leave(Ticket ticket, const protocol::LeaveGroupRequest& request, Turn turn);

    [[nodiscard]] const ConsumerGroup* find(std::string_view group) const;
    [[nodiscard]] const std::map<std::string, ConsumerGroup, std::less<>>& all() const {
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
    [[nodiscard]] bool owned_since(const Committer& who,
                                   const std::string& topic,
                                   int32_t partition) const override;
    [[nodiscard]] FetchCheck check_fetch(const std::string& group,
                                         const std::optional<std::string>& member,
                                         int32_t epoch) const override;
    [[nodiscard]] bool reads_topic(const std::string& group,
                                   const std::string& topic) const override;
    void visit_slice(PeriodicWalk& walk,
                     Instant now,
                     Duration interval,
                     GroupVisitor& visitor) const override;
    /// Most heartbeats say and change nothing.
    [[nodiscard]] bool only_lives(const protocol::ConsumerGroupHeartbeatRequest& request,
                                  const Asker& who,
                                  const ConsumerGroup& group) const;

private:
    enum class Due : uint8_t { session, stall, revocation, join, sync };
    struct DueKey {
        std::string group;
        std::string member;
        Due what = Due::session;
        auto operator<=>(const DueKey&) const = default;
    };

    Result<HeartbeatResponse> advance(const Asker& who,
                                      const HeartbeatRequest& request,
                                      const ConsumerGroup& group,
                                      ConsumerChange& change,
                                      Turn turn);
    Result<ConsumerMember> member_for(const HeartbeatRequest& request,
                                      const std::string& id,
                                      const ConsumerGroup& group,
                                      ConsumerChange& change) const;
    Result<HeartbeatResponse> leave(const HeartbeatRequest& request,
                                    const ConsumerGroup& group,
                                    ConsumerChange& change,
                                    Turn turn);
    [[nodiscard]] Status check_room(const ConsumerGroup& group,
                                    const std::string& member,
                                    const std::optional<std::string>& instance) const;
    [[nodiscard]] AssignmentTerms terms(const std::string& group, Turn turn) const;
    [[nodiscard]] int64_t session_timeout_ms(const std::string& group) const;
    [[nodiscard]] int64_t heartbeat_interval_ms(const std::string& group) const;

    void set_deadline(
        const std::string& group, const std::string& member, Due what, int64_t ms, Turn turn);
    /// While it reads what it should give up, others may be waiting.
    void watch_revocation(const std::string& group, const ConsumerMember& member, Turn turn);
    void note_stall(const ConsumerGroup& group, const ConsumerMember& member, Turn turn) const;
    void forget_member(const std::string& group, const std::string& member);
    /// Writes down what a change made; the note says why the group has a new epoch.
    void finish(const ConsumerGroup& group, ConsumerChange& change, Write write, Turn turn);
    void remove(const ConsumerGroup& group,
                std::span<const ConsumerMember* const> members,
                const RebalanceCause& why,
                Write write,
                Turn turn);
    [[nodiscard]] std::string reason_of(const DueKey& due, const ConsumerMember& member) const;
    /// Records of a change are replayed.
    void changed(const std::string& group, const RebalanceCause& why, Turn turn);
    [[nodiscard]] std::string names_of(const Ownership& owned) const;

    // consumer_groups_classic.cc
    Result<protocol::JoinGroupResponse> join_member(const Asker& who,
                                                    const protocol::JoinGroupRequest& request,
                                                    const ConsumerGroup& group,
                                                    ConsumerChange& change,
                                                    Turn turn);
    Result<ConsumerMember> classic_member_for(const protocol::JoinGroupRequest& request,
                                              const std::string& id,
                                              const ConsumerGroup& group,
                                              ConsumerChange& change) const;
    /// None, or why this member is no classic one of that generation.
    static ErrorCode check_classic(const ConsumerGroup& group,
                                   const std::string& member,
                                   const std::optional<std::string>& instance,
                                   int32_t generation);
    [[nodiscard]] bool waits_for_others(const ConsumerGroup& group,
                                        const ConsumerMember& member) const;
    /// It has been told to join again, once for each rebalance.
    void expect_join(const ConsumerGroup& group, const ConsumerMember& member, Turn turn);
    void downgrade_if_classic(const ConsumerGroup& group, const std::string& why, Turn turn);

    const GroupSettings& settings_;
    ClusterFacts& cluster_;
    Home& home_;
    std::map<std::string, ConsumerGroup, std::less<>> groups_;
    Deadlines<DueKey> deadlines_;
};

}  // namespace ottla::coordinator
