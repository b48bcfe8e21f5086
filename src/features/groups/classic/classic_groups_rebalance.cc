// SPDX-License-Identifier: Apache-2.0
// Rebalances: from the reason for one to the moment when every member knows its generation, and what
// happens to those who keep the others waiting.
#include <fmt/format.h>

#include "features/groups/classic/classic_groups.h"
#include "features/groups/group_records.h"

namespace ottla::coordinator {

namespace {
/// A group waits that long at least for static members of which none has joined: a client may ask for
/// a rebalance timeout of nothing, and the wait is repeated until their sessions end.
constexpr int32_t kLeastWaitMs = 1'000;

std::string join_names(const std::vector<std::string>& names) {
    return fmt::format("{}", fmt::join(names, ", "));
}
}  // namespace

void ClassicGroups::set_deadline(
    const ClassicGroup& group, Due what, const std::string& member, int64_t timeout_ms, Turn turn) {
    deadlines_.set({group.id(), what, member},
                   turn.moment.now + std::chrono::milliseconds(timeout_ms));
}

void ClassicGroups::keep_alive(const ClassicGroup& group, const ClassicMember& member, Turn turn) {
    set_deadline(group, Due::member, member.id, member.session_timeout_ms, turn);
}

void ClassicGroups::rebalance_or_complete(ClassicGroup& group, RebalanceCause cause, Turn turn) {
    if (group.is(State::preparing_rebalance)) {
        complete_join_if_all(group, turn);
    } else {
        rebalance(group, std::move(cause), turn);
    }
}

void ClassicGroups::rebalance(ClassicGroup& group, RebalanceCause cause, Turn turn) {
    turn.effects.notes.push_back(fmt::format("group {}: rebalancing after generation {} because {}",
                                             group.id(), group.generation(), cause.text));
    group.causes.add(cause, turn.moment.wall);
    if (group.is(State::completing_rebalance)) {
        send_assignments(group, ErrorCode::rebalance_in_progress, turn);
    }
    group.clear_sync();
    deadlines_.cancel({group.id(), Due::sync, ""});
    const bool is_first = group.is(State::empty);
    group.move_to(State::preparing_rebalance, turn.moment.wall);
    if (is_first) {
        // Usually more members are on their way; each rebalance that they do not cause is a gain.
        // A member waits no longer than its rebalance timeout, and would give up before the response.
        const int32_t delay = std::min(settings_.initial_rebalance_delay_ms,
                                       std::max(group.rebalance_timeout_ms(), 0));
        group.initial_delay = {true, delay, std::max(group.rebalance_timeout_ms() - delay, 0)};
        set_deadline(group, Due::join, "", delay, turn);
    } else if (group.all_joined()) {
        complete_join(group, turn);
    } else {
        set_deadline(group, Due::join, "", group.rebalance_timeout_ms(), turn);
    }
}

void ClassicGroups::end_initial_delay(ClassicGroup& group, Turn turn) {
    ClassicGroup::InitialDelay& delay = group.initial_delay;
    if (!delay.somebody_came || delay.left_ms == 0 || settings_.initial_rebalance_delay_ms == 0) {
        complete_join(group, turn);
        return;
    }
    const int32_t before = delay.delay_ms;
    delay.somebody_came = false;
    delay.delay_ms = std::min(settings_.initial_rebalance_delay_ms, delay.left_ms);
    delay.left_ms = std::max(delay.left_ms - before, 0);
    set_deadline(group, Due::join, "", delay.delay_ms, turn);
}

void ClassicGroups::complete_join_if_all(ClassicGroup& group, Turn turn) {
    const bool waits = group.initial_delay.is_on || !group.all_joined();
    if (group.is(State::preparing_rebalance) && !waits) complete_join(group, turn);
}

void ClassicGroups::complete_join(ClassicGroup& group, Turn turn) {
    deadlines_.cancel({group.id(), Due::join, ""});
    group.initial_delay = {};
    std::vector<std::string> late;
    for (const auto& [id, member] : group.members()) {
        // A static member that restarts has until the end of its session.
        if (!member.is_joining() && !member.instance_id) late.push_back(id);
    }
    for (const std::string& member : late) drop_member(group, member, turn);
    if (!late.empty()) {
        turn.effects.notes.push_back(
            fmt::format("group {}: removed members that did not rejoin "
                        "within the rebalance timeout: {}",
                        group.id(), join_names(late)));
    }
    if (!group.elect_joined_leader() && !group.members().empty()) {
        const int32_t wait = std::max(group.rebalance_timeout_ms(), kLeastWaitMs);
        set_deadline(group, Due::join, "", wait, turn);
        return;
    }
    group.next_generation(turn.moment.wall);
    if (group.is(State::empty)) {
        turn.effects.notes.push_back(
            fmt::format("group {}: empty at generation {}", group.id(), group.generation()));
        turn.effects.writes.push_back({.records = {group_record(group)}, .id = next_write_++});
        return;
    }
    tell_generation(group, turn);
}

void ClassicGroups::tell_generation(ClassicGroup& group, Turn turn) {
    turn.effects.notes.push_back(
        fmt::format("group {}: stabilized at generation {} with {} "
                    "members, leader {}",
                    group.id(), group.generation(), group.members().size(), *group.leader()));
    std::vector<std::string> ids;
    for (const auto& [id, member] : group.members()) ids.push_back(id);
    for (const std::string& id : ids) {
        ClassicMember& member = *group.find(id);
        if (const auto ticket = group.take_joining(member)) {
            turn.effects.reply(*ticket, generation_response(group, member));
        }
        member.is_new = false;
        keep_alive(group, member, turn);
        group.expect_sync(id);
    }
    set_deadline(group, Due::sync, "", group.rebalance_timeout_ms(), turn);
}

void ClassicGroups::send_assignments(ClassicGroup& group, ErrorCode error, Turn turn) {
    std::vector<std::string> ids;
    for (const auto& [id, member] : group.members()) ids.push_back(id);
    for (const std::string& id : ids) {
        ClassicMember& member = *group.find(id);
        if (error != ErrorCode::none) member.assignment = Buffer{};
        const auto ticket = std::exchange(member.syncing, std::nullopt);
        if (!ticket) continue;
        protocol::SyncGroupResponse response;
        response.error_code = wire_code(error);
        if (error == ErrorCode::none) {
            response.protocol_type = group.protocol_type();
            response.protocol_name = group.protocol();
            response.assignment = member.assignment;
        }
        turn.effects.reply(*ticket, std::move(response));
        keep_alive(group, member, turn);
    }
}

void ClassicGroups::drop_member(ClassicGroup& group, const std::string& member, Turn turn) {
    deadlines_.cancel({group.id(), Due::member, member});
    const ClassicGroup::Removed tickets = group.remove(member);
    const int16_t code = wire_code(ErrorCode::unknown_member_id);
    if (tickets.joining) {
        turn.effects.reply(*tickets.joining, protocol::JoinGroupResponse{.error_code = code});
    }
    if (tickets.syncing) {
        turn.effects.reply(*tickets.syncing, protocol::SyncGroupResponse{.error_code = code});
    }
}

void ClassicGroups::remove_member(ClassicGroup& group,
                                  const std::string& member,
                                  RebalanceCause cause,
                                  Turn turn) {
    drop_member(group, member, turn);
    if (group.is(State::preparing_rebalance)) {
        if (group.all_joined()) complete_join(group, turn);
    } else if (!group.is(State::empty)) {
        rebalance(group, std::move(cause), turn);
    }
}

void ClassicGroups::expire_member(ClassicGroup& group, const std::string& member, Turn turn) {
    if (group.is_pending(member)) {
        drop_member(group, member, turn);
        if (group.is(State::preparing_rebalance) && group.all_joined()) complete_join(group, turn);
        return;
    }
    const ClassicMember* found = group.find(member);
    if (found == nullptr) return;
    // Who waits for an answer of ours cannot send heartbeats.
    if (!found->is_new && (found->is_joining() || found->syncing)) return;
    remove_member(group, member,
                  {RebalanceKind::session_timeout,
                   fmt::format("member {} sent no heartbeat within the session timeout of {} ms",
                               member, found->session_timeout_ms)},
                  turn);
}

void ClassicGroups::expire_sync(ClassicGroup& group, Turn turn) {
    const bool is_told = group.is(State::completing_rebalance) || group.is(State::stable);
    if (!is_told || group.awaiting_sync().empty()) return;
    const std::vector<std::string> silent(group.awaiting_sync().begin(),
                                          group.awaiting_sync().end());
    for (const std::string& member : silent) drop_member(group, member, turn);
    rebalance(group,
              {RebalanceKind::rebalance_timeout,
               fmt::format("no SyncGroup request was received from {}", join_names(silent))},
              turn);
}

void ClassicGroups::expire(Turn turn) {
    while (const auto due = deadlines_.take_due(turn.moment.now)) {
        ClassicGroup* group = find_mutable(due->group);
        if (group == nullptr) continue;
        if (due->what == Due::member) {
            expire_member(*group, due->member, turn);
        } else if (due->what == Due::sync) {
            expire_sync(*group, turn);
        } else if (group->initial_delay.is_on) {
            end_initial_delay(*group, turn);
        } else if (group->is(State::preparing_rebalance)) {
            complete_join(*group, turn);
        }
    }
}

}  // namespace ottla::coordinator
