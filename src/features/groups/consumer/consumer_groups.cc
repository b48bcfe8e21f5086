// SPDX-License-Identifier: Apache-2.0
// Heartbeats: how members join, move on and leave.
#include "features/groups/consumer/consumer_groups.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/settings/resources.h"
#include "base/uuid.h"
#include "features/groups/consumer/consumer_records.h"
#include "protocol/coordinator_record.h"

namespace ottla::coordinator {

namespace {

using HeartbeatRequest = protocol::ConsumerGroupHeartbeatRequest;
using HeartbeatResponse = protocol::ConsumerGroupHeartbeatResponse;

/// Who waits for an assignment, or for partitions that others give up, asks again soon.
constexpr int32_t kSoonMs = 1'000;

std::optional<Assignment> reads_of(const HeartbeatRequest& request) {
    if (!request.topic_partitions) return std::nullopt;
    Assignment reads;
    for (const auto& topic : *request.topic_partitions) {
        if (topic.partitions.empty()) continue;
        reads[topic.topic_id].insert(topic.partitions.begin(), topic.partitions.end());
    }
    return reads;
}

/// Everything that a member sends when it joins, or when it is not sure what the coordinator knows.
bool is_full(const HeartbeatRequest& request) {
    const bool subscribes = request.subscribed_topic_names || request.subscribed_topic_regex;
    return request.rebalance_timeout_ms != -1 && subscribes && request.topic_partitions;
}

HeartbeatResponse::Assignment told_assignment(const Ownership& owned) {
    HeartbeatResponse::Assignment assignment;
    for (const auto& [topic, partitions] : owned) {
        auto& told = assignment.topic_partitions.emplace_back();
        told.topic_id = topic;
        for (const auto& [partition, epoch] : partitions) told.partitions.push_back(partition);
    }
    return assignment;
}

/// What is not in the request stays as it was.
ConsumerMember with_words_of(const HeartbeatRequest& request,
                             const Asker& who,
                             const ConsumerMember& before) {
    ConsumerMember member = before;
    auto& told = member.told;
    if (request.instance_id) told.instance_id = request.instance_id;
    if (request.rack_id) told.rack_id = request.rack_id;
    if (request.server_assignor) told.server_assignor = request.server_assignor;
    if (request.subscribed_topic_regex)
        told.subscribed_topic_regex = request.subscribed_topic_regex;
    if (request.rebalance_timeout_ms != -1) {
        told.rebalance_timeout_ms = request.rebalance_timeout_ms;
    }
    if (request.subscribed_topic_names) {
        std::vector<std::string>& topics = told.subscribed_topic_names;
        topics = *request.subscribed_topic_names;
        std::ranges::sort(topics);
        topics.erase(std::ranges::unique(topics).begin(), topics.end());
    }
    told.client_id = who.client_id;
    told.client_host = who.host;
    told.classic_member_metadata.reset();
    return member;
}

bool reads_no_more_than(const std::optional<Assignment>& reads, const Ownership& assigned) {
    if (!reads) return false;
    return std::ranges::all_of(*reads, [&assigned](const auto& topic) {
        const auto found = assigned.find(topic.first);
        return found != assigned.end() &&
               std::ranges::all_of(topic.second, [&found](int32_t partition) {
                   return found->second.contains(partition);
               });
    });
}

Status check_epoch(const ConsumerMember& member, const HeartbeatRequest& request) {
    const int32_t epoch = request.member_epoch;
    if (epoch == 0 || epoch == member.epoch) return {};
    // The answer that told it the new epoch may have been lost.
    const bool missed_one = epoch < member.epoch && epoch == member.previous_epoch &&
                            reads_no_more_than(reads_of(request), member.assigned);
    if (missed_one) return {};
    return fail(
        ErrorCode::fenced_member_epoch,
        fmt::format("The consumer group member has a {} member epoch ({}) than the one known by "
                    "the group coordinator ({}). The member must abandon all its partitions and "
                    "rejoin.",
                    epoch > member.epoch ? "greater" : "smaller", epoch, member.epoch));
}

/// The instance id is that of `holder`, if of anybody.
Status check_instance(const ConsumerMember* holder,
                      const std::string& instance,
                      const std::string& member) {
    if (holder == nullptr) {
        return fail(ErrorCode::unknown_member_id,
                    fmt::format("Instance id {} is unknown.", instance));
    }
    if (holder->id == member) return {};
    return fail(ErrorCode::fenced_instance_id,
                fmt::format("Static member {} with instance id {} was fenced by member {}.", member,
                            instance, holder->id));
}

Error unknown_member(const ConsumerGroup& group, const std::string& member) {
    return {ErrorCode::unknown_member_id,
            fmt::format("Member {} is not a member of group {}.", member, group.id())};
}

}  // namespace

int64_t ConsumerGroups::session_timeout_ms(const std::string& group) const {
    return cluster_.group_time(group, group_setting::kConsumerSessionTimeoutMs,
                               settings_.consumer.session_timeout);
}

int64_t ConsumerGroups::heartbeat_interval_ms(const std::string& group) const {
    return cluster_.group_time(group, group_setting::kConsumerHeartbeatIntervalMs,
                               settings_.consumer.heartbeat_interval);
}

AssignmentTerms ConsumerGroups::terms(const std::string& group, Turn turn) const {
    return {turn.moment.wall,
            cluster_.group_time(group, group_setting::kConsumerAssignmentIntervalMs,
                                settings_.consumer.assignment_interval),
            settings_.consumer.assignors.front()};
}

Status ConsumerGroups::check_room(const ConsumerGroup& group,
                                  const std::string& member,
                                  const std::optional<std::string>& instance) const {
    const size_t most = settings_.consumer.max_size;
    const bool is_known =
        group.find(member) != nullptr || (instance && group.find_instance(*instance) != nullptr);
    if (is_known || group.members().size() < most) return {};
    return fail(
        ErrorCode::group_max_size_reached,
        fmt::format("The consumer group has reached its maximum capacity of {} members.", most));
}

Result<ConsumerMember> ConsumerGroups::member_for(const HeartbeatRequest& request,
                                                  const std::string& id,
                                                  const ConsumerGroup& group,
                                                  ConsumerChange& change) const {
    const bool joins = request.member_epoch == 0;
    if (!request.instance_id) {
        const ConsumerMember* member = group.find(id);
        if (member == nullptr && !joins) return std::unexpected(unknown_member(group, id));
        if (member == nullptr) return ConsumerMember(id);
        TRY_STATUS(check_epoch(*member, request));
        return *member;
    }
    const std::string& instance = *request.instance_id;
    const ConsumerMember* holder = group.find_instance(instance);
    if (!joins) {
        TRY_STATUS(check_instance(holder, instance, id));
        TRY_STATUS(check_epoch(*holder, request));
        return *holder;
    }
    if (holder == nullptr) {
        // One that had no instance id before goes on with what it has.
        const ConsumerMember* same = group.find(id);
        return same == nullptr ? ConsumerMember(id) : *same;
    }
    if (!holder->is_classic() && !holder->is_away()) {
        return fail(
            ErrorCode::unreleased_instance_id,
            fmt::format("Static member {} with instance id {} cannot join the group because the "
                        "instance id is owned by {} member.",
                        id, instance, holder->id));
    }
    return change.replace(*holder, id);
}

Result<HeartbeatResponse> ConsumerGroups::advance(const Asker& who,
                                                  const HeartbeatRequest& request,
                                                  const ConsumerGroup& group,
                                                  ConsumerChange& change,
                                                  Turn turn) {
    TRY_STATUS(check_room(group, request.member_id, request.instance_id));
    // Before version 1 the coordinator chose the id.
    const std::string id = request.member_id.empty() ? to_string(who.fresh_id) : request.member_id;
    TRY(const ConsumerMember before, member_for(request, id, group, change));
    const ConsumerMember told = with_words_of(request, who, before);
    TRY(const ConsumerMember next, change.advance(who, before, told, reads_of(request)));
    set_deadline(group.id(), next.id, Due::session, session_timeout_ms(group.id()), turn);
    if (next != told) watch_revocation(group.id(), next, turn);
    HeartbeatResponse response;
    response.member_id = next.id;
    response.member_epoch = next.epoch;
    response.heartbeat_interval_ms = static_cast<int32_t>(heartbeat_interval_ms(group.id()));
    if (!next.has_reached(change.group_epoch())) {
        response.heartbeat_interval_ms = std::min(response.heartbeat_interval_ms, kSoonMs);
    }
    const bool must_tell =
        request.member_epoch == 0 || is_full(request) || next.assigned != before.assigned;
    if (must_tell) response.assignment = told_assignment(next.assigned);
    return response;
}

Result<HeartbeatResponse> ConsumerGroups::leave(const HeartbeatRequest& request,
                                                const ConsumerGroup& group,
                                                ConsumerChange& change,
                                                Turn turn) {
    const ConsumerMember* member = group.find(request.member_id);
    if (request.instance_id) {
        member = group.find_instance(*request.instance_id);
        TRY_STATUS(check_instance(member, *request.instance_id, request.member_id));
    } else if (member == nullptr) {
        return std::unexpected(unknown_member(group, request.member_id));
    }
    HeartbeatResponse response;
    response.member_id = member->id;
    response.member_epoch = request.member_epoch;
    if (request.member_epoch == kAwayEpoch) {
        // Whoever comes back under the instance id takes over its partitions, as if it had always had them.
        ConsumerMember away = *member;
        away.epoch = kAwayEpoch;
        away.revoking.clear();
        for (auto& [topic, partitions] : away.assigned) {
            for (auto& [partition, epoch] : partitions) epoch = 0;
        }
        change.records().push_back(current_record(group.id(), away));
        turn.effects.notes.push_back(fmt::format("group {}: static member {} left temporarily",
                                                 group.id(), *request.instance_id));
        return response;
    }
    change.remove(std::array{member},
                  {RebalanceKind::member_left, fmt::format("member {} left", member->id)});
    return response;
}

bool ConsumerGroups::only_lives(const HeartbeatRequest& request,
                                const Asker& who,
                                const ConsumerGroup& group) const {
    const ConsumerMember* member = group.find(request.member_id);
    if (member == nullptr || member->epoch != request.member_epoch) return false;
    const bool says_more = request.subscribed_topic_names || request.subscribed_topic_regex ||
                           request.rack_id || request.server_assignor || request.topic_partitions ||
                           request.rebalance_timeout_ms != -1;
    const auto& told = member->told;
    const bool is_same = (!request.instance_id || request.instance_id == told.instance_id) &&
                         who.client_id == told.client_id && who.host == told.client_host;
    return !says_more && is_same && !member->is_classic() && member->has_reached(group.epoch()) &&
           group.topics_seen == cluster_.topics_version();
}

bool ConsumerGroups::heartbeat(Ticket ticket,
                               const Asker& who,
                               const HeartbeatRequest& request,
                               std::vector<StateRecord> first,
                               Turn turn) {
    const ConsumerGroup* known = find(request.group_id);
    const auto refuse = [&](const Error& why) {
        turn.effects.reply(ticket, HeartbeatResponse{.error_code = wire_code(why.code),
                                                     .error_message = why.detail});
        return false;
    };
    if (known == nullptr && request.member_epoch != 0) {
        return refuse({ErrorCode::group_id_not_found,
                       fmt::format("Consumer group {} not found.", request.group_id)});
    }
    if (known != nullptr && only_lives(request, who, *known)) {
        set_deadline(known->id(), request.member_id, Due::session, session_timeout_ms(known->id()),
                     turn);
        HeartbeatResponse alive;
        alive.member_id = request.member_id;
        alive.member_epoch = request.member_epoch;
        alive.heartbeat_interval_ms = static_cast<int32_t>(heartbeat_interval_ms(known->id()));
        turn.effects.reply(ticket, std::move(alive), known->changed());
        return false;
    }
    // As the records that come first leave it.
    ConsumerGroup fresh(request.group_id);
    for (const StateRecord& record : first) {
        const int16_t type = *protocol::record_type(record.key);
        if (!owns_record(type)) continue;
        const Status replayed = fresh.replay({Offset{0}}, type, record);
        CHECK(replayed.has_value(), "a machine reads what it wrote");
    }
    const ConsumerGroup& group = known == nullptr ? fresh : *known;
    ConsumerChange change(group, cluster_, terms(request.group_id, turn));
    auto response = request.member_epoch < 0 ? leave(request, group, change, turn)
                                             : advance(who, request, group, change, turn);
    if (!response) return refuse(response.error());
    if (known != nullptr && change.cause().empty() && change.has_seen_topics()) {
        groups_.find(request.group_id)->second.topics_seen = cluster_.topics_version();
    }
    if (change.records().empty()) {
        turn.effects.reply(ticket, *std::move(response), group.changed());
        return false;
    }
    for (const auto& [id, member] : fresh.members()) {
        const int32_t session = member.told.classic_member_metadata->session_timeout_ms;
        set_deadline(group.id(), id, Due::session, session, turn);
    }
    Write write{.records = std::move(first)};
    write.replies.push_back({ticket, Answer::of(*std::move(response))});
    finish(group, change, std::move(write), turn);
    return true;
}

void ConsumerGroups::changed(const std::string& id, const RebalanceCause& why, Turn turn) {
    const auto group = groups_.find(id);
    if (group == groups_.end()) return;
    if (!why.empty()) group->second.causes.add(why, turn.moment.wall);
    downgrade_if_classic(group->second, why.empty() ? "detected when a member joined" : why.text,
                         turn);
}

void ConsumerGroups::finish(const ConsumerGroup& group,
                            ConsumerChange& change,
                            Write write,
                            Turn turn) {
    if (!change.cause().empty()) {
        turn.effects.notes.push_back(fmt::format("group {}: rebalancing to epoch {} because {}",
                                                 group.id(), change.group_epoch(),
                                                 change.cause().text));
    }
    std::ranges::move(change.records(), std::back_inserter(write.records));
    write.next = follow_up([this, id = group.id(), why = change.cause(),
                            removed = change.removed()](const Status& appended, Turn next) {
        if (!appended) return;
        for (const std::string& member : removed) forget_member(id, member);
        changed(id, why, next);
    });
    turn.effects.writes.push_back(std::move(write));
}

}  // namespace ottla::coordinator
