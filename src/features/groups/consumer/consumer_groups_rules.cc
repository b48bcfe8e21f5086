// SPDX-License-Identifier: Apache-2.0
// What else consumer groups decide: who may commit what, what administrators are told, whose time is over.
#include <fmt/format.h>

#include <algorithm>

#include "features/groups/consumer/consumer_groups.h"
#include "features/groups/consumer/consumer_records.h"

namespace ottla::coordinator {

namespace {

/// From here on OffsetCommit knows member epochs.
constexpr int16_t kFirstWithEpochs = 9;
/// A log that refuses records, for want of replicas or room, does so for a while.
constexpr int64_t kRemoveAgainMs = 5'000;
/// Lines are for people.
constexpr size_t kNamesInNote = 10;

using protocol::ConsumerGroupDescribeResponse;

ErrorCode stale_code(const ConsumerMember& member) {
    return member.is_classic() ? ErrorCode::illegal_generation : ErrorCode::stale_member_epoch;
}

ConsumerGroupDescribeResponse::Assignment described(const Assignment& partitions,
                                                    const ClusterFacts& cluster) {
    ConsumerGroupDescribeResponse::Assignment assignment;
    for (const auto& [id, indexes] : partitions) {
        const metadata::TopicPtr topic = cluster.topic(id);
        if (!topic) continue;
        assignment.topic_partitions.push_back({id, topic->name, {indexes.begin(), indexes.end()}});
    }
    return assignment;
}

}  // namespace

const ConsumerGroup* ConsumerGroups::find(std::string_view group) const {
    const auto found = groups_.find(group);
    return found == groups_.end() ? nullptr : &found->second;
}

ConsumerGroups::DescribedGroup ConsumerGroups::describe(const ConsumerGroup& group) const {
    std::map<std::string, size_t> votes;
    DescribedGroup answer;
    answer.group_id = group.id();
    answer.group_state = name_of(group.state());
    answer.group_epoch = group.epoch();
    answer.assignment_epoch = group.assignment_epoch();
    answer.rebalance_causes = group.causes.list();
    for (const auto& [id, member] : group.members()) {
        if (member.told.server_assignor) ++votes[*member.told.server_assignor];
        // It answers for what it gives up until it has done so.
        Assignment reads = partitions_of(member.assigned);
        for (const auto& [topic, partitions] : partitions_of(member.revoking)) {
            reads[topic].insert(partitions.begin(), partitions.end());
        }
        answer.members.push_back({.member_id = id,
                                  .instance_id = member.told.instance_id,
                                  .rack_id = member.told.rack_id,
                                  .member_epoch = member.epoch,
                                  .client_id = member.told.client_id,
                                  .client_host = member.told.client_host,
                                  .subscribed_topic_names = member.told.subscribed_topic_names,
                                  .subscribed_topic_regex = member.told.subscribed_topic_regex,
                                  .assignment = described(reads, cluster_),
                                  .target_assignment = described(group.target_of(id), cluster_),
                                  .member_type = static_cast<int8_t>(member.is_classic() ? 0 : 1)});
    }
    const auto by_votes = [](const auto& a, const auto& b) { return a.second < b.second; };
    const auto most = std::ranges::max_element(votes, by_votes);
    answer.assignor_name = most == votes.end() ? settings_.consumer.assignors.front() : most->first;
    return answer;
}

CommitRule ConsumerGroups::check_commit(const Committer& who, int16_t version) const {
    const ConsumerGroup& group = *find(who.group);
    if (who.generation < 0 && group.members().empty()) return {};
    const ConsumerMember* member = group.find(who.member);
    if (member == nullptr) return {.error = ErrorCode::unknown_member_id};
    if (!member->is_classic() && version < kFirstWithEpochs) {
        return {.error = ErrorCode::unsupported_version};
    }
    if (who.generation == member->epoch) return {};
    const ErrorCode stale = stale_code(*member);
    if (who.generation > member->epoch) return {.error = stale};
    return {.stale = stale};
}

CommitRule ConsumerGroups::check_transactional_commit(const Committer& who) const {
    // A producer need not say for whom it commits.
    if (who.is_anonymous()) return {};
    return check_commit(who, kFirstWithEpochs);
}

bool ConsumerGroups::owned_since(const Committer& who,
                                 const std::string& topic,
                                 int32_t partition) const {
    const metadata::TopicPtr known = cluster_.topic(topic);
    if (!known) return false;
    const auto since = find(who.group)->find(who.member)->owner_since(known->id, partition);
    return since && *since <= who.generation;
}

FetchCheck ConsumerGroups::check_fetch(const std::string& id,
                                       const std::optional<std::string>& member,
                                       int32_t epoch) const {
    if (!member && epoch < 0) return {};
    const ConsumerGroup& group = *find(id);
    const ConsumerMember* found = group.find(member.value_or(""));
    if (found == nullptr) return {ErrorCode::unknown_member_id, group.changed()};
    return {found->epoch == epoch ? ErrorCode::none : stale_code(*found), group.changed()};
}

bool ConsumerGroups::contains(const std::string& group) const { return groups_.contains(group); }

void ConsumerGroups::list(std::vector<GroupSummary>& into) const {
    for (const auto& [id, group] : groups_)
        into.push_back({id, "consumer", name_of(group.state()), "consumer"});
}

ErrorCode ConsumerGroups::check_delete(const std::string& group) const {
    return find(group)->members().empty() ? ErrorCode::none : ErrorCode::non_empty_group;
}

void ConsumerGroups::add_tombstones(const std::string& group,
                                    std::vector<StateRecord>& into) const {
    add_group_tombstones(*find(group), into);
}

bool ConsumerGroups::reads_topic(const std::string& group, const std::string& topic) const {
    return find(group)->reads_topic(topic);
}

void ConsumerGroups::visit_slice(PeriodicWalk& walk,
                                 Instant now,
                                 Duration interval,
                                 GroupVisitor& visitor) const {
    walk.take_slice(now, interval, groups_, [&](const std::string& id, const ConsumerGroup& group) {
        const bool is_empty = group.members().empty();
        return visitor.visit(id, {.may_expire = true,
                                  .changed_at = group.changed_at(),
                                  .is_empty = is_empty,
                                  .is_removable = is_empty});
    });
}

/// Types 3 to 8 and 16 of group_records.msg.
bool ConsumerGroups::owns_record(int16_t record_type) const {
    return (record_type >= protocol::ConsumerGroupMetadataKey::kRecordType &&
            record_type <= protocol::ConsumerGroupCurrentMemberAssignmentKey::kRecordType) ||
           record_type == protocol::ConsumerGroupRegularExpressionKey::kRecordType;
}

Status ConsumerGroups::replay(const RecordPlace& place,
                              int16_t type,
                              const std::string& id,
                              const StateRecord& record) {
    auto group = groups_.find(id);
    if (!record.value) {
        if (group == groups_.end()) return {};
        if (type == protocol::ConsumerGroupMetadataKey::kRecordType) {
            groups_.erase(group);
            deadlines_.cancel_while({id, "", Due::session},
                                    [&id](const DueKey& key) { return key.group == id; });
            return {};
        }
    } else if (group == groups_.end()) {
        group = groups_.emplace(id, ConsumerGroup(id)).first;
    }
    return group->second.replay(place, type, record);
}

void ConsumerGroups::set_deadline(
    const std::string& group, const std::string& member, Due what, int64_t ms, Turn turn) {
    deadlines_.set({group, member, what}, turn.moment.now + std::chrono::milliseconds(ms));
}

void ConsumerGroups::forget_member(const std::string& group, const std::string& member) {
    deadlines_.cancel_while({group, member, Due::session}, [&](const DueKey& key) {
        return key.group == group && key.member == member;
    });
}

void ConsumerGroups::watch_revocation(const std::string& group,
                                      const ConsumerMember& member,
                                      Turn turn) {
    // Of classic members it is watched that they join again.
    if (member.state != ConsumerMember::State::unrevoked || member.is_classic()) {
        deadlines_.cancel({group, member.id, Due::stall});
        deadlines_.cancel({group, member.id, Due::revocation});
        return;
    }
    // Its timeout may be minutes, as long as a consumer may take for what it has polled: by then
    // somebody has long asked why the others read nothing.
    set_deadline(group, member.id, Due::stall, session_timeout_ms(group), turn);
    set_deadline(group, member.id, Due::revocation, member.told.rebalance_timeout_ms, turn);
}

void ConsumerGroups::loaded(Turn turn) {
    for (const auto& [id, group] : groups_) {
        // Nobody knows since when a member has been silent: each gets a whole session.
        for (const auto& [name, member] : group.members()) {
            set_deadline(id, name, Due::session, session_timeout_ms(id), turn);
            watch_revocation(id, member, turn);
        }
        // The coordinator before may have written the last departure, and not what follows from it.
        downgrade_if_classic(group, "detected when the group was loaded", turn);
    }
}

std::string ConsumerGroups::names_of(const Ownership& owned) const {
    std::vector<std::string> names;
    size_t count = 0;
    for (const auto& [id, partitions] : owned) {
        const metadata::TopicPtr topic = cluster_.topic(id);
        for (const auto& [partition, epoch] : partitions) {
            if (++count > kNamesInNote) continue;
            names.push_back(
                fmt::format("{}-{}", topic ? topic->name : "a deleted topic", partition));
        }
    }
    std::string text = fmt::format("{}", fmt::join(names, ", "));
    if (count > kNamesInNote) text += fmt::format(" and {} more", count - kNamesInNote);
    return text;
}

void ConsumerGroups::note_stall(const ConsumerGroup& group,
                                const ConsumerMember& member,
                                Turn turn) const {
    turn.effects.notes.push_back(
        fmt::format("group {}: member {} ({} at {}) has not yet revoked {}, which other members "
                    "are waiting for; it will be removed if that takes more than {} ms (the "
                    "client's max.poll.interval.ms)",
                    group.id(), member.id, member.told.client_id, member.told.client_host,
                    names_of(member.revoking), member.told.rebalance_timeout_ms));
}

std::string ConsumerGroups::reason_of(const DueKey& due, const ConsumerMember& member) const {
    const int32_t timeout = member.told.rebalance_timeout_ms;
    switch (due.what) {
        case Due::session: {
            const auto& classic = member.told.classic_member_metadata;
            return fmt::format(
                "member {} sent no heartbeat within the session timeout of {} ms", member.id,
                classic ? classic->session_timeout_ms : session_timeout_ms(due.group));
        }
        case Due::join:
            return fmt::format("member {} did not rejoin within {} ms", member.id, timeout);
        case Due::sync: return fmt::format("no SyncGroup request was received from {}", member.id);
        case Due::stall:
        case Due::revocation: break;
    }
    return fmt::format("member {} did not revoke {} within {} ms", member.id,
                       names_of(member.revoking), timeout);
}

void ConsumerGroups::expire(Turn turn) {
    /// Together, so that each knows about the others.
    struct Leaving {
        std::vector<const ConsumerMember*> members;
        std::vector<std::string> reasons;
        RebalanceKind kind = RebalanceKind::rebalance_timeout;
    };
    std::map<std::string, Leaving> by_group;
    while (const auto due = deadlines_.take_due(turn.moment.now)) {
        const ConsumerGroup* group = find(due->group);
        const ConsumerMember* member = group == nullptr ? nullptr : group->find(due->member);
        if (member == nullptr) continue;
        const bool is_over = due->what == Due::stall || due->what == Due::revocation;
        // One that is away reads nothing any more, whatever its state was when it left.
        const bool holds_up =
            member->state == ConsumerMember::State::unrevoked && !member->is_away();
        if (is_over && !holds_up) continue;
        if (due->what == Due::stall) {
            note_stall(*group, *member, turn);
            continue;
        }
        // In case that its removal is not written.
        set_deadline(due->group, due->member, due->what, kRemoveAgainMs, turn);
        Leaving& leaving = by_group[due->group];
        if (std::ranges::find(leaving.members, member) != leaving.members.end()) continue;
        if (due->what == Due::session) leaving.kind = RebalanceKind::session_timeout;
        leaving.members.push_back(member);
        leaving.reasons.push_back(reason_of(*due, *member));
    }
    for (const auto& [id, leaving] : by_group) {
        remove(*find(id), leaving.members,
               {leaving.kind, fmt::format("{}", fmt::join(leaving.reasons, ", "))}, {}, turn);
    }
}

void ConsumerGroups::remove(const ConsumerGroup& group,
                            std::span<const ConsumerMember* const> members,
                            const RebalanceCause& why,
                            Write write,
                            Turn turn) {
    ConsumerChange change(group, cluster_, terms(group.id(), turn));
    change.remove(members, why);
    finish(group, change, std::move(write), turn);
}

}  // namespace ottla::coordinator
