// SPDX-License-Identifier: Apache-2.0
// Groups: all groups of one partition of `__consumer_offsets` and their committed offsets, as one
// pure machine (machine.h). It decides as Apache Kafka 4.3 does: the same states, codes and
// precedence. Request in, answer by ticket out; each method names the type of its answer.
//
//   join, sync           answered when the group is ready: the ticket may wait for minutes
//   everything else      answered at once, or when what it says is committed
//
// What a request says about the group's state is checked here; what it says about itself (an empty
// group id, a session timeout out of bounds) in group_requests.h, before anybody is asked.
//
// Invariants:
//  - one assignment per member and generation: it is sent only after the group's record with it is
//    committed, and only while that generation lasts;
//  - an offset is answered only when it can no longer be lost, and never goes back unless somebody
//    committed a smaller one;
//  - a member is removed for silence only when nobody holds an unanswered request of it, except a
//    new one that no generation has been told to (kNewMemberTimeout);
//  - one id, one group: groups of the consumer protocol (KIP-848) are in consumer_groups.h; share and
//    streams groups are remembered by name and type, and their records and offsets stay as they are.
// pure
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "coordinator/deadlines.h"
#include "coordinator/machine.h"
#include "coordinator/periodic_walk.h"
#include "features/groups/classic/classic_group.h"
#include "features/groups/consumer/consumer_groups.h"
#include "features/groups/group_settings.h"
#include "features/groups/offsets/group_offsets.h"
#include "protocol/delete_groups.h"
#include "protocol/describe_groups.h"
#include "protocol/heartbeat.h"
#include "protocol/join_group.h"
#include "protocol/leave_group.h"
#include "protocol/list_groups.h"
#include "protocol/offset_commit.h"
#include "protocol/offset_delete.h"
#include "protocol/offset_fetch.h"
#include "protocol/sync_group.h"
#include "protocol/txn_offset_commit.h"

namespace ottla::coordinator {

/// One group of an OffsetFetch; `topics` are names, whatever the version asked by.
struct OffsetsAsked {
    std::string group;
    std::optional<std::vector<protocol::OffsetFetchRequest::OffsetFetchRequestTopics>> topics;
    bool require_stable = false;
    /// Who asks, if it is a member of a consumer group.
    std::optional<std::string> member;
    int32_t member_epoch = -1;
};

class Groups final : public Machine, private ConsumerGroups::Home {
public:
    /// The facts are those of the shard, and outlive this.
    Groups(GroupSettings settings, ClusterFacts& cluster)
        : settings_(std::move(settings)),
          cluster_(cluster),
          consumers_(settings_, cluster, *this) {}
    Groups(const Groups&) = delete;
    Groups& operator=(const Groups&) = delete;
    /// Some settings may change at any time.
    void configure(const GroupSettings& settings) { settings_ = settings; }

    /// JoinGroupResponse
    void join(Ticket ticket,
              const Asker& who,
              const protocol::JoinGroupRequest& request,
              Turn turn);
    /// SyncGroupResponse
    void sync(Ticket ticket, const protocol::SyncGroupRequest& request, Turn turn);
    /// HeartbeatResponse
    void heartbeat(Ticket ticket, const protocol::HeartbeatRequest& request, Turn turn);
    /// LeaveGroupResponse; members of versions 0 to 2 stand in `members` like those of later ones
    void leave(Ticket ticket, const protocol::LeaveGroupRequest& request, Turn turn);

    /// ConsumerGroupHeartbeatResponse
    void heartbeat_consumer(Ticket ticket,
                            const Asker& who,
                            const protocol::ConsumerGroupHeartbeatRequest& request,
                            Turn turn);

    /// OffsetCommitResponse; topics exist and have names and ids
    void commit(Ticket ticket,
                int16_t version,
                const protocol::OffsetCommitRequest& request,
                Turn turn);
    /// TxnOffsetCommitResponse; its records belong to the producer's transaction
    void commit_in_transaction(Ticket ticket,
                               int16_t version,
                               const protocol::TxnOffsetCommitRequest& request,
                               Turn turn);
    /// OffsetFetchResponse::OffsetFetchResponseGroup
    void fetch(Ticket ticket, const OffsetsAsked& asked, Turn turn) const;
    /// OffsetDeleteResponse
    void delete_offsets(Ticket ticket, const protocol::OffsetDeleteRequest& request, Turn turn);

