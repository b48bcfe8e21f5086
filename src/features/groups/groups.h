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
//  - an offset is answered only when it can no longer be lost, and never goes back unless a client
//    committed a smaller one;
//  - one id, one group: the groups of each protocol are a GroupType (group_type.h), listed in `types_`.
// pure
#pragma once

#include <array>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "coordinator/machine.h"
#include "coordinator/periodic_walk.h"
#include "protocol/consumer_group_describe.h"
#include "protocol/consumer_group_heartbeat.h"
#include "protocol/delete_groups.h"
#include "protocol/describe_groups.h"
#include "protocol/heartbeat.h"
#include "protocol/join_group.h"
#include "protocol/leave_group.h"
#include "protocol/list_groups.h"
#include "protocol/offset_commit.h"
#include "protocol/offset_delete.h"
#include "protocol/offset_fetch.h"
#include "protocol/share_group_heartbeat.h"
#include "protocol/streams_group_heartbeat.h"
#include "protocol/sync_group.h"
#include "protocol/txn_offset_commit.h"

namespace ottla::coordinator {

// Declared only, so that a change of a protocol does not rebuild the handlers.
class ClassicGroup;
class ClassicGroups;
class ClusterFacts;
class ConsumerGroup;
class ConsumerGroups;
class GroupOffsets;
class GroupType;
class ShareGroups;
class StreamsGroups;
struct CommitRule;
struct Committer;
struct GroupSettings;
struct GroupSummary;
struct ShareStateChange;
struct ShareStatePlan;

/// One group of an OffsetFetch; `topics` are names, whatever the version asked by.
struct OffsetsAsked {
    std::string group;
    std::optional<std::vector<protocol::OffsetFetchRequest::OffsetFetchRequestTopics>> topics;
    bool require_stable = false;
    /// Who asks, if it is a member of a consumer group.
    std::optional<std::string> member;
    int32_t member_epoch = -1;
};

class Groups : public Machine {
public:
    /// The facts outlive this.
    Groups(GroupSettings settings, ClusterFacts& cluster);
    ~Groups() override;
    Groups(const Groups&) = delete;
    Groups& operator=(const Groups&) = delete;
    /// Some settings may change at any time.
    void configure(const GroupSettings& settings);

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
    /// ErrorCode: non_empty_group if members read one of the topics, or a client's commit was kept.
    /// `adopted_at`, for each topic of the request: earlier commits count as mirrored.
    void commit_mirrored(Ticket ticket,
                         const protocol::OffsetCommitRequest& request,
                         const std::vector<WallTime>& adopted_at,
                         bool ignores_members,
                         Turn step);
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

    /// ShareHeartbeatResult
    void heartbeat(Ticket ticket,
                   const Asker& caller,
                   const protocol::ShareGroupHeartbeatRequest& request,
                   Turn step);
    /// StreamsHeartbeatResult
    void heartbeat(Ticket ticket,
                   const Asker& caller,
                   const protocol::StreamsGroupHeartbeatRequest& request,
                   Turn step);
    /// ShareGroupDescribeResponse::DescribedGroup
    void describe_share(Ticket ticket, const std::string& group, Turn step) const;
    /// StreamsGroupDescribeResponse::DescribedGroup
    void describe_streams(Ticket ticket, const std::string& group, Turn step) const;
    /// Assignment: the partitions whose share state is initialized
    void share_partitions(Ticket ticket, const std::string& group, Turn step) const;
    /// Result<ShareStatePlan>
    void begin_share_change(Ticket ticket, const ShareStateChange& change, Turn step) const;
    /// Result<ShareStatePlan>
    void finish_share_change(Ticket ticket,
                             const std::string& group,
                             const ShareStatePlan& plan,
                             Turn step);
    /// StillLeading, once the replicas confirm that this is the coordinator
    static void confirm_leadership(Ticket ticket, Turn step);

    [[nodiscard]] ShareGroups& share() const;
    [[nodiscard]] StreamsGroups& streams() const;

    // Machine
    Status replay(const RecordPlace& place, const StateRecord& record) override;
    void end_transaction(const RecordPlace& marker, bool committed) override;
    void loaded(Turn turn) override;
    void written(uint64_t id, const Status& outcome, Turn turn) override;
    [[nodiscard]] Instant next_deadline() const override;
    void expire(Turn turn) override;
    [[nodiscard]] size_t memory_bytes() const override;

    [[nodiscard]] const ClassicGroup* find(const std::string& group) const;
    struct RebalanceCount {
        std::string group;
        std::string_view cause;
        int64_t count = 0;
    };
    /// For each group, and each cause that it has rebalanced for.
    [[nodiscard]] std::vector<RebalanceCount> rebalance_counts() const;
    [[nodiscard]] std::vector<GroupSummary> summaries() const;
    [[nodiscard]] const GroupOffsets& offsets() const { return offsets_; }
    [[nodiscard]] const ConsumerGroup* find_consumer(std::string_view group) const;
    [[nodiscard]] size_t size() const;

protected:
    [[nodiscard]] virtual Status admit(const std::string& group, size_t bytes, Instant now) const;
    [[nodiscard]] const ConsumerGroups& consumers() const { return consumers_; }

private:
    // groups_migration.cc
    /// The group is empty, and a consumer or streams group: it goes, and the member joins after all.
    void join_after_consumers(Ticket ticket,
                              const Asker& who,
                              const protocol::JoinGroupRequest& request,
                              Turn turn);
    /// What has to be written before the group can have members of the consumer protocol.
    Result<std::vector<StateRecord>> upgrade(const ClassicGroup& group) const;
    void begin_as_classic(const std::string& group, std::string why, Turn turn);

    // groups_offsets.cc
    class Expiry;
    [[nodiscard]] CommitRule commit_rule(const Committer& who, int16_t version) const;
    [[nodiscard]] CommitRule transaction_rule(const Committer& who, int16_t version) const;
    [[nodiscard]] bool fits(const std::optional<std::string>& metadata) const;
    template <class Response, class Request>
    Response record(const Request& request,
                    const Committer& who,
                    const CommitRule& rule,
                    WallTime now,
                    std::optional<WallTime> expires_at,
                    Write& write) const;
    template <class Response>
    void finish(Ticket ticket, Response response, Write write, Turn turn) const;
    template <class Request>
    [[nodiscard]] ErrorCode check_growth(const Request& request, Instant now) const;
    struct DeletedTopics;
    void remove_offsets_of(std::unique_ptr<DeletedTopics> deleted, Turn step) const;
    void clean_up(Turn turn);
    void remove_offsets(const std::string& group, std::vector<StateRecord>& tombstones) const;

    // groups_replay.cc
    Status replay_offset(const RecordPlace& place, const StateRecord& record);
    /// The type that contains the group; the classic one if none does.
    [[nodiscard]] GroupType& type_of(const std::string& group) const;
    [[nodiscard]] bool exists(const std::string& group) const;
    /// False if the heartbeat of a joining member was refused for the budget.
    template <class Response, class Request>
    bool admit_member(Ticket ticket, const Request& request, Turn step) const;
    void forget_deleted_share_topics(Turn step) const;

    ClusterFacts& cluster_;
    struct Parts;
    const std::unique_ptr<Parts> parts_;
    GroupSettings& settings_;
    ClassicGroups& classic_;
    ConsumerGroups& consumers_;
    struct Type {
        GroupType* groups;
        PeriodicWalk expiry{};
    };
    /// The classic type is the first.
    std::array<Type, 4> types_;
    GroupOffsets& offsets_;
    /// Behind the last record that made a group come or go.
    Offset groups_changed_{0};
};

}  // namespace ottla::coordinator
