// SPDX-License-Identifier: Apache-2.0
#include "features/tiering/state/decisions.h"

#include <algorithm>
#include <utility>

namespace ottla::tiering {

namespace {

using storage::SegmentFacts;

Offset end_of_local(const storage::LogFacts& log, size_t index) {
    return index + 1 < log.segments.size() ? log.segments[index + 1].base : log.log_end;
}

bool has_age(WallTime timestamp, WallTime now, int64_t milliseconds) {
    return milliseconds >= 0 && timestamp <= now &&
           now.value() - std::max<int64_t>(timestamp.value(), 0) >= milliseconds;
}

/// The part [from, to) of a segment that ends at `end`, with its share of the bytes.
SegmentFacts part_of(SegmentFacts segment, Offset end, Offset from, Offset to) {
    from = std::max(from, segment.base);
    if (to - from < end - segment.base) {
        const double share =
            static_cast<double>(to - from) / static_cast<double>(end - segment.base);
        segment.bytes = static_cast<uint64_t>(static_cast<double>(segment.bytes) * share);
    }
    segment.base = from;
    return segment;
}

/// The remote part in order, from behind its last gap.
struct RemotePart {
    std::vector<SegmentFacts> segments;
    Offset start;
    Offset end;
};

RemotePart remote_part_of(const ReplicaState& replica) {
    const Lineage lineage = replica.lineage();
    // Backwards, so that the walk ends at the last gap.
    RemotePart part{{}, replica.remote.covered_end(replica.local_start, lineage), {}};
    part.end = part.start;
    const auto& all = replica.remote.segments();
    for (auto at = all.rbegin();
         at != all.rend() && part.start > replica.log.log_start && at->second.end >= part.start;
         ++at) {
        const RemoteSegment& one = at->second;
        if (one.state != SegmentState::copy_finished || one.start >= part.start ||
            lineage.shared_end(one) < part.start)
            continue;
        const WallTime time = one.max_timestamp < WallTime{0} ? one.event_time : one.max_timestamp;
        part.segments.push_back(
            part_of({one.start, one.size, time}, one.end, one.start, part.start));
        part.start = one.start;
    }
    std::ranges::reverse(part.segments);
    return part;
}

Offset replaceable_end(const ReplicaState& replica) {
    Offset end = replica.remote.covered_end(replica.local_start,
                                            {replica.epochs, replica.log.high_watermark});
    if (replica.faults.planted("drop-before-copy-finished") && !replica.remote.segments().empty())
        end = std::max(end, std::min(replica.remote.segments().rbegin()->second.end,
                                     replica.log.high_watermark));
    return end;
}

}  // namespace

LocalRetention decide_local_retention(const ReplicaState& replica) {
    const storage::TieringConfig& tiering = replica.config.tiering;
    if (!tiering.is_enabled || tiering.is_copy_disabled) return {replica.local_start};
    std::vector<SegmentFacts> segments(replica.log.segments.begin(), replica.log.segments.end());
    for (SegmentFacts& segment : segments) {
        // A timestamp in the future would keep all later segments on the disk.
        if (segment.largest_timestamp <= replica.log.now) continue;
        const RemoteSegment* const copy =
            replica.remote.covering(std::max(segment.base, replica.local_start), replica.lineage());
        if (copy != nullptr) segment.largest_timestamp = copy->event_time;
    }
    storage::LogFacts local = replica.log;
    local.segments = segments;
    local.log_start = replica.local_start;
    const storage::RetentionDecision due =
        storage::decide_retention({.retention_ms = tiering.local_retention_ms,
                                   .retention_bytes = tiering.local_retention_bytes},
                                  local);
    const Offset uploaded = replaceable_end(replica);
    LocalRetention decision{replica.local_start};
    for (const SegmentFacts& segment : segments) {
        if (segment.base <= std::min(std::max(due.log_start, replica.missing_end), uploaded))
            decision.local_start = std::max(decision.local_start, segment.base);
    }
    // An idle partition rolls too, since a restore from the store loses the active segment.
    const SegmentFacts& active = segments.back();
    const bool is_idle =
        active.bytes > 0 && has_age(replica.active_since.value_or(active.largest_timestamp),
                                    local.now, replica.config.segment_ms);
    decision.roll = (due.roll || is_idle) && active.base <= uploaded;
    return decision;
}

TotalRetention decide_total_retention(const ReplicaState& replica) {
    TotalRetention decision{.log_start = replica.log.log_start, .missing_end = {}};
    if (!replica.config.tiering.is_enabled) return decision;
    RemotePart remote = remote_part_of(replica);
    decision.remote_segments = remote.segments.size();
    for (const SegmentFacts& segment : remote.segments) decision.remote_bytes += segment.bytes;
    remote.start = std::min(remote.start, replica.local_start);
    // An earlier leader may have deleted segments before this replica learned of the new log start.
    if (remote.start <= replica.remote.deleted_end())
        decision.log_start = std::max(decision.log_start, remote.start);

    std::vector<SegmentFacts> all = std::move(remote.segments);
    const Offset counted_end = all.empty() ? kNoOffset : remote.end;
    for (size_t i = 0; i < replica.log.segments.size(); ++i) {
        const Offset end = end_of_local(replica.log, i);
        if (end > counted_end || i + 1 == replica.log.segments.size())
            all.push_back(part_of(replica.log.segments[i], end, counted_end, end));
    }
    storage::LogFacts both = replica.log;
    both.segments = all;
    both.log_start = decision.log_start;
    const storage::RetentionDecision due = storage::decide_retention(replica.config, both);
    decision.log_start = due.log_start;
    decision.roll = due.log_start == replica.log.log_end && replica.log.segments.back().bytes > 0;
    if (remote.start > decision.log_start) decision.missing_end = remote.start;
    CHECK(decision.log_start >= replica.log.log_start, "a log start does not go back");
    return decision;
}

std::vector<storage::ClosedSegment> segments_to_copy(const ReplicaState& replica) {
    const storage::TieringConfig& tiering = replica.config.tiering;
    std::vector<storage::ClosedSegment> due;
    if (!tiering.is_enabled || tiering.is_copy_disabled) return due;
    const Offset uploaded = replica.remote.covered_end(replica.local_start, replica.lineage());
    uint64_t bytes_behind = 0;
    for (const SegmentFacts& segment : replica.log.segments) bytes_behind += segment.bytes;
    for (size_t i = 0; i + 1 < replica.log.segments.size(); ++i) {
        const SegmentFacts& segment = replica.log.segments[i];
        const Offset end = end_of_local(replica.log, i);
        bytes_behind -= segment.bytes;
        if (end <= uploaded) continue;
        const bool has_lagged =
            (tiering.copy_lag_ms < 0 && tiering.copy_lag_bytes < 0) ||
            segment.largest_timestamp > replica.log.now ||
            has_age(segment.largest_timestamp, replica.log.now, tiering.copy_lag_ms) ||
            (tiering.copy_lag_bytes >= 0 &&
             std::cmp_greater_equal(bytes_behind, tiering.copy_lag_bytes));
        if (end > replica.last_stable || !has_lagged) break;
        due.push_back({segment.base, end, segment.bytes, segment.largest_timestamp});
    }
    return due;
}

std::vector<RemoteSegment> segments_to_delete(const ReplicaState& replica, size_t max_count) {
    const storage::TieringConfig& tiering = replica.config.tiering;
    const Lineage lineage = replica.lineage();
    const auto is_obsolete = [&](const RemoteSegment& segment) {
        if (segment.state == SegmentState::delete_started || segment.end <= replica.log.log_start)
            return true;
        if (!tiering.is_enabled) return tiering.deletes_on_disable;
        return segment.state == SegmentState::copy_started && lineage.contains(segment) &&
               replica.remote.covered_end(std::max(segment.start, replica.log.log_start), lineage,
                                          segment.end) >= segment.end;
    };
    std::vector<RemoteSegment> obsolete;
    for (const auto& [key, segment] : replica.remote.segments()) {
        if (obsolete.size() == max_count) break;
        if (replica.remote.is_kept(segment, replica.kept)) continue;
        if (is_obsolete(segment) && segment.epochs.back().epoch <= replica.leader_epoch)
            obsolete.push_back(segment);
    }
    return obsolete;
}

std::vector<storage::EpochStart> epochs_between(storage::LeaderEpochs epochs,
                                                Offset start,
                                                Offset end) {
    epochs.truncate_end(end);
    epochs.truncate_start(start);
    std::vector<storage::EpochStart> entries = epochs.entries();
    for (storage::EpochStart& entry : entries) entry.unchecked = false;
    return entries;
}

}  // namespace ottla::tiering
