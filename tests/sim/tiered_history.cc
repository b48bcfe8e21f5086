// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/tiered_history.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/uuid.h"
#include "remote/format/segment_objects.h"

namespace ottla::sim {

std::string TieredHistory::log_seen(BrokerId node, const storage::Log& log) {
    const remote::RemotePartition name{to_string(log.topic_id()), log.topic_id(),
                                       log.name().partition};
    Partition& partition = partitions_[name];
    partition.log_start = std::max(partition.log_start, log.log_start());
    Replica now{log.local_log_start(), log.epochs()};
    now.epochs.truncate_end(now.local_start);
    Replica& known = partition.replicas[node];
    const Offset checked_end = known.epochs == now.epochs ? known.local_start : Offset{0};
    known = std::move(now);
    return check(name, node, checked_end);
}

std::string TieredHistory::event_committed(const Buffer& value) {
    using State = remote::SegmentState;
    remote::MetadataEvent event = remote::decode_event(value).value();
    // An undelete may change the name.
    event.segment.topic = std::exchange(event.partition.topic, to_string(event.partition.topic_id));
    auto& segments = partitions_[event.partition].segments;
    if (event.kind == remote::MetadataEvent::Kind::add_segment)
        segments.emplace(event.segment.id, event.segment);
    const auto found = segments.find(event.segment.id);
    if (found == segments.end())
        return "a remote segment changes its state before its copy has started";
    if (event.segment.state <= found->second.state) return {};
    const State before = std::exchange(found->second.state, event.segment.state);
    return before == State::copy_finished ? check(event.partition) : std::string();
}

Offset TieredHistory::max_local_start(const Uuid& topic_id, PartitionIndex index) const {
    Offset start{0};
    const auto found = partitions_.find({to_string(topic_id), topic_id, index});
    if (found == partitions_.end()) return start;
    for (const auto& [node, replica] : found->second.replicas)
        start = std::max(start, replica.local_start);
    return start;
}

Offset TieredHistory::stored_end(const remote::RemotePartition& name,
                                 const remote::RemoteSegment& segment,
                                 const Replica& replica,
                                 Offset from) const {
    if (segment.state != remote::SegmentState::copy_finished || from < segment.start ||
        from >= segment.end)
        return from;
    const remote::SegmentKeys keys = remote::keys_of(name, segment);
    const auto& objects = bucket_.objects;
    if (!objects.contains(keys.log) || !objects.contains(keys.indexes) ||
        !objects.contains(keys.manifest))
        return from;
    BatchCursor cursor(objects.at(keys.log).bytes.span(), BatchCursor::Crc::check);
    while (from < replica.local_start && cursor.next() == BatchStep::batch) {
        const BatchView& batch = cursor.batch();
        if (batch.offset_end() <= from) continue;
        if (batch.base_offset() > from || batch.leader_epoch() != replica.epochs.epoch_at(from))
            break;
        from = batch.offset_end();
    }
    return from;
}

std::string TieredHistory::check(const remote::RemotePartition& name,
                                 BrokerId node,
                                 Offset from) const {
    if (deleted_topics_.contains(name.topic_id)) return {};
    const Partition& partition = partitions_.at(name);
    const Replica& replica = partition.replicas.at(node);
    for (from = std::max(from, partition.log_start); from < replica.local_start;) {
        const Offset before = from;
        for (const auto& [id, segment] : partition.segments)
            from = stored_end(name, segment, replica, from);
        if (from > before) continue;
        return fmt::format(
            "{}-{}: offset {} is neither on node {}, whose local start is {}, nor in a finished "
            "remote segment of its lineage",
            name.topic, name.index.value(), from.value(), node.value(),
            replica.local_start.value());
    }
    return {};
}

std::string TieredHistory::check(const remote::RemotePartition& name) const {
    for (const auto& [node, replica] : partitions_.at(name).replicas) {
        if (std::string wrong = check(name, node, Offset{0}); !wrong.empty()) return wrong;
    }
    return {};
}

std::string TieredHistory::check_all() const {
    for (const auto& [name, partition] : partitions_) {
        if (std::string wrong = check(name); !wrong.empty()) return wrong;
    }
    return {};
}

}  // namespace ottla::sim
