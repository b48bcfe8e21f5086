// SPDX-License-Identifier: Apache-2.0
// The writes of a StreamsGroupHeartbeat request, in their order.
#include <fmt/format.h>

#include <algorithm>

#include "base/settings/resources.h"
#include "features/groups/group_type.h"
#include "features/groups/heartbeat_requests.h"
#include "features/groups/streams/sticky_assignor.h"
#include "features/groups/streams/streams_groups.h"

namespace ottla::coordinator {

namespace {

using MemberInfo = protocol::StreamsGroupMemberMetadataValue;

/// A field that is null stays as it was.
MemberInfo updated_info(MemberInfo info,
                        const StreamsGroups::Request& request,
                        const Asker& caller) {
    info.client_id = caller.client_id;
    info.client_host = caller.host;
    if (request.instance_id) info.instance_id = request.instance_id;
    if (request.rack_id) info.rack_id = request.rack_id;
    if (request.rebalance_timeout_ms != -1)
        info.rebalance_timeout_ms = request.rebalance_timeout_ms;
    if (request.topology) info.topology_epoch = request.topology->epoch;
    if (request.process_id) info.process_id = *request.process_id;
    if (request.member_epoch == 0) info.user_endpoint.reset();
    if (request.user_endpoint)
        info.user_endpoint =
            MemberInfo::Endpoint{request.user_endpoint->host, request.user_endpoint->port};
    if (request.client_tags) {
        std::map<std::string, std::string> sorted;
        for (const auto& tag : *request.client_tags) sorted[tag.key] = tag.value;
        info.client_tags.clear();
        for (const auto& [key, value] : sorted) info.client_tags.push_back({key, value});
    }
    return info;
}

bool affects_assignment(const MemberInfo& before, const MemberInfo& after) {
    return before.process_id != after.process_id || before.rack_id != after.rack_id ||
           before.client_tags != after.client_tags || before.topology_epoch != after.topology_epoch;
}

TaskOffsets known_offsets(const std::vector<StreamsGroups::Request::TaskOffset>& reported,
                          const Topology& topology) {
    TaskOffsets offsets;
    for (const auto& one : reported) {
        if (find_subtopology(topology, one.subtopology_id) != nullptr)
            offsets[{one.subtopology_id, one.partition}] = one.offset;
    }
    return offsets;
}

}  // namespace

void StreamsGroups::heartbeat(Ticket ticket,
                              const Asker& caller,
                              const Request& request,
                              Turn step) {
    StreamsGroup created;
    created.id = request.group_id;
    const StreamsGroup& group = contains(created.id) ? at(created.id) : created;
    const auto beat = std::make_shared<Heartbeat>(
        Heartbeat{.ticket = ticket,
                  .caller = caller,
                  .request = request,
                  .report = {request.member_id, request.member_epoch, std::nullopt},
                  .is_first_member = group.members.empty()});
    if (request.active_tasks && request.standby_tasks && request.warmup_tasks) {
        beat->report.owned =
            read_tasks(*request.active_tasks, *request.standby_tasks, *request.warmup_tasks);
    }
    if (const Status valid = check(group, *beat); !valid) {
        step.effects.reply(ticket, error_response<StreamsHeartbeatResult>(valid.error()));
        return;
    }
    if (request.member_epoch < 0) {
        leave(*beat, step);
        return;
    }
    // A member stays alive even while the log rejects writes.
    keep_alive(group.id, request.member_id, step);
    Write write;
    if (!contains(group.id) && ids().is_empty_classic(group.id)) {
        write.records.push_back(make_tombstone(protocol::GroupMetadataKey{group.id}));
    }
    update_member(group, *beat, write);
    update_group(group, *beat, write);
    write_then<StreamsHeartbeatResult>(std::move(write), ticket, step,
                                       [this, beat](Turn next) { update_target(beat, next); });
}

void StreamsGroups::leave(const Heartbeat& beat, Turn step) {
    StreamsGroup& group = at(beat.request.group_id);
    const std::string& id = beat.request.member_id;
    if (beat.request.shutdown_application && group.shutdown_requester.empty())
        group.shutdown_requester = id;
    Write write;
    if (beat.request.member_epoch == kAwayEpoch) {
        // Its tasks wait for the next owner of the instance id, until the session times out.
        TaskAssignment away = group.members.at(id).current;
        away.epoch = kAwayEpoch;
        away.state = TaskAssignment::State::stable;
        away.revoking.clear();
        for (auto& [task, since] : away.active_since) since = 0;
        write.records.push_back(group.current_record(id, away));
        write.next = follow_up([this, name = group.id, id](const Status& appended, Turn next) {
            if (appended) watch_revocation(name, id, next);
        });
    } else {
        write =
            remove(group, {id}, {RebalanceKind::member_left, fmt::format("member {} left", id)});
    }
    StreamsHeartbeatResult result;
    result.member_id = id;
    result.member_epoch = beat.request.member_epoch;
    write.replies.push_back({beat.ticket, Answer::of(std::move(result))});
    step.effects.writes.push_back(std::move(write));
}

void StreamsGroups::update_member(const StreamsGroup& group, Heartbeat& beat, Write& write) {
    const std::string& id = beat.request.member_id;
    const bool is_new = beat.predecessor.empty();
    const StreamsMember blank;
    const StreamsMember& before = is_new ? blank : group.members.at(beat.predecessor);
    const MemberInfo info = updated_info(before.info, beat.request, beat.caller);
    if (beat.predecessor == id && info == before.info) return;

    const bool replaces = !is_new && beat.predecessor != id;
    if (replaces) group.add_member_tombstones(beat.predecessor, write.records);
    write.records.push_back(
        make_record(protocol::StreamsGroupMemberMetadataKey{group.id, id}, info));
    if (replaces)
        write.records.push_back(group.target_record(id, group.target_of(beat.predecessor)));
    // Kafka cannot work with a member that has no current assignment.
    if (beat.predecessor != id) write.records.push_back(group.current_record(id, before.current));
    if (is_new) {
        beat.cause = {RebalanceKind::member_joined, fmt::format("member {} joined", id)};
    } else if (!info.instance_id || affects_assignment(before.info, info)) {
        beat.cause = {RebalanceKind::member_rejoined,
                      fmt::format("member {} changed its metadata", id)};
    }
}

void StreamsGroups::update_group(const StreamsGroup& group, Heartbeat& beat, Write& write) const {
    int32_t topology_epoch = group.topology.epoch;
    if (!group.has_topology && beat.request.topology) {
        topology_epoch = beat.request.topology->epoch;
        write.records.push_back(make_record(protocol::StreamsGroupTopologyKey{group.id},
                                            to_topology(*beat.request.topology)));
    }
    protocol::StreamsGroupMetadataValue value = group.stored;
    value.metadata_hash = beat.configured->metadata_hash;
    value.validated_topology_epoch = beat.configured->problem ? -1 : topology_epoch;
    if (beat.cause.empty() && value != group.stored) {
        beat.cause = {RebalanceKind::topics_changed, "the topics of the topology changed"};
    }
    auto& configs = value.last_assignment_configs.emplace();
    configs.push_back({"num.standby.replicas", std::to_string(standby_replicas(group.id))});
    if (const std::vector<std::string> tags = rack_tags(group.id); !tags.empty()) {
        configs.push_back({"rack.aware.assignment.tags", fmt::format("{}", fmt::join(tags, ","))});
    }
    if (beat.cause.empty() && value != group.stored) {
        beat.cause = {RebalanceKind::coordinator, "the assignment settings changed"};
    }
    if (!beat.cause.empty()) write.records.push_back(group.next_epoch_record(std::move(value)));
}

void StreamsGroups::update_target(const HeartbeatPtr& beat, Turn step) {
    const Request& request = beat->request;
    StreamsGroup& group = at(request.group_id);
    group.note_rebalance(beat->cause, step);
    group.configured = beat->configured;
    StreamsMember& member = group.members.at(request.member_id);
    if (request.task_offsets) member.offsets = known_offsets(*request.task_offsets, group.topology);
    if (request.task_end_offsets)
        member.end_offsets = known_offsets(*request.task_end_offsets, group.topology);
    if (request.shutdown_application && group.shutdown_requester.empty())
        group.shutdown_requester = request.member_id;
    if (beat->is_first_member) {
        const int64_t delay =
            cluster_.group_time(group.id, group_setting::kStreamsInitialRebalanceDelayMs,
                                settings_.initial_rebalance_delay);
        group.assign_after = step.moment.now + std::chrono::milliseconds(delay);
    }
    const int64_t interval = cluster_.group_time(
        group.id, group_setting::kStreamsAssignmentIntervalMs, settings_.assignment_interval);
    const bool is_due = step.moment.now >= group.assign_after &&
                        group.is_assignment_due(step.moment.wall, interval);
    write_then<StreamsHeartbeatResult>(is_due ? assign(group, step.moment.wall) : Write(),
                                       beat->ticket, step,
                                       [this, beat](Turn next) { reconcile(beat, next); });
}

Write StreamsGroups::assign(const StreamsGroup& group, WallTime now) const {
    const std::vector<std::string> tags = rack_tags(group.id);
    std::vector<AssignorMember> members;
    for (const auto& [id, member] : group.members) {
        members.push_back({member.info.process_id, group.target_of(id), member.offsets, {}});
        for (const std::string& key : tags) {
            const std::string* value = member.tag(key);
            members.back().rack_tags.push_back(value == nullptr ? "" : *value);
        }
    }
    std::vector<AssignorSubtopology> subtopologies;
    for (const auto& [id, count] : group.configured->task_counts) {
        const bool is_stateful =
            !find_subtopology(group.topology, id)->state_changelog_topics.empty();
        subtopologies.push_back({id, count, is_stateful});
    }
    const std::vector<Tasks> targets =
        assign_sticky(members, subtopologies, static_cast<size_t>(standby_replicas(group.id)));
    // If only a part is written, the target stays outdated and is computed again.
    Write write{.atomic = false};
    size_t index = 0;
    for (const auto& [id, member] : group.members) {
        const Tasks& target = targets[index++];
        if (!group.targets.contains(id) || target != group.target_of(id))
            write.records.push_back(group.target_record(id, target));
    }
    write.records.push_back(group.target_epoch_record(group.epoch, now));
    return write;
}

void StreamsGroups::reconcile(const HeartbeatPtr& beat, Turn step) {
    const StreamsGroup& group = at(beat->request.group_id);
    const TaskReport& report = beat->report;
    const TaskAssignment& current = group.members.at(report.member).current;
    Write write;
    bool has_new_tasks = false;
    if (report.epoch == 0 || !current.has_reached(group.assignment_epoch)) {
        const TaskAssignment next = reconcile_tasks(group, report, faults_);
        if (next != current) write.records.push_back(group.current_record(report.member, next));
        has_new_tasks = next.assigned != current.assigned;
    }
    auto then = [this, beat, has_new_tasks, is_changed = !write.records.empty()](Turn next) {
        const std::string& id = beat->request.group_id;
        if (is_changed) watch_revocation(id, beat->report.member, next);
        next.effects.reply(beat->ticket, response(*beat, has_new_tasks, next.moment.now),
                           at(id).changed);
    };
    write_then<StreamsHeartbeatResult>(std::move(write), beat->ticket, step, std::move(then));
}

}  // namespace ottla::coordinator
