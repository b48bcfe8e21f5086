// SPDX-License-Identifier: Apache-2.0
// What members do between rebalances: fetch their assignment, say that they live, and go.
#include <fmt/format.h>

#include "coordinator/errors.h"
#include "features/groups/classic/classic_groups.h"
#include "features/groups/group_records.h"

namespace ottla::coordinator {

using protocol::SyncGroupResponse;

namespace {

bool contradicts(const std::optional<std::string>& asked, const std::optional<std::string>& here) {
    return asked && here && *asked != *here;
}

}  // namespace

ErrorCode ClassicGroups::check_sync(const ClassicGroup& group,
                                    const protocol::SyncGroupRequest& request) {
    const ErrorCode member = group.check_member(request.member_id, request.group_instance_id);
    if (member != ErrorCode::none) return member;
    if (request.generation_id != group.generation()) return ErrorCode::illegal_generation;
    if (contradicts(request.protocol_type, group.protocol_type()) ||
        contradicts(request.protocol_name, group.protocol())) {
        return ErrorCode::inconsistent_group_protocol;
    }
    return group.is(State::preparing_rebalance) ? ErrorCode::rebalance_in_progress
                                                : ErrorCode::none;
}

void ClassicGroups::member_synced(ClassicGroup& group, const std::string& member) {
    group.synced(member);
    if (group.awaiting_sync().empty()) deadlines_.cancel({group.id(), Due::sync, ""});
}

void ClassicGroups::sync(Ticket ticket, const protocol::SyncGroupRequest& request, Turn turn) {
    ClassicGroup* group = find_mutable(request.group_id);
    const ErrorCode code = group == nullptr || group->is(State::empty)
                               ? ErrorCode::unknown_member_id
                               : check_sync(*group, request);
    if (code != ErrorCode::none) {
        turn.effects.reply(ticket, SyncGroupResponse{.error_code = wire_code(code)});
        return;
    }
    ClassicMember& member = *group->find(request.member_id);
    member_synced(*group, member.id);
    if (group->is(State::stable)) {
        turn.effects.reply(ticket, SyncGroupResponse{.protocol_type = group->protocol_type(),
                                                     .protocol_name = group->protocol(),
                                                     .assignment = member.assignment});
        return;
    }
    if (const auto overtaken = std::exchange(member.syncing, ticket)) {
        turn.effects.reply(
            *overtaken,
            SyncGroupResponse{.error_code = wire_code(ErrorCode::rebalance_in_progress)});
    }
    if (group->is_leader(member.id)) take_assignment(*group, request, turn);
}

void ClassicGroups::take_assignment(ClassicGroup& group,
                                    const protocol::SyncGroupRequest& request,
                                    Turn turn) {
    AssignmentWrite write{.group = group.id(), .generation = group.generation()};
    for (const auto& one : request.assignments) {
        if (group.find(one.member_id) == nullptr) continue;
        // A member keeps it for long: not a slice of the frame.
        write.assignments.insert_or_assign(one.member_id, Buffer::copy_of(one.assignment.span()));
    }
    if (write.assignments.size() < group.members().size()) {
        turn.effects.notes.push_back(
            fmt::format("group {}: leader {} sent no assignment for {} of {} members", group.id(),
                        request.member_id, group.members().size() - write.assignments.size(),
                        group.members().size()));
    }
    const uint64_t id = next_write_++;
    turn.effects.writes.push_back({.records = {group_record(group, &write.assignments)}, .id = id});
    assignment_writes_.emplace(id, std::move(write));
}

void ClassicGroups::assignment_written(const AssignmentWrite& write,
                                       const Status& outcome,
                                       Turn turn) {
    ClassicGroup* group = find_mutable(write.group);
    if (group == nullptr || !group->is(State::completing_rebalance) ||
        group->generation() != write.generation) {
        return;  // A newer rebalance has begun: this assignment is nobody's.
    }
    if (!outcome) {
        const ErrorCode code = coordinator_error(outcome.error().code);
        send_assignments(*group, code, turn);
        rebalance(*group,
                  {RebalanceKind::coordinator,
                   fmt::format("the assignment could not be stored ({})", outcome.error().detail)},
                  turn);
        return;
    }
    for (const auto& [id, assignment] : write.assignments) {
        if (ClassicMember* member = group->find(id)) member->assignment = assignment;
    }
    send_assignments(*group, ErrorCode::none, turn);
    group->move_to(State::stable, turn.moment.wall);
}

void ClassicGroups::written(uint64_t id, const Status& outcome, Turn turn) {
    if (const auto node = assignment_writes_.extract(id)) {
        assignment_written(node.mapped(), outcome, turn);
    } else if (auto replaced = static_writes_.extract(id)) {
        static_written(std::move(replaced.mapped()), outcome, turn);
    }
}

void ClassicGroups::heartbeat(Ticket ticket, const protocol::HeartbeatRequest& request, Turn turn) {
    const ClassicGroup* group = find(request.group_id);
    ErrorCode code = ErrorCode::unknown_member_id;
    if (group != nullptr) code = group->check_member(request.member_id, request.group_instance_id);
    if (code == ErrorCode::none) {
        if (request.generation_id != group->generation()) {
            code = ErrorCode::illegal_generation;
        } else {
            keep_alive(*group, *group->find(request.member_id), turn);
            if (group->is(State::preparing_rebalance)) code = ErrorCode::rebalance_in_progress;
        }
    }
    turn.effects.reply(ticket, protocol::HeartbeatResponse{.error_code = wire_code(code)});
}

ErrorCode ClassicGroups::leave_one(ClassicGroup& group,
                                   const std::string& member,
                                   const std::optional<std::string>& instance,
                                   Turn turn) {
    std::string id = member;
    if (member.empty()) {  // An administrator removes a static member by its name.
        const auto known = instance ? group.member_of_instance(*instance) : std::nullopt;
        if (!known) return ErrorCode::unknown_member_id;
        id = *known;
    } else if (!group.is_pending(member)) {
        const ErrorCode code = group.check_member(member, instance);
        if (code != ErrorCode::none) return code;
    }
    drop_member(group, id, turn);
    return ErrorCode::none;
}

void ClassicGroups::leave(Ticket ticket, const protocol::LeaveGroupRequest& request, Turn turn) {
    ClassicGroup* group = find_mutable(request.group_id);
    protocol::LeaveGroupResponse response;
    std::vector<std::string> gone;
    for (const auto& leaver : request.members) {
        const ErrorCode code =
            group == nullptr ? ErrorCode::unknown_member_id
                             : leave_one(*group, leaver.member_id, leaver.group_instance_id, turn);
        if (code == ErrorCode::none) {
            const std::string& who =
                leaver.member_id.empty() ? leaver.group_instance_id.value_or("") : leaver.member_id;
            gone.push_back(leaver.reason ? fmt::format("{} (reason: {})", who, *leaver.reason)
                                         : who);
        }
        response.members.push_back({leaver.member_id, leaver.group_instance_id, wire_code(code)});
    }
    turn.effects.reply(ticket, std::move(response));
    if (gone.empty() || group->is(State::empty)) return;
    rebalance_or_complete(
        *group, {RebalanceKind::member_left, fmt::format("{} left", fmt::join(gone, ", "))}, turn);
}

}  // namespace ottla::coordinator
