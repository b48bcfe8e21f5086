// SPDX-License-Identifier: Apache-2.0
#include "storage/load/folder_listing.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "records/batch.h"
#include "storage/flush/segment_swap.h"
#include "storage/load/missing_records.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"
#include "storage/segment/segment_sums.h"

namespace ottla::storage {
namespace {

std::optional<Offset> base_of_side_file(std::string_view name) {
    for (const std::string_view suffix :
         {kOffsetIndexSuffix, kTimeIndexSuffix, kTransactionIndexSuffix, kSumsSuffix}) {
        if (const auto base = parse_offset_file(name, suffix)) return base;
    }
    return std::nullopt;
}

/// `entries` are sorted by name, and so by offset.
FolderListing sort_files(const std::vector<DirectoryEntry>& entries) {
    FolderListing listing;
    for (const DirectoryEntry& entry : entries) {
        if (entry.is_directory) continue;
        if (const auto base = parse_offset_file(entry.name, kLogSuffix)) {
            listing.segments.push_back({.base = *base});
        } else if (const auto offset = parse_offset_file(entry.name, kSnapshotSuffix)) {
            listing.snapshots.push_back(*offset);
        } else if (entry.name.ends_with(".tmp") || entry.name.ends_with(".deleted")) {
            listing.leftovers.push_back(entry.name);
        }
        listing.has_topic_id |= entry.name == kPartitionMetadataFile;
        listing.has_accept_loss_file |= entry.name == kAcceptLossFile;
    }
    for (const DirectoryEntry& entry : entries) {
        const auto base = entry.is_directory ? std::nullopt : base_of_side_file(entry.name);
        if (!base) continue;
        const auto segment =
            std::ranges::lower_bound(listing.segments, *base, {}, &ListedSegment::base);
        if (segment == listing.segments.end() || segment->base != *base) {
            listing.leftovers.push_back(entry.name);
        } else if (entry.name.ends_with(kTransactionIndexSuffix)) {
            segment->has_transaction_file = true;
        }
    }
    return listing;
}

bool is_of_swap(const DirectoryEntry& entry) {
    return entry.name.ends_with(kCleanedSuffix) || entry.name.ends_with(kSwapSuffix);
}

}  // namespace

Task<Result<bool>> stands_for_missing_records(FileSystem& files,
                                              std::string path,
                                              uint64_t size,
                                              Offset end) {
    constexpr uint64_t kMaxFillerBytes = 1024ULL * 1024;
    if (size == 0 || size > kMaxFillerBytes) co_return false;
    CO_TRY(const Buffer bytes, co_await read_file(files, path, size));
    BatchCursor cursor(bytes.span(), BatchCursor::Crc::check);
    Offset reached = kNoOffset;
    BatchStep step = cursor.next();
    for (; step == BatchStep::batch && cursor.batch().record_count() == 0; step = cursor.next())
        reached = cursor.batch().offset_end();
    co_return (step == BatchStep::end && reached >= end) || bytes.text() == kPlaceholderText;
}

Task<Result<FolderListing>> list_log_folder(DirectoryContext& directory, std::string path) {
    FileSystem& files = directory.files();
    auto entries = co_await files.list(path);
    if (!entries && entries.error().code == ErrorCode::not_found) {
        CO_TRY_STATUS(co_await files.make_directory(path));
        CO_TRY_STATUS(co_await directory.syncs().sync_folder(directory.path()));
        co_return FolderListing();
    }
    if (entries && std::ranges::any_of(*entries, is_of_swap)) {
        CO_TRY_STATUS(co_await finish_swaps(directory.syncs(), path));
        entries = co_await files.list(path);
    }
    if (!entries) co_return std::unexpected(entries.error());
    FolderListing listing = sort_files(*entries);
    for (ListedSegment& segment : listing.segments) {
        const std::string file = join_path(path, offset_file_name(segment.base, kLogSuffix));
        CO_TRY(const FileStatus status, co_await files.status(file));
        segment.bytes = status.size;
        if (segment.bytes != kPlaceholderText.size()) continue;
        CO_TRY(const Buffer text, co_await read_file(files, file, segment.bytes));
        if (text.text() == kPlaceholderText) segment.content = ListedSegment::Content::placeholder;
    }
    co_return listing;
}

}  // namespace ottla::storage
