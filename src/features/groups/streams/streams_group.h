// SPDX-License-Identifier: Apache-2.0
// StreamsGroup: one streams group (KIP-1071) as records 17 and 19 to 23 of `__consumer_offsets`
// describe it, and those records. A member is a stream thread; the members of one process share a
// state directory. A member holds a task from its assignment until it confirms the revocation.
// pure
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "features/groups/heartbeat_rules.h"
#include "features/groups/streams/tasks.h"
#include "features/groups/streams/topology.h"

namespace ottla::coordinator {

struct TaskAssignment {
    /// The numbers are those of the records. Unlike for consumer groups, they start at 1.
    enum class State : int8_t { stable = 1, unrevoked = 2, unreleased = 3 };

    int32_t epoch = 0;
    int32_t previous_epoch = -1;
    State state = State::stable;
    Tasks assigned;
    Tasks revoking;
    /// For each task that is active in either: the epoch in which the member got it.
    std::map<TaskId, int32_t> active_since;

    [[nodiscard]] bool has_reached(int32_t target) const {
        return state == State::stable && epoch == target;
    }
    [[nodiscard]] bool holds(const TaskId& task) const {
        return assigned.contains(task) || revoking.contains(task);
    }
    bool operator==(const TaskAssignment&) const = default;
};

struct StreamsMember {
    protocol::StreamsGroupMemberMetadataValue info;
    TaskAssignment current;
    // Not stored.
    TaskOffsets offsets;
    TaskOffsets end_offsets;

    /// Null if the member does not have that client tag.
    [[nodiscard]] const std::string* tag(const std::string& key) const;
};

struct StreamsGroup : GroupEpochs {
    static constexpr std::string_view kType = "streams";
    static constexpr int16_t kGroupRecord = protocol::StreamsGroupMetadataKey::kRecordType;

    /// The last group record. Its fields about topology descriptions are Kafka's, and carried over.
    protocol::StreamsGroupMetadataValue stored;
    bool has_topology = false;
    Topology topology;
    std::map<std::string, StreamsMember> members;
    std::map<std::string, Tasks> targets;

    // Indexes, which `replay` maintains.
    std::map<std::string, std::string> member_of_instance;
    std::map<std::string, std::string> subtopology_of_input;
    std::set<std::pair<TaskId, std::string>> holders;
    /// Taken from the log offset of the last change to any endpoint's tasks, so that a new
    /// coordinator does not use the same number for something else.
    int32_t endpoint_epoch = 0;

    // Not stored.
    std::shared_ptr<const ConfiguredTopology> configured;
    /// The end of the initial rebalance delay.
    Instant assign_after;
    /// The member that asked all to shut down. Cleared when the group is empty.
    std::string shutdown_requester;

    [[nodiscard]] std::string_view state() const;
    [[nodiscard]] const Tasks& target_of(const std::string& member) const;
    Status replay(int16_t type, const StateRecord& record);

    [[nodiscard]] StateRecord next_epoch_record(protocol::StreamsGroupMetadataValue value) const;
    [[nodiscard]] StateRecord target_epoch_record(int32_t target_epoch, WallTime when) const;
    [[nodiscard]] StateRecord target_record(const std::string& member, const Tasks& tasks) const;
    [[nodiscard]] StateRecord current_record(const std::string& member,
                                             const TaskAssignment& current) const;
    void add_member_tombstones(const std::string& member, std::vector<StateRecord>& into) const;
};

}  // namespace ottla::coordinator