    /// std::vector<ListGroupsResponse::ListedGroup>
    void list(Ticket ticket, const protocol::ListGroupsRequest& request, Turn turn) const;
    /// std::vector<DescribeGroupsResponse::DescribedGroup>
    void describe(Ticket ticket,
                  int16_t version,
                  const std::vector<std::string>& groups,
                  Turn turn) const;
    /// ConsumerGroupDescribeResponse::DescribedGroup
    void describe_consumer(Ticket ticket, const std::string& group, Turn turn) const;
    /// std::vector<DeleteGroupsResponse::DeletableGroupResult>
    void delete_groups(Ticket ticket, const std::vector<std::string>& groups, Turn turn);
    /// Topics are gone: so is how far anybody had read them.
    void topics_deleted(const std::set<std::string>& topics, Turn turn);

    // Machine
    Status replay(const RecordPlace& place, const StateRecord& record) override;
    void end_transaction(const RecordPlace& marker, bool committed) override;
    void loaded(Turn turn) override;
    void written(uint64_t id, const Status& outcome, Turn turn) override;
    [[nodiscard]] Instant next_deadline() const override {
        return std::min({deadlines_.next(), consumers_.next_deadline(), classic_cleanup_.due(),
                         consumer_cleanup_.due()});
    }
    void expire(Turn turn) override;

    [[nodiscard]] const ClassicGroup* find(const std::string& group) const;
    /// f(const std::string& group, const RebalanceCauses&) for the groups of both protocols.
    template <class F>
    void for_each_causes(F f) const {
        for (const auto& [id, group] : groups_) f(id, group.causes);
        for (const auto& [id, group] : consumers_.all()) f(id, group.causes);
    }
    [[nodiscard]] const GroupOffsets& offsets() const { return offsets_; }
    [[nodiscard]] const ConsumerGroup* find_consumer(std::string_view group) const {
        return consumers_.find(group);
    }
    [[nodiscard]] size_t size() const { return groups_.size() + consumers_.all().size(); }

private:
    using State = ClassicGroup::State;

    enum class Due : uint8_t { member, join, sync };
    struct DueKey {
        std::string group;
        Due what = Due::member;
        std::string member;
        auto operator<=>(const DueKey&) const = default;
    };
    /// A group of a protocol that is not served here yet.
    struct ForeignGroup {
        std::string_view type;  // as ListGroups says it
        std::set<std::string> members;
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

    // groups_join.cc
    void join_new(Ticket ticket,
                  const Asker& who,
                  const protocol::JoinGroupRequest& request,
                  ClassicGroup& group,
                  Turn turn);
    void join_known(Ticket ticket,
                    const Asker& who,
                    const protocol::JoinGroupRequest& request,
                    ClassicGroup& group,
                    Turn turn);
    void join_again(Ticket ticket,
                    const protocol::JoinGroupRequest& request,
                    ClassicGroup& group,
                    ClassicMember& member,
                    Turn turn);
    void add_member(Ticket ticket,
                    const Asker& who,
                    const protocol::JoinGroupRequest& request,
                    ClassicGroup& group,
                    const std::string& member,
                    Turn turn);
    void replace_static(Ticket ticket,
                        const Asker& who,
                        const protocol::JoinGroupRequest& request,
                        ClassicGroup& group,
                        const std::string& old_id,
                        const std::string& new_id,
                        Turn turn);
    void static_written(StaticWrite write, const Status& outcome, Turn turn);
    [[nodiscard]] bool has_room(const ClassicGroup& group, const std::string& member) const;

    // groups_rebalance.cc
    void rebalance(ClassicGroup& group, RebalanceCause cause, Turn turn);
    void rebalance_or_complete(ClassicGroup& group, RebalanceCause cause, Turn turn);
    void complete_join_if_all(ClassicGroup& group, Turn turn);
    void complete_join(ClassicGroup& group, Turn turn);
    void tell_generation(ClassicGroup& group, Turn turn);
    void end_initial_delay(ClassicGroup& group, Turn turn);
    void expire_member(ClassicGroup& group, const std::string& member, Turn turn);
    void expire_sync(ClassicGroup& group, Turn turn);
    /// Takes it out and answers what it still waits for; the group goes on as it was.
    void drop_member(ClassicGroup& group, const std::string& member, Turn turn);
    /// The same for one that fell silent, and whoever is left finds out.
    void remove_member(ClassicGroup& group,
                       const std::string& member,
                       RebalanceCause cause,
                       Turn turn);
    void send_assignments(ClassicGroup& group, ErrorCode error, Turn turn);
    void keep_alive(const ClassicGroup& group, const ClassicMember& member, Turn turn);
    void set_deadline(const ClassicGroup& group,
                      Due what,
                      const std::string& member,
                      int64_t timeout_ms,
                      Turn turn);

