// SPDX-License-Identifier: Apache-2.0
#include "features/groups/consumer/consumer_records.h"

#include "protocol/coordinator_record.h"

namespace ottla::coordinator {

namespace {

using protocol::ConsumerGroupCurrentMemberAssignmentKey;
using protocol::ConsumerGroupCurrentMemberAssignmentValue;
using protocol::ConsumerGroupMemberMetadataKey;
using protocol::ConsumerGroupMetadataKey;
using protocol::ConsumerGroupRegularExpressionKey;
using protocol::ConsumerGroupTargetAssignmentMemberKey;
using protocol::ConsumerGroupTargetAssignmentMetadataKey;

/// All of these records have one version.
template <class Key, class Value>
StateRecord record(const Key& key, const Value& value) {
    return {protocol::encode_record_key(key), protocol::encode_record_value(0, value)};
}

template <class Key>
StateRecord tombstone(const Key& key) {
    return {protocol::encode_record_key(key), std::nullopt};
}

auto with_epochs(const Ownership& owned) {
    std::vector<ConsumerGroupCurrentMemberAssignmentValue::TopicPartitions> topics;
    for (const auto& [id, partitions] : owned) {
        auto& topic = topics.emplace_back();
        topic.topic_id = id;
        for (const auto& [partition, epoch] : partitions) {
            topic.partitions.push_back(partition);
            topic.assignment_epochs->push_back(epoch);
        }
    }
    return topics;
}

}  // namespace

StateRecord group_epoch_record(const std::string& group, int32_t epoch, int64_t metadata_hash) {
    return record(ConsumerGroupMetadataKey{group},
                  protocol::ConsumerGroupMetadataValue{epoch, metadata_hash});
}

StateRecord member_record(const std::string& group, const ConsumerMember& member) {
    return record(ConsumerGroupMemberMetadataKey{group, member.id}, member.told);
}

StateRecord current_record(const std::string& group, const ConsumerMember& member) {
    return record(ConsumerGroupCurrentMemberAssignmentKey{group, member.id},
                  ConsumerGroupCurrentMemberAssignmentValue{
                      member.epoch, member.previous_epoch, static_cast<int8_t>(member.state),
                      with_epochs(member.assigned), with_epochs(member.revoking)});
}

StateRecord target_record(const std::string& group,
                          const std::string& member,
                          const Assignment& target) {
    protocol::ConsumerGroupTargetAssignmentMemberValue value;
    for (const auto& [topic, partitions] : target) {
        value.topic_partitions.push_back({topic, {partitions.begin(), partitions.end()}});
    }
    return record(ConsumerGroupTargetAssignmentMemberKey{group, member}, value);
}

StateRecord target_epoch_record(const std::string& group, int32_t epoch, WallTime now) {
    return record(ConsumerGroupTargetAssignmentMetadataKey{group},
                  protocol::ConsumerGroupTargetAssignmentMetadataValue{epoch, now.value()});
}

StateRecord expression_record(const std::string& group,
                              const std::string& expression,
                              const ConsumerGroup::Expression& resolved) {
    return record(ConsumerGroupRegularExpressionKey{group, expression},
                  protocol::ConsumerGroupRegularExpressionValue{
                      {resolved.topics.begin(), resolved.topics.end()},
                      resolved.version,
                      resolved.resolved.value()});
}

StateRecord expression_tombstone(const std::string& group, const std::string& expression) {
    return tombstone(ConsumerGroupRegularExpressionKey{group, expression});
}

StateRecord partition_metadata_tombstone(const std::string& group) {
    return tombstone(protocol::ConsumerGroupPartitionMetadataKey{group});
}

void add_member_tombstones(const std::string& group,
                           const std::string& member,
                           std::vector<StateRecord>& records) {
    records.push_back(tombstone(ConsumerGroupCurrentMemberAssignmentKey{group, member}));
    records.push_back(tombstone(ConsumerGroupTargetAssignmentMemberKey{group, member}));
    records.push_back(tombstone(ConsumerGroupMemberMetadataKey{group, member}));
}

void add_group_tombstones(const ConsumerGroup& group, std::vector<StateRecord>& records) {
    const std::string& id = group.id();
    for (const auto& [member, state] : group.members()) {
        records.push_back(tombstone(ConsumerGroupCurrentMemberAssignmentKey{id, member}));
    }
    for (const auto& [member, state] : group.members()) {
        records.push_back(tombstone(ConsumerGroupTargetAssignmentMemberKey{id, member}));
    }
    records.push_back(tombstone(ConsumerGroupTargetAssignmentMetadataKey{id}));
    for (const auto& [member, state] : group.members()) {
        records.push_back(tombstone(ConsumerGroupMemberMetadataKey{id, member}));
    }
    for (const auto& [expression, resolved] : group.expressions()) {
        records.push_back(expression_tombstone(id, expression));
    }
    records.push_back(partition_metadata_tombstone(id));
    records.push_back(tombstone(ConsumerGroupMetadataKey{id}));
}

}  // namespace ottla::coordinator
