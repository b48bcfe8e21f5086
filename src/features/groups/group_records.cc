// SPDX-License-Identifier: Apache-2.0
#include "features/groups/group_records.h"

#include "features/groups/offsets/group_offsets.h"
#include "protocol/coordinator_record.h"

namespace ottla::coordinator {

namespace {

constexpr int16_t kGroupVersion = 3;
constexpr int16_t kOffsetVersion = 4;
constexpr int16_t kOffsetVersionWithExpiry = 1;

}  // namespace

StateRecord group_record(const std::string& group, const protocol::GroupMetadataValue& value) {
    return {protocol::encode_record_key(protocol::GroupMetadataKey{group}),
            protocol::encode_record_value(kGroupVersion, value)};
}

StateRecord new_group_record(const ClassicGroup& group) {
    protocol::GroupMetadataValue value;
    value.current_state_timestamp = group.state_since().value();
    return group_record(group.id(), value);
}

StateRecord group_record(const ClassicGroup& group, const ClassicGroup::Assignments* assignments) {
    return group_record(group.id(), group.to_record(assignments));
}

StateRecord group_tombstone(const std::string& group) {
    return {protocol::encode_record_key(protocol::GroupMetadataKey{group}), std::nullopt};
}

StateRecord offset_record(const std::string& group,
                          const std::string& topic,
                          int32_t partition,
                          const CommittedOffset& offset) {
    protocol::OffsetCommitValue value;
    value.offset = offset.offset;
    value.leader_epoch = offset.leader_epoch;
    value.metadata = offset.metadata;
    value.commit_timestamp = offset.committed_at.value();
    value.topic_id = offset.topic_id;
    value.ottla_mirrored = offset.is_mirrored;
    if (offset.expires_at) value.expire_timestamp = offset.expires_at->value();
    const int16_t version = offset.expires_at ? kOffsetVersionWithExpiry : kOffsetVersion;
    return {protocol::encode_record_key(protocol::OffsetCommitKey{group, topic, partition}),
            protocol::encode_record_value(version, value)};
}

StateRecord offset_tombstone(const std::string& group,
                             const std::string& topic,
                             int32_t partition) {
    return {protocol::encode_record_key(protocol::OffsetCommitKey{group, topic, partition}),
            std::nullopt};
}

}  // namespace ottla::coordinator
