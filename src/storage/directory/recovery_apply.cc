// SPDX-License-Identifier: Apache-2.0
// The second pass of Recovery: the surviving bytes go into the segments, and every file gets its final size.
#include <fmt/format.h>

#include <algorithm>

#include "ottla/fan_out.h"
#include "records/batch.h"
#include "storage/directory/recovery.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {

namespace {

constexpr size_t kRunBytes = 4096UZ * 1024;
constexpr uint64_t kLookBytes = 1024ULL * 1024;

/// Where `there` first differs from `wanted` by a byte that was written (not a zero); its size if
/// nowhere.
size_t first_foreign(std::span<const std::byte> there, std::span<const std::byte> wanted) {
    for (size_t i = 0; i < there.size(); ++i) {
        if (there[i] != wanted[i] && there[i] != std::byte{0}) return i;
    }
    return there.size();
}

Error foreign(const std::string& path, uint64_t position) {
    return {ErrorCode::corrupt,
            fmt::format("{} at byte {}: the data differs from the journal, so another program has "
                        "written to this directory",
                        path, position)};
}

/// Bytes behind the end of a segment that only we write: is there a batch, which the journal has lost, or only
/// a bit that flipped in the segment's reserved room?
bool holds_batch(std::span<const std::byte> bytes) {
    const auto batch = parse_batch(bytes);
    return batch ? crc_matches(*batch) : bytes.size() == kLookBytes;
}

Error forgotten(const std::string& path, uint64_t position) {
    return {ErrorCode::corrupt,
            fmt::format(
                "{} at byte {}: found a batch that is not in the journal, so part of the journal "
                "is missing",
                path, position)};
}

}  // namespace

std::optional<Recovery::Surviving> Recovery::surviving(const Instance& log,
                                                       const JournalEntry& entry,
                                                       uint64_t ordinal) const {
    const bool is_direct = entry.kind == EntryKind::direct;
    if (is_direct && log.skipped.contains(ordinal)) return std::nullopt;
    const Offset last = is_direct ? entry.offset - 1 : BatchView(entry.batch).last_offset();
    // A checkpoint has synced it where it is.
    if (log.pictured && last < log.known->recovery_point) return std::nullopt;
    Surviving left{is_direct ? entry.written_to : entry.position, entry.batch.size()};
    for (const Cut& cut : log.cuts) {
        if (cut.ordinal < ordinal || last < cut.end) continue;
        // A direct entry stands for several batches, of which the first may remain. The offsets of
        // the others may be used again in a later segment, where a cut takes nothing from this one.
        if (is_direct && cut.segment_base > entry.segment_base) continue;
        if (!is_direct || cut.segment_base < entry.segment_base || cut.position <= left.position) {
            return std::nullopt;
        }
        left.bytes = std::min<uint64_t>(left.bytes, cut.position - left.position);
    }
    for (const Replaced& one : log.replaced) {
        if (one.ordinal > ordinal && entry.segment_base < one.below) return std::nullopt;
    }
    // A segment that retention took away stays away.
    const auto next = log.ends.upper_bound(entry.segment_base);
    if (next != log.ends.end() && next->first <= start_of(log)) return std::nullopt;
    return left;
}

/// Of a log with a picture: files that are older than its start, or younger than the picture and
/// will be made again.
bool Recovery::is_outdated(const Instance& log, const std::string& name) const {
    const auto& segments = log.known->segments;
    const Offset first = first_kept(log);
    if (const auto base = parse_offset_file(name, kLogSuffix)) return *base < first;
    if (const auto snapshot = parse_offset_file(name, kSnapshotSuffix)) {
        // Above a cut it may be the one from before, whose name a power cut brought back.
        return *snapshot < first || *snapshot > lowest_cut(log) ||
               !std::ranges::binary_search(log.known->snapshots, *snapshot);
    }
    for (const std::string_view suffix :
         {kOffsetIndexSuffix, kTimeIndexSuffix, kTransactionIndexSuffix}) {
        const auto base = parse_offset_file(name, suffix);
        if (!base) continue;
        const auto shown = std::ranges::find(segments, *base, &SegmentEntry::base);
        if (*base < first || shown == segments.end()) return true;
        return suffix == kTransactionIndexSuffix && !shown->finished;
    }
    return false;
}

Task<Status> Recovery::second_pass(size_t index) {
    uint64_t ordinal = 0;
    GroupReader reader(files_, chains_[index]);
    for (;;) {
        CO_TRY(const std::optional<Buffer> bytes, co_await reader.next());
        if (!bytes) break;
        EntryCursor entries(bytes->span().subspan(kGroupHeaderBytes));
        for (;;) {
            CO_TRY(const auto entry, entries.next());
            if (!entry) break;
            const uint64_t own = ordinal++;
            Instance& log = logs_[entry->instance];
            const bool has_bytes =
                entry->kind == EntryKind::append || entry->kind == EntryKind::direct;
            if (!has_bytes || log.erased || log.copy) continue;
            const std::optional<Surviving> left = surviving(log, *entry, own);
            if (!left) continue;
            const bool follows = !log.run.empty() && log.run_base == entry->segment_base &&
                                 log.run_position + log.run.size() == left->position;
            if (!follows || log.run.size() >= kRunBytes) CO_TRY_STATUS(co_await flush_run(log));
            if (log.run.empty()) {
                log.run_base = entry->segment_base;
                log.run_position = left->position;
            }
            const auto at = static_cast<size_t>(entry->batch.data() - bytes->data());
            log.run.append(bytes->slice(at, left->bytes));
        }
        reader.let_go();
        pending_bytes_ += bytes->size();
        if (pending_bytes_ >= most_pending_) CO_TRY_STATUS(co_await flush_runs());
    }
    co_return co_await flush_runs();
}

