// SPDX-License-Identifier: Apache-2.0
#include "features/tiering/state/remote_log.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace ottla::tiering {

Offset Lineage::shared_end(const RemoteSegment& segment) const {
    const std::vector<storage::EpochStart>& own = epochs.entries();
    const Offset limit = std::min(segment.end, end);
    for (size_t i = 0; i < segment.epochs.size() && !own.empty(); ++i) {
        const Offset from = std::max(segment.epochs[i].start, own.front().start);
        const Offset to =
            i + 1 < segment.epochs.size() ? std::min(segment.epochs[i + 1].start, limit) : limit;
        if (from >= to) continue;
        const auto next = std::ranges::upper_bound(own, from, {}, &storage::EpochStart::start);
        if (std::prev(next)->epoch != segment.epochs[i].epoch) return from;
        if (next != own.end() && next->start < to) return next->start;
    }
    return limit;
}

void RemoteLog::apply(remote::MetadataEvent event) {
    using Kind = remote::MetadataEvent::Kind;
    RemoteSegment& update = event.segment;
    if (event.kind == Kind::add_segment) {
        if (update.state != SegmentState::copy_started ||
            !ends_.emplace(update.id, update.end).second)
            return;
        topic_ = update.topic = std::move(event.partition.topic);
        const Key key{update.end, update.id};
        segments_.emplace(key, std::move(update));
        return;
    }
    // Kafka's brokers never write the deletion of a partition; its segments are deleted one by one.
    const auto end = ends_.find(update.id);
    if (event.kind != Kind::update_segment || end == ends_.end()) return;
    const Key key{end->second, update.id};
    RemoteSegment& segment = segments_.at(key);
    if (update.state <= segment.state) return;
    if (update.state == SegmentState::delete_finished) {
        if (segment.state != SegmentState::delete_started) return;
        segments_.erase(key);
        retired_.erase(update.id);
        ends_.erase(end);
        return;
    }
    if (segment.state == SegmentState::copy_finished) {
        deleted_end_ = std::max(deleted_end_, segment.end);
        retired_.insert(segment.id);
    }
    segment.state = update.state;
    segment.event_time = update.event_time;
    if (!update.custom_metadata.empty())
        segment.custom_metadata = std::move(update.custom_metadata);
    with_aborts_.erase(key);
    if (segment.state == SegmentState::copy_finished && !segment.is_txn_index_empty)
        with_aborts_.insert(key);
}

const RemoteSegment* RemoteLog::find(const Uuid& id) const {
    const auto end = ends_.find(id);
    return end == ends_.end() ? nullptr : &segments_.at({end->second, id});
}

const RemoteSegment* RemoteLog::covering(Offset offset, const Lineage& lineage) const {
    for (auto at = segments_.lower_bound({offset + 1, {}});
         at != segments_.end() && at->second.end <= lineage.end; ++at) {
        const RemoteSegment& segment = at->second;
        if (segment.state == SegmentState::copy_finished && segment.start <= offset &&
            lineage.contains(segment))
            return &segment;
    }
    return nullptr;
}

Offset RemoteLog::covered_end(Offset from, const Lineage& lineage, Offset limit) const {
    while (from < limit) {
        const RemoteSegment* const segment = covering(from, lineage);
        if (segment == nullptr) break;
        from = segment->end;
    }
    return from;
}

const RemoteSegment* RemoteLog::readable(Offset offset, const Lineage& lineage) const {
    if (const RemoteSegment* const whole = covering(offset, lineage)) return whole;
    for (auto at = segments_.lower_bound({offset + 1, {}}); at != segments_.end(); ++at) {
        const RemoteSegment& segment = at->second;
        if (segment.state == SegmentState::copy_finished && segment.start <= offset &&
            offset < lineage.shared_end(segment))
            return &segment;
    }
    return nullptr;
}

const RemoteSegment* RemoteLog::with_aborts_after(const Key& key) const {
    const auto next = with_aborts_.upper_bound(key);
    return next == with_aborts_.end() ? nullptr : &segments_.at(*next);
}

}  // namespace ottla::tiering
