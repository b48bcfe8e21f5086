// SPDX-License-Identifier: Apache-2.0
// StreamsGroups: the streams groups (KIP-1071) in one partition of `__consumer_offsets`. The first
// member's topology is stored, and its tasks are assigned once all of its topics exist.
//
// Invariants: those of task_reconciliation.h; a heartbeat that fails a check writes nothing; an
// offset commit with an older member epoch counts only for tasks that the member has held since.
// pure
#pragma once

#include "features/groups/cluster_facts.h"
#include "features/groups/group_settings.h"
#include "features/groups/heartbeat_groups.h"
#include "features/groups/streams/streams_group.h"
#include "features/groups/streams/task_reconciliation.h"
#include "protocol/streams_group_describe.h"

namespace ottla::coordinator {

struct StreamsHeartbeatResult;

class StreamsGroups final : public HeartbeatGroups<StreamsGroup> {
public:
    using Request = protocol::StreamsGroupHeartbeatRequest;
    using Description = protocol::StreamsGroupDescribeResponse::DescribedGroup;

    StreamsGroups(const GroupSettings& settings, ClusterFacts& cluster, const GroupIds& ids)
        : HeartbeatGroups(ids),
          settings_(settings.streams),
          faults_(settings.faults),
          cluster_(cluster) {}

    /// Responds with StreamsHeartbeatResult.
    void heartbeat(Ticket ticket, const Asker& caller, const Request& request, Turn step);
    /// Responds with Description.
    void describe(Ticket ticket, const std::string& id, Turn step) const;

    // GroupType
    [[nodiscard]] bool owns_record(int16_t type) const override;
    void loaded(Turn step) override;
    [[nodiscard]] ErrorCode check_delete(const std::string& id) const override;
    void add_tombstones(const std::string& id, std::vector<StateRecord>& into) const override;
    [[nodiscard]] CommitRule check_commit(const Committer& who, int16_t version) const override;
    [[nodiscard]] CommitRule check_transactional_commit(const Committer& who) const override;
    [[nodiscard]] bool owned_since(const Committer& who,
                                   const std::string& topic,
                                   int32_t partition) const override;
    [[nodiscard]] FetchCheck check_fetch(const std::string& id,
                                         const std::optional<std::string>& member,
                                         int32_t epoch) const override;
    [[nodiscard]] bool reads_topic(const std::string& id, const std::string& topic) const override;
    void visit_slice(PeriodicWalk& walk,
                     Instant now,
                     Duration interval,
                     GroupVisitor& visitor) const override;

private:
    /// One heartbeat on its way through its writes.
    struct Heartbeat {
        Ticket ticket;
        Asker caller;
        Request request;
        TaskReport report;
        /// The member that it continues: itself, or the previous owner of its instance id. Empty
        /// for a new member.
        std::string predecessor;
        bool is_first_member = false;
        std::shared_ptr<const ConfiguredTopology> configured;
        RebalanceCause cause;
    };
    using HeartbeatPtr = std::shared_ptr<const Heartbeat>;

    // streams_checks.cc
    /// Fills in `predecessor` and, unless the member leaves, `configured`.
    Status check(const StreamsGroup& group, Heartbeat& beat) const;
    Status check_topology(const StreamsGroup& group, Heartbeat& beat) const;

    // streams_heartbeat.cc
    void leave(const Heartbeat& beat, Turn step);
    static void update_member(const StreamsGroup& group, Heartbeat& beat, Write& write);
    void update_group(const StreamsGroup& group, Heartbeat& beat, Write& write) const;
    void update_target(const HeartbeatPtr& beat, Turn step);
    [[nodiscard]] Write assign(const StreamsGroup& group, WallTime now) const;
    void reconcile(const HeartbeatPtr& beat, Turn step);

    // streams_responses.cc
    [[nodiscard]] StreamsHeartbeatResult response(const Heartbeat& beat,
                                                  bool has_new_tasks,
                                                  Instant now) const;
    void add_status(const Heartbeat& beat, Instant now, StreamsHeartbeatResult& result) const;

    // streams_groups.cc
    [[nodiscard]] int64_t standby_replicas(const std::string& id) const;
    [[nodiscard]] std::vector<std::string> rack_tags(const std::string& id) const;
    void keep_alive(const std::string& id, const std::string& member, Turn step);
    void watch_revocation(const std::string& id, const std::string& member, Turn step);
    [[nodiscard]] std::vector<StateRecord> removal_records(
        const StreamsGroup& group, const std::set<std::string>& members) const override;

    const StreamsGroupSettings& settings_;
    const TestFaults& faults_;
    ClusterFacts& cluster_;
};

}  // namespace ottla::coordinator
