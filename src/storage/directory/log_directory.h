// SPDX-License-Identifier: Apache-2.0
// The entrance of storage/directory: start, recovery and clean stop of a log directory.
//
// LogDirectory: one entry of log.dirs as the process sees it, owned by the control shard. It holds `.lock`, as Kafka
// takes it, and orders the steps: the small files (directory_state.h), the catalogues (directory_catalogues.h), the
// replay of what the journals hold and the segments lack (recovery.h), and the logs that result (found_logs.h).
//
// Order of a start: open (lock, read) -> replay, which ends with a sync -> begin_serving -> logs() opened
// by their shards, which may read -> finish_recovery (journals removed) -> their journals begin.
// That last step needs disk space, so reads do not wait for it. Until it is done, a crash
// is followed by the same start again; so no journal of this run may have begun
// (LogStore::prepare). Of a stop: every LogStore::close -> close. Errors: locked, corrupt (names
// the file), io_error, inconsistent_cluster_id, kafka_storage_error.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "ottla/ports.h"
#include "ottla/result.h"
#include "ottla/task.h"
#include "ottla/types.h"
#include "storage/directory/directory_state.h"
#include "storage/directory/found_logs.h"
#include "storage/directory/known_logs.h"
#include "storage/directory/leftover_folders.h"
#include "storage/directory/log_store.h"
#include "storage/directory/replayed_journals.h"
#include "storage/segment/log_config.h"

namespace ottla::storage {

/// What a start after an unclean stop had to do, for the operator.
struct RestartFigures {
    uint64_t journal_bytes = 0;  ///< that had to be replayed
    size_t groups = 0;
    Duration finding{};    ///< journals and catalogues read and judged
    Duration replaying{};  ///< until every log was written and synced
};

class LogDirectory {
public:
    ~LogDirectory();
    /// Makes the directory if it is absent (its parents must exist), locks it, reads
    /// meta.properties and the clean-shutdown file. It only discards hidden files that were written
    /// for other visible files.
    static Task<Result<std::unique_ptr<LogDirectory>>> open(Ports ports,
                                                            std::string path,
                                                            StorageSettings settings);

    [[nodiscard]] const std::string& path() const { return state_.path(); }
    /// None: never formatted.
    [[nodiscard]] const std::optional<MetaProperties>& meta() const { return state_.meta(); }
    /// No meta.properties, no log, no guard: free to format. Hidden files do not count.
    [[nodiscard]] bool is_empty() const { return state_.is_empty(); }
    [[nodiscard]] bool was_clean() const { return state_.was_clean(); }
    /// Nobody but Ottla has written here since it last began or stopped serving.
    [[nodiscard]] bool was_ours() const { return state_.was_ours(); }
    /// Where the metadata log in it ended at a clean stop of ours that was the last thing to happen here.
    [[nodiscard]] const std::optional<MetadataEnd>& metadata_end() const {
        return state_.metadata_end();
    }
    /// The broker epoch of the last clean stop (KIP-966); -1 if it was not clean or does not say.
    [[nodiscard]] BrokerEpoch previous_broker_epoch() const {
        return state_.previous_broker_epoch();
    }
    [[nodiscard]] ServedDirectory served() const { return state_.served(); }
    /// Small files that are not what was written, and what was done about it.
    [[nodiscard]] const std::vector<Damage>& damage() const { return state_.damage(); }
    /// What was set aside or given up since the last call, a line each.
    std::vector<std::string> take_warnings() { return state_.take_warnings(); }
    void warn(std::string line) { state_.warn(std::move(line)); }

    Task<Status> format(MetaProperties meta) { return state_.format(std::move(meta)); }
    /// Instead of using it: a directory in which only the lock file is loses that again, and the lock.
    Task<> leave_as_found();
    /// Replays every journal found, whatever the shard count was, into the segments, and syncs them. A stale
    /// journal over bytes that somebody else wrote is refused by name (corrupt). Without the guard
    /// it finishes the recovery too. Any corruption removes the incarnation file, also if the replay fails: the
    /// operator's repair may lose records and leaves no trace, and the broker must then not be an eligible leader.
    Task<Status> replay();
    /// After replay() has failed with `corrupt`: gives up what cannot be replayed (salvage.h). The directory
    /// has to be opened again.
    Task<Status> salvage();
    /// From now on the broker cannot claim to have every record that it acknowledged.
    Task<Status> remove_incarnation();
    /// What is known of the logs is written, then the journals are removed.
    /// no_space: nothing is lost by it; ask again.
    Task<Status> finish_recovery();
    /// Both.
    Task<Status> recover();
    [[nodiscard]] const RestartFigures& restart() const { return restart_; }
    /// What is there after replay(), in order of names; without `__cluster_metadata` and
    /// leftovers.
    [[nodiscard]] const std::vector<FoundLog>& logs() const { return found_.logs; }
    /// Logs with records that a catalogue names and that have no folder: deleted or moved since, or lost. Only the
    /// metadata can tell, so every later start finds them again, until they are forgotten.
    [[nodiscard]] const std::vector<FoundLog>& absent_logs() const { return found_.absent; }
    /// Not while a call of finish_recovery() or close() is running.
    void forget_absent_logs_except(const std::set<TopicPartition>& names);
    /// Copies that somebody, Kafka perhaps, was making of logs of other directories (log_move.h): to be
    /// begun anew, and then removed.
    [[nodiscard]] const std::vector<FoundCopy>& copies() const { return found_.copies; }
    [[nodiscard]] const std::vector<KeptLog>& kept_logs() const { return found_.kept; }
    /// Between recover() and begin_serving(): this log is in another directory now.
    Task<Status> remove_log(TopicPartition name);
    /// From here on the directory is not clean: guard in place, clean-shutdown file gone, both
    /// synced.
    Task<Status> begin_serving();
    /// Replaces the checkpoint files; `logs` of all shards together.
    Task<Status> write_checkpoints(std::vector<LogCheckpoint> logs) {
        return state_.write_checkpoints(std::move(logs));
    }
    /// Clean stop, after every shard's LogStore::close: checkpoints, clean-shutdown file, guard
    /// removed, and with it copies that a crash cut off. `metadata`: of the log that was closed here, if one
    /// was.
    Task<Status> close(std::vector<LogCheckpoint> logs,
                       BrokerEpoch broker_epoch,
                       std::optional<MetadataEnd> metadata = {});

private:
    LogDirectory(Ports ports, std::string path, StorageSettings settings);
    Task<Status> replay_journals();
    Task<Status> drop_copies();
    Task<Status> record_absent_logs();

    Ports ports_;
    const StorageSettings settings_;
    DirectorySync syncs_;
    std::unique_ptr<FileLock> lock_;
    DirectoryState state_;
    FoundLogs found_;
    LeftoverFolders leftovers_;
    /// From finish_recovery until there is a visible guard to put it in.
    Buffer recovered_;
    RestartFigures restart_;
    // From replay to finish_recovery.
    KnownLogs known_;
    std::unique_ptr<Recovery> recovery_;
    ReplayedJournals journals_;
};

}  // namespace ottla::storage
