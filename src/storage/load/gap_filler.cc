// SPDX-License-Identifier: Apache-2.0
#include "storage/load/gap_filler.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

#include "records/batch.h"
#include "storage/load/missing_records.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {
namespace {

Segment files_of(LoadingLog& log, Offset base) {
    return {log.directory.files(), log.state.identity().path, base,
            segment_limits(log.state.config()), WallTime{0}};
}

/// Whether the file has only zeros or the beginning of a batch from `position` on.
Task<Result<bool>> ends_at(Segment& segment, uint64_t position, uint64_t size) {
    CO_TRY(const Buffer head, co_await segment.read(position, kBatchHeaderBytes));
    if (head.size() < kBatchHeaderBytes) co_return true;
    const int64_t length = load_be<int32_t>(head.data() + batch_layout::kLength);
    if (std::cmp_greater(length, size - position - kBatchPrefixBytes)) co_return true;
    co_return co_await has_zeros_only(segment, position);
}

/// Where the records of a file end, after an incomplete last batch is cut. Nothing if it has other invalid data, which
/// its readers report.
Task<Result<std::optional<Offset>>> measure(LoadingLog& log, ListedSegment file) {
    Segment segment = files_of(log, file.base);
    SkipBatches nothing;
    CO_TRY(const SegmentEnd end,
           co_await scan_segment(segment, 0, BatchCursor::Crc::check, nothing));
    if (!end.damage) co_return end.offset;
    CO_TRY(const bool is_cut_short, co_await ends_at(segment, end.position, file.bytes));
    if (!is_cut_short) co_return std::nullopt;
    CO_TRY_STATUS(co_await segment.file().truncate(end.position));
    CO_TRY_STATUS(co_await segment.file().sync(log.directory.syncs()));
    co_return end.offset;
}

/// One empty batch for each leader epoch, as compaction leaves them. Consumers skip them, and followers copy them.
Buffer empty_batches(const Gap& gap, const LeaderEpochs& epochs) {
    const Offset first = gap.offsets.first;
    const Offset end =
        first + std::min<int64_t>(gap.offsets.end - first, std::numeric_limits<int32_t>::max());
    std::vector<Offset> bounds{first};
    for (const EpochStart& epoch : epochs.entries()) {
        if (epoch.start > first && epoch.start < end) bounds.push_back(epoch.start);
    }
    bounds.push_back(end);
    GrowingBuffer out;
    for (size_t i = 0; i + 1 < bounds.size(); ++i) {
        BatchFields fields;
        fields.base_offset = bounds[i];
        fields.leader_epoch = epochs.epoch_at(bounds[i]);
        fields.last_offset_delta = static_cast<int32_t>(bounds[i + 1] - bounds[i] - 1);
        fields.base_timestamp = kNoTimestamp;
        fields.max_timestamp = gap.max_timestamp;
        out.extend(kBatchHeaderBytes);
        write_batch_header({out.data() + (out.size() - kBatchHeaderBytes), kBatchHeaderBytes},
                           fields);
    }
    return out.take();
}

/// Replaces a segment that has no records, if there is one. Its index files are empty.
Task<Status> put_segment(LoadingLog& log,
                         FolderListing& listing,
                         ListedSegment segment,
                         Buffer content) {
    const auto path = [&](std::string_view suffix) {
        return log.state.path_of(offset_file_name(segment.base, suffix));
    };
    DirectorySync& syncs = log.directory.syncs();
    for (const std::string_view suffix : {kTransactionIndexSuffix, kSumsSuffix})
        CO_TRY_STATUS(co_await remove_file(syncs.files(), path(suffix)));
    for (const std::string_view suffix : {kOffsetIndexSuffix, kTimeIndexSuffix})
        CO_TRY_STATUS(co_await syncs.write_file(path(suffix), Buffer()));
    segment.bytes = content.size();
    CO_TRY_STATUS(co_await syncs.replace_file(path(kLogSuffix), std::move(content)));
    std::erase_if(listing.segments, [&](const auto& one) { return one.base == segment.base; });
    listing.segments.insert(
        std::ranges::lower_bound(listing.segments, segment.base, {}, &ListedSegment::base),
        segment);
    co_return Status();
}

void report_loss(LoadingLog& log, const Gap& gap) {
    const std::string& path = log.state.identity().path;
    const int64_t end = gap.offsets.end.value();
    std::string outcome = "they are lost, and consumers skip their offsets";
    if (gap.remedy == Gap::Remedy::move_start && log.state.config().tiering.is_enabled) {
        outcome = fmt::format(
            "the local log start offset moves to {}, and those that were not uploaded are lost",
            end);
    } else if (gap.remedy == Gap::Remedy::move_start) {
        outcome = fmt::format("they are lost, and the log start offset moves to {}", end);
    }
    log.directory.report(
        {Damage::Kind::state, path, 0,
         fmt::format("{}: segment files are missing or too short for the records at offsets "
                     "[{}, {}): {}",
                     path, gap.offsets.first.value(), end, outcome)});
}

Task<Status> fill_gap(LoadingLog& log, FoundLog& found, FolderListing& listing, Gap gap) {
    using Content = ListedSegment::Content;
    ListedSegment segment{.base = gap.offsets.first, .content = Content::placeholder};
    if (gap.remedy == Gap::Remedy::placeholder) {
        const auto is_there = [&](const ListedSegment& one) {
            return one.base == segment.base && one.content == segment.content;
        };
        if (std::ranges::any_of(listing.segments, is_there)) co_return Status();
        co_return co_await put_segment(log, listing, segment, Buffer::copy_of(kPlaceholderText));
    }
    report_loss(log, gap);
    if (gap.remedy == Gap::Remedy::filler) {
        segment.content = Content::filler;
        const Buffer batches = empty_batches(gap, log.epochs.table());
        co_return co_await put_segment(log, listing, segment, batches);
    }
    if (log.state.config().tiering.is_enabled)
        found.tiered_start = found.tiered_start.value_or(gap.offsets.first);
    found.log_start = gap.offsets.end;
    co_return Status();
}

/// Removes the files without records that the gaps have outdated: those inside a gap, and the placeholders of records
/// that are back.
Task<Status> remove_outdated(LoadingLog& log, FolderListing& listing, std::span<const Gap> gaps) {
    std::vector<ListedSegment> kept;
    for (const ListedSegment& file : listing.segments) {
        const auto gap = std::ranges::find_if(gaps, [&](const Gap& one) {
            return one.offsets.first <= file.base && file.base < one.offsets.end;
        });
        const bool is_outdated =
            gap == gaps.end()
                ? file.content == ListedSegment::Content::placeholder
                : file.base != gap->offsets.first || gap->remedy == Gap::Remedy::move_start;
        if (!is_outdated) {
            kept.push_back(file);
            continue;
        }
        Segment segment = files_of(log, file.base);
        CO_TRY_STATUS(co_await segment.remove_files());
    }
    if (kept.size() == listing.segments.size()) co_return Status();
    listing.segments = std::move(kept);
    co_return co_await log.directory.syncs().sync_folder(log.state.identity().path);
}

/// The offsets that each file has.
Task<Result<std::vector<OffsetSpan>>> survey(LoadingLog& log, const LoadPlan& plan, Offset start) {
    std::vector<OffsetSpan> present = plan.empty_segments;
    for (size_t i = 0; i < plan.segments.size(); ++i) {
        const SegmentStep& step = plan.segments[i];
        const SegmentStep* const next =
            i + 1 < plan.segments.size() ? &plan.segments[i + 1] : nullptr;
        const bool is_deleted = next != nullptr && next->file.base <= start &&
                                next->file.content == ListedSegment::Content::records;
        if (is_deleted) continue;
        std::optional<Offset> end = step.records_end;
        if (!end) {
            CO_TRY(end, co_await measure(log, step.file));
        }
        if (!end) end = next != nullptr ? next->file.base : plan.end.value_or(step.file.base);
        present.push_back({step.file.base, *end});
    }
    co_return present;
}

}  // namespace

