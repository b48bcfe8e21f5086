// SPDX-License-Identifier: Apache-2.0
// From the log to the state, at load and for what was just appended.
#include <fmt/format.h>

#include "base/interval.h"
#include "features/groups/groups.h"
#include "protocol/coordinator_record.h"

namespace ottla::coordinator {

namespace {

/// Types of group_records.msg.
constexpr int16_t kLegacyOffset = 0;
constexpr int16_t kOffset = 1;
constexpr int16_t kClassicGroup = 2;

struct ForeignType {
    int16_t record;
    std::string_view group_type;
    bool is_member;  // its key names a member behind the group
};
/// What makes a group of another protocol, and what makes its members. Their other records (target
/// and current assignments, topologies, expressions) come with these.
constexpr ForeignType kForeign[] = {
    {11, "share", false}, {10, "share", true}, {17, "streams", false}, {19, "streams", true}};

}  // namespace

Status Groups::replay(const RecordPlace& place, const StateRecord& record) {
    TRY(const int16_t type, protocol::record_type(record.key));
    switch (type) {
        case kLegacyOffset:
        case kOffset: return replay_offset(place, record);
        case kClassicGroup: return replay_group(place, record);
        default: break;
    }
    return ConsumerGroups::knows(type) ? replay_consumer(place, type, record)
                                       : replay_foreign(type, record);
}

Status Groups::replay_consumer(const RecordPlace& place, int16_t type, const StateRecord& record) {
    protocol::Reader in{record.key};
    (void)in.int16();
    const std::string id(in.string(protocol::Lengths::classic));
    TRY_STATUS(in.status());
    groups_changed_ = place.offset + 1;
    if (record.value) forget_guess(id);
    return consumers_.replay(place, type, id, record);
}

void Groups::forget_guess(const std::string& group) {
    const ClassicGroup* classic = find(group);
    if (classic != nullptr && classic->members().empty()) forget(group);
}

Status Groups::replay_offset(const RecordPlace& place, const StateRecord& record) {
    // Types 0 and 1 have the same bodies; only the number differs.
    protocol::Reader in{record.key};
    (void)in.int16();
    protocol::OffsetCommitKey key;
    TRY_STATUS(protocol::decode(in, 0, key));
    if (!record.value) {
        offsets_.remove(place, key);
        return {};
    }
    TRY(const auto stored,
        protocol::decode_record_value<protocol::OffsetCommitValue>(*record.value));
    const bool is_other = foreign_.contains(key.group) || consumers_.find(key.group) != nullptr;
    if (!is_other) find_or_make(key.group, kNoTimestamp);
    offsets_.put(place, key, stored.value);
    return {};
}

Status Groups::replay_group(const RecordPlace& place, const StateRecord& record) {
    TRY(const auto key, protocol::decode_record_key<protocol::GroupMetadataKey>(record.key));
    groups_changed_ = place.offset + 1;
    forget(key.group);
    if (!record.value) return {};
    TRY(const auto stored,
        protocol::decode_record_value<protocol::GroupMetadataValue>(*record.value));
    groups_.emplace(key.group, ClassicGroup(key.group, stored.value));
    return {};
}

Status Groups::replay_foreign(int16_t type, const StateRecord& record) {
    const auto* known = std::ranges::find(kForeign, type, &ForeignType::record);
    if (known == std::end(kForeign)) return {};  // Left as it is, for whoever knows it.
    protocol::Reader in{record.key};
    (void)in.int16();
    const std::string group(in.string(protocol::Lengths::classic));
    const std::string member(known->is_member ? in.string(protocol::Lengths::classic) : "");
    TRY_STATUS(in.status());
    if (record.value) {
        forget_guess(group);
        ForeignGroup& entry = foreign_[group];
        entry.type = known->group_type;
        if (known->is_member) entry.members.insert(member);
    } else if (const auto found = foreign_.find(group); found != foreign_.end()) {
        if (known->is_member) {
            found->second.members.erase(member);
        } else {
            foreign_.erase(found);
        }
    }
    return {};
}

void Groups::end_transaction(const RecordPlace& marker, bool committed) {
    offsets_.end_transaction(marker, committed);
}

void Groups::loaded(Turn turn) {
    consumers_.loaded(turn);
    std::vector<std::string> crowded;
    for (const auto& [id, group] : groups_) {
        // Nobody knows since when a member has been silent: each gets a whole session.
        for (const auto& [name, member] : group.members()) keep_alive(group, member, turn);
        if (group.members().size() > settings_.max_size) crowded.push_back(id);
    }
    for (const std::string& id : crowded) {
        ClassicGroup& group = *find(id);
        rebalance(
            group,
            {RebalanceKind::coordinator, fmt::format("it has {} members and group.max.size is {}",
                                                     group.members().size(), settings_.max_size)},
            turn);
    }
    const Duration interval = interval_of(settings_.offsets_check_interval_ms);
    classic_cleanup_.begin_at(turn.moment.now + interval);
    consumer_cleanup_.begin_at(turn.moment.now + interval);
}

ClassicGroup* Groups::find(const std::string& group) {
    const auto found = groups_.find(group);
    return found == groups_.end() ? nullptr : &found->second;
}

const ClassicGroup* Groups::find(const std::string& group) const {
    const auto found = groups_.find(group);
    return found == groups_.end() ? nullptr : &found->second;
}

ClassicGroup& Groups::find_or_make(const std::string& group, WallTime now) {
    const auto found = groups_.find(group);
    if (found != groups_.end()) return found->second;
    return groups_.emplace(group, ClassicGroup(group, now)).first->second;
}

void Groups::forget(const std::string& group) {
    groups_.erase(group);
    deadlines_.cancel_while({group, Due::member, ""},
                            [&group](const DueKey& key) { return key.group == group; });
}

}  // namespace ottla::coordinator
