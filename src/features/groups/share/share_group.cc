// SPDX-License-Identifier: Apache-2.0
#include "features/groups/share/share_group.h"

#include <algorithm>

namespace ottla::coordinator {

namespace {

template <class Topic>
Assignment to_assignment(const std::vector<Topic>& topics) {
    Assignment assignment;
    for (const Topic& topic : topics) {
        for (const int32_t index : topic.partitions) assignment[topic.topic_id].insert(index);
    }
    return assignment;
}

Status replay_share_member(ShareGroup& group, int16_t type, const StateRecord& record) {
    TRY(const std::string id, member_of_key(record));
    if (type == protocol::ShareGroupTargetAssignmentMemberKey::kRecordType) {
        TRY(const auto value,
            record_value<protocol::ShareGroupTargetAssignmentMemberValue>(record));
        group.targets[id] = to_assignment(value.topic_partitions);
        if (!record.value) group.targets.erase(id);
    } else if (type == protocol::ShareGroupMemberMetadataKey::kRecordType) {
        TRY(auto value, record_value<protocol::ShareGroupMemberMetadataValue>(record));
        sort_distinct(value.subscribed_topic_names);
        group.members[id].info = std::move(value);
        if (!record.value) group.members.erase(id);
        group.topics_seen = 0;
    } else if (record.value || group.members.contains(id)) {
        TRY(const auto value,
            record_value<protocol::ShareGroupCurrentMemberAssignmentValue>(record));
        ShareMember& member = group.members[id];
        member.epoch = value.member_epoch;
        member.previous_epoch = value.previous_member_epoch;
        member.assigned = to_assignment(value.assigned_partitions);
    }
    return {};
}

}  // namespace

void sort_distinct(std::vector<std::string>& names) {
    const std::set<std::string> distinct(names.begin(), names.end());
    names.assign(distinct.begin(), distinct.end());
}

std::set<std::string> ShareGroup::subscribed_topics(
    const std::set<std::string>& except_members) const {
    std::set<std::string> topics;
    for (const auto& [name, member] : members) {
        const auto& names = member.info.subscribed_topic_names;
        if (!except_members.contains(name)) topics.insert(names.begin(), names.end());
    }
    return topics;
}

StateRecord ShareGroup::next_epoch_record(int64_t hash) const {
    return make_record(protocol::ShareGroupMetadataKey{id},
                       protocol::ShareGroupMetadataValue{epoch + 1, hash});
}

Status ShareGroup::replay(int16_t type, const StateRecord& record) {
    if (type == kGroupRecord) {
        TRY(const auto value, record_value<protocol::ShareGroupMetadataValue>(record));
        epoch = value.epoch;
        metadata_hash = value.metadata_hash;
    } else if (type == protocol::ShareGroupTargetAssignmentMetadataKey::kRecordType) {
        TRY(const auto value,
            record_value<protocol::ShareGroupTargetAssignmentMetadataValue>(record));
        assignment_epoch = std::max(value.assignment_epoch, 1);
        assigned_at = WallTime{value.assignment_timestamp};
    } else if (type == protocol::ShareGroupStatePartitionMetadataKey::kRecordType) {
        TRY(const auto value,
            record_value<protocol::ShareGroupStatePartitionMetadataValue>(record));
        partitions = {
            to_assignment(value.initializing_topics), to_assignment(value.initialized_topics), {}};
        for (const auto& topic : value.deleting_topics) {
            // A topic that was initialized again has state that is in use.
            if (!partitions.initialized.contains(topic.topic_id))
                partitions.deleting.insert(topic.topic_id);
        }
        topics_seen = 0;
    } else {
        return replay_share_member(*this, type, record);
    }
    return {};
}

}  // namespace ottla::coordinator
