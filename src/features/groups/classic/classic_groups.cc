// SPDX-License-Identifier: Apache-2.0
// Classic groups as a GroupType: their record, and the rules for their offsets.
#include "features/groups/classic/classic_groups.h"

#include <fmt/format.h>

#include "features/groups/group_records.h"
#include "protocol/coordinator_record.h"

namespace ottla::coordinator {

namespace {

/// From this version of OffsetCommit on, clients know GROUP_ID_NOT_FOUND.
constexpr int16_t kFirstCommitWithGroupNotFound = 9;

OffsetRetention retention_of(const ClassicGroup& group) {
    const bool is_empty = group.is(ClassicGroup::State::empty);
    const bool is_subscribed =
        group.is(ClassicGroup::State::stable) && group.is_consumer_type() && group.knows_topics();
    OffsetRetention retention;
    retention.may_expire = !group.protocol_type() || is_empty || is_subscribed;
    // A group's offsets live as long as it is used, and then for the whole retention.
    retention.changed_at = group.state_since();
    retention.is_empty = is_empty;
    // A client that was given a member id a moment ago is about to join.
    retention.is_removable = is_empty && !group.has_pending();
    return retention;
}

}  // namespace

bool ClassicGroups::owns_record(int16_t type) const {
    return type == protocol::GroupMetadataKey::kRecordType;
}

Status ClassicGroups::replay(const RecordPlace& /*place*/,
                             int16_t /*type*/,
                             const std::string& group,
                             const StateRecord& record) {
    forget(group);
    if (!record.value) return {};
    TRY(const auto stored,
        protocol::decode_record_value<protocol::GroupMetadataValue>(*record.value));
    groups_.emplace(group, ClassicGroup(group, stored.value));
    return {};
}

void ClassicGroups::loaded(Turn step) {
    std::vector<std::string> crowded;
    for (const auto& [id, group] : groups_) {
        // It is unknown how long a member has been silent: each gets a whole session.
        for (const auto& [name, member] : group.members()) keep_alive(group, member, step);
        if (group.members().size() > settings_.max_size) crowded.push_back(id);
    }
    for (const std::string& id : crowded) {
        ClassicGroup& group = *find_mutable(id);
        rebalance(
            group,
            {RebalanceKind::coordinator, fmt::format("it has {} members and group.max.size is {}",
                                                     group.members().size(), settings_.max_size)},
            step);
    }
}

bool ClassicGroups::contains(const std::string& group) const { return groups_.contains(group); }

void ClassicGroups::list(std::vector<GroupSummary>& into) const {
    for (const auto& [id, group] : groups_) {
        into.push_back({id, group.protocol_type().value_or(""), name_of(group.state()), "classic"});
    }
}

ErrorCode ClassicGroups::check_delete(const std::string& group) const {
    const ClassicGroup* found = find(group);
    if (found == nullptr) return ErrorCode::group_id_not_found;
    return found->is(State::empty) ? ErrorCode::none : ErrorCode::non_empty_group;
}

void ClassicGroups::add_tombstones(const std::string& group, std::vector<StateRecord>& into) const {
    into.push_back(group_tombstone(group));
}

CommitRule ClassicGroups::check_commit(const Committer& who, int16_t version) const {
    const ClassicGroup* group = find(who.group);
    if (group == nullptr) {
        // A consumer that assigns partitions by hand, or an administrator: a simple group begins.
        if (who.generation < 0) return {};
        return {version >= kFirstCommitWithGroupNotFound ? ErrorCode::group_id_not_found
                                                         : ErrorCode::illegal_generation};
    }
    if (who.generation < 0 && group->is(State::empty)) return {};
    if (who.is_anonymous()) return {ErrorCode::unknown_member_id};
    const ErrorCode member = group->check_member(who.member, who.instance);
    if (member != ErrorCode::none) return {member};
    if (who.generation != group->generation()) return {ErrorCode::illegal_generation};
    // A member that has not seen the new assignment must not commit for the old one; before the join is
    // over it still may.
    return {group->is(State::completing_rebalance) ? ErrorCode::rebalance_in_progress
                                                   : ErrorCode::none};
}

CommitRule ClassicGroups::check_transactional_commit(const Committer& who) const {
    const ClassicGroup* group = find(who.group);
    if (group == nullptr)
        return {who.generation < 0 ? ErrorCode::none : ErrorCode::group_id_not_found};
    if (who.is_anonymous() || (who.generation < 0 && group->is(State::empty))) return {};
    const ErrorCode member = group->check_member(who.member, who.instance);
    if (member != ErrorCode::none) return {member};
    return {who.generation == group->generation() ? ErrorCode::none
                                                  : ErrorCode::illegal_generation};
}

void ClassicGroups::committed(const Committer& who, Turn step) {
    const ClassicGroup* group = find(who.group);
    const ClassicMember* member = group == nullptr ? nullptr : group->find(who.member);
    if (member != nullptr) keep_alive(*group, *member, step);
}

ErrorCode ClassicGroups::check_offset_delete(const std::string& group) const {
    const ClassicGroup* found = find(group);
    if (found == nullptr) return ErrorCode::group_id_not_found;
    // Only the subscriptions of consumers are known.
    const bool may_read_all = !found->is(State::empty) && !found->is_consumer_type();
    return may_read_all ? ErrorCode::non_empty_group : ErrorCode::none;
}

bool ClassicGroups::reads_topic(const std::string& group, const std::string& topic) const {
    const ClassicGroup* found = find(group);
    return found != nullptr && found->reads_topic(topic);
}

void ClassicGroups::visit_slice(PeriodicWalk& walk,
                                Instant now,
                                Duration interval,
                                GroupVisitor& visitor) const {
    walk.take_slice(now, interval, groups_, [&](const std::string& id, const ClassicGroup& group) {
        return visitor.visit(id, retention_of(group));
    });
}

void ClassicGroups::remove_if_memberless(const std::string& group) {
    const ClassicGroup* found = find(group);
    if (found != nullptr && found->members().empty()) forget(group);
}

void ClassicGroups::begin_upgrade(const std::string& id, Turn step) {
    ClassicGroup& group = *find_mutable(id);
    std::vector<std::string> members;
    for (const auto& [name, member] : group.members()) members.push_back(name);
    const int16_t code = wire_code(ErrorCode::rebalance_in_progress);
    for (const std::string& name : members) {
        ClassicMember& member = *group.find(name);
        // Its session did not count while it waited; if the upgrade is not written, it does again.
        if (member.is_joining() || member.syncing) keep_alive(group, member, step);
        if (const auto joining = group.take_joining(member)) {
            protocol::JoinGroupResponse again;
            again.error_code = code;
            again.member_id = name;
            step.effects.reply(*joining, std::move(again));
        }
        if (const auto syncing = std::exchange(member.syncing, std::nullopt)) {
            step.effects.reply(*syncing, protocol::SyncGroupResponse{.error_code = code});
        }
    }
}

void ClassicGroups::finish_downgrade(const std::string& id, const std::string& why, Turn step) {
    ClassicGroup& group = *find_mutable(id);
    for (const auto& [name, member] : group.members()) keep_alive(group, member, step);
    if (why.empty()) return;
    rebalance(group,
              {RebalanceKind::coordinator,
               fmt::format("the group was downgraded to the classic protocol ({})", why)},
              step);
}

ClassicGroup* ClassicGroups::find_mutable(const std::string& group) {
    const auto found = groups_.find(group);
    return found == groups_.end() ? nullptr : &found->second;
}

const ClassicGroup* ClassicGroups::find(const std::string& group) const {
    const auto found = groups_.find(group);
    return found == groups_.end() ? nullptr : &found->second;
}

ClassicGroup& ClassicGroups::find_or_make(const std::string& group, WallTime now) {
    const auto found = groups_.find(group);
    if (found != groups_.end()) return found->second;
    return groups_.emplace(group, ClassicGroup(group, now)).first->second;
}

void ClassicGroups::forget(const std::string& group) {
    groups_.erase(group);
    deadlines_.cancel_while({group, Due::member, ""},
                            [&group](const DueKey& key) { return key.group == group; });
}

}  // namespace ottla::coordinator
