// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/recovery.h"

#include <fmt/format.h>

#include <algorithm>

#include "ottla/fan_out.h"
#include "records/batch.h"
#include "storage/directory/direct_check.h"
#include "storage/directory/kept_folder.h"
#include "storage/disk/offset_checkpoint.h"
#include "storage/journal/pending_replay.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {
namespace {

constexpr size_t kLeastPending = 8UZ * 1024 * 1024;

Status is_one_batch(std::span<const std::byte> bytes) {
    TRY(const BatchView batch, parse_batch(bytes));
    if (batch.size() == bytes.size()) return {};
    return fail(ErrorCode::corrupt, "a journal entry does not contain exactly one batch");
}

}  // namespace

Recovery::Recovery(Runtime& runtime,
                   DirectorySync& syncs,
                   std::string directory,
                   bool guarded,
                   const KnownLogs& known,
                   const StorageSettings& settings)
    : runtime_(runtime),
      syncs_(syncs),
      files_(syncs.files()),
      directory_(std::move(directory)),
      guarded_(guarded),
      faults_(settings.faults),
      most_pending_(most_held(settings)),
      descriptors_{.most = settings.open_files * settings.shards},
      known_(known) {}

const ReplayedLog* Recovery::find(const TopicPartition& log) const {
    const auto at = replayed_.find(log);
    return at == replayed_.end() ? nullptr : &at->second;
}

std::string Recovery::segment_path(const Instance& log,
                                   Offset base,
                                   std::string_view suffix) const {
    return join_path(log.path, offset_file_name(base, suffix));
}

size_t Recovery::most_held(const StorageSettings& settings) {
    const size_t unused = settings.chunk_budget_bytes * settings.shards;
    return std::max({settings.replay_bytes, unused, kLeastPending});
}

Task<Status> Recovery::replay(std::vector<JournalChain> chains, std::vector<DirectoryEntry> names) {
    chains_ = std::move(chains);
    CO_TRY(const auto shared, co_await recover_shared_pieces(syncs_, chains_));
    for (size_t i = 0; i < chains_.size(); ++i) {
        CO_TRY_STATUS(co_await sync_newest_group(syncs_, chains_[i]));
        CO_TRY_STATUS(co_await first_pass(i, shared));
    }
    std::vector<Instance*> all;
    for (auto& [instance, log] : logs_) {
        look_up(instance, log);
        all.push_back(&log);
    }
    for (const DirectoryEntry& entry : names) {
        if (entry.is_directory) directories_.insert(entry.name);
    }
    auto preparing = fan_out(runtime_, all.size(), kLogsInParallel,
                             [this, &all](size_t i) { return prepare(*all[i]); });
    CO_TRY_STATUS(co_await std::move(preparing));
    for (size_t i = 0; i < chains_.size(); ++i) CO_TRY_STATUS(co_await second_pass(i));
    auto finishing = fan_out(runtime_, all.size(), kLogsInParallel,
                             [this, &all](size_t i) { return finish(*all[i]); });
    CO_TRY_STATUS(co_await std::move(finishing));
    if (!faults_.planted("drop-journals-before-sweep")) CO_TRY_STATUS(co_await sync_logs(all));
    for (const auto& [instance, log] : logs_) conclude(log);
    co_return Status();
}

/// One sweep writes what all logs have, names too; then each file is only asked whether its bytes arrived.
Task<Status> Recovery::sync_logs(std::vector<Instance*> all) {
    CO_TRY_STATUS(co_await syncs_.sync_tree(directory_));
    auto syncing = fan_out(runtime_, all.size(), kLogsInParallel,
                           [this, &all](size_t i) { return check_files(*all[i]); });
    CO_TRY_STATUS(co_await std::move(syncing));
    co_return co_await syncs_.sync_folder(directory_);
}

bool Recovery::forget_one() {
    if (!logs_.empty()) logs_.erase(logs_.begin());
    if (!replayed_.empty()) replayed_.erase(replayed_.begin());
    if (!directories_.empty()) directories_.erase(directories_.begin());
    return !logs_.empty() || !replayed_.empty() || !directories_.empty();
}

