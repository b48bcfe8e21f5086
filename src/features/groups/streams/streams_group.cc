// SPDX-License-Identifier: Apache-2.0
#include "features/groups/streams/streams_group.h"

#include <algorithm>

#include "ottla/check.h"

namespace ottla::coordinator {

namespace {

using CurrentTasksValue = protocol::StreamsGroupCurrentMemberAssignmentValue;

void touch_endpoints(StreamsGroup& group) {
    group.endpoint_epoch = static_cast<int32_t>(group.changed.value() % INT32_MAX) + 1;
}

TaskAssignment to_task_assignment(const CurrentTasksValue& value) {
    TaskAssignment current{
        value.member_epoch,
        value.previous_member_epoch,
        static_cast<TaskAssignment::State>(value.state),
        read_tasks(value.active_tasks, value.standby_tasks, value.warmup_tasks),
        read_tasks(value.active_tasks_pending_revocation, value.standby_tasks_pending_revocation,
                   value.warmup_tasks_pending_revocation),
        {}};
    for (const auto* list : {&value.active_tasks, &value.active_tasks_pending_revocation}) {
        for (const auto& ids : *list) {
            // Older Kafka versions store no epochs.
            auto epochs = ids.assignment_epochs.value_or(std::vector<int32_t>());
            epochs.resize(ids.partitions.size(), std::max(value.member_epoch, 0));
            for (size_t i = 0; i < epochs.size(); ++i)
                current.active_since.insert_or_assign(
                    current.active_since.end(), {ids.subtopology_id, ids.partitions[i]}, epochs[i]);
        }
    }
    return current;
}

int32_t active_epoch(TaskCursor<int32_t>& since, const TaskId& task) {
    const int32_t* const found = since.find(task);
    CHECK(found != nullptr, "an active task has an epoch");
    return *found;
}

std::vector<const TaskId*> held_only_by(const TaskAssignment& one, const TaskAssignment& other) {
    std::vector<const TaskId*> result;
    for (const Tasks* tasks : {&one.assigned, &one.revoking}) {
        TaskCursor assigned(other.assigned);
        TaskCursor revoking(other.revoking);
        for (const auto& [task, role] : *tasks) {
            if (assigned.find(task) == nullptr && revoking.find(task) == nullptr)
                result.push_back(&task);
        }
    }
    return result;
}

void set_current(StreamsGroup& group, const std::string& id, TaskAssignment current) {
    StreamsMember& member = group.members[id];
    if (member.info.user_endpoint && current.assigned != member.current.assigned)
        touch_endpoints(group);
    for (const TaskId* task : held_only_by(member.current, current))
        group.holders.erase({*task, id});
    for (const TaskId* task : held_only_by(current, member.current))
        group.holders.emplace_hint(group.holders.end(), *task, id);
    member.current = std::move(current);
}

Status replay_member_info(StreamsGroup& group, const std::string& id, const StateRecord& record) {
    TRY(auto value, record_value<protocol::StreamsGroupMemberMetadataValue>(record));
    auto& info = group.members[id].info;
    if (info.user_endpoint != value.user_endpoint) touch_endpoints(group);
    if (info.instance_id) {
        const auto owner = group.member_of_instance.find(*info.instance_id);
        if (owner != group.member_of_instance.end() && owner->second == id)
            group.member_of_instance.erase(owner);
    }
    if (value.instance_id) group.member_of_instance[*value.instance_id] = id;
    info = std::move(value);
    if (record.value) return {};
    set_current(group, id, {});
    group.members.erase(id);
    if (group.members.empty()) group.shutdown_requester.clear();
    return {};
}

Status replay_streams_member(StreamsGroup& group, int16_t type, const StateRecord& record) {
    TRY(const std::string id, member_of_key(record));
    if (type == protocol::StreamsGroupMemberMetadataKey::kRecordType)
        return replay_member_info(group, id, record);
    if (type == protocol::StreamsGroupTargetAssignmentMemberKey::kRecordType) {
        TRY(const auto value,
            record_value<protocol::StreamsGroupTargetAssignmentMemberValue>(record));
        group.targets[id] = read_tasks(value.active_tasks, value.standby_tasks, value.warmup_tasks);
        if (!record.value) group.targets.erase(id);
    } else if (record.value || group.members.contains(id)) {
        TRY(const auto value, record_value<CurrentTasksValue>(record));
        set_current(group, id, to_task_assignment(value));
    }
    return {};
}

Status replay_topology(StreamsGroup& group, const StateRecord& record) {
    TRY(group.topology, record_value<Topology>(record));
    sort_subtopologies(group.topology);
    group.has_topology = record.value.has_value();
    group.configured = nullptr;
    group.subtopology_of_input.clear();
    for (const auto& one : group.topology.subtopologies) {
        for (const std::string& topic : input_topics(one))
            group.subtopology_of_input[topic] = one.subtopology_id;
    }
    return {};
}

}  // namespace

const std::string* StreamsMember::tag(const std::string& key) const {
    for (const auto& one : info.client_tags) {
        if (one.key == key) return &one.value;
    }
    return nullptr;
}

std::string_view StreamsGroup::state() const {
    if (members.empty()) return "Empty";
    if (!has_topology || topology.epoch != stored.validated_topology_epoch) return "NotReady";
    if (epoch > assignment_epoch) return "Assigning";
    for (const auto& [name, member] : members) {
        if (!member.current.has_reached(assignment_epoch)) return "Reconciling";
    }
    return "Stable";
}

const Tasks& StreamsGroup::target_of(const std::string& member) const {
    static const Tasks no_tasks;
    const auto found = targets.find(member);
    return found == targets.end() ? no_tasks : found->second;
}

Status StreamsGroup::replay(int16_t type, const StateRecord& record) {
    if (type == protocol::StreamsGroupTopologyKey::kRecordType)
        return replay_topology(*this, record);
    if (type == kGroupRecord) {
        TRY(stored, record_value<protocol::StreamsGroupMetadataValue>(record));
        if (endpoint_epoch != 0 && metadata_hash != stored.metadata_hash) touch_endpoints(*this);
        epoch = stored.epoch;
        metadata_hash = stored.metadata_hash;
    } else if (type == protocol::StreamsGroupTargetAssignmentMetadataKey::kRecordType) {
        TRY(const auto value,
            record_value<protocol::StreamsGroupTargetAssignmentMetadataValue>(record));
        assignment_epoch = std::max(value.assignment_epoch, 1);
        assigned_at = WallTime{value.assignment_timestamp};
    } else {
        return replay_streams_member(*this, type, record);
    }
    return {};
}

StateRecord StreamsGroup::next_epoch_record(protocol::StreamsGroupMetadataValue value) const {
    value.epoch = epoch + 1;
    return make_record(protocol::StreamsGroupMetadataKey{id}, value);
}

StateRecord StreamsGroup::target_epoch_record(int32_t target_epoch, WallTime when) const {
    return make_record(
        protocol::StreamsGroupTargetAssignmentMetadataKey{id},
        protocol::StreamsGroupTargetAssignmentMetadataValue{target_epoch, when.value()});
}

StateRecord StreamsGroup::target_record(const std::string& member, const Tasks& tasks) const {
    protocol::StreamsGroupTargetAssignmentMemberValue value;
    write_tasks(tasks, value.active_tasks, value.standby_tasks, value.warmup_tasks);
    return make_record(protocol::StreamsGroupTargetAssignmentMemberKey{id, member}, value);
}

StateRecord StreamsGroup::current_record(const std::string& member,
                                         const TaskAssignment& current) const {
    CurrentTasksValue value;
    value.member_epoch = current.epoch;
    value.previous_member_epoch = current.previous_epoch;
    value.state = static_cast<int8_t>(current.state);
    write_tasks(current.assigned, value.active_tasks, value.standby_tasks, value.warmup_tasks);
    write_tasks(current.revoking, value.active_tasks_pending_revocation,
                value.standby_tasks_pending_revocation, value.warmup_tasks_pending_revocation);
    for (auto* list : {&value.active_tasks, &value.active_tasks_pending_revocation}) {
        TaskCursor since(current.active_since);
        for (auto& ids : *list) {
            auto& epochs = ids.assignment_epochs.emplace();
            for (const int32_t index : ids.partitions)
                epochs.push_back(active_epoch(since, {ids.subtopology_id, index}));
        }
    }
    return make_record(protocol::StreamsGroupCurrentMemberAssignmentKey{id, member}, value);
}

void StreamsGroup::add_member_tombstones(const std::string& member,
                                         std::vector<StateRecord>& into) const {
    into.push_back(make_tombstone(protocol::StreamsGroupCurrentMemberAssignmentKey{id, member}));
    into.push_back(make_tombstone(protocol::StreamsGroupTargetAssignmentMemberKey{id, member}));
    into.push_back(make_tombstone(protocol::StreamsGroupMemberMetadataKey{id, member}));
}

}  // namespace ottla::coordinator
