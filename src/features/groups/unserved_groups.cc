// SPDX-License-Identifier: Apache-2.0
#include "features/groups/unserved_groups.h"

#include <algorithm>

#include "protocol/wire.h"

namespace ottla::coordinator {

namespace {

struct UnservedRecord {
    int16_t type;
    std::string_view group_type;
    bool is_member;  // its key has a member id after the group id
};
/// The records that make a group and its members. The others (target and current assignments, topologies,
/// regular expressions) come and go with these.
constexpr UnservedRecord kUnservedRecords[] = {
    {11, "share", false}, {10, "share", true}, {17, "streams", false}, {19, "streams", true}};

}  // namespace

bool UnservedGroups::owns_record(int16_t type) const {
    return std::ranges::count(kUnservedRecords, type, &UnservedRecord::type) != 0;
}

Status UnservedGroups::replay(const RecordPlace& /*place*/,
                              int16_t type,
                              const std::string& group,
                              const StateRecord& record) {
    const auto* known = std::ranges::find(kUnservedRecords, type, &UnservedRecord::type);
    protocol::Reader in{record.key};
    (void)in.int16();
    (void)in.string(protocol::Lengths::classic);
    const std::string member(known->is_member ? in.string(protocol::Lengths::classic) : "");
    TRY_STATUS(in.status());
    if (record.value) {
        Group& entry = groups_[group];
        entry.type = known->group_type;
        if (known->is_member) entry.members.insert(member);
    } else if (const auto found = groups_.find(group); found != groups_.end()) {
        if (known->is_member) {
            found->second.members.erase(member);
        } else {
            groups_.erase(found);
        }
    }
    return {};
}

bool UnservedGroups::contains(const std::string& group) const { return groups_.contains(group); }

void UnservedGroups::list(std::vector<GroupSummary>& into) const {
    for (const auto& [id, group] : groups_) {
        into.push_back(
            {id, std::string(group.type), group.members.empty() ? "Empty" : "Stable", group.type});
    }
}

ErrorCode UnservedGroups::check_delete(const std::string& group) const {
    return groups_.at(group).members.empty() ? ErrorCode::unsupported_version
                                             : ErrorCode::non_empty_group;
}

void UnservedGroups::add_tombstones(const std::string& /*group*/,
                                    std::vector<StateRecord>& /*into*/) const {
    CHECK(false, "these groups are never deleted");
}

CommitRule UnservedGroups::check_commit(const Committer& who, int16_t /*version*/) const {
    const bool is_open = who.generation < 0 && groups_.at(who.group).members.empty();
    return {is_open ? ErrorCode::none : ErrorCode::unknown_member_id};
}

CommitRule UnservedGroups::check_transactional_commit(const Committer& who) const {
    return {who.is_anonymous() ? ErrorCode::none : ErrorCode::unknown_member_id};
}

bool UnservedGroups::reads_topic(const std::string& group, const std::string& /*topic*/) const {
    return !groups_.at(group).members.empty();
}

void UnservedGroups::visit_slice(PeriodicWalk& walk,
                                 Instant now,
                                 Duration interval,
                                 GroupVisitor& visitor) const {
    walk.take_slice(now, interval, groups_, [&](const std::string& id, const Group& /*group*/) {
        return visitor.visit(id, OffsetRetention());
    });
}

}  // namespace ottla::coordinator