Task<Status> Recovery::first_pass(size_t index, std::span<const PendingPiece> shared) {
    JournalChain& chain = chains_[index];
    CO_TRY(const std::vector<PendingPiece> pending,
           co_await recover_pending_pieces(syncs_, chain, shared));
    const size_t committed = chain.groups.size();
    const uint64_t newest = chain.groups.back().header.sequence;
    const bool is_newest_durable = newest <= known_.durable_through(chain.journal_id) ||
                                   (!pending.empty() && pending.front().header.group > newest);
    std::set<uint64_t> torn_logs;
    uint64_t ordinal = 0;
    GroupReader reader(files_, chain);
    for (size_t read = 0;; ++read) {
        if (read == committed) CO_TRY_STATUS(append_pending_pieces(chain, pending, torn_logs));
        CO_TRY(const std::optional<Buffer> bytes, co_await reader.next());
        if (!bytes) break;
        const uint64_t group = reader.group().header.sequence;
        const bool is_settled = read + 1 != committed || is_newest_durable;
        EntryCursor entries(bytes->span().subspan(kGroupHeaderBytes));
        for (;;) {
            CO_TRY(const auto entry, entries.next());
            if (!entry) break;
            const Stand stand{chain.journal_id, group, ordinal++, is_settled};
            if (entry->kind == EntryKind::direct && !is_settled) {
                CO_TRY(const bool torn, co_await is_torn(*entry, stand));
                if (torn && !faults_.planted("drop-pending-of-torn-write"))
                    torn_logs.insert(entry->instance);
                if (torn) continue;
            }
            CO_TRY_STATUS(note(*entry, stand));
        }
    }
    co_return Status();
}

Task<Result<bool>> Recovery::is_torn(const JournalEntry& entry, Stand stand) {
    Instance& log = logs_[entry.instance];
    if (log.path.empty() || faults_.planted("trust-torn-direct-write")) co_return false;
    auto verifying = verify_direct_write(syncs_, segment_path(log, entry.segment_base, kLogSuffix),
                                         entry, faults_);
    CO_TRY(const bool is_whole, co_await std::move(verifying));
    if (!is_whole) log.skipped.insert(stand.ordinal);
    co_return !is_whole;
}

void Recovery::note_end(Instance& log, const JournalEntry& entry, Offset end, uint64_t position) {
    log.placed = true;
    log.segment_base = entry.segment_base;
    log.position = position;
    log.end = end;
    log.ends[entry.segment_base] = position;
}

void Recovery::note_starts(Instance& log, const JournalEntry& entry) {
    const bool is_tiered = entry.kind == EntryKind::local_start;
    log.log_start = std::max(log.log_start, entry.offset);
    log.tiered_start =
        std::max({log.tiered_start, is_tiered ? entry.log_start : entry.offset, Offset{0}});
}

/// A checksum says that nothing was hurt, not that it makes sense.
static bool is_log_directory(const std::string& name) {
    return !name.contains('/') && parse_log_directory(name).has_value();
}

