// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/recovery.h"

#include <algorithm>
#include <utility>

#include "ottla/fan_out.h"
#include "storage/directory/direct_check.h"
#include "storage/journal/pending_replay.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {
namespace {

constexpr size_t kLeastPending = 8UZ * 1024 * 1024;
constexpr size_t kLogsInParallel = 16;

}  // namespace

Recovery::Recovery(Runtime& runtime,
                   DirectorySync& syncs,
                   std::string directory,
                   bool guarded,
                   const KnownLogs& known,
                   const StorageSettings& settings)
    : runtime_(runtime),
      context_{.syncs = syncs,
               .directory = std::move(directory),
               .is_guarded = guarded,
               .faults = settings.faults,
               .descriptors = {.most = settings.open_files * settings.shards}},
      known_(known),
      max_held_bytes_(most_held(settings)) {}

const ReplayedLog* Recovery::find(const TopicPartition& log) const {
    const auto at = replayed_.find(log);
    return at == replayed_.end() ? nullptr : &at->second;
}

size_t Recovery::most_held(const StorageSettings& settings) {
    const size_t unused = settings.chunk_budget_bytes * settings.shards;
    return std::max({settings.replay_bytes, unused, kLeastPending});
}

Task<Result<std::set<std::string>>> Recovery::read(std::vector<JournalChain>& chains) {
    CO_TRY(const auto shared, co_await recover_shared_pieces(context_.syncs, chains));
    for (JournalChain& chain : chains) {
        CO_TRY_STATUS(co_await sync_newest_group(context_.syncs, chain));
        CO_TRY_STATUS(co_await first_pass(chain, shared));
    }
    co_return std::move(corrupt_segments_);
}

Task<Status> Recovery::replay(std::vector<JournalChain> chains, std::vector<DirectoryEntry> names) {
    DirectorySync& syncs = context_.syncs;
    auto journaled = std::move(journaled_);
    for (const DirectoryEntry& entry : names) {
        if (entry.is_directory) context_.folders.insert(entry.name);
    }
    std::vector<LogReplay*> all;
    for (auto& [instance, log] : journaled) {
        ReplayPlan plan(std::move(log), known_, context_.is_guarded);
        all.push_back(&logs_.try_emplace(instance, context_, std::move(plan)).first->second);
    }
    CO_TRY_STATUS(co_await run_all(all, &LogReplay::prepare));
    for (JournalChain& chain : chains) CO_TRY_STATUS(co_await second_pass(chain));
    CO_TRY_STATUS(co_await run_all(all, &LogReplay::finish));
    if (!context_.faults.planted("drop-journals-before-sweep")) {
        CO_TRY_STATUS(co_await syncs.sync_tree(context_.directory));
        CO_TRY_STATUS(co_await run_all(all, &LogReplay::check));
        CO_TRY_STATUS(co_await syncs.sync_folder(context_.directory));
    }
    for (const auto& [instance, log] : logs_) {
        if (log.plan().is_live()) {
            replayed_[log.plan().log().identity().name] = log.result();
        } else {
            gone_.insert(instance);
        }
    }
    co_return Status();
}

Task<Status> Recovery::run_all(std::vector<LogReplay*> logs, Task<Status> (LogReplay::*step)()) {
    auto running = fan_out(runtime_, logs.size(), kLogsInParallel,
                           [&logs, step](size_t i) { return (logs[i]->*step)(); });
    co_return co_await std::move(running);
}

bool Recovery::forget_one() {
    if (!logs_.empty()) logs_.erase(logs_.begin());
    if (!replayed_.empty()) replayed_.erase(replayed_.begin());
    if (!context_.folders.empty()) context_.folders.erase(context_.folders.begin());
    return !logs_.empty() || !replayed_.empty() || !context_.folders.empty();
}

