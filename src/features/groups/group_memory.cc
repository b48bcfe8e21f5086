// SPDX-License-Identifier: Apache-2.0
#include "features/groups/group_memory.h"

#include <string>

#include "features/groups/classic/classic_group.h"
#include "features/groups/consumer/consumer_group.h"
#include "features/groups/share/share_group.h"
#include "features/groups/streams/streams_group.h"

namespace ottla::coordinator {

namespace {

size_t assignment_bytes(const Assignment& assignment) {
    size_t nodes = 0;
    for (const auto& [topic, partitions] : assignment) nodes += 2 + partitions.size();
    return nodes * kMapNodeBytes;
}

}  // namespace

size_t group_bytes(const ClassicGroup& group) {
    // A member or a pending one also has timers, whose keys repeat both ids.
    const auto with_timers = [&group](const std::string& id) {
        return 3 * (map_entry_bytes<std::string>(id) + group.id().size());
    };
    size_t bytes = group.id().size();
    for (const std::string& id : group.pending()) bytes += with_timers(id);
    for (const auto& [id, member] : group.members()) {
        bytes +=
            with_timers(id) + sizeof(member) + member.client_id.size() + member.assignment.size();
        for (const ClassicProtocol& one : member.protocols)
            bytes += map_entry_bytes<ClassicProtocol>(one.name) + one.metadata.size();
    }
    return bytes;
}

size_t group_bytes(const ConsumerGroup& group) {
    size_t bytes = group.id().size();
    for (const auto& [id, member] : group.members())
        bytes += id.size() + member_bytes(member.told) +
                 member.told.subscribed_topic_names.size() * sizeof(std::string);
    // A partition is in a target, in a member's assignment and, with the member's id, in the index of owners.
    for (const auto& [id, target] : group.targets()) bytes += 4 * assignment_bytes(target);
    for (const auto& [text, resolved] : group.expressions())
        bytes += resolved.topics.size() * 2 * kMapNodeBytes;
    return bytes + group.subscribers().size() * 2 * kMapNodeBytes;
}

size_t group_bytes(const ShareGroup& group) {
    size_t bytes = assignment_bytes(group.partitions.initialized);
    for (const auto& [id, member] : group.members)
        bytes += id.size() + member_bytes(member.info) + 2 * assignment_bytes(member.assigned);
    return bytes;
}

size_t group_bytes(const StreamsGroup& group) {
    constexpr size_t kTaskBytes = kMapNodeBytes + sizeof(TaskId);
    size_t bytes = member_bytes(group.topology) + group.holders.size() * 5 * kTaskBytes;
    for (const auto& [id, member] : group.members)
        bytes += id.size() + member_bytes(member.info) +
                 (member.offsets.size() + member.end_offsets.size()) * kTaskBytes;
    return bytes;
}

}  // namespace ottla::coordinator
