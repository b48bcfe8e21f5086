// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/log_replay.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "records/batch.h"
#include "storage/directory/case_probe.h"
#include "storage/directory/kept_folder.h"
#include "storage/disk/offset_checkpoint.h"
#include "storage/load/folder_listing.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {
namespace {

constexpr size_t kMaxWriteBytes = 4096UZ * 1024;
constexpr uint64_t kMaxTailBytes = 1024ULL * 1024;

std::unexpected<Error> foreign_bytes(const std::string& path, uint64_t position) {
    return fail(ErrorCode::corrupt,
                fmt::format("{} at byte {}: the data differs from the journal, so another program "
                            "has written to this directory",
                            path, position));
}

/// `found` may differ from `wanted` only by the zeros of sectors that were not synced.
Status check_not_foreign(const ReplayedFile& file,
                         uint64_t position,
                         const Buffer& found,
                         const Buffer& wanted) {
    for (size_t i = 0; i < found.size(); ++i) {
        if (found.data()[i] != wanted.data()[i] && found.data()[i] != std::byte{0})
            return foreign_bytes(file.path(), position + i);
    }
    return {};
}

/// Whether these bytes behind the end of a segment are a batch, or only a flipped bit in reserved space.
bool is_batch(std::span<const std::byte> bytes) {
    const auto batch = parse_batch(bytes);
    return batch ? crc_matches(*batch) : bytes.size() == kMaxTailBytes;
}

}  // namespace

LogReplay::LogReplay(ReplayContext& context, ReplayPlan plan)
    : context_(context),
      files_(context.syncs.files()),
      plan_(std::move(plan)),
      path_(join_path(context.directory, plan_.log().identity().folder)) {}

Task<Status> LogReplay::prepare() {
    const JournaledLog::Deletion deletion = plan_.log().deletion();
    if (deletion == JournaledLog::Deletion::begun) co_return co_await finish_deletion();
    if (deletion == JournaledLog::Deletion::done || !plan_.touches_folder()) co_return Status();
    CO_TRY_STATUS(co_await finish_rename());
    const JournaledLog::Identity& identity = plan_.log().identity();
    const bool exists = context_.folders.contains(identity.folder);
    // The next start needs to know only that there was a copy.
    if (!identity.was_created && (exists || identity.is_copy)) co_return Status();
    if (!identity.was_created && !context_.is_guarded) {
        co_return fail(
            ErrorCode::corrupt,
            path_ + ": the journal has records for this log, but its directory is missing");
    }
    if (!exists) CO_TRY_STATUS(co_await make_folder());
    has_written_metadata_ = true;
    const Buffer text = Buffer::copy_of(partition_metadata_text(identity.topic_id));
    co_return co_await files_.put(join_path(path_, kPartitionMetadataFile), text);
}

/// Where the file system ignores case, releases up to 0.5.0 let `Orders` write into the folder of
/// `orders`. What the journal has of such a log is set aside.
Task<Status> LogReplay::make_folder() {
    const Status made = co_await files_.make_directory(path_);
    if (made || made.error().code != ErrorCode::already_exists) co_return made;
    const bool is_shared = co_await ignores_case(files_, context_.directory);
    if (!is_shared) co_return made;
    const JournaledLog::Identity& identity = plan_.log().identity();
    path_ =
        kept_path({identity.name, identity.topic_id, KeepReason::unexplained, context_.directory});
    const Status aside = co_await files_.make_directory(path_);
    // An earlier replay may have made it.
    co_return !aside && aside.error().code == ErrorCode::already_exists ? Status() : aside;
}

Task<Status> LogReplay::finish_deletion() {
    const JournaledLog::Identity& identity = plan_.log().identity();
    CO_TRY(const auto kept, co_await find_kept_name(files_, path_, identity.instance));
    const std::string name = kept.value_or(deleted_directory_name(identity.name, 0));
    const Status renamed = co_await files_.rename(path_, join_path(context_.directory, name));
    if (!renamed && renamed.error().code != ErrorCode::not_found) co_return renamed;
    co_return Status();
}