Task<Status> Recovery::first_pass(JournalChain& chain, std::span<const PendingPiece> shared) {
    CO_TRY(const std::vector<PendingPiece> pending,
           co_await recover_pending_pieces(context_.syncs, chain, shared));
    const size_t committed = chain.groups.size();
    const uint64_t newest = chain.groups.back().header.sequence;
    const bool is_newest_durable = newest <= known_.durable_through(chain.journal_id) ||
                                   (!pending.empty() && pending.front().header.group > newest);
    std::set<uint64_t> torn_logs;
    uint64_t ordinal = 0;
    GroupReader reader(context_.syncs.files(), chain);
    for (size_t index = 0;; ++index) {
        if (index == committed) CO_TRY_STATUS(append_pending_pieces(chain, pending, torn_logs));
        CO_TRY(const std::optional<Buffer> bytes, co_await reader.next());
        if (!bytes) break;
        const uint64_t group = reader.group().header.sequence;
        const bool is_settled = index + 1 != committed || is_newest_durable;
        EntryCursor entries(bytes->span().subspan(kGroupHeaderBytes));
        for (;;) {
            CO_TRY(const auto entry, entries.next());
            if (!entry) break;
            const EntryPlace place{chain.journal_id, group, ordinal++, is_settled};
            JournaledLog& log = journaled_[entry->instance];
            if (entry->kind == EntryKind::direct && !is_settled) {
                CO_TRY(const bool torn, co_await is_lost(log, *entry));
                if (torn && !context_.faults.planted("drop-pending-of-torn-write"))
                    torn_logs.insert(entry->instance);
                if (torn) log.leave_out(place.ordinal);
                if (torn) continue;
            }
            CO_TRY_STATUS(log.apply(*entry, place));
        }
    }
    co_return Status();
}

Task<Result<bool>> Recovery::is_lost(const JournaledLog& log, const JournalEntry& entry) {
    const std::string& folder = log.identity().folder;
    if (folder.empty() || context_.faults.planted("trust-torn-direct-write")) co_return false;
    const std::string path = join_path(join_path(context_.directory, folder),
                                       offset_file_name(entry.segment_base, kLogSuffix));
    CO_TRY(const DirectWriteState state,
           co_await verify_direct_write(context_.syncs, path, entry, context_.faults));
    if (state == DirectWriteState::corrupt) corrupt_segments_.insert(path);
    co_return state != DirectWriteState::whole;
}

Task<Status> Recovery::second_pass(JournalChain& chain) {
    uint64_t ordinal = 0;
    size_t held_bytes = 0;
    GroupReader reader(context_.syncs.files(), chain);
    for (;;) {
        CO_TRY(const std::optional<Buffer> bytes, co_await reader.next());
        if (!bytes) break;
        EntryCursor entries(bytes->span().subspan(kGroupHeaderBytes));
        for (;; ++ordinal) {
            CO_TRY(const auto entry, entries.next());
            if (!entry) break;
            // The first pass may have read other bytes, if the file has changed since.
            const auto found = logs_.find(entry->instance);
            if (found == logs_.end() || !found->second.plan().is_live()) continue;
            LogReplay& log = found->second;
            const std::optional<SegmentWrite> write = log.plan().write_of(*entry, ordinal);
            if (!write) continue;
            if (!log.can_add(write->at)) CO_TRY_STATUS(co_await log.flush());
            const auto begin = static_cast<size_t>(entry->batch.data() - bytes->data());
            log.add(write->at, bytes->slice(begin, write->size));
        }
        reader.let_go();
        held_bytes += bytes->size();
        if (held_bytes < max_held_bytes_) continue;
        CO_TRY_STATUS(co_await flush_all());
        held_bytes = 0;
    }
    co_return co_await flush_all();
}

Task<Status> Recovery::flush_all() {
    std::vector<LogReplay*> waiting;
    for (auto& [instance, log] : logs_) {
        if (log.has_unwritten()) waiting.push_back(&log);
    }
    return run_all(std::move(waiting), &LogReplay::flush);
}

}  // namespace ottla::storage
