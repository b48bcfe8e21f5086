// SPDX-License-Identifier: Apache-2.0
// LogRemover: deletes the logs of one shard, sets them aside as kept folders (kept_folder.h), and brings those back.
// It owns the logs that are loaded only for this, and that are not served.
//
// Invariant: a folder gets a kept name only after a checkpoint has synced every record of its log.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/backoff.h"
#include "storage/directory/kept_log.h"
#include "storage/directory/shard_directory.h"
#include "storage/log/log.h"

namespace ottla::storage {

class LogRemover {
public:
    LogRemover(Ports ports, const StorageSettings& settings);

    void add_directory(ShardDirectory& directory);
    /// Sets the log aside as `kept`, or deletes it. It resets `kept` if there is no space for that. The result is
    /// the path for `remove_folder`, if a folder is left to be removed.
    Task<Result<std::optional<std::string>>> erase(LogInstance& log, std::optional<KeptLog>& kept);
    Task<Status> remove_folder(std::string path);
    /// Both of those, for a log that is still loading.
    Task<Status> discard(ShardDirectory& host,
                         std::unique_ptr<Log> log,
                         std::optional<KeptLog>& kept);
    /// Gives a kept log, which is still loading, the folder name of its partition. After an error the log stays
    /// loaded, so the caller must not try again.
    Task<Result<std::unique_ptr<Log>>> restore(ShardDirectory& host,
                                               std::unique_ptr<Log> log,
                                               KeepReason reason);

    /// The node shuts down: nothing waits for space any more, and the next start removes the folders.
    void stop_waiting_for_space() { is_stopping_ = true; }
    /// Their directories are closed.
    void drop_logs() { discarded_.clear(); }

private:
    /// The logs that are set aside or restored together share their checkpoints.
    class SharedCheckpoint {
    public:
        explicit SharedCheckpoint(ShardDirectory& directory)
            : directory_(directory), lock_(directory.context().runtime(), 1) {}

        /// The result of a checkpoint that began after the call.
        Task<Status> run();

    private:
        ShardDirectory& directory_;
        Budget lock_;
        uint64_t started_ = 0;
        Status result_;
    };

    /// Whether an attempt met a full disk, and is to be repeated now.
    Task<bool> should_retry(Status attempt, Backoff& backoff);
    Task<Status> prepare_to_keep(LogInstance& log, KeptLog kept);

    Ports ports_;
    const StorageSettings& settings_;
    std::map<std::string, SharedCheckpoint> checkpoints_;
    /// A log stays here for good if its removal or return fails.
    std::list<std::unique_ptr<Log>> discarded_;
    Budget folder_removals_;
    bool is_stopping_ = false;
};

}  // namespace ottla::storage
