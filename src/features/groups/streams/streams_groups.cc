// SPDX-License-Identifier: Apache-2.0
// Streams groups between heartbeats: timeouts, offsets and deletion.
#include "features/groups/streams/streams_groups.h"

#include "base/settings/resources.h"
#include "ottla/settings.h"

namespace ottla::coordinator {

namespace {

constexpr int16_t kFirstCommitWithMemberEpoch = 9;
constexpr GroupTextKey kRackTagsSetting = group_setting::kStreamsRackAwareAssignmentTags;

}  // namespace

int64_t StreamsGroups::standby_replicas(const std::string& id) const {
    return cluster_.group_time(id, group_setting::kStreamsNumStandbyReplicas,
                               settings_.standby_replicas);
}

std::vector<std::string> StreamsGroups::rack_tags(const std::string& id) const {
    const std::string* own = cluster_.group_setting(id, kRackTagsSetting);
    return own == nullptr ? settings_.rack_tags : split_list(*own);
}

void StreamsGroups::keep_alive(const std::string& id, const std::string& member, Turn step) {
    set_deadline(
        {id, member},
        cluster_.group_time(id, group_setting::kStreamsSessionTimeoutMs, settings_.session_timeout),
        step);
}

void StreamsGroups::watch_revocation(const std::string& id, const std::string& member, Turn step) {
    const StreamsMember& state = at(id).members.at(member);
    const MemberTimeout timeout{id, member, RebalanceKind::rebalance_timeout};
    if (state.current.revoking.empty()) {
        cancel_deadline(timeout);
    } else {
        set_deadline(timeout, state.info.rebalance_timeout_ms, step);
    }
}

std::vector<StateRecord> StreamsGroups::removal_records(
    const StreamsGroup& group, const std::set<std::string>& members) const {
    std::vector<StateRecord> records;
    for (const std::string& member : members) group.add_member_tombstones(member, records);
    records.push_back(group.next_epoch_record(group.stored));
    if (members.size() == group.members.size())
        records.push_back(group.target_epoch_record(group.epoch + 1, WallTime{0}));
    return records;
}

bool StreamsGroups::owns_record(int16_t type) const {
    return type == StreamsGroup::kGroupRecord ||
           (type >= protocol::StreamsGroupMemberMetadataKey::kRecordType &&
            type <= protocol::StreamsGroupTopologyKey::kRecordType);
}

void StreamsGroups::loaded(Turn step) {
    for (const auto& [id, group] : all()) {
        for (const auto& [name, member] : group.members) {
            keep_alive(id, name, step);
            watch_revocation(id, name, step);
        }
    }
}

ErrorCode StreamsGroups::check_delete(const std::string& id) const {
    return find(id)->members.empty() ? ErrorCode::none : ErrorCode::non_empty_group;
}

void StreamsGroups::add_tombstones(const std::string& id, std::vector<StateRecord>& into) const {
    CHECK(find(id)->members.empty(), "only an empty group is deleted");
    into.push_back(make_tombstone(protocol::StreamsGroupTargetAssignmentMetadataKey{id}));
    into.push_back(make_tombstone(protocol::StreamsGroupTopologyKey{id}));
    into.push_back(make_tombstone(protocol::StreamsGroupMetadataKey{id}));
}

CommitRule StreamsGroups::check_commit(const Committer& who, int16_t version) const {
    const auto& members = find(who.group)->members;
    if (who.generation < 0 && members.empty()) return {};
    const auto member = members.find(who.member);
    if (member == members.end()) return {.error = ErrorCode::unknown_member_id};
    if (version < kFirstCommitWithMemberEpoch) return {.error = ErrorCode::unsupported_version};
    const int32_t epoch = member->second.current.epoch;
    if (who.generation > epoch) return {.error = ErrorCode::stale_member_epoch};
    return {.stale = who.generation < epoch ? ErrorCode::stale_member_epoch : ErrorCode::none};
}

CommitRule StreamsGroups::check_transactional_commit(const Committer& who) const {
    return who.is_anonymous() ? CommitRule() : check_commit(who, kFirstCommitWithMemberEpoch);
}

bool StreamsGroups::owned_since(const Committer& who,
                                const std::string& topic,
                                int32_t partition) const {
    const StreamsGroup& group = *find(who.group);
    const auto subtopology = group.subtopology_of_input.find(topic);
    if (subtopology == group.subtopology_of_input.end()) return false;
    const auto& epochs = group.members.at(who.member).current.active_since;
    const auto since = epochs.find({subtopology->second, partition});
    return since != epochs.end() && since->second <= who.generation;
}

FetchCheck StreamsGroups::check_fetch(const std::string& id,
                                      const std::optional<std::string>& member,
                                      int32_t epoch) const {
    if (!member && epoch < 0) return {};
    const StreamsGroup& group = *find(id);
    const auto found = group.members.find(member.value_or(""));
    if (found == group.members.end()) return {ErrorCode::unknown_member_id, group.changed};
    if (found->second.current.epoch != epoch) return {ErrorCode::stale_member_epoch, group.changed};
    return {};
}

bool StreamsGroups::reads_topic(const std::string& id, const std::string& topic) const {
    const StreamsGroup& group = *find(id);
    return !group.members.empty() && group.subtopology_of_input.contains(topic);
}

void StreamsGroups::visit_slice(PeriodicWalk& walk,
                                Instant now,
                                Duration interval,
                                GroupVisitor& visitor) const {
    walk.take_slice(now, interval, all(), [&](const std::string& id, const StreamsGroup& group) {
        const bool is_empty = group.members.empty();
        return visitor.visit(id, {.may_expire = true,
                                  .changed_at = group.changed_at,
                                  .is_empty = is_empty,
                                  .is_removable = is_empty});
    });
}

}  // namespace ottla::coordinator