Task<Status> Recovery::flush_runs() {
    std::vector<Instance*> waiting;
    for (auto& [instance, log] : logs_) {
        if (!log.run.empty()) waiting.push_back(&log);
    }
    auto flushing = fan_out(runtime_, waiting.size(), kLogsInParallel,
                            [this, &waiting](size_t i) { return flush_run(*waiting[i]); });
    CO_TRY_STATUS(co_await std::move(flushing));
    pending_bytes_ = 0;
    co_return Status();
}

ReplayedFile& Recovery::file_of(Instance& log, Offset base) {
    return log.files.try_emplace(base, files_, segment_path(log, base, kLogSuffix), descriptors_)
        .first->second;
}

Task<Status> Recovery::flush_run(Instance& log) {
    if (log.run.empty()) co_return Status();
    ReplayedFile& file = file_of(log, log.run_base);
    CO_TRY_STATUS(co_await file.open());
    Chain wanted = std::exchange(log.run, {});
    if (!guarded_) CO_TRY_STATUS(co_await compare(file, log.run_position, wanted));
    if (faults_.planted("trust-bytes-in-cache")) {
        CO_TRY(const bool equal, co_await has_already(file, log.run_position, wanted));
        if (equal) co_return Status();
    }
    // Also where the bytes are equal: a sync that failed in the previous run may have left them in the
    // page cache only, and no sync of ours would carry them.
    const uint64_t run_end = log.run_position + wanted.size();
    const auto end = log.ends.find(log.run_base);
    if (end == log.ends.end() || end->second != run_end) {
        CO_TRY_STATUS(co_await file.write(log.run_position, std::move(wanted)));
    } else {
        CO_TRY_STATUS(co_await look_behind(log, file, run_end));
        CO_TRY_STATUS(co_await file.write_end(log.run_position, std::move(wanted)));
    }
    file.rest();
    co_return Status();
}

/// Nothing proves that nobody else has been here: his bytes are not written over.
Task<Status> Recovery::compare(ReplayedFile& file, uint64_t position, Chain wanted) const {
    CO_TRY(const Buffer there, co_await file.read(position, wanted.size()));
    const size_t other = first_foreign(there.span(), wanted.flatten().span());
    if (other == there.size()) co_return Status();
    co_return std::unexpected(foreign(file.path(), position + other));
}

/// The planted bug's question.
Task<Result<bool>> Recovery::has_already(ReplayedFile& file,
                                         uint64_t position,
                                         Chain wanted) const {
    CO_TRY(const Buffer there, co_await file.read(position, wanted.size()));
    co_return there == wanted.flatten();
}

/// Where a segment ends what is behind it has to be explained.
Task<Status> Recovery::look_behind(const Instance& log,
                                   ReplayedFile& file,
                                   uint64_t position) const {
    if (file.size() <= position || (guarded_ && (!log.cuts.empty() || log.writes_direct)))
        co_return Status();
    const uint64_t extra = std::min<uint64_t>(file.size() - position, kLookBytes);
    CO_TRY(const Buffer there, co_await file.read(position, extra));
    const auto is_zero = [](std::byte b) { return b == std::byte{0}; };
    if (std::ranges::all_of(there.span(), is_zero)) co_return Status();
    if (!guarded_) co_return std::unexpected(foreign(file.path(), position));
    if (holds_batch(there.span())) co_return std::unexpected(forgotten(file.path(), position));
    co_return Status();
}

/// With a picture only what is younger than that, or on its way out, can have left a file that nobody
/// knows about.
bool Recovery::has_unknown_files(const Instance& log) {
    if (!log.pictured) return true;
    const bool rolled = log.placed && log.segment_base > log.known->segments.back().base;
    // The end of a move writes a snapshot.
    const bool moved = !log.former_name.empty();
    return rolled || moved || !log.cuts.empty() || log.log_start >= Offset{0};
}

/// One that was closed when the picture was taken, and synced, is as it should be.
bool Recovery::is_complete(const Instance& log, Offset segment_base) {
    return log.pictured && log.cuts.empty() && !log.files.contains(segment_base) &&
           segment_base < log.known->segments.back().base;
}

