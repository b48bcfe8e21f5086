// SPDX-License-Identifier: Apache-2.0
// JoinGroup: who becomes a member, under which id, and whether the others have to hear of it.
#include <algorithm>

#include <fmt/format.h>

#include "coordinator/errors.h"
#include "features/groups/classic/classic_groups.h"
#include "features/groups/group_records.h"

namespace ottla::coordinator {

namespace {

using protocol::JoinGroupRequest;
using protocol::JoinGroupResponse;

/// What a member that has been told about no generation may take to come back for the first one.
constexpr int32_t kNewMemberTimeoutMs = 5 * 60 * 1000;
/// From here on a client is given its id first, so that one that gives up leaves no member behind.
constexpr int16_t kFirstWithKnownId = 4;
constexpr int16_t kFirstToSkipAssignment = 9;

std::string new_member_id(const std::string& prefix, const Uuid& id) {
    std::string text = prefix + "-";
    for (size_t i = 0; i < id.bytes.size(); ++i) {
        if (i == 4 || i == 6 || i == 8 || i == 10) text += '-';
        text += fmt::format("{:02x}", id.bytes[i]);
    }
    return text;
}

JoinGroupResponse join_error(const std::string& member, ErrorCode code) {
    JoinGroupResponse response;
    response.error_code = wire_code(code);
    response.member_id = member;
    return response;
}

std::string join_reason(const JoinGroupRequest& request) {
    return request.reason && !request.reason->empty() ? fmt::format(" ({})", *request.reason) : "";
}

}  // namespace

JoinGroupResponse generation_response(const ClassicGroup& group, const ClassicMember& member) {
    JoinGroupResponse response;
    response.generation_id = group.generation();
    response.protocol_type = group.protocol_type();
    response.protocol_name = group.protocol();
    response.leader = group.leader().value_or("");
    response.member_id = member.id;
    if (!group.is_leader(member.id)) return response;
    for (const auto& [id, other] : group.members()) {
        response.members.push_back(
            {id, other.instance_id, other.metadata_of(group.protocol().value_or(""))});
    }
    return response;
}

bool ClassicGroups::has_capacity(const ClassicGroup& group, const std::string& member) const {
    const ClassicMember* known = group.find(member);
    switch (group.state()) {
        case State::empty: return true;
        case State::preparing_rebalance:
            return (known != nullptr && known->is_joining()) ||
                   group.joining_count() < settings_.max_size;
        case State::completing_rebalance:
        case State::stable: return known != nullptr || group.members().size() < settings_.max_size;
    }
    return true;
}

void ClassicGroups::join(Ticket ticket,
                         const Asker& who,
                         const JoinGroupRequest& request,
                         Turn turn) {
    const bool is_new_group = find(request.group_id) == nullptr;
    if (is_new_group && !request.member_id.empty()) {
        turn.effects.reply(ticket, join_error(request.member_id, ErrorCode::unknown_member_id));
        return;
    }
    ClassicGroup& group = find_or_make(request.group_id, turn.moment.wall);
    if (!has_capacity(group, request.member_id)) {
        drop_member(group, request.member_id, turn);
        turn.effects.reply(ticket, join_error("", ErrorCode::group_max_size_reached));
    } else if (request.member_id.empty()) {
        join_new(ticket, who, request, group, turn);
    } else {
        join_known(ticket, who, request, group, turn);
    }
    if (!is_new_group) return;
    if (group.members().empty() && !group.has_pending()) {
        forget(request.group_id);  // It was refused: nothing has begun.
        return;
    }
    // The next coordinator should know the group even if nobody gets any further.
    turn.effects.writes.push_back({.records = {new_group_record(group)}, .id = next_write_++});
}

void ClassicGroups::join_new(Ticket ticket,
                             const Asker& who,
                             const JoinGroupRequest& request,
                             ClassicGroup& group,
                             Turn turn) {
    if (!group.supports(request.protocol_type, distinct_protocols(request.protocols))) {
        turn.effects.reply(ticket, join_error("", ErrorCode::inconsistent_group_protocol));
        return;
    }
    const std::string id =
        new_member_id(request.group_instance_id.value_or(who.client_id), who.fresh_id);
    if (request.group_instance_id) {
        const auto before = group.member_of_instance(*request.group_instance_id);
        if (before) {
            replace_static(ticket, who, request, group, *before, id, turn);
        } else {
            add_member(ticket, who, request, group, id, turn);
        }
    } else if (who.version >= kFirstWithKnownId) {
        group.add_pending(id);
        set_deadline(group, Due::member, id, request.session_timeout_ms, turn);
        turn.effects.reply(ticket, join_error(id, ErrorCode::member_id_required));
    } else {
        add_member(ticket, who, request, group, id, turn);
    }
}

void ClassicGroups::join_known(Ticket ticket,
                               const Asker& who,
                               const JoinGroupRequest& request,
                               ClassicGroup& group,
                               Turn turn) {
    const std::string& id = request.member_id;
    ErrorCode code = ErrorCode::none;
    if (!group.supports(request.protocol_type, distinct_protocols(request.protocols))) {
        code = ErrorCode::inconsistent_group_protocol;
    } else if (group.is_pending(id)) {
        // An id that was given to a dynamic member comes back with an instance: no client does that.
        if (request.group_instance_id) code = ErrorCode::unknown_server_error;
    } else {
        code = group.check_member(id, request.group_instance_id);
    }
    if (code != ErrorCode::none) {
        turn.effects.reply(ticket, join_error(id, code));
    } else if (group.is_pending(id)) {
        add_member(ticket, who, request, group, id, turn);
    } else {
        join_again(ticket, request, group, *group.find(id), turn);
    }
}

void ClassicGroups::join_again(Ticket ticket,
                               const JoinGroupRequest& request,
                               ClassicGroup& group,
                               ClassicMember& member,
                               Turn turn) {
    ClassicProtocols protocols = distinct_protocols(request.protocols);
    const bool says_the_same = member.protocols == protocols;
    const bool is_told = (group.is(State::completing_rebalance) && says_the_same) ||
                         (group.is(State::stable) && says_the_same && !group.is_leader(member.id));
    if (is_told) {  // It missed the answer, or only asks.
        turn.effects.reply(ticket, generation_response(group, member));
        return;
    }
    const auto overtaken = group.update(member, std::move(protocols), request.rebalance_timeout_ms,
                                        request.session_timeout_ms, ticket);
    if (overtaken) {
        turn.effects.reply(*overtaken, join_error(member.id, ErrorCode::rebalance_in_progress));
    }
    RebalanceCause cause = {
        says_the_same ? RebalanceKind::member_rejoined : RebalanceKind::subscription_changed,
        fmt::format("member {} {}{}", member.id,
                    says_the_same ? "rejoined" : "changed its subscription or owned partitions",
                    join_reason(request))};
    rebalance_or_complete(group, std::move(cause), turn);
}

void ClassicGroups::add_member(Ticket ticket,
                               const Asker& who,
                               const JoinGroupRequest& request,
                               ClassicGroup& group,
                               const std::string& member,
                               Turn turn) {
    if (group.initial_delay.is_on) group.initial_delay.somebody_came = true;
    const ClassicMember& added = group.add({.id = member,
                                            .instance_id = request.group_instance_id,
                                            .client_id = who.client_id,
                                            .client_host = who.host,
                                            .rebalance_timeout_ms = request.rebalance_timeout_ms,
                                            .session_timeout_ms = request.session_timeout_ms,
                                            .protocols = distinct_protocols(request.protocols),
                                            .is_new = true},
                                           request.protocol_type, ticket);
    set_deadline(group, Due::member, added.id, kNewMemberTimeoutMs, turn);
    rebalance_or_complete(group,
                          {RebalanceKind::member_joined,
                           fmt::format("member {} joined{}", member, join_reason(request))},
                          turn);
}

void ClassicGroups::replace_static(Ticket ticket,
                                   const Asker& who,
                                   const JoinGroupRequest& request,
                                   ClassicGroup& group,
                                   const std::string& old_id,
                                   const std::string& new_id,
                                   Turn turn) {
    StaticWrite write{.group = group.id(),
                      .generation = group.generation(),
                      .member = new_id,
                      .version = who.version,
                      .before = *group.find(old_id),
                      .leader_before = group.leader()};
    const auto [member, tickets] = group.rename(old_id, new_id);
    deadlines_.cancel({group.id(), Due::member, old_id});
    if (tickets.joining) {
        turn.effects.reply(*tickets.joining, join_error(old_id, ErrorCode::fenced_instance_id));
    }
    if (tickets.syncing) {
        turn.effects.reply(
            *tickets.syncing,
            protocol::SyncGroupResponse{.error_code = wire_code(ErrorCode::fenced_instance_id)});
    }
    member->client_id = who.client_id;
    member->client_host = who.host;
    (void)group.update(*member, distinct_protocols(request.protocols), request.rebalance_timeout_ms,
                       request.session_timeout_ms, ticket);
    keep_alive(group, *member, turn);
    if (group.is(State::stable) && group.protocol() == group.select_protocol()) {
        // Nothing changes for the others: the new id is written down, and that is all.
        const uint64_t id = next_write_++;
        turn.effects.writes.push_back({.records = {group_record(group)}, .id = id});
        static_writes_.emplace(id, std::move(write));
        return;
    }
    rebalance_or_complete(
        group,
        {RebalanceKind::member_rejoined,
         fmt::format("static member {} rejoined with member id {}{}",
                     request.group_instance_id.value_or(""), new_id, join_reason(request))},
        turn);
}

void ClassicGroups::static_written(StaticWrite write, const Status& outcome, Turn turn) {
    ClassicGroup* group = find_mutable(write.group);
    if (group == nullptr || group->generation() != write.generation) return;
    ClassicMember* member = group->find(write.member);
    // A rebalance that began meanwhile answers it.
    if (member == nullptr || !group->is(State::stable)) return;
    const std::optional<Ticket> ticket = group->take_joining(*member);
    if (!ticket) return;
    JoinGroupResponse response = generation_response(*group, *member);
    if (!outcome) {
        // Nobody has heard of the new id: the old one is the member again.
        response.error_code = wire_code(coordinator_error(outcome.error().code));
        response.member_id.clear();
        response.members.clear();
        deadlines_.cancel({group->id(), Due::member, member->id});
        ClassicMember& restored = *group->rename(write.member, write.before.id).member;
        (void)group->update(restored, write.before.protocols, write.before.rebalance_timeout_ms,
                            write.before.session_timeout_ms, std::nullopt);
        keep_alive(*group, restored, turn);
    } else if (write.version >= kFirstToSkipAssignment) {
        response.skip_assignment = group->is_leader(member->id);
    } else {
        // Told that it leads, an old client would assign anew: it hears of the leader that was.
        response.leader = write.leader_before.value_or("");
        response.members.clear();
    }
    turn.effects.reply(*ticket, std::move(response));
}

}  // namespace ottla::coordinator
