// SPDX-License-Identifier: Apache-2.0
// The entrance of storage/directory: start, recovery and clean stop of a log directory.
//
// LogDirectory: one entry of log.dirs as the process sees it, owned by the control shard. It holds `.lock`,
// knows meta.properties, replays what the journals hold that the segments lack, and writes the
// checkpoint files.
//
//   .lock                  POSIX lock, as Kafka takes it
//   meta.properties        version, cluster.id, node.id, directory.id
//   .kafka_cleanshutdown   JSON with the broker epoch; only while nobody runs and all is clean
//   ottla-journal/         the guard (guard.h), with journals and catalogues: from begin_serving to
//                          close. `ottla storage close` replays and removes it
//   .ottla-sums, ottla-stamp  generation and checksums (directory_sums.h)
//   .ottla-catalogue-*     the catalogues of a clean stop (catalogue.h)
//   {recovery-point,log-start,replication,cleaner}-offset-checkpoint
//
// Order of a start: open (lock, read) -> replay, which ends with a sync -> begin_serving -> logs() opened
// by their shards, which may read -> finish_recovery (journals removed) -> their journals begin.
// That last step needs disk space, so reads do not wait for it. Until it is done, a crash
// is followed by the same start again; so no journal of this run may have begun
// (LogStore::prepare). Of a stop: every LogStore::close -> close. Errors: locked, corrupt (names
// the file), io_error, inconsistent_cluster_id, kafka_storage_error.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "ottla/ports.h"
#include "ottla/result.h"
#include "ottla/task.h"
#include "ottla/types.h"
#include "storage/directory/directory_sums.h"
#include "storage/directory/guard.h"
#include "storage/directory/known_logs.h"
#include "storage/directory/log_store.h"
#include "storage/directory/meta_properties.h"
#include "storage/directory/stale_state.h"
#include "storage/disk/offset_checkpoint.h"
#include "storage/segment/log_config.h"

namespace ottla::storage {

class Recovery;
struct FoundJournals;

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

    [[nodiscard]] const std::string& path() const { return path_; }
    /// None: never formatted.
    [[nodiscard]] const std::optional<MetaProperties>& meta() const { return meta_; }
    /// No meta.properties, no log, no guard: free to format. Hidden files do not count.
    [[nodiscard]] bool is_empty() const { return empty_; }
    [[nodiscard]] bool was_clean() const { return clean_; }
    /// Nobody but Ottla has written here since it last began or stopped serving.
    [[nodiscard]] bool was_ours() const { return is_guarded() || ours_; }
    /// Where the metadata log in it ended at a clean stop of ours that was the last thing to happen here.
    [[nodiscard]] const std::optional<MetadataEnd>& metadata_end() const { return metadata_end_; }
    /// The broker epoch of the last clean stop (KIP-966); -1 if it was not clean or does not say.
    [[nodiscard]] BrokerEpoch previous_broker_epoch() const { return previous_broker_epoch_; }
    [[nodiscard]] ServedDirectory served() const;
    /// Small files that are not what was written, and what was done about it.
    [[nodiscard]] const std::vector<Damage>& damage() const { return damage_; }
    /// What was set aside or given up since the last call, a line each.
    std::vector<std::string> take_warnings() { return std::exchange(warnings_, {}); }

