// SPDX-License-Identifier: Apache-2.0
// ShareGroups: the membership of the share groups (KIP-932) in one partition of
// `__consumer_offsets`. Nothing is revoked, since several members may read one partition.
//
// Invariants:
//  - a partition is assigned only after its share coordinator has initialized it;
//  - a partition that is initialized again gets a higher state epoch, which fences a late request
//    of the earlier attempt, and a partition leader that still has the old state;
//  - a group is deleted only after its share state.
// pure
#pragma once

#include "features/groups/cluster_facts.h"
#include "features/groups/group_settings.h"
#include "features/groups/heartbeat_groups.h"
#include "features/groups/share/share_group.h"
#include "features/groups/share/state_change.h"
#include "protocol/share_group_describe.h"
#include "protocol/share_group_heartbeat.h"

namespace ottla::coordinator {

class ShareGroups final : public HeartbeatGroups<ShareGroup> {
public:
    using Request = protocol::ShareGroupHeartbeatRequest;
    using Description = protocol::ShareGroupDescribeResponse::DescribedGroup;

    ShareGroups(const GroupSettings& settings, ClusterFacts& cluster, const GroupIds& ids)
        : HeartbeatGroups(ids), settings_(settings.share), cluster_(cluster) {}

    /// Responds with ShareHeartbeatResult.
    void heartbeat(Ticket ticket, const Asker& caller, const Request& request, Turn step);
    /// Responds with Description.
    void describe(Ticket ticket, const std::string& id, Turn step) const;

    // share_groups_state.cc. The shell runs one change of a group at a time.
    /// Responds with Assignment.
    void initialized_partitions(Ticket ticket, const std::string& id, Turn step) const;
    /// Both respond with Result<ShareStatePlan>.
    void begin_change(Ticket ticket, const ShareStateChange& change, Turn step) const;
    void finish_change(Ticket ticket, const std::string& id, const ShareStatePlan& plan, Turn step);
    void forget_deleted_topics(Turn step) const;

    // GroupType
    [[nodiscard]] bool owns_record(int16_t type) const override;
    void loaded(Turn step) override;
    /// coordinator_not_available while the group has share state.
    [[nodiscard]] ErrorCode check_delete(const std::string& id) const override;
    void add_tombstones(const std::string& id, std::vector<StateRecord>& into) const override;
    [[nodiscard]] CommitRule check_commit(const Committer& /*who*/,
                                          int16_t /*version*/) const override {
        return {ErrorCode::group_id_not_found};
    }
    [[nodiscard]] CommitRule check_transactional_commit(const Committer& /*who*/) const override {
        return {ErrorCode::group_id_not_found};
    }
    [[nodiscard]] ErrorCode check_offset_delete(const std::string& /*id*/) const override {
        return ErrorCode::group_id_not_found;
    }
    [[nodiscard]] bool reads_topic(const std::string& id, const std::string& topic) const override {
        return find(id)->subscribed_topics().contains(topic);
    }
    /// Share groups never expire.
    void visit_slice(PeriodicWalk& walk,
                     Instant /*now*/,
                     Duration /*interval*/,
                     GroupVisitor& /*visitor*/) const override {
        walk.begin_at(kNever);
    }

private:
    [[nodiscard]] Status check_member(const Request& request) const;
    RebalanceCause update_member(const ShareGroup& group,
                                 const Asker& caller,
                                 const Request& request,
                                 std::vector<StateRecord>& records) const;
    [[nodiscard]] bool has_unassigned(const ShareGroup& group) const;
    [[nodiscard]] Write assign(const ShareGroup& group, WallTime now) const;
    void respond(Ticket ticket, const Request& request, Turn step);
    void keep_alive(const std::string& id, const std::string& member, Turn step);
    [[nodiscard]] std::set<Uuid> topic_ids(const ShareMember& member) const;
    [[nodiscard]] std::vector<StateRecord> removal_records(
        const ShareGroup& group, const std::set<std::string>& members) const override;

    // share_groups_state.cc
    [[nodiscard]] StartOffsets uninitialized(const ShareGroup& group) const;
    [[nodiscard]] Status check_change(const ShareStateChange& change) const;
    /// Adds a record unless the group has these partitions. Deleted topics are left out.
    void store_partitions(const ShareGroup& group,
                          SharePartitions partitions,
                          std::vector<StateRecord>& records) const;

    const ShareGroupSettings& settings_;
    ClusterFacts& cluster_;
};

}  // namespace ottla::coordinator
