// SPDX-License-Identifier: Apache-2.0
// Recovery: brings the logs of one directory to where its journals say that they were, whatever number of shards wrote
// them. It runs alone, before any log is loaded, and ends with a sync.
//
//   first pass    every entry is applied to its JournaledLog     journaled_log.h   pure
//   plan          with the catalogues, for each log              replay_plan.h     pure
//   second pass   the surviving bytes go to their segments       log_replay.h
//
// The bytes of a direct write are in their segment already. A direct write of the newest group that is torn or corrupt
// (direct_check.h) is left out. The entries of early copies (journal/pending_replay.h) follow the newest group.
//
// Invariant: it tells nothing about a log before all that it has written is durable.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "ottla/ports.h"
#include "storage/directory/log_replay.h"
#include "storage/journal/journal_replay.h"
#include "storage/journal/pending_format.h"
#include "storage/segment/log_config.h"

namespace ottla::storage {

class Recovery {
public:
    /// `guarded`: the guard folder was there, so nobody else can have written.
    Recovery(Runtime& runtime,
             DirectorySync& syncs,
             std::string directory,
             bool guarded,
             const KnownLogs& known,
             const StorageSettings& settings = {});

    /// What it may keep of the journals in memory.
    [[nodiscard]] static size_t most_held(const StorageSettings& settings);

    /// The first pass, which removes no record. It returns the segments whose last direct write is corrupt.
    Task<Result<std::set<std::string>>> read(std::vector<JournalChain>& chains);
    /// After read(), with the `names` of the directory. Afterwards the files of every log are as the journals say, and synced.
    Task<Status> replay(std::vector<JournalChain> chains, std::vector<DirectoryEntry> names);
    /// Frees what it knows of one log; false if none is left. Freeing all at once is a long step.
    bool forget_one();
    /// Null: no journal describes it.
    [[nodiscard]] const ReplayedLog* find(const TopicPartition& log) const;
    /// Instances that were deleted.
    [[nodiscard]] const std::set<uint64_t>& gone() const { return gone_; }

private:
    Task<Status> first_pass(JournalChain& chain, std::span<const PendingPiece> shared);
    Task<Result<bool>> is_lost(const JournaledLog& log, const JournalEntry& entry);
    Task<Status> second_pass(JournalChain& chain);
    Task<Status> flush_all();
    Task<Status> run_all(std::vector<LogReplay*> logs, Task<Status> (LogReplay::*step)());

    Runtime& runtime_;
    ReplayContext context_;
    const KnownLogs& known_;
    /// The logs hold slices of the journals until they write them, at most this many bytes.
    const size_t max_held_bytes_;
    // From read() to replay().
    std::map<uint64_t, JournaledLog> journaled_;
    std::set<std::string> corrupt_segments_;
    std::map<uint64_t, LogReplay> logs_;
    std::map<TopicPartition, ReplayedLog> replayed_;
    std::set<uint64_t> gone_;
};

}  // namespace ottla::storage