Status Recovery::note(const JournalEntry& entry, const Stand& stand) {
    Instance& log = logs_[entry.instance];
    const bool names = entry.kind == EntryKind::declare || entry.kind == EntryKind::rename;
    if (names && !is_log_directory(entry.directory_name)) {
        return fail(ErrorCode::corrupt, "a journal entry has an invalid partition directory name");
    }
    if (entry.kind == EntryKind::declare) {
        log.id = entry.instance;
        log.journal_id = stand.journal_id;
        log.log = entry.log;
        log.topic_id = entry.topic_id;
        name_directory(log, entry.directory_name);
        return {};
    }
    if (log.path.empty()) {
        return fail(ErrorCode::corrupt, "a journal entry refers to an undeclared log");
    }
    switch (entry.kind) {
        case EntryKind::create:
            log.created = true;
            log.placed = true;
            log.segment_base = log.end = entry.offset;
            log.position = 0;
            log.ends[entry.offset] = 0;
            break;
        case EntryKind::append:
            TRY_STATUS(is_one_batch(entry.batch));
            note_end(log, entry, BatchView(entry.batch).offset_end(),
                     uint64_t{entry.position} + entry.batch.size());
            break;
        case EntryKind::intent:
            log.writes_direct = true;
            note_end(log, entry, entry.offset, entry.position);
            break;
        case EntryKind::direct:
            log.writes_direct = true;
            if (log.last_direct && stand.is_settled &&
                log.last_direct->segment_base == entry.segment_base &&
                log.last_direct->written_to == entry.written_from) {
                log.skipped.insert(log.last_direct->ordinal);
            }
            log.last_direct = DirectEnd{stand.ordinal, entry.segment_base, entry.written_to};
            note_end(log, entry, entry.offset, uint64_t{entry.written_to} + entry.batch.size());
            break;
        case EntryKind::roll:
            log.placed = true;
            log.segment_base = log.end = entry.offset;
            log.position = 0;
            log.ends[entry.offset] = 0;
            break;
        case EntryKind::truncate:
            log.cuts.push_back({.ordinal = stand.ordinal,
                                .group = stand.group,
                                .end = entry.offset,
                                .segment_base = entry.segment_base,
                                .position = entry.position});
            log.ends.erase(log.ends.upper_bound(entry.segment_base), log.ends.end());
            log.last_direct.reset();
            note_end(log, entry, entry.offset, entry.position);
            break;
        case EntryKind::log_start:
        case EntryKind::local_start: note_starts(log, entry); break;
        case EntryKind::replaced:
            // What happened to them before is synced: truncations too, names and all. Those above
            // them may still have names that a truncation took away.
            log.replaced.push_back({stand.ordinal, stand.group, entry.offset});
            log.ends.erase(log.ends.begin(), log.ends.lower_bound(entry.offset));
            for (Cut& cut : log.cuts) cut.synced_below = std::max(cut.synced_below, entry.offset);
            break;
        case EntryKind::erase: log.erasing = true; break;
        // The journal may have forgotten the entry before it.
        case EntryKind::erased: log.erasing = log.erased = true; break;
        case EntryKind::rename: name_directory(log, entry.directory_name); break;
        case EntryKind::declare: break;
    }
    return {};
}

void Recovery::name_directory(Instance& log, const std::string& name) const {
    if (name == log.directory_name) return;
    log.former_name = std::exchange(log.directory_name, name);
    log.path = join_path(directory_, name);
    const auto parsed = parse_log_directory(name);
    log.copy = parsed && parsed->kind == LogDirectoryKind::future;
}

Task<Status> Recovery::prepare(Instance& log) {
    if (log.erasing) {
        if (log.erased) co_return Status();
        CO_TRY(const auto kept, co_await find_kept_name(files_, log.path, log.id));
        const std::string gone =
            join_path(directory_, kept.value_or(deleted_directory_name(log.log, 0)));
        const Status renamed = co_await files_.rename(log.path, gone);
        if (!renamed && renamed.error().code != ErrorCode::not_found) co_return renamed;
        log.erased = true;
        co_return Status();
    }
    if (!log.placed && log.log_start < Offset{0} && log.former_name.empty()) co_return Status();
    CO_TRY_STATUS(co_await rename(log));
    // That there was a copy is all that the next start wants to know about it.
    if (log.copy && !log.created) co_return Status();
    const bool there = directories_.contains(log.directory_name);
    if (!there && !log.created) {
        co_return fail(ErrorCode::corrupt,
                       log.path +
                           ": the journal has records for this log, but its directory is "
                           "missing");
    }
    if (!there) CO_TRY_STATUS(co_await files_.make_directory(log.path));
    if (log.created) {
        Buffer text = Buffer::copy_of(partition_metadata_text(log.topic_id));
        const std::string path = join_path(log.path, kPartitionMetadataFile);
        CO_TRY_STATUS(co_await files_.put(path, text));
        log.metadata_written = true;
    }
    co_return Status();
}

Task<Status> Recovery::rename(Instance& log) {
    if (log.former_name.empty() || !directories_.contains(log.former_name)) co_return Status();
    if (directories_.contains(log.directory_name)) {
        co_return fail(ErrorCode::corrupt,
                       fmt::format("cannot replay the rename of {} to {}: both directories exist",
                                   join_path(directory_, log.former_name), log.directory_name));
    }
    CO_TRY_STATUS(co_await files_.rename(join_path(directory_, log.former_name), log.path));
    directories_.erase(log.former_name);
    directories_.insert(log.directory_name);
    co_return Status();
}