    Task<Status> format(MetaProperties meta);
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
    [[nodiscard]] const std::vector<FoundLog>& logs() const { return logs_; }
    /// Logs with records that a catalogue names and that have no folder: deleted or moved since, or lost.
    [[nodiscard]] const std::vector<FoundLog>& absent_logs() const { return absent_; }
    /// Copies that somebody, Kafka perhaps, was making of logs of other directories (log_move.h): to be
    /// begun anew, and then removed.
    [[nodiscard]] const std::vector<FoundCopy>& copies() const { return copies_; }
    [[nodiscard]] const std::vector<KeptLog>& kept_logs() const { return kept_; }
    /// Between recover() and begin_serving(): this log is in another directory now.
    Task<Status> remove_log(TopicPartition name);
    /// From here on the directory is not clean: guard in place, clean-shutdown file gone, both
    /// synced.
    Task<Status> begin_serving();
    /// Replaces the checkpoint files; `logs` of all shards together.
    Task<Status> write_checkpoints(std::vector<LogCheckpoint> logs);
    /// Clean stop, after every shard's LogStore::close: checkpoints, clean-shutdown file, guard
    /// removed, and with it copies that a crash cut off. `metadata`: of the log that was closed here, if one
    /// was.
    Task<Status> close(std::vector<LogCheckpoint> logs,
                       BrokerEpoch broker_epoch,
                       std::optional<MetadataEnd> metadata = {});

private:
    LogDirectory(Ports ports, std::string path, StorageSettings settings);
    [[nodiscard]] bool is_guarded() const { return guard_.state != GuardState::none; }
    Task<Status> read_state();
    Task<Result<bool>> has_replaced_files(std::span<const DirectoryEntry> entries);
    Task<Status> discard(StaleState what);
    Task<Status> enter_guard();
    Task<Status> replay_journals();
    Task<Status> read_sums(std::string_view shutdown);
    Task<Status> write_sums(bool stopped, std::optional<MetadataEnd> metadata = {});
    Task<Result<OffsetCheckpoint>> read_checkpoint(std::string_view name);
    void note_damage(std::string_view name, std::string_view what);
    Task<Status> find_logs(std::vector<DirectoryEntry> entries);
    void note_absent_logs();
    void note_journals(const FoundJournals& found);
    [[nodiscard]] bool look_up(FoundLog& found, const Recovery& recovery) const;
    Task<Status> read_checkpoints(std::vector<FoundLog*> unknown);
    Task<Status> read_topic_id(FoundLog& found);
    Task<Status> find_copies(std::vector<DirectoryEntry> entries);
    Task<Status> remove_leftovers();
    Task<Status> drop_copies();
    [[nodiscard]] Status check_journals(const FoundJournals& found) const;
    Task<Status> retire_journals();
    Task<Status> drop_journals(std::vector<std::string> paths, Intact proof);
    Task<Status> read_catalogues(std::span<const DirectoryEntry> entries);
    Task<Buffer> encode_recovered();
    Task<Status> remove_catalogues();
    [[nodiscard]] std::vector<LogCheckpoint> checkpoints_of_found() const;
    [[nodiscard]] std::string file(std::string_view name) const;

    Ports ports_;
    const std::string path_;
    const StorageSettings settings_;
    DirectorySync syncs_;
    std::unique_ptr<FileLock> lock_;
    std::optional<MetaProperties> meta_;
    std::vector<FoundLog> logs_;
    std::vector<FoundLog> absent_;
    std::vector<FoundCopy> copies_;
    std::vector<KeptLog> kept_;
    DirectorySums sums_;
    std::vector<Damage> damage_;
    std::vector<std::string> warnings_;
    Guard guard_;
    /// From finish_recovery until there is a visible guard to put it in.
    Buffer recovered_;
    /// The modification time of meta.properties.
    WallTime formatted_{};
    /// Directories of deleted logs, which a background task removes until close().
    std::shared_ptr<std::vector<std::string>> leftovers_;
    KnownLogs known_;
    /// From replay to finish_recovery.
    std::unique_ptr<Recovery> recovery_;
    /// What was replayed, and the files of it and of retired ones.
    std::map<ShardIndex, uint64_t> journals_;
    std::vector<std::string> journal_paths_;
    RestartFigures restart_;
    BrokerEpoch previous_broker_epoch_{-1};
    bool empty_ = false;
    bool only_lock_ = false;  ///< nothing else was there
    bool clean_ = false;
    /// The guard was found in a copy of the directory.
    bool is_copy_ = false;
    /// The clean-shutdown file has the modification time that `sums_` give it.
    bool is_stop_untouched_ = false;
    /// The sums of an earlier run are there, but neither its guard nor its clean-shutdown file.
    bool has_lost_guard_ = false;
    /// If it stayed so, damage in one more file would be taken for a restored copy.
    bool has_wrong_stamp_ = false;
    /// Nobody but Ottla has been here since `sums_` were written.
    bool ours_ = false;
    std::optional<MetadataEnd> metadata_end_;
    bool has_cleaner_offsets_ = false;
};

/// What only a log directory has: nobody formats, or closes, a folder for less.
bool tells_of_logs(const DirectoryEntry& entry);

}  // namespace ottla::storage
