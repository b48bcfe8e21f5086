// SPDX-License-Identifier: Apache-2.0
#include "features/groups/share/share_groups.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/settings/resources.h"
#include "features/groups/heartbeat_requests.h"
#include "features/groups/share/simple_assignor.h"

namespace ottla::coordinator {

namespace {

constexpr size_t kMaxShareMemberIdBytes = 36;

StateRecord share_target_epoch_record(const std::string& id, int32_t epoch, WallTime when) {
    return make_record(protocol::ShareGroupTargetAssignmentMetadataKey{id},
                       protocol::ShareGroupTargetAssignmentMetadataValue{epoch, when.value()});
}

}  // namespace

Status validate_heartbeat(const protocol::ShareGroupHeartbeatRequest& request) {
    TRY_STATUS(check_not_blank("MemberId", request.member_id));
    TRY_STATUS(check_not_blank("GroupId", request.group_id));
    TRY_STATUS(check_not_blank("RackId", request.rack_id));
    if (request.member_id.size() > kMaxShareMemberIdBytes) {
        return fail(ErrorCode::invalid_request, "MemberId is longer than 36 characters.");
    }
    const auto& topics = request.subscribed_topic_names;
    if (request.member_epoch == 0 && (!topics || topics->empty())) {
        return fail(ErrorCode::invalid_request, "A joining member must subscribe to a topic.");
    }
    if (request.member_epoch >= kLeaveEpoch) return {};
    return fail(ErrorCode::invalid_request, "MemberEpoch is invalid.");
}

Status ShareGroups::check_member(const Request& request) const {
    const int32_t epoch = request.member_epoch;
    const ShareGroup* group = find(request.group_id);
    if (group == nullptr) {
        if (epoch == 0 && !ids().exists(request.group_id)) return {};
        return std::unexpected(not_found(request.group_id));
    }
    const auto found = group->members.find(request.member_id);
    if (found == group->members.end()) {
        if (epoch != 0) return std::unexpected(member_not_found(group->id, request.member_id));
        if (group->members.size() < settings_.max_size) return {};
        return std::unexpected(group_full(ShareGroup::kType, settings_.max_size));
    }
    // The response with the current epoch may have been lost.
    const ShareMember& member = found->second;
    if (epoch <= 0 || epoch == member.epoch || epoch == member.previous_epoch) return {};
    return std::unexpected(member_fenced(ShareGroup::kType, epoch, member.epoch));
}

void ShareGroups::heartbeat(Ticket ticket, const Asker& caller, const Request& request, Turn step) {
    if (const Status known = check_member(request); !known) {
        step.effects.reply(ticket, error_response<ShareHeartbeatResult>(known.error()));
        return;
    }
    ShareGroup created;
    created.id = request.group_id;
    const ShareGroup& group = contains(created.id) ? at(created.id) : created;
    if (request.member_epoch == kLeaveEpoch) {
        ShareHeartbeatResult result;
        result.member_id = request.member_id;
        result.member_epoch = kLeaveEpoch;
        Write write =
            remove(group, {request.member_id},
                   {RebalanceKind::member_left, fmt::format("member {} left", request.member_id)});
        write.replies.push_back({ticket, Answer::of(std::move(result))});
        step.effects.writes.push_back(std::move(write));
        return;
    }
    // A member stays alive even while the log rejects writes.
    keep_alive(group.id, request.member_id, step);
    Write write;
    const RebalanceCause cause = update_member(group, caller, request, write.records);
    // The metadata may change while a write waits for the journal.
    const uint64_t seen = cluster_.topics_version();
    auto then = [this, ticket, request, cause, seen](Turn next) {
        ShareGroup& updated = at(request.group_id);
        updated.note_rebalance(cause, next);
        if (std::exchange(updated.topics_seen, seen) != seen) {
            updated.has_uninitialized = !uninitialized(updated).empty();
        }
        write_then<ShareHeartbeatResult>(
            assign(updated, next.moment.wall), ticket, next,
            [this, ticket, request](Turn last) { respond(ticket, request, last); });
    };
    write_then<ShareHeartbeatResult>(std::move(write), ticket, step, std::move(then));
}

RebalanceCause ShareGroups::update_member(const ShareGroup& group,
                                          const Asker& caller,
                                          const Request& request,
                                          std::vector<StateRecord>& records) const {
    const std::string& id = request.member_id;
    const auto known = group.members.find(id);
    const bool is_new = known == group.members.end();
    auto info = is_new ? protocol::ShareGroupMemberMetadataValue() : known->second.info;
    info.client_id = caller.client_id;
    info.client_host = caller.host;
    if (request.rack_id) info.rack_id = request.rack_id;
    if (request.subscribed_topic_names) {
        info.subscribed_topic_names = *request.subscribed_topic_names;
        sort_distinct(info.subscribed_topic_names);
    }
    if (is_new || info != known->second.info) {
        records.push_back(make_record(protocol::ShareGroupMemberMetadataKey{group.id, id}, info));
    } else if (group.topics_seen == cluster_.topics_version()) {
        return {};
    }
    std::set<std::string> topics = group.subscribed_topics({id});
    topics.insert(info.subscribed_topic_names.begin(), info.subscribed_topic_names.end());
    const int64_t hash = cluster_.hash_of(topics);
    RebalanceCause cause;
    if (is_new) {
        cause = {RebalanceKind::member_joined, fmt::format("member {} joined", id)};
    } else if (info.subscribed_topic_names != known->second.info.subscribed_topic_names) {
        cause = {RebalanceKind::subscription_changed,
                 fmt::format("member {} changed its subscription", id)};
    } else if (hash != group.metadata_hash) {
        cause = {RebalanceKind::topics_changed, "the metadata of the subscribed topics changed"};
    } else if (group.assignment_epoch >= group.epoch && has_unassigned(group)) {
        cause = {RebalanceKind::topics_changed, "share partitions were initialized"};
    }
    if (!cause.empty()) records.push_back(group.next_epoch_record(hash));
    return cause;
}

bool ShareGroups::has_unassigned(const ShareGroup& group) const {
    Assignment assigned;
    for (const auto& [member, target] : group.targets) {
        for (const auto& [topic, indexes] : target)
            assigned[topic].insert(indexes.begin(), indexes.end());
    }
    const std::set<std::string> subscribed = group.subscribed_topics();
    return std::ranges::any_of(group.partitions.initialized, [&](const auto& entry) {
        const metadata::TopicPtr topic = cluster_.topic(entry.first);
        return topic && subscribed.contains(topic->name) && assigned[entry.first] != entry.second;
    });
}

std::set<Uuid> ShareGroups::topic_ids(const ShareMember& member) const {
    std::set<Uuid> topics;
    for (const std::string& name : member.info.subscribed_topic_names) {
        if (const metadata::TopicPtr topic = cluster_.topic(name)) topics.insert(topic->id);
    }
    return topics;
}

Write ShareGroups::assign(const ShareGroup& group, WallTime now) const {
    Write write{.atomic = false};
    const int64_t interval = cluster_.group_time(
        group.id, group_setting::kShareAssignmentIntervalMs, settings_.assignment_interval);
    if (!group.is_assignment_due(now, interval)) return write;
    std::vector<ShareSubscriber> subscribers;
    subscribers.reserve(group.members.size());
    for (const auto& [id, member] : group.members) {
        subscribers.push_back(
            {topic_ids(member), group.targets.contains(id) ? group.targets.at(id) : Assignment()});
    }
    const std::vector<Assignment> targets =
        assign_simple(subscribers, group.partitions.initialized);
    size_t index = 0;
    for (const auto& [id, member] : group.members) {
        const Assignment& target = targets[index++];
        if (group.targets.contains(id) && group.targets.at(id) == target) continue;
        protocol::ShareGroupTargetAssignmentMemberValue value;
        copy_assignment(target, value.topic_partitions);
        write.records.push_back(
            make_record(protocol::ShareGroupTargetAssignmentMemberKey{group.id, id}, value));
    }
    write.records.push_back(share_target_epoch_record(group.id, group.epoch, now));
    return write;
}

void ShareGroups::respond(Ticket ticket, const Request& request, Turn step) {
    const ShareGroup& group = at(request.group_id);
    const std::string& id = request.member_id;
    const ShareMember& member = group.members.at(id);
    ShareHeartbeatResult result;
    result.member_id = id;
    result.member_epoch = group.assignment_epoch;
    result.should_initialize = group.has_uninitialized && step.moment.now >= group.initialize_after;
    int64_t interval = cluster_.group_time(group.id, group_setting::kShareHeartbeatIntervalMs,
                                           settings_.heartbeat_interval);
    if (group.has_uninitialized || group.assignment_epoch < group.epoch) {
        interval = std::min(interval, kRebalanceHeartbeatMs);
    }
    result.heartbeat_interval_ms = static_cast<int32_t>(interval);

    Write write;
    if (request.member_epoch != group.assignment_epoch || request.subscribed_topic_names) {
        Assignment assigned = group.targets.contains(id) ? group.targets.at(id) : Assignment();
        // The target may be older than the subscription.
        const std::set<Uuid> topics = topic_ids(member);
        std::erase_if(assigned, [&topics](const auto& one) { return !topics.contains(one.first); });
        const bool is_changed = assigned != member.assigned;
        if (is_changed || request.subscribed_topic_names || request.member_epoch != member.epoch) {
            copy_assignment(assigned, result.assignment.emplace().topic_partitions);
        }
        if (is_changed || member.epoch != group.assignment_epoch) {
            protocol::ShareGroupCurrentMemberAssignmentValue value;
            value.member_epoch = group.assignment_epoch;
            value.previous_member_epoch = request.member_epoch;
            copy_assignment(assigned, value.assigned_partitions);
            write.records.push_back(
                make_record(protocol::ShareGroupCurrentMemberAssignmentKey{group.id, id}, value));
        }
    }
    write_then<ShareHeartbeatResult>(
        std::move(write), ticket, step,
        [ticket, result, &group](Turn next) { next.effects.reply(ticket, result, group.changed); });
}

void ShareGroups::keep_alive(const std::string& id, const std::string& member, Turn step) {
    set_deadline(
        {id, member},
        cluster_.group_time(id, group_setting::kShareSessionTimeoutMs, settings_.session_timeout),
        step);
}

std::vector<StateRecord> ShareGroups::removal_records(const ShareGroup& group,
                                                      const std::set<std::string>& members) const {
    std::vector<StateRecord> records;
    for (const std::string& id : members) {
        records.push_back(
            make_tombstone(protocol::ShareGroupCurrentMemberAssignmentKey{group.id, id}));
        records.push_back(
            make_tombstone(protocol::ShareGroupTargetAssignmentMemberKey{group.id, id}));
        records.push_back(make_tombstone(protocol::ShareGroupMemberMetadataKey{group.id, id}));
    }
    records.push_back(group.next_epoch_record(cluster_.hash_of(group.subscribed_topics(members))));
    if (members.size() == group.members.size()) {
        records.push_back(share_target_epoch_record(group.id, group.epoch + 1, WallTime{0}));
    }
    return records;
}

void ShareGroups::describe(Ticket ticket, const std::string& id, Turn step) const {
    const ShareGroup* group = find(id);
    if (group == nullptr) {
        step.effects.reply(ticket, error_response<Description>(not_found(id)));
        return;
    }
    Description result;
    result.group_state = group->state();
    result.group_epoch = group->epoch;
    result.assignment_epoch = group->assignment_epoch;
    result.assignor_name = "simple";
    result.rebalance_causes = group->causes.list();
    for (const auto& [name, member] : group->members) {
        result.members.push_back({name,
                                  member.info.rack_id,
                                  member.epoch,
                                  member.info.client_id,
                                  member.info.client_host,
                                  member.info.subscribed_topic_names,
                                  {}});
        for (const auto& [topic_id, indexes] : member.assigned) {
            const metadata::TopicPtr topic = cluster_.topic(topic_id);
            if (!topic) continue;
            result.members.back().assignment.topic_partitions.push_back(
                {topic_id, topic->name, {indexes.begin(), indexes.end()}});
        }
    }
    step.effects.reply(ticket, std::move(result), group->changed);
}

bool ShareGroups::owns_record(int16_t type) const {
    return type >= protocol::ShareGroupMemberMetadataKey::kRecordType &&
           type <= protocol::ShareGroupStatePartitionMetadataKey::kRecordType;
}

void ShareGroups::loaded(Turn step) {
    for (const auto& [id, group] : all()) {
        for (const auto& [name, member] : group.members) keep_alive(id, name, step);
    }
}

ErrorCode ShareGroups::check_delete(const std::string& id) const {
    const ShareGroup& group = *find(id);
    if (!group.members.empty()) return ErrorCode::non_empty_group;
    return group.partitions == SharePartitions() ? ErrorCode::none
                                                 : ErrorCode::coordinator_not_available;
}

void ShareGroups::add_tombstones(const std::string& id, std::vector<StateRecord>& into) const {
    CHECK(find(id)->members.empty(), "only an empty group is deleted");
    into.push_back(make_tombstone(protocol::ShareGroupTargetAssignmentMetadataKey{id}));
    into.push_back(make_tombstone(protocol::ShareGroupStatePartitionMetadataKey{id}));
    into.push_back(make_tombstone(protocol::ShareGroupMetadataKey{id}));
}

}  // namespace ottla::coordinator
