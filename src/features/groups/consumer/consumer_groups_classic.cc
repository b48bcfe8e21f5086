// SPDX-License-Identifier: Apache-2.0
// Members of consumer groups that speak the classic protocol, because their application is being upgraded or went
// back. To them the coordinator is a leader that never fails: JoinGroup takes a step of reconciliation, SyncGroup
// fetches what came out, and a heartbeat tells them to join again when there is another step to take.
#include <fmt/format.h>

#include <algorithm>

#include "base/uuid.h"
#include "features/groups/consumer/client_blobs.h"
#include "features/groups/consumer/consumer_groups.h"
#include "features/groups/migration.h"

namespace ottla::coordinator {

namespace {

using protocol::JoinGroupRequest;
using protocol::JoinGroupResponse;
using protocol::SyncGroupResponse;

/// From here on a client is given its id first.
constexpr int16_t kFirstJoinWithKnownId = 4;
constexpr std::string_view kConsumer = "consumer";

const std::string& protocol_of(const ConsumerMember& member) {
    return member.told.classic_member_metadata->supported_protocols.front().name;
}

/// Is there a protocol of these that all classic members know?
bool supports(const ConsumerGroup& group, const JoinGroupRequest& request) {
    if (request.protocol_type != kConsumer) return false;
    std::set<std::string_view> offered;
    for (const auto& protocol : request.protocols) offered.insert(protocol.name);
    return all_know_one_of(group, std::move(offered));
}

ConsumerMember after_joining(const JoinGroupRequest& request,
                             const Subscription& subscription,
                             const Asker& who,
                             const ConsumerMember& before) {
    ConsumerMember member = before;
    auto& told = member.told;
    if (request.group_instance_id) told.instance_id = request.group_instance_id;
    const auto& rack = subscription.value.rack_id;
    if (rack && !rack->empty()) told.rack_id = rack;
    if (request.rebalance_timeout_ms != -1) {
        told.rebalance_timeout_ms = request.rebalance_timeout_ms;
    }
    told.subscribed_topic_names = subscription.value.topics;
    std::ranges::sort(told.subscribed_topic_names);
    const auto [first, last] = std::ranges::unique(told.subscribed_topic_names);
    told.subscribed_topic_names.erase(first, last);
    told.subscribed_topic_regex = "";
    told.client_id = who.client_id;
    told.client_host = who.host;
    auto& terms = told.classic_member_metadata.emplace();
    terms.session_timeout_ms = request.session_timeout_ms;
    for (ClassicProtocol& protocol : distinct_protocols(request.protocols)) {
        terms.supported_protocols.push_back({std::move(protocol.name), protocol.metadata});
    }
    return member;
}

}  // namespace

Result<ConsumerMember> ConsumerGroups::classic_member_for(const JoinGroupRequest& request,
                                                          const std::string& id,
                                                          const ConsumerGroup& group,
                                                          ConsumerChange& change) const {
    if (!request.group_instance_id) {
        const ConsumerMember* member = group.find(id);
        return member == nullptr ? ConsumerMember(id) : *member;
    }
    const ConsumerMember* holder = group.find_instance(*request.group_instance_id);
    if (request.member_id.empty()) {
        return holder == nullptr ? ConsumerMember(id) : change.replace(*holder, id);
    }
    if (holder == nullptr)
        return fail(ErrorCode::unknown_member_id, "the group instance id is unknown");
    if (holder->id != id)
        return fail(ErrorCode::fenced_instance_id, "another member has the same group instance id");
    return *holder;
}

Result<JoinGroupResponse> ConsumerGroups::join_member(const Asker& who,
                                                      const JoinGroupRequest& request,
                                                      const ConsumerGroup& group,
                                                      ConsumerChange& change,
                                                      Turn turn) {
    if (settings_.consumer.migration.is_disabled() || !supports(group, request)) {
        return fail(ErrorCode::inconsistent_group_protocol, "the group uses the consumer protocol");
    }
    TRY_STATUS(check_room(group, request.member_id, request.group_instance_id));
    const std::string id = request.member_id.empty() ? to_string(who.fresh_id) : request.member_id;
    JoinGroupResponse response;
    response.member_id = id;
    const bool needs_id = request.member_id.empty() && !request.group_instance_id;
    if (needs_id && who.version >= kFirstJoinWithKnownId) {
        response.error_code = wire_code(ErrorCode::member_id_required);
        return response;
    }
    auto subscription = read_subscription(request.protocols.front().metadata);
    if (!subscription) {
        return fail(ErrorCode::inconsistent_group_protocol, subscription.error().detail);
    }
    TRY(const ConsumerMember before, classic_member_for(request, id, group, change));
    const ConsumerMember told = after_joining(request, *subscription, who, before);
    TRY(const ConsumerMember next,
        change.advance(who, before, told, by_id(subscription->value.owned_partitions, cluster_)));
    deadlines_.cancel({group.id(), id, Due::join});
    set_deadline(group.id(), id, Due::session, request.session_timeout_ms, turn);
    set_deadline(group.id(), id, Due::sync, next.told.rebalance_timeout_ms, turn);
    response.generation_id = next.epoch;
    response.protocol_type = kConsumer;
    response.protocol_name = protocol_of(next);
    return response;
}

void ConsumerGroups::join(Ticket ticket,
                          const Asker& who,
                          const JoinGroupRequest& request,
                          Turn turn) {
    const ConsumerGroup& group = *find(request.group_id);
    ConsumerChange change(group, cluster_, terms(group.id(), turn));
    auto response = join_member(who, request, group, change, turn);
    if (!response) {
        JoinGroupResponse refused;
        refused.error_code = wire_code(response.error().code);
        refused.member_id = request.member_id;
        turn.effects.reply(ticket, std::move(refused));
    } else if (change.records().empty()) {
        turn.effects.reply(ticket, *std::move(response), group.changed());
    } else {
        Write write;
        write.replies.push_back({ticket, Answer::of(*std::move(response))});
        finish(group, change, std::move(write), turn);
    }
}

ErrorCode ConsumerGroups::check_classic(const ConsumerGroup& group,
                                        const std::string& member,
                                        const std::optional<std::string>& instance,
                                        int32_t generation) {
    const ConsumerMember* found = instance ? group.find_instance(*instance) : group.find(member);
    if (found == nullptr) return ErrorCode::unknown_member_id;
    if (found->id != member) return ErrorCode::fenced_instance_id;
    if (!found->is_classic()) return ErrorCode::unknown_member_id;
    return found->epoch == generation ? ErrorCode::none : ErrorCode::illegal_generation;
}

void ConsumerGroups::expect_join(const ConsumerGroup& group,
                                 const ConsumerMember& member,
                                 Turn turn) {
    if (deadlines_.contains({group.id(), member.id, Due::join})) return;
    set_deadline(group.id(), member.id, Due::join, member.told.rebalance_timeout_ms, turn);
}

void ConsumerGroups::sync(Ticket ticket, const protocol::SyncGroupRequest& request, Turn turn) {
    const ConsumerGroup& group = *find(request.group_id);
    const auto refuse = [&](ErrorCode code) {
        turn.effects.reply(ticket, SyncGroupResponse{.error_code = wire_code(code)});
    };
    const ErrorCode code =
        check_classic(group, request.member_id, request.group_instance_id, request.generation_id);
    if (code != ErrorCode::none) return refuse(code);
    const ConsumerMember& member = *group.find(request.member_id);
    const bool is_other = (request.protocol_type && *request.protocol_type != kConsumer) ||
                          (request.protocol_name && *request.protocol_name != protocol_of(member));
    if (is_other) return refuse(ErrorCode::inconsistent_group_protocol);
    // Who still has to give something up joins again anyway.
    const bool is_behind = group.assignment_epoch() > member.epoch;
    if (is_behind && member.state != ConsumerMember::State::unrevoked) {
        expect_join(group, member, turn);
        return refuse(ErrorCode::rebalance_in_progress);
    }
    const auto& terms = *member.told.classic_member_metadata;
    const auto subscription = read_subscription(terms.supported_protocols.front().metadata);
    deadlines_.cancel({group.id(), member.id, Due::sync});
    set_deadline(group.id(), member.id, Due::session, terms.session_timeout_ms, turn);
    turn.effects.reply(ticket,
                       SyncGroupResponse{.protocol_type = request.protocol_type,
                                         .protocol_name = request.protocol_name,
                                         .assignment = write_assignment(
                                             subscription ? subscription->version : int16_t{0},
                                             partitions_of(member.assigned), cluster_)},
                       group.changed());
}

bool ConsumerGroups::waits_for_others(const ConsumerGroup& group,
                                      const ConsumerMember& member) const {
    for (const auto& [topic, partitions] : group.target_of(member.id)) {
        for (const int32_t partition : partitions) {
            const std::string* owner = group.owner_of(topic, partition);
            if (owner != nullptr && *owner != member.id) return true;
        }
    }
    return false;
}

void ConsumerGroups::heartbeat_classic(Ticket ticket,
                                       const protocol::HeartbeatRequest& request,
                                       Turn turn) {
    const ConsumerGroup& group = *find(request.group_id);
    ErrorCode code =
        check_classic(group, request.member_id, request.group_instance_id, request.generation_id);
    if (code == ErrorCode::none) {
        const ConsumerMember& member = *group.find(request.member_id);
        const int32_t session = member.told.classic_member_metadata->session_timeout_ms;
        set_deadline(group.id(), member.id, Due::session, session, turn);
        using State = ConsumerMember::State;
        const bool has_more_to_do =
            member.epoch < group.assignment_epoch() || member.state == State::unrevoked ||
            (member.state == State::unreleased && !waits_for_others(group, member));
        // Targets are computed for who asks, and there may be nobody else to ask. Not before it is
        // time: the member would stop reading and join for nothing.
        const ConsumerChange change(group, cluster_, terms(group.id(), turn));
        if (has_more_to_do || change.is_assignment_due()) {
            expect_join(group, member, turn);
            code = ErrorCode::rebalance_in_progress;
        }
    }
    turn.effects.reply(ticket, protocol::HeartbeatResponse{.error_code = wire_code(code)},
                       group.changed());
}

void ConsumerGroups::leave(Ticket ticket, const protocol::LeaveGroupRequest& request, Turn turn) {
    const ConsumerGroup& group = *find(request.group_id);
    protocol::LeaveGroupResponse response;
    std::vector<const ConsumerMember*> gone;
    std::set<std::string_view> seen;
    std::vector<std::string> reasons;
    for (const auto& leaver : request.members) {
        const auto& instance = leaver.group_instance_id;
        const ConsumerMember* member =
            instance ? group.find_instance(*instance) : group.find(leaver.member_id);
        ErrorCode code = ErrorCode::none;
        if (member == nullptr) {
            code = ErrorCode::unknown_member_id;
        } else if (instance && !leaver.member_id.empty() && member->id != leaver.member_id) {
            code = ErrorCode::fenced_instance_id;
        } else if (seen.insert(member->id).second) {
            gone.push_back(member);
            reasons.push_back(fmt::format("member {} left{}", member->id,
                                          leaver.reason ? " (" + *leaver.reason + ")" : ""));
        }
        response.members.push_back({leaver.member_id, instance, wire_code(code)});
    }
    if (gone.empty()) {
        turn.effects.reply(ticket, std::move(response));
        return;
    }
    Write write;
    write.replies.push_back({ticket, Answer::of(std::move(response))});
    remove(group, gone, {RebalanceKind::member_left, fmt::format("{}", fmt::join(reasons, ", "))},
           std::move(write), turn);
}

void ConsumerGroups::downgrade_if_classic(const ConsumerGroup& group,
                                          const std::string& why,
                                          Turn turn) {
    const size_t members = group.members().size();
    const bool is_classic = members > 0 && group.classic_members() == members;
    if (!settings_.consumer.migration.downgrade) return;
    if (!is_classic || members > settings_.max_size) return;
    auto records = downgraded(group, cluster_, turn.moment.wall);
    if (!records) {
        turn.effects.notes.push_back(
            fmt::format("group {}: cannot downgrade to a classic group: "
                        "{}",
                        group.id(), records.error().detail));
        return;
    }
    // A static member that only changes its protocol disturbs nobody.
    const bool is_settled = std::ranges::all_of(group.members(), [&group](const auto& entry) {
        const ConsumerMember& member = entry.second;
        return member.epoch == group.epoch() && member.state == ConsumerMember::State::stable;
    });
    Write write{.records = *std::move(records)};
    write.next = follow_up(
        [this, id = group.id(), why = is_settled ? "" : why](const Status& appended, Turn next) {
            if (appended) home_.begin_as_classic(id, why, next);
        });
    turn.effects.writes.push_back(std::move(write));
}

}  // namespace ottla::coordinator