Task<Status> Recovery::finish(Instance& log) {
    CO_TRY_STATUS(co_await flush_run(log));
    const bool moved = log.pictured && (log.log_start >= Offset{0} || !log.former_name.empty());
    if (log.erased || log.copy || (!log.placed && !moved)) co_return Status();
    if (has_unknown_files(log)) CO_TRY_STATUS(co_await remove_behind(log));
    for (auto at = log.ends.begin(); at != log.ends.end(); ++at) {
        if (is_complete(log, at->first)) continue;
        const auto next = std::next(at);
        if (next != log.ends.end() && next->first <= start_of(log)) continue;  // Retention took it.
        CO_TRY_STATUS(co_await end_segment(log, at->first, at->second));
    }
    co_return Status();
}

Task<Status> Recovery::check_files(Instance& log) {
    if (log.metadata_written) {
        const std::string path = join_path(log.path, kPartitionMetadataFile);
        CO_TRY_STATUS(co_await syncs_.sync_file(path, SyncBy::syncfs));
    }
    for (auto& [base, file] : log.files) CO_TRY_STATUS(co_await file.check(syncs_));
    log.files.clear();
    co_return Status();
}

/// Behind a truncation every segment is one that the journal saw beginning; any other is a name
/// that the truncation removed and a power cut brought back.
bool Recovery::was_cut_away(const Instance& log, Offset segment_base) {
    if (log.ends.contains(segment_base)) return false;
    return std::any_of(log.cuts.begin(), log.cuts.end(), [&](const Cut& cut) {
        return segment_base > cut.segment_base && segment_base >= cut.synced_below;
    });
}

/// Of a log that is loaded from its files: the first segment that loses its index files. That is the first one that
/// the journal wrote to, but none that ends below the recovery point and every truncation. Such a segment was
/// indexed and synced with the same bytes, and the load (log_load.cc) relies on its index files.
Offset Recovery::first_unindexed(const Instance& log, const std::vector<DirectoryEntry>& entries) {
    const bool written = log.placed && !log.files.empty();
    Offset first =
        written ? std::min(log.files.begin()->first, log.segment_base) : log.segment_base;
    if (log.writes_direct && !log.ends.empty()) first = std::min(first, log.ends.begin()->first);
    if (!log.known) return first;
    const Offset synced_end = std::min(log.known->recovery_point, lowest_cut(log));
    for (const DirectoryEntry& entry : entries) {
        const auto base = parse_offset_file(entry.name, kLogSuffix);
        if (base && *base < synced_end) first = std::max(first, *base);
    }
    return first;
}

/// Segments behind the last one, indexes and snapshots that can no longer be trusted.
Task<Status> Recovery::remove_behind(Instance& log) {
    const Offset cut = lowest_cut(log);
    CO_TRY(const auto entries, co_await files_.list(log.path));
    const Offset first = first_unindexed(log, entries);
    // A restart of the log drops its remote part, and with it the producers of a snapshot at the new start.
    const Offset known_start =
        log.known ? log.known->tiered_start.value_or(log.known->log_start) : kNoOffset;
    const bool is_tiered = std::max(log.tiered_start, known_start) < start_of(log);
    for (const DirectoryEntry& entry : entries) {
        if (entry.is_directory) continue;
        // Nothing else knows the producers of a remote part.
        if (is_tiered && parse_offset_file(entry.name, kSnapshotSuffix) == start_of(log)) continue;
        const std::string path = join_path(log.path, entry.name);
        bool remove = false;
        if (const auto base = parse_offset_file(entry.name, kLogSuffix)) {
            remove = guarded_ && was_cut_away(log, *base);
            remove = remove || (log.pictured && is_outdated(log, entry.name));
            if (!remove && log.placed && *base > log.segment_base)
                co_return std::unexpected(foreign(path, 0));
        } else if (log.pictured) {
            remove = is_outdated(log, entry.name);
        } else if (const auto index = parse_offset_file(entry.name, kOffsetIndexSuffix)) {
            remove = *index >= first;
        } else if (const auto times = parse_offset_file(entry.name, kTimeIndexSuffix)) {
            remove = *times >= first;
        } else if (const auto aborted = parse_offset_file(entry.name, kTransactionIndexSuffix)) {
            remove = *aborted >= first;
        } else if (const auto snapshot = parse_offset_file(entry.name, kSnapshotSuffix)) {
            remove = *snapshot > cut;
        }
        if (!remove) continue;
        if (const auto base = parse_offset_file(entry.name, kLogSuffix)) log.files.erase(*base);
        CO_TRY_STATUS(co_await remove_file(files_, path));
    }
    co_return Status();
}

/// A segment ends where the journal says.
Task<Status> Recovery::end_segment(Instance& log, Offset base, uint64_t position) {
    ReplayedFile& file = file_of(log, base);
    CO_TRY_STATUS(co_await file.open());
    if (file.size() < position) {
        co_return fail(ErrorCode::corrupt,
                       fmt::format("{} has only {} bytes, but the journal expects {} and does not "
                                   "hold the rest: data that was synced to disk is missing",
                                   file.path(), file.size(), position));
    }
    CO_TRY_STATUS(co_await look_behind(log, file, position));
    CO_TRY_STATUS(co_await file.end_at(position));
    file.rest();
    co_return Status();
}

}  // namespace ottla::storage
