// SPDX-License-Identifier: Apache-2.0
// Every reason to reject a StreamsGroupHeartbeat request.
#include <fmt/format.h>

#include <algorithm>

#include "features/groups/group_type.h"
#include "features/groups/heartbeat_requests.h"
#include "features/groups/streams/streams_groups.h"

namespace ottla::coordinator {

namespace {

using StreamsRequest = protocol::StreamsGroupHeartbeatRequest;

/// Both are kept once for each task.
constexpr size_t kMaxStreamsIdBytes = 255;
/// The topology and the member are written in one batch.
constexpr size_t kMaxTopologyBytes = 900'000;
constexpr size_t kMaxClientTags = 100;

std::unexpected<Error> bad_request(std::string detail) {
    return fail(ErrorCode::invalid_request, std::move(detail));
}

Status check_id_length(const std::string& id) {
    if (id.size() <= kMaxStreamsIdBytes) return {};
    return bad_request(
        fmt::format("A member id or subtopology id is longer than {} bytes.", kMaxStreamsIdBytes));
}

Status check_sent_topology(const StreamsRequest::Topology& topology) {
    // Kafka could not load such a group.
    if (topology.epoch < 0)
        return fail(ErrorCode::streams_invalid_topology_epoch, "The topology epoch is negative.");
    for (const auto& one : topology.subtopologies) {
        TRY_STATUS(check_id_length(one.subtopology_id));
        if (!one.source_topic_regex.empty())
            return bad_request("Streams groups do not support source topic patterns.");
        for (const auto& topic : one.state_changelog_topics) {
            if (topic.partitions == 0) continue;
            return fail(
                ErrorCode::streams_invalid_topology,
                fmt::format("Changelog topic {} must not have a partition count.", topic.name));
        }
    }
    if (protocol::encoded_size(0, to_topology(topology)) <= kMaxTopologyBytes) return {};
    return fail(ErrorCode::streams_invalid_topology,
                fmt::format("The topology is larger than {} bytes.", kMaxTopologyBytes));
}

Status check_distinct(const std::vector<StreamsRequest::TaskOffset>& offsets) {
    std::set<TaskId> seen;
    for (const auto& one : offsets) {
        if (!seen.insert({one.subtopology_id, one.partition}).second) {
            return bad_request(fmt::format("The heartbeat has two offsets for task {}_{}.",
                                           one.subtopology_id, one.partition));
        }
    }
    return {};
}

Status check_task_lists(const StreamsRequest& request) {
    size_t tasks = 0;
    for (const auto* field :
         {&request.active_tasks, &request.standby_tasks, &request.warmup_tasks}) {
        const auto& list = *field;
        if (request.member_epoch == 0 && (!list || !list->empty()))
            return bad_request("A joining member must send three empty task lists.");
        if (list.has_value() != request.active_tasks.has_value()) {
            return bad_request(
                "ActiveTasks, StandbyTasks and WarmupTasks must be all null or all non-null.");
        }
        if (!list) continue;
        for (const auto& ids : *list) {
            TRY_STATUS(check_id_length(ids.subtopology_id));
            tasks += ids.partitions.size();
        }
    }
    if (request.task_offsets) tasks = std::max(tasks, request.task_offsets->size());
    if (request.task_end_offsets) tasks = std::max(tasks, request.task_end_offsets->size());
    if (tasks <= kMaxStreamsTasks) return {};
    return bad_request(fmt::format("The request names more than {} tasks.", kMaxStreamsTasks));
}

Result<std::string> find_predecessor(const StreamsGroup& group, const StreamsRequest& request) {
    const std::string& id = request.member_id;
    const bool joins = request.member_epoch == 0;
    const auto owner = group.member_of_instance.find(request.instance_id.value_or(""));
    if (owner == group.member_of_instance.end()) {
        if (group.members.contains(id) && (joins || !request.instance_id)) return id;
        if (joins) return std::string();
        return std::unexpected(member_not_found(group.id, id));
    }
    if (owner->second == id) return id;
    const bool is_released = group.members.at(owner->second).current.epoch == kAwayEpoch;
    if (joins && is_released && !group.members.contains(id)) return owner->second;
    return fail(joins ? ErrorCode::unreleased_instance_id : ErrorCode::fenced_instance_id,
                fmt::format("The instance id belongs to member {}.", owner->second));
}

Status check_member_epoch(const TaskAssignment& current, const TaskReport& report) {
    if (report.epoch == 0 || report.epoch == current.epoch) return {};
    // The response with the current epoch may have been lost.
    const auto is_held = [&current](const auto& task) {
        return task.second == TaskRole::active ? current.active_since.contains(task.first)
                                               : current.holds(task.first);
    };
    if (report.epoch < current.epoch && report.epoch == current.previous_epoch && report.owned &&
        std::ranges::all_of(*report.owned, is_held)) {
        return {};
    }
    return std::unexpected(member_fenced(StreamsGroup::kType, report.epoch, current.epoch));
}

}  // namespace

Status validate_heartbeat(const protocol::StreamsGroupHeartbeatRequest& request) {
    TRY_STATUS(check_not_blank("MemberId", request.member_id));
    TRY_STATUS(check_not_blank("GroupId", request.group_id));
    TRY_STATUS(check_not_blank("InstanceId", request.instance_id));
    TRY_STATUS(check_not_blank("RackId", request.rack_id));
    TRY_STATUS(check_id_length(request.member_id));
    const int32_t epoch = request.member_epoch;
    if (epoch < kAwayEpoch) return bad_request("MemberEpoch is invalid.");
    if (epoch == kAwayEpoch && !request.instance_id)
        return bad_request("InstanceId can't be null.");
    if (epoch == 0 && request.rebalance_timeout_ms == -1)
        return bad_request("A joining member must send its rebalance timeout.");
    if (request.client_tags && request.client_tags->size() > kMaxClientTags) {
        return bad_request(fmt::format("A member may have {} client tags.", kMaxClientTags));
    }
    TRY_STATUS(check_task_lists(request));
    if (request.task_offsets) TRY_STATUS(check_distinct(*request.task_offsets));
    if (request.task_end_offsets) TRY_STATUS(check_distinct(*request.task_end_offsets));
    if (request.topology.has_value() != (epoch == 0))
        return bad_request("A member sends its topology when it joins, and only then.");
    return request.topology ? check_sent_topology(*request.topology) : Status();
}

Status StreamsGroups::check(const StreamsGroup& group, Heartbeat& beat) const {
    const int32_t epoch = beat.request.member_epoch;
    if (!contains(group.id)) {
        const bool is_taken = ids().exists(group.id) && !ids().is_empty_classic(group.id);
        if (epoch != 0 || is_taken) return std::unexpected(not_found(group.id));
    }
    TRY(beat.predecessor, find_predecessor(group, beat.request));
    if (epoch < 0) return {};
    if (beat.predecessor.empty()) {
        if (group.members.size() < settings_.max_size) return check_topology(group, beat);
        return std::unexpected(group_full(StreamsGroup::kType, settings_.max_size));
    }
    const TaskAssignment& current = group.members.at(beat.predecessor).current;
    TRY_STATUS(check_member_epoch(current, beat.report));
    TRY_STATUS(check_topology(group, beat));
    if (!beat.report.owned || beat.configured->problem) return {};
    const auto& counts = beat.configured->task_counts;
    for (const auto& [task, role] : *beat.report.owned) {
        const auto count = counts.find(task.subtopology);
        const bool exists =
            count != counts.end() && task.partition >= 0 && task.partition < count->second;
        // A topic may have been created again with fewer partitions.
        if (exists || current.holds(task)) continue;
        return bad_request(
            fmt::format("The topology has no task {}_{}.", task.subtopology, task.partition));
    }
    return {};
}

Status StreamsGroups::check_topology(const StreamsGroup& group, Heartbeat& beat) const {
    Topology sent;
    if (beat.request.topology) {
        sent = to_topology(*beat.request.topology);
        if (group.has_topology && sent.epoch >= group.topology.epoch && sent != group.topology) {
            return bad_request(
                "The topology differs from the group's, and topology updates are not supported. "
                "Use another application.id, or delete the group.");
        }
    } else if (!group.has_topology) {
        // This makes the member join again, with its topology.
        return std::unexpected(member_not_found(group.id, beat.request.member_id));
    }
    beat.configured = group.configured;
    if (beat.configured && beat.configured->topics_seen == cluster_.topics_version()) return {};
    TRY(auto configured, configure_topology(group.has_topology ? group.topology : sent, cluster_));
    beat.configured = std::make_shared<const ConfiguredTopology>(std::move(configured));
    return {};
}

}  // namespace ottla::coordinator