Task<Status> LogReplay::finish_rename() {
    const JournaledLog::Identity& identity = plan_.log().identity();
    if (!context_.folders.contains(identity.former_folder)) co_return Status();
    const std::string former_path = join_path(context_.directory, identity.former_folder);
    if (context_.folders.contains(identity.folder)) {
        co_return fail(ErrorCode::corrupt,
                       fmt::format("cannot replay the rename of {} to {}: both directories exist",
                                   former_path, identity.folder));
    }
    CO_TRY_STATUS(co_await files_.rename(former_path, path_));
    context_.folders.erase(identity.former_folder);
    context_.folders.insert(identity.folder);
    co_return Status();
}

bool LogReplay::can_add(SegmentPosition at) const {
    const SegmentPosition next{unwritten_at_.base, unwritten_at_.bytes + unwritten_.size()};
    return unwritten_.empty() || (at == next && unwritten_.size() < kMaxWriteBytes);
}

void LogReplay::add(SegmentPosition at, Buffer bytes) {
    CHECK(can_add(at), "one write takes neighboring bytes");
    if (unwritten_.empty()) unwritten_at_ = at;
    unwritten_.append(std::move(bytes));
}

Task<Result<ReplayedFile*>> LogReplay::open(SegmentPosition needed) {
    if (absent_.contains(needed.base)) co_return nullptr;
    const std::string path = join_path(path_, offset_file_name(needed.base, kLogSuffix));
    ReplayedFile& file =
        segments_.try_emplace(needed.base, files_, path, context_.descriptors).first->second;
    uint64_t min_bytes = needed.bytes;
    if (context_.is_guarded)
        min_bytes = std::max(min_bytes, plan_.log().segments().at(needed.base).min_file_bytes());
    const bool lacks_bytes = min_bytes > 0;
    const Status opened = co_await file.open(/*may_create=*/!lacks_bytes);
    bool is_absent = !opened && lacks_bytes && opened.error().code == ErrorCode::not_found;
    const bool is_suspect = file.size() < min_bytes || file.size() == kPlaceholderText.size();
    if (opened && lacks_bytes && is_suspect && context_.is_guarded) {
        CO_TRY(is_absent, co_await stands_for_missing_records(files_, path, file.size()));
    }
    if (is_absent && context_.is_guarded) {
        segments_.erase(needed.base);
        absent_.insert(needed.base);
        co_return nullptr;
    }
    if (!is_absent) CO_TRY_STATUS(opened);
    if (file.size() >= needed.bytes) co_return &file;
    co_return fail(ErrorCode::corrupt,
                   fmt::format("{} has only {} bytes, but the journal expects {} and does not hold "
                               "the rest: data that was synced to disk is missing",
                               path, file.size(), needed.bytes));
}

Task<Status> LogReplay::flush() {
    if (unwritten_.empty()) co_return Status();
    Chain bytes = std::exchange(unwritten_, {});
    const SegmentPosition at = unwritten_at_;
    CO_TRY(ReplayedFile* const file, co_await open(at));
    if (file == nullptr) co_return Status();
    const bool trusts_cache = context_.faults.planted("trust-bytes-in-cache");
    if (!context_.is_guarded || trusts_cache) {
        CO_TRY(const Buffer found, co_await file->read(at.bytes, bytes.size()));
        const Buffer wanted = bytes.flatten();
        if (trusts_cache && found == wanted) co_return Status();
        if (!context_.is_guarded) CO_TRY_STATUS(check_not_foreign(*file, at.bytes, found, wanted));
    }
    // Equal bytes are written too. A failed sync of the previous run may have left them in the page cache only.
    const uint64_t end = at.bytes + bytes.size();
    if (end == plan_.log().segments().at(at.base).size()) {
        CO_TRY_STATUS(co_await check_tail(*file, end));
        CO_TRY_STATUS(co_await file->write_end(at.bytes, std::move(bytes)));
    } else {
        CO_TRY_STATUS(co_await file->write(at.bytes, std::move(bytes)));
    }
    file->rest();
    co_return Status();
}