void Recovery::look_up(uint64_t instance, Instance& log) {
    if (log.erasing || log.copy) gone_.insert(instance);
    if (log.erasing || log.copy || log.path.empty()) return;
    log.known = known_.of_declared({.name = log.log,
                                    .topic_id = log.topic_id,
                                    .instance = instance,
                                    .journal_id = log.journal_id,
                                    .created = log.created});
    log.pictured = guarded_ && log.known && is_still_true(log, *log.known);
}

/// What was done to the log before its picture was taken is in it. Nothing behind may take back or
/// exchange what it shows, and the journal must have all that it shows.
bool Recovery::is_still_true(const Instance& log, const CatalogueEntry& picture) {
    if (!picture.whole) return false;
    const auto later = [&picture](const auto& one) { return one.group >= picture.group; };
    if (std::ranges::any_of(log.cuts, later)) return false;
    if (std::ranges::any_of(log.replaced, later)) return false;
    std::map<Offset, uint64_t> shown;
    for (const SegmentEntry& one : picture.segments) shown[one.base] = one.bytes;
    for (const GrownSegment& one : picture.grown) shown[one.base] = one.bytes;
    const Offset last = shown.rbegin()->first;
    for (const auto& [base, position] : log.ends) {
        if (base < shown.begin()->first) continue;  // Below its log start.
        const auto at = shown.find(base);
        if (at == shown.end() ? base < last : position < at->second) return false;
        if (base < last && position != at->second) return false;
    }
    return !log.placed || log.segment_base >= last;
}

void Recovery::conclude(const Instance& log) {
    if (log.erasing || log.copy || log.path.empty()) return;
    ReplayedLog& found = replayed_[log.log];
    found.topic_id = log.topic_id;
    found.created = log.created;
    found.log_start = log.log_start;
    found.tiered_start = log.tiered_start;
    if (log.known) found.end = log.known->known_end();
    if (log.placed) found.end = log.end;
    for (const Cut& one : log.cuts) {
        if (log.pictured) break;
        found.cut = std::min(found.cut.value_or(one.end), one.end);
    }
    if (!log.known) return;
    const Offset cut = lowest_cut(log);
    CatalogueEntry entry = *log.known;
    entry.whole = log.pictured;
    entry.log_end.reset();
    if ((log.known->whole && !log.pictured) || log.known->epochs_known) {
        found.epochs = entry.epochs;
        std::erase_if(*found.epochs, [cut](const EpochStart& one) { return one.start >= cut; });
    }
    std::erase_if(entry.snapshots, [cut](Offset one) { return one > cut; });
    const Offset last = entry.segments.empty() ? Offset{0} : entry.segments.back().base;
    std::map<Offset, uint64_t> grown;
    for (const GrownSegment& one : entry.grown) grown[one.base] = one.bytes;
    for (const auto& [base, position] : log.ends) {
        if (base >= last) grown[base] = position;
    }
    entry.grown.clear();
    for (const auto& [base, bytes] : grown) entry.grown.push_back({base, bytes});
    found.known = std::make_shared<const CatalogueEntry>(std::move(entry));
}

Offset Recovery::lowest_cut(const Instance& log) {
    Offset lowest{INT64_MAX};
    for (const Cut& cut : log.cuts) lowest = std::min(lowest, cut.end);
    return lowest;
}

/// The catalogue may know about a move that the journal has lost: on a full disk it is written without
/// waiting for it, and whoever opens the log takes away what lies below.
Offset Recovery::start_of(const Instance& log) {
    return log.known ? std::max(log.log_start, log.known->log_start) : log.log_start;
}

/// The base of the segment that holds the log's start.
Offset Recovery::first_kept(const Instance& log) {
    const Offset start = start_of(log);
    Offset first = log.known->segments.front().base;
    for (const SegmentEntry& one : log.known->segments) {
        if (one.base <= start) first = std::max(first, one.base);
    }
    for (const GrownSegment& one : log.known->grown) {
        if (one.base <= start) first = std::max(first, one.base);
    }
    for (const auto& [base, position] : log.ends) {
        if (base <= start) first = std::max(first, base);
    }
    return first;
}

}  // namespace ottla::storage
