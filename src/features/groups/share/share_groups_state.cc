// SPDX-License-Identifier: Apache-2.0
// Which partitions of a share group have state at the share coordinators, and how that changes.
#include <fmt/format.h>

#include "features/groups/share/share_groups.h"

namespace ottla::coordinator {

namespace {

using ChangeKind = ShareStateChange::Kind;

constexpr Duration kInitializeBackoff = std::chrono::seconds(1);

bool has_partition(const Assignment& partitions, const Uuid& topic, int32_t index) {
    const auto found = partitions.find(topic);
    return found != partitions.end() && found->second.contains(index);
}

void mark_deleting(const ShareStateChange& change, SharePartitions& partitions) {
    for (Assignment* known : {&partitions.initializing, &partitions.initialized}) {
        std::erase_if(*known, [&](const auto& topic) {
            const bool is_deleted =
                change.kind == ChangeKind::delete_all || change.topics.contains(topic.first);
            if (is_deleted) partitions.deleting.insert(topic.first);
            return is_deleted;
        });
    }
}

void respond_with_plan(
    Ticket ticket, Result<ShareStatePlan> plan, Write write, Offset changed, Turn step) {
    if (write.records.empty()) {
        step.effects.reply(ticket, std::move(plan), changed);
        return;
    }
    write.replies.push_back({ticket, Answer::of(std::move(plan))});
    step.effects.writes.push_back(std::move(write));
}

}  // namespace

StartOffsets ShareGroups::uninitialized(const ShareGroup& group) const {
    const Assignment& initialized = group.partitions.initialized;
    StartOffsets offsets;
    for (const std::string& name : group.subscribed_topics()) {
        const metadata::TopicPtr topic = cluster_.topic(name);
        if (!topic) continue;
        // A partition that was added to a topic in use is read from its beginning. With -1,
        // share.auto.offset.reset decides.
        const int64_t start = initialized.contains(topic->id) ? 0 : -1;
        for (int32_t index = 0; std::cmp_less(index, topic->partitions.size()); ++index) {
            if (!has_partition(initialized, topic->id, index)) offsets[topic->id][index] = start;
        }
    }
    return offsets;
}

void ShareGroups::store_partitions(const ShareGroup& group,
                                   SharePartitions partitions,
                                   std::vector<StateRecord>& records) const {
    // A coordinator has newer metadata than its predecessors had, so an unknown topic is deleted.
    const auto is_unused = [this](const auto& one) {
        return one.second.empty() || !cluster_.topic(one.first);
    };
    std::erase_if(partitions.initializing, is_unused);
    std::erase_if(partitions.initialized, is_unused);
    std::erase_if(partitions.deleting, [this](const Uuid& id) { return !cluster_.topic(id); });
    if (partitions == group.partitions) return;
    protocol::ShareGroupStatePartitionMetadataValue value;
    copy_assignment(partitions.initializing, value.initializing_topics);
    copy_assignment(partitions.initialized, value.initialized_topics);
    for (auto* topics : {&value.initializing_topics, &value.initialized_topics}) {
        for (auto& topic : *topics) topic.topic_name = cluster_.topic(topic.topic_id)->name;
    }
    for (const Uuid& id : partitions.deleting)
        value.deleting_topics.push_back({id, cluster_.topic(id)->name});
    records.push_back(make_record(protocol::ShareGroupStatePartitionMetadataKey{group.id}, value));
}

Status ShareGroups::check_change(const ShareStateChange& change) const {
    const ShareGroup* group = find(change.group);
    if (group == nullptr) {
        if (change.kind == ChangeKind::alter_offsets && !ids().exists(change.group)) return {};
        return std::unexpected(not_found(change.group));
    }
    if (change.kind == ChangeKind::initialize_subscribed || group->members.empty()) return {};
    return fail(ErrorCode::non_empty_group,
                fmt::format("Share group {} is not empty: stop its members first.", change.group));
}

void ShareGroups::begin_change(Ticket ticket, const ShareStateChange& change, Turn step) const {
    if (const Status allowed = check_change(change); !allowed) {
        respond_with_plan(ticket, std::unexpected(allowed.error()), {}, Offset{0}, step);
        return;
    }
    ShareGroup created;
    created.id = change.group;
    const ShareGroup& group = contains(created.id) ? *find(created.id) : created;
    SharePartitions partitions = group.partitions;
    mark_deleting(change, partitions);
    ShareStatePlan plan;
    // Deletions that an earlier change left unfinished are resumed.
    for (const Uuid& id : partitions.deleting) {
        const metadata::TopicPtr topic = cluster_.topic(id);
        if (topic) plan.to_delete[id] = static_cast<int32_t>(topic->partitions.size());
    }
    plan.to_initialize =
        change.kind == ChangeKind::initialize_subscribed ? uninitialized(group) : change.offsets;
    bool needs_epoch = !change.offsets.empty();
    for (const auto& [topic, offsets] : plan.to_initialize) {
        for (const auto& [index, offset] : offsets) {
            if (has_partition(partitions.initialized, topic, index)) continue;
            if (!partitions.initializing[topic].insert(index).second) needs_epoch = true;
        }
    }
    plan.state_epoch = group.epoch + (needs_epoch ? 1 : 0);
    Write write;
    if (needs_epoch) write.records.push_back(group.next_epoch_record(group.metadata_hash));
    store_partitions(group, partitions, write.records);
    if (write.records.empty() && !plan.to_delete.empty()) {
        // Nothing fences a deletion, so a committed write must prove that this is the coordinator.
        write.records.push_back(group.next_epoch_record(group.metadata_hash));
    }
    respond_with_plan(ticket, std::move(plan), std::move(write), group.changed, step);
}

void ShareGroups::finish_change(Ticket ticket,
                                const std::string& id,
                                const ShareStatePlan& plan,
                                Turn step) {
    if (!contains(id)) {
        respond_with_plan(ticket, plan, {}, Offset{0}, step);
        return;
    }
    ShareGroup& group = at(id);
    SharePartitions partitions = group.partitions;
    for (const auto& [topic, count] : plan.to_delete) {
        if (!plan.failures.contains(topic)) partitions.deleting.erase(topic);
    }
    for (const auto& [topic, offsets] : plan.to_initialize) {
        // All or nothing: on a retry, the rest would be taken for added partitions.
        if (plan.failures.contains(topic)) continue;
        for (const auto& [index, offset] : offsets) {
            if (partitions.initializing[topic].erase(index) != 0)
                partitions.initialized[topic].insert(index);
        }
    }
    if (!plan.failures.empty()) {
        const Error& first = plan.failures.begin()->second;
        group.initialize_after = step.moment.now + kInitializeBackoff;
        step.effects.notes.push_back(
            fmt::format("group {}: failed to change the share state of {} topic(s): {} ({})", id,
                        plan.failures.size(), first.detail, name_of(first.code)));
    }
    Write write;
    store_partitions(group, std::move(partitions), write.records);
    respond_with_plan(ticket, plan, std::move(write), group.changed, step);
}

void ShareGroups::initialized_partitions(Ticket ticket, const std::string& id, Turn step) const {
    const ShareGroup none;
    const ShareGroup& group = contains(id) ? *find(id) : none;
    step.effects.reply(ticket, group.partitions.initialized, group.changed);
}

void ShareGroups::forget_deleted_topics(Turn step) const {
    Write write{.atomic = false};
    for (const auto& [id, group] : all()) store_partitions(group, group.partitions, write.records);
    if (!write.records.empty()) step.effects.writes.push_back(std::move(write));
}

}  // namespace ottla::coordinator
