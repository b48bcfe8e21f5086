// SPDX-License-Identifier: Apache-2.0
#include "storage/load/load_plan.h"

#include <algorithm>
#include <limits>

#include "storage/segment/catalogue.h"

namespace ottla::storage {
namespace {

constexpr Offset kEndless{std::numeric_limits<int64_t>::max()};

struct RecordedSegment {
    Offset base{0};
    Offset end{0};
    uint64_t bytes = 0;
    bool has_tail = false;
    bool has_transactions = false;
    WallTime max_timestamp = kNoTimestamp;

    [[nodiscard]] bool matches(const ListedSegment& file) const {
        return file.bytes == bytes || (has_tail && file.bytes > bytes);
    }
};

/// The segments of the catalogue entry as the replay has left them, from the one with the log start on.
std::vector<RecordedSegment> recorded_segments(const FoundLog& found) {
    std::vector<RecordedSegment> all;
    if (found.entry == nullptr) return all;
    for (const SegmentEntry& one : found.entry->segments) {
        all.push_back({.base = one.base,
                       .bytes = one.bytes,
                       .has_tail = one.has_tail,
                       .has_transactions = one.has_transactions,
                       .max_timestamp = one.max_timestamp});
    }
    for (const GrownSegment& one : found.entry->grown) {
        if (one.base > all.back().base) all.push_back({.base = one.base});
        if (one.bytes != all.back().bytes) all.back().max_timestamp = kNoTimestamp;
        all.back().bytes = one.bytes;
    }
    for (size_t i = 0; i + 1 < all.size(); ++i) all[i].end = all[i + 1].base;
    all.back().end = std::max(found.end.value_or(found.entry->end), all.back().base);
    const auto first = std::find_if(all.begin(), all.end() - 1,
                                    [&](const auto& one) { return one.end > found.log_start; });
    all.erase(all.begin(), first);
    return all;
}

template <class Segment>
const Segment* with_base(std::span<const Segment> segments, Offset base) {
    const auto found = std::ranges::lower_bound(segments, base, {}, &Segment::base);
    return found != segments.end() && found->base == base ? &*found : nullptr;
}

bool lacks_records(const FoundLog& found,
                   std::span<const RecordedSegment> recorded,
                   std::span<const ListedSegment> files) {
    const auto is_placeholder = [](const ListedSegment& file) {
        return file.content == ListedSegment::Content::placeholder;
    };
    if (!found.absent_segments.empty() || std::ranges::any_of(files, is_placeholder)) return true;
    if (recorded.empty()) {
        // Only a catalogue or the journal knows the end. Kafka's checkpoint of the start may be stale.
        if (!found.end || found.log_start < Offset{0} || found.log_start >= *found.end)
            return false;
        return files.empty() || files.front().base > found.log_start;
    }
    const auto is_absent = [files](const RecordedSegment& one) {
        return one.bytes > 0 && with_base(files, one.base) == nullptr;
    };
    const auto is_different = [recorded](const ListedSegment& file) {
        const RecordedSegment* const record = with_base(recorded, file.base);
        return file.base >= recorded.front().base && (record == nullptr || !record->matches(file));
    };
    return std::ranges::any_of(recorded, is_absent) || std::ranges::any_of(files, is_different);
}

/// Without a catalogue entry, a file has all records up to the next segment that is known.
std::optional<Offset> records_end_of(const FoundLog& found,
                                     std::span<const RecordedSegment> recorded,
                                     const ListedSegment& file,
                                     std::optional<Offset> next_base) {
    if (file.content == ListedSegment::Content::placeholder) return file.base;
    if (!recorded.empty()) {
        const RecordedSegment* const record = with_base(recorded, file.base);
        if (record != nullptr && record->matches(file)) return record->end;
        return std::nullopt;
    }
    Offset end = next_base.value_or(std::max(found.end.value_or(file.base), file.base));
    for (const Offset absent : found.absent_segments) {
        if (absent > file.base) end = std::min(end, absent);
    }
    return end;
}

/// `synced_end`: the segments that end below it were synced with their indexes.
SegmentStep plan_segment(const FoundLog& found,
                         std::span<const RecordedSegment> recorded,
                         std::span<const ListedSegment> rest,
                         Offset synced_end) {
    using Action = SegmentStep::Action;
    const ListedSegment& file = rest.front();
    const auto next_base = rest.size() > 1 ? std::optional(rest[1].base) : std::nullopt;
    SegmentStep step{file, Action::scan, records_end_of(found, recorded, file, next_base)};
    const RecordedSegment* const record = with_base(recorded, file.base);
    const bool is_deleted = next_base && *next_base <= found.log_start;
    const bool lacks_index =
        record != nullptr && record->has_transactions && !file.has_transaction_file;
    // With the recovery point at its end its bytes are synced, but perhaps not its indexes.
    const bool is_synced = synced_end == kEndless || (next_base && *next_base < synced_end);
    if (is_deleted && !found.clean) {
        step.action = Action::remove;
    } else if (file.content != ListedSegment::Content::records ||
               (is_synced && !lacks_index && (step.records_end || is_deleted))) {
        step.action = Action::trust;
    }
    return step;
}

Gap::Remedy remedy_for(const LogConfig& config, bool is_first, bool may_be_remote) {
    if (!config.tiering.is_enabled)
        return is_first && config.deletes ? Gap::Remedy::move_start : Gap::Remedy::filler;
    if (!may_be_remote) return Gap::Remedy::filler;
    // A filler would hide records that the remote store has.
    return is_first ? Gap::Remedy::move_start : Gap::Remedy::placeholder;
}

}  // namespace

LoadPlan plan_load(const FoundLog& found, std::span<const ListedSegment> files) {
    const std::vector<RecordedSegment> recorded = recorded_segments(found);
    LoadPlan plan;
    if (found.entry != nullptr) plan.source = LoadPlan::Source::catalogue;
    if (lacks_records(found, recorded, files)) plan.source = LoadPlan::Source::incomplete_files;

    // The leader epochs of what a replay has added to an entry are only in the batches.
    const bool has_grown = found.entry != nullptr && !found.entry->grown.empty();
    const bool is_clean = found.clean && !has_grown;
    Offset synced_end = found.recovery_point;
    if (has_grown) synced_end = std::min(synced_end, found.entry->end);
    if (found.snapshot_lost) synced_end = kNoOffset;
    if (is_clean) synced_end = kEndless;
    for (size_t i = 0; i < files.size(); ++i)
        plan.segments.push_back(plan_segment(found, recorded, files.subspan(i), synced_end));
    for (const RecordedSegment& one : recorded) {
        if (one.bytes == 0 && with_base(files, one.base) == nullptr)
            plan.empty_segments.push_back({one.base, one.end});
    }

    if (found.end) plan.end = std::max(*found.end, found.log_start);
    plan.keep_below = found.complete ? kEndless : found.recovery_point;
    plan.reserved_from =
        found.complete ? std::max(found.recovery_point, found.end.value_or(kNoOffset)) : kEndless;
    plan.has_unchecked_epochs = !found.epochs && found.entry == nullptr;
    if (!plan.has_unchecked_epochs) plan.verified_epochs_end = found.recovery_point;
    plan.rebuilds_epochs = found.snapshot_lost && found.clean;
    plan.expects_index_files = is_clean;
    return plan;
}

std::vector<Gap> plan_gaps(const FoundLog& found,
                           const LogConfig& config,
                           OffsetSpan log,
                           std::vector<OffsetSpan> present,
                           bool is_accepted) {
    const std::vector<RecordedSegment> recorded = recorded_segments(found);
    // The active segment is not uploaded.
    const Offset remote_end = recorded.empty() ? log.end : recorded.back().base;
    std::vector<Gap> gaps;
    const auto add = [&](Offset first, Offset end) {
        if (first >= end) return;
        Gap gap{.offsets = {first, end}};
        if (found.is_sole_copy || is_accepted)
            gap.remedy = remedy_for(config, first == log.first, first < remote_end);
        if (is_accepted && gap.remedy == Gap::Remedy::placeholder) gap.remedy = Gap::Remedy::filler;
        for (const RecordedSegment& one : recorded) {
            if (one.base >= end || one.end <= first || one.bytes == 0) continue;
            gap.max_timestamp = std::max(gap.max_timestamp, one.max_timestamp);
            if (one.max_timestamp != kNoTimestamp) continue;
            // Its records may be new, so retention has to count from now.
            gap.max_timestamp = kNoTimestamp;
            break;
        }
        gaps.push_back(gap);
    };
    std::ranges::sort(present, {}, &OffsetSpan::first);
    present.push_back({log.end, kEndless});
    Offset next = log.first;
    for (const OffsetSpan& one : present) {
        if (one.first >= one.end) continue;
        const Offset end = std::max(one.first, next);
        const Offset split = config.tiering.is_enabled ? std::clamp(remote_end, next, end) : end;
        add(next, split);
        add(split, end);
        next = std::max(next, one.end);
    }
    return gaps;
}

}  // namespace ottla::storage
