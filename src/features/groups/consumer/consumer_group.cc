// SPDX-License-Identifier: Apache-2.0
#include "features/groups/consumer/consumer_group.h"

#include <algorithm>

#include "protocol/coordinator_record.h"

namespace ottla::coordinator {

namespace {

using CurrentAssignment = protocol::ConsumerGroupCurrentMemberAssignmentValue;

/// Kafka before 4.3 wrote no epochs: a partition is the member's since its own epoch.
Ownership ownership(const std::vector<CurrentAssignment::TopicPartitions>& topics, int32_t epoch) {
    Ownership owned;
    for (const auto& topic : topics) {
        const bool has_epochs =
            topic.assignment_epochs && topic.assignment_epochs->size() == topic.partitions.size();
        for (size_t i = 0; i < topic.partitions.size(); ++i) {
            const int32_t since = has_epochs ? (*topic.assignment_epochs)[i] : std::max(epoch, 0);
            owned[topic.topic_id].insert_or_assign(topic.partitions[i], since);
        }
    }
    return owned;
}

ConsumerMember::State state_of(int8_t number) {
    const auto state = static_cast<ConsumerMember::State>(number);
    const bool is_known = number >= 0 && state <= ConsumerMember::State::unreleased;
    return is_known ? state : ConsumerMember::State::unknown;
}

}  // namespace

void count_member(const ConsumerMember& member,
                  int by,
                  ConsumerGroup::Subscribers& topics,
                  ConsumerGroup::Subscribers& expressions) {
    const auto adjust = [by](ConsumerGroup::Subscribers& counts, const std::string& name) {
        size_t& subscribers = counts[name];
        subscribers += static_cast<size_t>(by);
        if (subscribers == 0) counts.erase(name);
    };
    for (const std::string& topic : member.told.subscribed_topic_names) adjust(topics, topic);
    if (const std::string* expression = member.expression()) adjust(expressions, *expression);
}

Assignment partitions_of(const Ownership& owned) {
    Assignment partitions;
    for (const auto& [topic, epochs] : owned) {
        for (const auto& [partition, epoch] : epochs) partitions[topic].insert(partition);
    }
    return partitions;
}

ConsumerMember::ConsumerMember(std::string member) : id(std::move(member)) {
    told.subscribed_topic_regex = "";
    told.classic_member_metadata.reset();
}

const std::string* ConsumerMember::expression() const {
    const auto& text = told.subscribed_topic_regex;
    return text && !text->empty() ? &*text : nullptr;
}

std::optional<int32_t> ConsumerMember::owner_since(const Uuid& topic, int32_t partition) const {
    for (const Ownership* owned : {&assigned, &revoking}) {
        const auto partitions = owned->find(topic);
        if (partitions == owned->end()) continue;
        const auto found = partitions->second.find(partition);
        if (found != partitions->second.end()) return found->second;
    }
    return std::nullopt;
}

std::string_view name_of(ConsumerGroup::State state) {
    switch (state) {
        case ConsumerGroup::State::empty: return "Empty";
        case ConsumerGroup::State::assigning: return "Assigning";
        case ConsumerGroup::State::reconciling: return "Reconciling";
        case ConsumerGroup::State::stable: return "Stable";
    }
    return "Unknown";
}

ConsumerGroup::State ConsumerGroup::state() const {
    if (members_.empty()) return State::empty;
    if (epoch_ > assignment_epoch_) return State::assigning;
    const bool all_reached = std::ranges::all_of(
        members_, [this](const auto& one) { return one.second.has_reached(assignment_epoch_); });
    return all_reached ? State::stable : State::reconciling;
}

const ConsumerMember* ConsumerGroup::find(std::string_view member) const {
    const auto found = members_.find(member);
    return found == members_.end() ? nullptr : &found->second;
}

const ConsumerMember* ConsumerGroup::find_instance(std::string_view instance) const {
    const auto found = members_by_instance_.find(instance);
    return found == members_by_instance_.end() ? nullptr : find(found->second);
}

const Assignment& ConsumerGroup::target_of(std::string_view member) const {
    static const Assignment kNothing;
    const auto found = targets_.find(member);
    return found == targets_.end() ? kNothing : found->second;
}

const std::string* ConsumerGroup::owner_of(const Uuid& topic, int32_t partition) const {
    const auto partitions = owners_.find(topic);
    if (partitions == owners_.end()) return nullptr;
    const auto found = partitions->second.find(partition);
    return found == partitions->second.end() ? nullptr : &found->second;
}

bool ConsumerGroup::reads_topic(std::string_view topic) const {
    return subscribers_.contains(topic) ||
           std::ranges::any_of(expressions_, [topic](const auto& one) {
               return one.second.topics.contains(std::string(topic));
           });
}

ConsumerMember& ConsumerGroup::find_or_make(const std::string& member) {
    return members_.try_emplace(member, member).first->second;
}

void ConsumerGroup::own(const ConsumerMember& member) {
    for (const Ownership* owned : {&member.assigned, &member.revoking}) {
        for (const auto& [topic, partitions] : *owned) {
            for (const auto& [partition, epoch] : partitions) {
                owners_[topic].insert_or_assign(partition, member.id);
            }
        }
    }
}

void ConsumerGroup::disown(const ConsumerMember& member) {
    for (const Ownership* owned : {&member.assigned, &member.revoking}) {
        for (const auto& [topic, partitions] : *owned) {
            const auto owners = owners_.find(topic);
            if (owners == owners_.end()) continue;
            for (const auto& [partition, epoch] : partitions) {
                const auto owner = owners->second.find(partition);
                const bool is_its = owner != owners->second.end() && owner->second == member.id;
                if (is_its) owners->second.erase(owner);
            }
            if (owners->second.empty()) owners_.erase(owners);
        }
    }
}

Status ConsumerGroup::replay(const RecordPlace& place, int16_t type, const StateRecord& record) {
    changed_ = place.offset + 1;
    changed_at_ = place.timestamp;
    switch (type) {
        case protocol::ConsumerGroupMetadataKey::kRecordType: return replay_group(record);
        case protocol::ConsumerGroupPartitionMetadataKey::kRecordType:
            has_partition_metadata_ = record.value.has_value();
            return {};
        case protocol::ConsumerGroupMemberMetadataKey::kRecordType: return replay_member(record);
        case protocol::ConsumerGroupTargetAssignmentMetadataKey::kRecordType:
            return replay_target(record);
        case protocol::ConsumerGroupTargetAssignmentMemberKey::kRecordType:
            return replay_target_member(record);
        case protocol::ConsumerGroupCurrentMemberAssignmentKey::kRecordType:
            return replay_current(record);
        case protocol::ConsumerGroupRegularExpressionKey::kRecordType:
            return replay_expression(record);
        default: return {};
    }
}

Status ConsumerGroup::replay_group(const StateRecord& record) {
    TRY(const auto stored,
        protocol::decode_record_value<protocol::ConsumerGroupMetadataValue>(*record.value));
    epoch_ = stored.value.epoch;
    metadata_hash_ = stored.value.metadata_hash;
    return {};
}

Status ConsumerGroup::replay_member(const StateRecord& record) {
    TRY(const auto key,
        protocol::decode_record_key<protocol::ConsumerGroupMemberMetadataKey>(record.key));
    if (!record.value) {
        const auto found = members_.find(key.member_id);
        if (found == members_.end()) return {};
        count_member(found->second, -1, subscribers_, expression_subscribers_);
        if (found->second.is_classic()) --classic_members_;
        disown(found->second);
        const auto& instance = found->second.told.instance_id;
        // Its successor may have the name already.
        if (instance && members_by_instance_[*instance] == key.member_id) {
            members_by_instance_.erase(*instance);
        }
        members_.erase(found);
        return {};
    }
    TRY(auto stored,
        protocol::decode_record_value<protocol::ConsumerGroupMemberMetadataValue>(*record.value));
    std::vector<std::string>& topics = stored.value.subscribed_topic_names;
    std::ranges::sort(topics);
    topics.erase(std::ranges::unique(topics).begin(), topics.end());
    if (auto& classic = stored.value.classic_member_metadata) {
        // A member outlives the piece of the log that it was read from.
        for (auto& protocol : classic->supported_protocols) {
            protocol.metadata = Buffer::copy_of(protocol.metadata.span());
        }
    }
    ConsumerMember& member = find_or_make(key.member_id);
    count_member(member, -1, subscribers_, expression_subscribers_);
    if (member.is_classic()) --classic_members_;
    member.told = std::move(stored.value);
    if (member.is_classic()) ++classic_members_;
    count_member(member, 1, subscribers_, expression_subscribers_);
    if (member.told.instance_id) members_by_instance_[*member.told.instance_id] = member.id;
    return {};
}

Status ConsumerGroup::replay_target(const StateRecord& record) {
    assignment_epoch_ = -1;
    assigned_at_ = WallTime{0};
    if (!record.value) return {};
    TRY(const auto stored,
        protocol::decode_record_value<protocol::ConsumerGroupTargetAssignmentMetadataValue>(
            *record.value));
    assignment_epoch_ = stored.value.assignment_epoch;
    assigned_at_ = WallTime{stored.value.assignment_timestamp};
    return {};
}

Status ConsumerGroup::replay_target_member(const StateRecord& record) {
    TRY(const auto key,
        protocol::decode_record_key<protocol::ConsumerGroupTargetAssignmentMemberKey>(record.key));
    targets_.erase(key.member_id);
    if (!record.value) return {};
    TRY(const auto stored,
        protocol::decode_record_value<protocol::ConsumerGroupTargetAssignmentMemberValue>(
            *record.value));
    Assignment& target = targets_[key.member_id];
    for (const auto& topic : stored.value.topic_partitions) {
        if (topic.partitions.empty()) continue;
        target[topic.topic_id].insert(topic.partitions.begin(), topic.partitions.end());
    }
    return {};
}

Status ConsumerGroup::replay_current(const StateRecord& record) {
    TRY(const auto key,
        protocol::decode_record_key<protocol::ConsumerGroupCurrentMemberAssignmentKey>(record.key));
    if (!record.value && !members_.contains(key.member_id)) return {};
    CurrentAssignment current{.member_epoch = kLeaveEpoch, .previous_member_epoch = kLeaveEpoch};
    if (record.value) {
        TRY(auto stored, protocol::decode_record_value<CurrentAssignment>(*record.value));
        current = std::move(stored.value);
    }
    ConsumerMember& member = find_or_make(key.member_id);
    disown(member);
    member.epoch = current.member_epoch;
    member.previous_epoch = current.previous_member_epoch;
    member.state = state_of(current.state);
    member.assigned = ownership(current.assigned_partitions, current.member_epoch);
    member.revoking = ownership(current.partitions_pending_revocation, current.member_epoch);
    own(member);
    return {};
}

Status ConsumerGroup::replay_expression(const StateRecord& record) {
    TRY(const auto key,
        protocol::decode_record_key<protocol::ConsumerGroupRegularExpressionKey>(record.key));
    expressions_.erase(key.regular_expression);
    if (!record.value) return {};
    TRY(const auto stored,
        protocol::decode_record_value<protocol::ConsumerGroupRegularExpressionValue>(
            *record.value));
    expressions_.emplace(key.regular_expression,
                         Expression{{stored.value.topics.begin(), stored.value.topics.end()},
                                    stored.value.version,
                                    WallTime{stored.value.timestamp}});
    return {};
}

}  // namespace ottla::coordinator