Task<Status> LogReplay::check_tail(ReplayedFile& file, uint64_t end) const {
    if (file.size() <= end || !plan_.checks_tails()) co_return Status();
    CO_TRY(const Buffer tail, co_await file.read(end, std::min(file.size() - end, kMaxTailBytes)));
    const auto is_zero = [](std::byte one) { return one == std::byte{0}; };
    if (std::ranges::all_of(tail.span(), is_zero)) co_return Status();
    if (!context_.is_guarded) co_return foreign_bytes(file.path(), end);
    if (!is_batch(tail.span())) co_return Status();
    co_return fail(ErrorCode::corrupt,
                   fmt::format("{} at byte {}: found a batch that is not in the journal, so part "
                               "of the journal is missing",
                               file.path(), end));
}

Task<Status> LogReplay::finish() {
    CHECK(unwritten_.empty(), "a segment gets its size after its bytes");
    if (!plan_.is_live() || !plan_.touches_folder()) co_return Status();
    if (plan_.needs_listing()) CO_TRY_STATUS(co_await remove_outdated());
    for (const SegmentPosition& end : plan_.segment_ends()) {
        if (plan_.was_closed(end.base) && !segments_.contains(end.base)) continue;
        CO_TRY(ReplayedFile* const file, co_await open(end));
        if (file == nullptr) continue;
        CO_TRY_STATUS(co_await check_tail(*file, end.bytes));
        CO_TRY_STATUS(co_await file->end_at(end.bytes));
        file->rest();
    }
    co_return Status();
}

/// If the last segment is absent, a load may have added segments up to the log end.
Task<Result<bool>> LogReplay::is_foreign(Offset base) {
    if (!plan_.is_foreign(base)) co_return false;
    const LogShape& shape = plan_.log().shape();
    const bool knows_tail = plan_.log().segments().contains(shape.tail().base);
    if (!context_.is_guarded || !knows_tail || base > shape.end()) co_return true;
    CO_TRY(const ReplayedFile* const tail, co_await open(shape.tail()));
    co_return tail != nullptr;
}

Task<Status> LogReplay::remove_outdated() {
    CO_TRY(std::vector<DirectoryEntry> entries, co_await files_.list(path_));
    std::vector<std::string> listing;
    for (DirectoryEntry& entry : entries) {
        if (entry.is_directory) continue;
        if (const auto base = parse_offset_file(entry.name, kLogSuffix)) {
            CO_TRY(const bool is_refused, co_await is_foreign(*base));
            if (is_refused) co_return foreign_bytes(join_path(path_, entry.name), 0);
        }
        listing.push_back(std::move(entry.name));
    }
    std::optional<Offset> first_written;
    if (!segments_.empty()) first_written = segments_.begin()->first;
    for (const std::string& name : plan_.outdated_files(listing, first_written)) {
        if (const auto base = parse_offset_file(name, kLogSuffix)) segments_.erase(*base);
        CO_TRY_STATUS(co_await remove_file(files_, join_path(path_, name)));
    }
    co_return Status();
}

Task<Status> LogReplay::check() {
    if (has_written_metadata_) {
        const std::string path = join_path(path_, kPartitionMetadataFile);
        CO_TRY_STATUS(co_await context_.syncs.sync_file(path, SyncBy::syncfs));
    }
    for (auto& [base, file] : segments_) CO_TRY_STATUS(co_await file.check(context_.syncs));
    segments_.clear();
    co_return Status();
}

ReplayedLog LogReplay::result() const {
    ReplayedLog log = plan_.result();
    log.absent_segments.assign(absent_.begin(), absent_.end());
    return log;
}

}  // namespace ottla::storage