    // groups_members.cc
    [[nodiscard]] static ErrorCode check_sync(const ClassicGroup& group,
                                              const protocol::SyncGroupRequest& request);
    void take_assignment(ClassicGroup& group, const protocol::SyncGroupRequest& request, Turn turn);
    void assignment_written(const AssignmentWrite& write, const Status& outcome, Turn turn);
    void member_synced(ClassicGroup& group, const std::string& member);
    ErrorCode leave_one(ClassicGroup& group,
                        const std::string& member,
                        const std::optional<std::string>& instance,
                        Turn turn);

    // groups_migration.cc
    /// The group is empty, and of the consumer protocol: it goes, and the member joins after all.
    void join_after_consumers(Ticket ticket,
                              const Asker& who,
                              const protocol::JoinGroupRequest& request,
                              Turn turn);
    /// What has to be written before the group can have members of the consumer protocol.
    Result<std::vector<StateRecord>> upgrade(const ClassicGroup& group) const;
    void begin_as_classic(const std::string& group, std::string why, Turn turn) override;

    // groups_offsets.cc
    [[nodiscard]] CommitRule commit_rule(const Committer& who, int16_t version) const;
    [[nodiscard]] CommitRule transaction_rule(const Committer& who, int16_t version) const;
    [[nodiscard]] ErrorCode check_commit(const Committer& who, int16_t version) const;
    [[nodiscard]] ErrorCode check_transactional(const Committer& who) const;
    [[nodiscard]] bool fits(const std::optional<std::string>& metadata) const;
    template <class Response, class Request>
    Response record(const Request& request,
                    const CommitRule& rule,
                    WallTime now,
                    std::optional<WallTime> expires_at,
                    Write& write) const;
    template <class Response>
    void finish(Ticket ticket, Response response, Write write, Turn turn) const;
    [[nodiscard]] ErrorCode check_offset_delete(const std::string& group) const;
    [[nodiscard]] bool reads_topic(const std::string& group, const std::string& topic) const;
    void clean_up(Turn turn);
    /// True when none is left and none is to come.
    template <class Group>
    [[nodiscard]] bool expire_offsets(const Group& group,
                                      WallTime now,
                                      std::vector<StateRecord>& tombstones) const;
    [[nodiscard]] bool is_expired(const ClassicGroup& group,
                                  const CommittedOffset& offset,
                                  WallTime now) const;
    [[nodiscard]] bool is_expired(const ConsumerGroup& group,
                                  const CommittedOffset& offset,
                                  WallTime now) const;
    void remove_offsets(const std::string& group, std::vector<StateRecord>& tombstones) const;
    [[nodiscard]] ErrorCode check_delete(const std::string& group) const;

    // groups_replay.cc
    Status replay_group(const RecordPlace& place, const StateRecord& record);
    Status replay_offset(const RecordPlace& place, const StateRecord& record);
    Status replay_consumer(const RecordPlace& place, int16_t type, const StateRecord& record);
    Status replay_foreign(int16_t type, const StateRecord& record);
    /// One id, one group: what an offset made of it was a guess.
    void forget_guess(const std::string& group);
    ClassicGroup* find(const std::string& group);
    ClassicGroup& find_or_make(const std::string& group, WallTime now);
    void forget(const std::string& group);

    GroupSettings settings_;
    std::map<std::string, ClassicGroup, std::less<>> groups_;
    ClusterFacts& cluster_;
    ConsumerGroups consumers_;
    std::map<std::string, ForeignGroup, std::less<>> foreign_;
    GroupOffsets offsets_;
    Deadlines<DueKey> deadlines_;
    PeriodicWalk classic_cleanup_;
    PeriodicWalk consumer_cleanup_;
    std::map<uint64_t, AssignmentWrite> assignment_writes_;
    std::map<uint64_t, StaticWrite> static_writes_;
    uint64_t next_write_ = 1;
    /// Behind the last record that made a group come or go.
    Offset groups_changed_{0};
};

/// What a member is told about the generation that the group is in; the leader also who is with it.
protocol::JoinGroupResponse generation_answer(const ClassicGroup& group,
                                              const ClassicMember& member);

}  // namespace ottla::coordinator