Task<Result<std::vector<Gap>>> fill_gaps(LoadingLog& log, FoundLog& found, FolderListing& listing) {
    const LoadPlan plan = plan_load(found, listing.segments);
    CO_TRY(std::vector<OffsetSpan> present, co_await survey(log, plan, found.log_start));
    // Without a record of its start, a log starts with the first segment that is known.
    OffsetSpan whole{found.log_start, plan.end.value_or(kNoOffset)};
    if (!found.end || found.log_start < Offset{0}) {
        std::vector<Offset> bases = found.absent_segments;
        if (!listing.segments.empty()) bases.push_back(listing.segments.front().base);
        whole.first =
            std::max(found.log_start, bases.empty() ? Offset{0} : std::ranges::min(bases));
    }
    for (const OffsetSpan& one : present) whole.end = std::max(whole.end, one.end);
    const std::vector<Gap> gaps = plan_gaps(found, log.state.config(), whole, std::move(present),
                                            listing.has_accept_loss_file);

    // The catalogue entry may be gone before a checkpoint writes them.
    const Buffer epochs = Buffer::copy_of(log.epochs.table().checkpoint());
    if (!log.epochs.table().entries().empty()) {
        CO_TRY_STATUS(co_await log.directory.syncs().replace_file(
            log.state.path_of(kLeaderEpochFile), epochs));
    }
    // Each gap needs a segment behind it.
    std::vector<OffsetSpan> empty = plan.empty_segments;
    if (!gaps.empty() && (listing.segments.empty() || listing.segments.back().base < whole.end) &&
        gaps.back().offsets.end == whole.end)
        empty.push_back({whole.end, whole.end});
    for (const OffsetSpan& one : empty)
        CO_TRY_STATUS(co_await put_segment(log, listing, {.base = one.first}, Buffer()));
    for (const Gap& gap : gaps) CO_TRY_STATUS(co_await fill_gap(log, found, listing, gap));
    CO_TRY_STATUS(co_await remove_outdated(log, listing, gaps));
    if (found.end) {
        found.end = whole.end;
        found.complete = true;
    }
    co_return gaps;
}

std::optional<MissingRecords> missing_records(Log& log) {
    std::optional<MissingRecords> missing;
    const LogState& state = log.instance().state();
    for (const DamagedRange& range : log.instance().reader().damage().ranges()) {
        const auto segment = range.is_missing ? range.segment.lock() : nullptr;
        if (!segment || !state.segments().holds(*segment) || range.end <= state.ends().start())
            continue;
        missing = {missing ? missing->first : range.first, range.end};
    }
    if (!missing) return missing;
    const LeaderEpochs& epochs = state.epochs().table();
    const Offset last = missing->end - 1;
    missing->has_known_epochs = epochs.epoch_at(last) != kNoLeaderEpoch && !epochs.doubts(last);
    return missing;
}

}  // namespace ottla::storage
