// SPDX-License-Identifier: Apache-2.0
// ShareGroup: one share group (KIP-932) as records 10 to 15 of `__consumer_offsets` describe it, and
// those records. Delivery state is not here: the group only knows which partitions have some.
// pure
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "features/groups/heartbeat_rules.h"
#include "features/groups/membership.h"
#include "protocol/group_records.h"

namespace ottla::coordinator {

struct ShareMember {
    /// Topic names are sorted and distinct.
    protocol::ShareGroupMemberMetadataValue info;
    int32_t epoch = 0;
    int32_t previous_epoch = -1;
    Assignment assigned;
};

/// What the share coordinators have of a group. A partition is listed before they are asked to
/// create its state, and a topic until they have deleted it, so no state is ever orphaned.
struct SharePartitions {
    Assignment initializing;
    Assignment initialized;
    std::set<Uuid> deleting;

    bool operator==(const SharePartitions&) const = default;
};

struct ShareGroup : GroupEpochs {
    static constexpr std::string_view kType = "share";
    static constexpr int16_t kGroupRecord = protocol::ShareGroupMetadataKey::kRecordType;

    std::map<std::string, ShareMember> members;
    std::map<std::string, Assignment> targets;
    SharePartitions partitions;

    // Not stored.
    /// The ClusterFacts::topics_version that the group was compared with; 0 after a change.
    uint64_t topics_seen = 0;
    bool has_uninitialized = false;
    Instant initialize_after;

    [[nodiscard]] std::string_view state() const { return members.empty() ? "Empty" : "Stable"; }
    [[nodiscard]] std::set<std::string> subscribed_topics(
        const std::set<std::string>& except_members = {}) const;
    [[nodiscard]] StateRecord next_epoch_record(int64_t hash) const;
    Status replay(int16_t type, const StateRecord& record);
};

/// For the structs with `topic_id` and `partitions` in records and responses.
template <class Topic>
void copy_assignment(const Assignment& assignment, std::vector<Topic>& into) {
    for (const auto& [id, partitions] : assignment) {
        Topic& topic = into.emplace_back();
        topic.topic_id = id;
        topic.partitions.assign(partitions.begin(), partitions.end());
    }
}

void sort_distinct(std::vector<std::string>& names);

}  // namespace ottla::coordinator
