// SPDX-License-Identifier: Apache-2.0
// From the log to the state, at load and for what was just appended.
#include <algorithm>
#include <span>

#include "base/interval.h"
#include "features/groups/classic/classic_groups.h"
#include "features/groups/groups.h"
#include "features/groups/offsets/group_offsets.h"
#include "protocol/coordinator_record.h"

namespace ottla::coordinator {

namespace {

/// Types of group_records.msg.
constexpr int16_t kLegacyOffset = 0;
constexpr int16_t kOffset = 1;

}  // namespace

Status Groups::replay(const RecordPlace& place, const StateRecord& record) {
    TRY(const int16_t type, protocol::record_type(record.key));
    if (type == kLegacyOffset || type == kOffset) return replay_offset(place, record);
    const auto* owner = std::ranges::find_if(
        types_, [type](const Type& one) { return one.groups->owns_record(type); });
    if (owner == types_.end()) return {};  // It stays in the log, for a broker that knows it.
    protocol::Reader in{record.key};
    (void)in.int16();
    const std::string id(in.string(protocol::Lengths::classic));
    TRY_STATUS(in.status());
    groups_changed_ = place.offset + 1;
    if (record.value && owner->groups != &classic_) classic_.remove_if_memberless(id);
    return owner->groups->replay(place, type, id, record);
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
    if (!exists(key.group)) classic_.add_simple_group(key.group);
    offsets_.put(place, key, stored.value);
    return {};
}

void Groups::end_transaction(const RecordPlace& marker, bool committed) {
    offsets_.end_transaction(marker, committed);
}

void Groups::loaded(Turn turn) {
    note_load();
    const Duration interval = interval_of(settings_.offsets_check_interval_ms);
    for (Type& type : types_) {
        type.groups->loaded(turn);
        type.expiry.begin_at(turn.moment.now + interval);
    }
}

Instant Groups::next_deadline() const {
    Instant next = kNever;
    for (const Type& type : types_)
        next = std::min({next, type.groups->next_deadline(), type.expiry.due()});
    return next;
}

void Groups::expire(Turn turn) {
    clean_up(turn);
    for (const Type& type : types_) type.groups->expire(turn);
}

GroupType& Groups::type_of(const std::string& group) const {
    for (const Type& type : std::span(types_).subspan(1)) {
        if (type.groups->contains(group)) return *type.groups;
    }
    return *types_.front().groups;
}

bool Groups::exists(const std::string& group) const { return type_of(group).contains(group); }

}  // namespace ottla::coordinator
