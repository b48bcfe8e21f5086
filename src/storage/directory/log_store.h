// SPDX-License-Identifier: Apache-2.0
// LogStore: the logs of one shard, over all log directories: their journals, flushers and files.
//
// Life: LogDirectory::open on the control shard for every directory (lock, replay), resolve_interrupted_moves
// over all of them; then on every shard LogStore::open, and open_log for each found log
// that the shard owns; then requests. Stop: close() on every shard, then LogDirectory::close on the control shard
// (checkpoints, clean-shutdown file, guard).
//
// Invariants: names are unique per shard; a create, roll, truncation or deletion is in the
// journal before its file effects; a name that was deleted may be created again only after
// delete_log returned (on any shard); a directory that failed a sync is offline for good and
// nothing in doubt was acknowledged. Errors: already_exists, not_found, kafka_storage_error
// (directory offline), corrupt, io_error.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "ottla/ports.h"
#include "ottla/result.h"
#include "ottla/task.h"
#include "ottla/types.h"
#include "records/codec.h"
#include "storage/directory/kept_log.h"
#include "storage/disk/store_observer.h"
#include "storage/journal/disk_activity.h"
#include "storage/load/found_log.h"
#include "storage/log/log.h"
#include "storage/move/move_request.h"
#include "storage/segment/index_cache.h"
#include "storage/segment/log_config.h"
#include "storage/segment/producer_budget.h"

namespace ottla::storage {

/// A folder with `-future` behind its name.
struct FoundCopy {
    TopicPartition name;
    /// From partition.metadata; zero if there is none, or none that can be read.
    Uuid topic_id;
    std::string log_dir;
    std::string path;
};

struct NewLog {
    TopicPartition name;
    Uuid topic_id;
    std::string log_dir;
    LogConfig config;
    /// Not 0 for a follower that starts behind its leader's log start.
    Offset start{0};
};

/// What the checkpoint files of a directory say about one log.
struct LogCheckpoint {
    TopicPartition name;
    Offset recovery_point{0};
    Offset log_start{0};
    Offset high_watermark{0};
    /// kNoOffset: never cleaned.
    Offset cleaned = kNoOffset;
};

/// One log or copy in a directory, for people who ask what lies there.
struct LogUse {
    TopicPartition name;
    uint64_t bytes = 0;
    /// Offsets that the log has and a copy has not.
    int64_t lag = 0;
    bool is_copy = false;
};

struct DirectoryUse {
    std::string log_dir;
    Uuid directory_id;
    bool is_offline = false;
    /// In order of names, copies behind their logs.
    std::vector<LogUse> logs;
};

struct DirectoryActivity {
    std::string log_dir;
    Uuid directory_id;
    DiskActivity activity;
};

struct StoreParts;

class LogStore {
public:
    LogStore(Ports ports, StorageSettings settings, StoreObserver* observer = nullptr);
    ~LogStore();
    LogStore(const LogStore&) = delete;
    LogStore& operator=(const LogStore&) = delete;

    /// Before `open`. All shards of a node use the cleaner pool and the shared writers of one, which outlives them.
    void use_pools_of(LogStore& owner);
    /// What may change while logs are served, the cleaner's part, is as in `settings` from now on.
    void configure(const StorageSettings& settings);
    [[nodiscard]] const StorageSettings& settings() const;
    /// Prepares, and begins to write in each directory.
    Task<Status> open(std::vector<ServedDirectory> directories);
    /// Logs can be opened and read. What is appended waits in memory, where `has_room` bounds it, and nothing
    /// is acknowledged: the journals of the previous run may still be needed (LogDirectory::finish_recovery).
    Task<Status> prepare(std::vector<ServedDirectory> directories);
    /// They are not: this shard's journal begins in that directory, and the flushers start.
    Task<Status> begin_writing(std::string log_dir);
    /// A log that was there: loads ends, epochs and producer state; scans what an unclean stop left
    /// in doubt. Without its topic's config, the log loses no local or remote record until it is configured.
    Task<Result<Log*>> open_log(FoundLog found, std::optional<LogConfig> config);
    /// In the journal when it returns (not yet synced: the first append's group covers it); files
    /// follow.
    Result<Log*> create_log(const NewLog& wanted);
    /// Journal entry, then files; returns when the name is free again. Waiters of the log fail.
    Task<Status> delete_log(Log& log);
    /// Deletes a log that was not opened. A log in another directory may have its name by now.
    Task<Status> discard_log(FoundLog found);
    /// As those two, but the folder stays under the name of `kept`, with every record of the log. The
    /// result names its directory. On a full disk an unexplained log waits, and another is deleted (no_space).
    Task<Result<KeptLog>> set_aside(Log& log, KeptLog kept);
    Task<Result<KeptLog>> set_aside(FoundLog found, KeptLog kept);
    /// Serves a kept log again. It loses no record until it is configured. not_found: it is gone.
    /// `sole_copy`: the config of a partition without other replicas, which gives up missing records.
    Task<Result<Log*>> restore_log(KeptLog kept,
                                   TopicPartition name,
                                   std::optional<LogConfig> sole_copy = {});
    [[nodiscard]] Log* find(const TopicPartition& name) const;

    /// Begins to copy the log to another directory, where it goes on when the copy has everything
    /// (log_move.h). The Log stays the same object. already_exists: it is there or moves already;
    /// not_found: no such directory; kafka_storage_error: one of the two is offline; invalid_argument:
    /// its name is too long for a copy's folder.
    Status move_log(Log& log, NewMove wanted);
    /// Of copies that a start found the one that leads elsewhere is begun anew; the others go.
    Task<Status> resume_move(Log& log,
                             std::vector<FoundCopy> copies,
                             MoveObserver* observer = nullptr);
    /// Where it is being copied to, if it is.
    [[nodiscard]] std::optional<std::string> moves_to(const TopicPartition& name) const;
    /// After move_caught_up.
    void permit_swap(const TopicPartition& name);
    /// Returns when the copy is gone, or, if it was too late for that, when the log has moved.
    Task<> cancel_move(TopicPartition name);
    /// What this shard has where, directories in order of their paths.
    [[nodiscard]] std::vector<DirectoryUse> uses(bool with_logs = true) const;
    /// In order of their names.
    [[nodiscard]] std::vector<Log*> logs() const;
    /// Of the directories that are online, since the last call.
    [[nodiscard]] std::vector<DirectoryActivity> take_activity();

    /// Is there room for an append in this directory, or a reason to refuse it? When not, Log::append
    /// answers would_block.
    [[nodiscard]] bool serves(const std::string& log_dir) const;
    [[nodiscard]] bool has_room(const std::string& log_dir) const;
    /// Returns when there may be room again (ask again), or the directory is offline.
    Task<> wait_for_room(std::string log_dir);

    /// Everything appended so far is in segment files, synced, and the journals start behind it.
    Task<Status> checkpoint();
    /// After checkpoint(), for LogDirectory::write_checkpoints.
    [[nodiscard]] std::vector<LogCheckpoint> checkpoints(const std::string& log_dir) const;
    /// Another shard saw the directory fail.
    void take_offline(const std::string& log_dir, const Error& why);

    /// Before close(), so that what has to end first can: nobody waits for the space that a journal lacks.
    /// From here on, deletions only rename their folders, and the next start removes them.
    void stop_waiting_for_space();
    /// Clean stop of this shard: flushes, writes snapshots, indexes and epochs, syncs, empties and
    /// removes the journals. Every log is gone when it returns.
    Task<Status> close();

private:
    std::unique_ptr<StoreParts> parts_;
};

}  // namespace ottla::storage
