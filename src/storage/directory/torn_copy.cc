// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/torn_copy.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "ottla/fan_out.h"
#include "records/batch.h"
#include "storage/load/folder_listing.h"
#include "storage/segment/catalogue.h"
#include "storage/segment/file_names.h"
#include "storage/segment/piece_check.h"

namespace ottla::storage {
namespace {

constexpr size_t kReadBytes = 1024UZ * 1024;
constexpr size_t kLogsCheckedAtOnce = 16;
/// This bounds what the check adds to every start after a crash.
constexpr size_t kMaxLogsAfterCrash = 512;

/// `bytes` begin with a batch that is not valid.
bool has_unwritten_sector(std::span<const std::byte> bytes) {
    constexpr size_t kSectorBytes = 512;
    const auto is_zero = [](std::byte one) { return one == std::byte{0}; };
    if (std::ranges::all_of(bytes.first(std::min(bytes.size(), kBatchPrefixBytes)), is_zero))
        return true;
    if (const auto batch = parse_batch(bytes)) bytes = batch->bytes();
    return !std::ranges::search_n(bytes, kSectorBytes, std::byte{0}).empty();
}

std::string folder_of(const FoundLog& log) {
    return join_path(log.log_dir, log_directory_name(log.name));
}

std::unexpected<Error> torn(const std::string& path, std::string_view what) {
    return fail(ErrorCode::corrupt,
                fmt::format("{} {}: data that was synced to disk is missing", path, what));
}

Task<Status> check_sizes(FileSystem& files, const FoundLog& log, bool is_known_copy) {
    // What a recovered catalogue describes was synced before the node served.
    if (log.entry == nullptr || log.entry->instance == 0) co_return Status();
    std::map<Offset, uint64_t> sizes;
    for (const SegmentEntry& one : log.entry->segments) sizes[one.base] = one.bytes;
    for (const GrownSegment& one : log.entry->grown) sizes[one.base] = one.bytes;
    constexpr size_t kNewestSegments = 2;
    while (sizes.size() > 1 && (std::next(sizes.begin())->first <= log.log_start ||
                                (!is_known_copy && sizes.size() > kNewestSegments)))
        sizes.erase(sizes.begin());
    // Retention or the operator may have removed the oldest segments, and loading the log reports that.
    bool has_older_segment = false;
    for (const auto& [base, bytes] : sizes) {
        if (bytes == 0) continue;
        const std::string path = join_path(folder_of(log), offset_file_name(base, kLogSuffix));
        const auto status = co_await files.status(path);
        if (!status && status.error().code != ErrorCode::not_found)
            co_return std::unexpected(status.error());
        const bool is_there = status && status->size >= bytes;
        if (status && !is_there) {
            CO_TRY(const bool is_missing,
                   co_await stands_for_missing_records(files, path, status->size));
            if (!is_missing) {
                co_return torn(path,
                               fmt::format("has only {} bytes, but its catalogue entry has {}",
                                           status->size, bytes));
            }
        }
        if (!is_there && is_known_copy && (has_older_segment || base == sizes.rbegin()->first))
            co_return torn(path, "is missing");
        has_older_segment = has_older_segment || is_there;
    }
    co_return Status();
}

/// A segment that is preallocated or written directly has its full size before it has its batches.
Task<Status> check_contents(FileSystem& files, const FoundLog& log) {
    CO_TRY(const auto entries, co_await files.list(folder_of(log)));
    std::vector<Offset> bases;
    for (const DirectoryEntry& entry : entries) {
        if (const auto base = parse_offset_file(entry.name, kLogSuffix)) bases.push_back(*base);
    }
    for (size_t i = 0; i < bases.size(); ++i) {
        const std::optional<Offset> end = i + 1 < bases.size() ? bases[i + 1] : log.end;
        const bool is_old = i + 2 < bases.size() && bases[i + 2] <= log.recovery_point;
        if (!end || *end <= log.log_start || is_old) continue;
        const std::string path = join_path(folder_of(log), offset_file_name(bases[i], kLogSuffix));
        CO_TRY(const ValidPrefix valid, co_await find_valid_prefix(files, path, bases[i]));
        if (valid.rest != ValidPrefix::Rest::unwritten || valid.end >= *end) continue;
        CO_TRY(const FileStatus status, co_await files.status(path));
        CO_TRY(const bool is_missing,
               co_await stands_for_missing_records(files, path, status.size));
        if (is_missing) continue;
        co_return torn(path, fmt::format("lacks the records from offset {} on, at byte {}",
                                         valid.end.value(), valid.bytes));
    }
    co_return Status();
}

Task<Status> check_log(FileSystem& files, const FoundLog& log, bool is_known_copy) {
    CO_TRY_STATUS(co_await check_sizes(files, log, is_known_copy));
    if (!is_known_copy) co_return Status();
    co_return co_await check_contents(files, log);
}

WallTime newest_timestamp(const FoundLog* log) {
    WallTime newest = kNoTimestamp;
    if (log->entry == nullptr) return newest;
    for (auto at = log->entry->segments.rbegin();
         at != log->entry->segments.rend() && newest == kNoTimestamp; ++at)
        newest = at->max_timestamp;
    return newest;
}

}  // namespace

Task<Result<ValidPrefix>> find_valid_prefix(FileSystem& files, std::string path, Offset base) {
    CO_TRY(const auto file, co_await files.open(path, OpenOptions{}));
    ValidPrefix valid{.end = base};
    size_t wanted = kReadBytes;
    while (valid.bytes < file->opened_size()) {
        const uint64_t left = file->opened_size() - valid.bytes;
        const size_t length = std::min<uint64_t>(wanted, left);
        const BlockRef block = make_block(length);
        CO_TRY(const size_t got, co_await file->read(valid.bytes, length, block));
        const std::span<const std::byte> bytes(block->data(), got);
        BatchCursor cursor(bytes, BatchCursor::Crc::check);
        size_t taken = 0;
        BatchStep step = cursor.next();
        for (; step == BatchStep::batch; step = cursor.next()) {
            valid.end = cursor.batch().offset_end();
            valid.last_epoch = cursor.batch().leader_epoch();
            taken += cursor.batch().size();
        }
        valid.bytes += taken;
        if (taken > 0) continue;
        if (step == BatchStep::torn && got == wanted && got < left && wanted < kLargestBatch) {
            wanted *= 2;
            continue;
        }
        const bool is_unwritten =
            (step != BatchStep::corrupt && got == left) || has_unwritten_sector(bytes);
        valid.rest = is_unwritten ? ValidPrefix::Rest::unwritten : ValidPrefix::Rest::corrupt;
        break;
    }
    co_return valid;
}

Task<Status> check_not_torn(Ports ports, std::span<const FoundLog> logs, bool is_known_copy) {
    std::vector<const FoundLog*> chosen;
    chosen.reserve(logs.size());
    for (const FoundLog& log : logs) chosen.push_back(&log);
    if (!is_known_copy && chosen.size() > kMaxLogsAfterCrash) {
        std::ranges::sort(chosen, std::greater(), [](const FoundLog* log) {
            return std::pair(newest_timestamp(log), log->name);
        });
        chosen.resize(kMaxLogsAfterCrash);
    }
    auto each = [&](size_t i) { return check_log(ports.files, *chosen[i], is_known_copy); };
    auto checking = fan_out(ports.runtime, chosen.size(), kLogsCheckedAtOnce, each);
    co_return co_await std::move(checking);
}

}  // namespace ottla::storage
