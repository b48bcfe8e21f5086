// SPDX-License-Identifier: Apache-2.0
// What members and administrators are told about a streams group.
#include <fmt/format.h>

#include <algorithm>

#include "base/settings/resources.h"
#include "features/groups/heartbeat_requests.h"
#include "features/groups/streams/streams_groups.h"

namespace ottla::coordinator {

namespace {

using protocol::StreamsGroupDescribeResponse;
using protocol::StreamsGroupHeartbeatResponse;

std::vector<StreamsGroupHeartbeatResponse::TopicPartition> input_partitions(
    const StreamsGroup& group, const Tasks& tasks, bool of_active) {
    std::map<std::string, std::vector<int32_t>> by_subtopology;
    for (const auto& [task, role] : tasks) {
        if ((role == TaskRole::active) == of_active)
            by_subtopology[task.subtopology].push_back(task.partition);
    }
    std::vector<StreamsGroupHeartbeatResponse::TopicPartition> result;
    for (const auto& [topic, subtopology] : group.subtopology_of_input) {
        const std::vector<int32_t>& indexes = by_subtopology[subtopology];
        const auto end =
            std::ranges::lower_bound(indexes, group.configured->partition_counts.at(topic));
        if (end != indexes.begin()) result.push_back({topic, {indexes.begin(), end}});
    }
    return result;
}

/// One entry for each endpoint, with the tasks of all its threads.
std::vector<StreamsGroupHeartbeatResponse::EndpointToPartitions> endpoint_partitions(
    const StreamsGroup& group) {
    std::map<std::pair<std::string, uint16_t>, Tasks> by_endpoint;
    for (const auto& [id, member] : group.members) {
        const auto& endpoint = member.info.user_endpoint;
        const Tasks& tasks = member.current.assigned;
        if (endpoint)
            by_endpoint[{endpoint->host, endpoint->port}].insert(tasks.begin(), tasks.end());
    }
    std::vector<StreamsGroupHeartbeatResponse::EndpointToPartitions> result;
    result.reserve(by_endpoint.size());
    for (const auto& [endpoint, tasks] : by_endpoint) {
        result.push_back({{endpoint.first, endpoint.second},
                          input_partitions(group, tasks, true),
                          input_partitions(group, tasks, false)});
    }
    return result;
}

StreamsGroupDescribeResponse::Topology describe_topology(const Topology& topology,
                                                         ClusterFacts& cluster) {
    const Result<ConfiguredTopology> configured = configure_topology(topology, cluster);
    StreamsGroupDescribeResponse::Topology result;
    result.epoch = topology.epoch;
    auto& subtopologies = result.subtopologies.emplace();
    for (const auto& from : topology.subtopologies) {
        subtopologies.push_back(
            {from.subtopology_id, from.source_topics, from.repartition_sink_topics, {}, {}});
        auto& to = subtopologies.back();
        copy_topic_infos(from.state_changelog_topics, to.state_changelog_topics);
        copy_topic_infos(from.repartition_source_topics, to.repartition_source_topics);
        if (!configured || configured->problem) continue;
        for (auto* topics : {&to.state_changelog_topics, &to.repartition_source_topics}) {
            for (auto& topic : *topics)
                topic.partitions = configured->partition_counts.at(topic.name);
        }
    }
    return result;
}

StreamsGroupDescribeResponse::Assignment describe_tasks(const Tasks& tasks) {
    StreamsGroupDescribeResponse::Assignment result;
    write_tasks(tasks, result.active_tasks, result.standby_tasks, result.warmup_tasks);
    return result;
}

StreamsGroupDescribeResponse::Member describe_member(const StreamsGroup& group,
                                                     const std::string& id) {
    const StreamsMember& member = group.members.at(id);
    const auto& info = member.info;
    StreamsGroupDescribeResponse::Member result{
        .member_id = id,
        .member_epoch = member.current.epoch,
        .instance_id = info.instance_id,
        .rack_id = info.rack_id,
        .client_id = info.client_id,
        .client_host = info.client_host,
        .topology_epoch = info.topology_epoch,
        .process_id = info.process_id,
        .assignment = describe_tasks(member.current.assigned),
        .target_assignment = describe_tasks(group.target_of(id))};
    if (info.user_endpoint)
        result.user_endpoint = StreamsGroupDescribeResponse::Endpoint{info.user_endpoint->host,
                                                                      info.user_endpoint->port};
    for (const auto& tag : info.client_tags) result.client_tags.push_back({tag.key, tag.value});
    for (const auto& [task, offset] : member.offsets)
        result.task_offsets.push_back({task.subtopology, task.partition, offset});
    for (const auto& [task, offset] : member.end_offsets)
        result.task_end_offsets.push_back({task.subtopology, task.partition, offset});
    return result;
}

}  // namespace

void StreamsGroups::add_status(const Heartbeat& beat,
                               Instant now,
                               StreamsHeartbeatResult& result) const {
    const StreamsGroup& group = *find(beat.request.group_id);
    const StreamsMember& member = group.members.at(beat.request.member_id);
    auto& list = result.status.emplace();
    const auto add = [&list](StreamsStatus status, std::string detail) {
        list.push_back({static_cast<int8_t>(status), std::move(detail)});
    };
    if (member.info.topology_epoch < group.topology.epoch) {
        add(StreamsStatus::stale_topology,
            fmt::format("The member has topology epoch {}, and the group {}.",
                        member.info.topology_epoch, group.topology.epoch));
    }
    if (group.assignment_epoch < group.epoch) {
        add(StreamsStatus::assignment_delayed,
            now < group.assign_after ? "The assignment waits for the initial rebalance delay."
                                     : "The assignment waits for the assignment interval.");
    }
    if (const auto& problem = beat.configured->problem) add(problem->status, problem->detail);
    if (!group.shutdown_requester.empty()) {
        add(StreamsStatus::shutdown_application,
            fmt::format("Member {} failed and asked the whole application to shut down.",
                        group.shutdown_requester));
    }
    // Clients of version 0 fail on this status code.
    if (beat.caller.version == 0) return;
    std::vector<std::string> missing = rack_tags(group.id);
    std::erase_if(missing,
                  [&member](const std::string& key) { return member.tag(key) != nullptr; });
    if (missing.empty()) return;
    add(StreamsStatus::missing_client_tags,
        fmt::format("Rack-aware standby assignment needs client.tag.* settings for: {}",
                    fmt::join(missing, ", ")));
}

StreamsHeartbeatResult StreamsGroups::response(const Heartbeat& beat,
                                               bool has_new_tasks,
                                               Instant now) const {
    const StreamsGroup& group = *find(beat.request.group_id);
    const TaskAssignment& current = group.members.at(beat.report.member).current;
    StreamsHeartbeatResult result;
    result.member_id = beat.report.member;
    result.member_epoch = current.epoch;
    result.missing_topics = beat.configured->missing_topics;
    add_status(beat, now, result);

    int64_t interval = cluster_.group_time(group.id, group_setting::kStreamsHeartbeatIntervalMs,
                                           settings_.heartbeat_interval);
    // Clients wait two intervals for a missing source topic, so that interval is never shortened.
    const bool is_waiting = beat.configured->problem ? !result.missing_topics.empty()
                                                     : !current.has_reached(group.epoch);
    if (is_waiting) interval = std::min(interval, kRebalanceHeartbeatMs);
    result.heartbeat_interval_ms = static_cast<int32_t>(interval);
    result.task_offset_interval_ms = static_cast<int32_t>(cluster_.group_time(
        group.id, group_setting::kStreamsTaskOffsetIntervalMs, settings_.task_offset_interval));
    result.acceptable_recovery_lag = cluster_.group_time(
        group.id, group_setting::kStreamsAcceptableRecoveryLag, settings_.acceptable_recovery_lag);

    // A member that reports other tasks may have missed a response.
    const bool differs = beat.report.owned && *beat.report.owned != current.assigned;
    if (has_new_tasks || differs || beat.report.epoch == 0) {
        write_tasks(current.assigned, result.active_tasks.emplace(), result.standby_tasks.emplace(),
                    result.warmup_tasks.emplace());
    }
    result.endpoint_information_epoch = group.endpoint_epoch;
    if (beat.request.endpoint_information_epoch != group.endpoint_epoch)
        result.partitions_by_user_endpoint = endpoint_partitions(group);
    return result;
}

void StreamsGroups::describe(Ticket ticket, const std::string& id, Turn step) const {
    const StreamsGroup* group = find(id);
    if (group == nullptr) {
        step.effects.reply(ticket, error_response<Description>(not_found(id)));
        return;
    }
    Description result;
    result.topology = describe_topology(group->topology, cluster_);
    result.assignor_name = "sticky";
    result.group_state = group->state();
    result.group_epoch = group->epoch;
    result.assignment_epoch = group->assignment_epoch;
    result.rebalance_causes = group->causes.list();
    for (const auto& [name, member] : group->members)
        result.members.push_back(describe_member(*group, name));
    step.effects.reply(ticket, std::move(result), group->changed);
}

}  // namespace ottla::coordinator
