// SPDX-License-Identifier: Apache-2.0
#include "app/restore/held_positions.h"

#include <utility>

#include "base/uuid.h"
#include "protocol/coordinator_record.h"
#include "protocol/group_records.h"
#include "protocol/share_records.h"

namespace ottla::app::restore {

HeldPositions::Verdict HeldPositions::judge(const Place& place,
                                            const Key& key,
                                            int64_t offset,
                                            bool is_reset) {
    const auto [entry, is_new] = positions_.try_emplace(key, Position{.restored = -1});
    Position& position = entry->second;
    position.latest = offset;
    const bool is_plain = !place.is_transactional;
    has_passed_bound_ = has_passed_bound_ || (place.is_later && bound_ && place.time > *bound_);
    if (!place.is_later || (is_plain && !bound_) || offset <= position.restored) {
        position.restored = offset;
        return Verdict::take;
    }
    remote::GroupEvidence& group = groups_[std::get<0>(key)];
    if (is_plain && (is_reset || !has_passed_bound_)) {
        (is_reset ? group.was_reset : group.has_reached_bound) = true;
        position.restored = offset;
        return Verdict::take;
    }
    if (group.withheld_since == kNoTimestamp) group.withheld_since = place.time;
    if (position.restored >= 0) return Verdict::drop;
    position.restored = 0;
    group.is_at_log_start = true;
    return Verdict::take_at_log_start;
}

/// A coordinator begins the batch of a tool's reset with a tombstone of its first offset.
bool HeldPositions::is_marked_as_reset(const Place& place, const Key& key) {
    const std::optional<Deletion> deletion = std::exchange(deletion_, std::nullopt);
    if (deletion && deletion->key == key && deletion->batch == place.base_offset) {
        marked_reset_.emplace(std::get<0>(key), place.base_offset);
        if (deletion->position) positions_.emplace(key, *deletion->position);
    }
    return marked_reset_ && marked_reset_->second == place.base_offset &&
           marked_reset_->first == std::get<0>(key);
}

template <class RecordKey, class Value>
Result<HeldPositions::Verdict> HeldPositions::on_commit(const Place& place,
                                                        const Buffer& key,
                                                        const std::optional<Buffer>& value) {
    TRY(RecordKey name, protocol::decode_record_key<RecordKey>(key));
    const auto members = members_.find(name.group);
    const Key id{std::move(name.group), std::move(name.topic), name.partition};
    if (!value) {
        const auto deleted = positions_.extract(id);
        deletion_ = {id, place.base_offset,
                     deleted ? std::optional(deleted.mapped()) : std::nullopt};
        return Verdict::take;
    }
    TRY(const auto commit, protocol::decode_record_value<Value>(*value));
    const bool is_marked = is_marked_as_reset(place, id);
    // Other tools commit for a group without members, and with no leader epoch. So may a consumer that assigns
    // its partitions itself, but its group has never had members or leader epochs, and it does not go back.
    const auto known = positions_.find(id);
    const bool is_known = known != positions_.end();
    bool is_reset = is_known && commit.value.offset < known->second.latest;
    bool has_leader_epoch = false;
    if constexpr (requires { commit.value.leader_epoch; }) {
        has_leader_epoch = commit.value.leader_epoch >= 0;
        if (members != members_.end() || (is_known && known->second.has_leader_epoch))
            is_reset = is_reset || !has_leader_epoch;
    }
    const bool has_members = members != members_.end() && !members->second.empty();
    is_reset = is_marked || (is_reset && !has_members);
    if (place.is_later && !is_reset) {
        Commit& highest = highest_commits_[{std::get<1>(id), name.partition}];
        if (Offset{commit.value.offset} > highest.offset)
            highest = {Offset{commit.value.offset}, place.time};
    }
    const Verdict verdict = judge(place, id, commit.value.offset, is_reset);
    positions_.at(id).has_leader_epoch = has_leader_epoch;
    if (verdict != Verdict::take && !has_members && !place.is_transactional)
        groups_[std::get<0>(id)].may_be_reset = true;
    return verdict;
}

template <class RecordKey>
Status HeldPositions::on_member(const Buffer& key, bool is_member) {
    TRY(const RecordKey name, protocol::decode_record_key<RecordKey>(key));
    std::set<std::string>& members = members_[name.group_id];
    if (is_member) members.insert(name.member_id);
    if (!is_member) members.erase(name.member_id);
    return {};
}

Result<HeldPositions::Verdict> HeldPositions::on_group_record(const Place& place,
                                                              const Buffer& key,
                                                              const std::optional<Buffer>& value) {
    using protocol::ConsumerGroupMemberMetadataKey;
    using protocol::StreamsGroupMemberMetadataKey;
    TRY(const int16_t type, protocol::record_type(key));
    if (type == protocol::OffsetCommitKey::kRecordType)
        return on_commit<protocol::OffsetCommitKey, protocol::OffsetCommitValue>(place, key, value);
    if (type == protocol::LegacyOffsetCommitKey::kRecordType)
        return on_commit<protocol::LegacyOffsetCommitKey, protocol::LegacyOffsetCommitValue>(
            place, key, value);
    if (type == ConsumerGroupMemberMetadataKey::kRecordType)
        TRY_STATUS(on_member<ConsumerGroupMemberMetadataKey>(key, value.has_value()));
    if (type == StreamsGroupMemberMetadataKey::kRecordType)
        TRY_STATUS(on_member<StreamsGroupMemberMetadataKey>(key, value.has_value()));
    // Compaction leaves only these records of the members that have left.
    if (type == protocol::ConsumerGroupMetadataKey::kRecordType && value) {
        TRY(const auto name, protocol::decode_record_key<protocol::ConsumerGroupMetadataKey>(key));
        members_.try_emplace(name.group_id);
    }
    if (type == protocol::StreamsGroupMetadataKey::kRecordType && value) {
        TRY(const auto name, protocol::decode_record_key<protocol::StreamsGroupMetadataKey>(key));
        members_.try_emplace(name.group_id);
    }
    if (type != protocol::GroupMetadataKey::kRecordType) return Verdict::take;
    TRY(const auto name, protocol::decode_record_key<protocol::GroupMetadataKey>(key));
    if (const auto known = members_.find(name.group); known != members_.end())
        known->second.erase("");
    if (!value) return Verdict::take;
    TRY(const auto group, protocol::decode_record_value<protocol::GroupMetadataValue>(*value));
    if (group.value.generation > 0) members_.try_emplace(name.group);
    if (!group.value.members.empty()) members_[name.group].insert("");
    return Verdict::take;
}

template <class RecordKey, class Value>
Result<HeldPositions::Verdict> HeldPositions::on_share_state(const Place& place,
                                                             const Buffer& key,
                                                             const std::optional<Buffer>& value) {
    TRY(const RecordKey name, protocol::decode_record_key<RecordKey>(key));
    const Key id{name.group_id, to_string(name.topic_id), name.partition};
    if (!value) {
        positions_.erase(id);
        return Verdict::take;
    }
    TRY(const auto state, protocol::decode_record_value<Value>(*value));
    const int64_t start = state.value.start_offset;
    const auto known = positions_.find(id);
    if constexpr (requires { state.value.state_epoch; }) {
        // Such a snapshot initializes or resets the partition, and the later records build on it.
        if (known == positions_.end() || state.value.state_epoch > known->second.state_epoch) {
            const Verdict verdict = judge(place, id, start, true);
            positions_.at(id).state_epoch = state.value.state_epoch;
            return verdict;
        }
    }
    if (known == positions_.end()) return Verdict::take;
    // Records can be acknowledged behind a start offset that stays.
    const bool acknowledges =
        start == known->second.restored && start < INT64_MAX && !state.value.state_batches.empty();
    const Verdict verdict = judge(place, id, acknowledges ? start + 1 : start, false);
    if (acknowledges && verdict == Verdict::take) known->second.restored = start;
    return verdict;
}

Result<HeldPositions::Verdict> HeldPositions::on_share_record(const Place& place,
                                                              const Buffer& key,
                                                              const std::optional<Buffer>& value) {
    TRY(const int16_t type, protocol::record_type(key));
    if (type == protocol::ShareSnapshotKey::kRecordType)
        return on_share_state<protocol::ShareSnapshotKey, protocol::ShareSnapshotValue>(place, key,
                                                                                        value);
    if (type == protocol::ShareUpdateKey::kRecordType)
        return on_share_state<protocol::ShareUpdateKey, protocol::ShareUpdateValue>(place, key,
                                                                                    value);
    return Verdict::take;
}

}  // namespace ottla::app::restore
