// SPDX-License-Identifier: Apache-2.0
// PartitionCopier: the backup of one partition within one leader epoch. It continues what the newest
// restore point has, in steps of one extent, and never waits for the store.
//
// Invariant: a backup ends below the one that it follows only with a later `history_start`.
#pragma once

#include <cstdint>
#include <optional>
#include <tuple>

#include "contracts/remote_logs.h"
#include "remote/backup/backup_revisions.h"
#include "remote/backup/packs.h"
#include "remote/backup/repeated_commits.h"
#include "replication/partition.h"
#include "shard/services.h"

namespace ottla::backup {

using BackupKind = remote::PartitionBackup::Kind;

BackupKind backup_kind(const replication::Partition& partition);

/// One round of a broker. Its shards use it one after another.
struct CopyRound {
    const remote::RestorePoint& point;
    remote::PackWriter& packs;
    /// Something is worth a report.
    bool has_changes = false;
    Status first_error{};
};

class PartitionCopier {
public:
    PartitionCopier(const broker::Services& services,
                    broker::RemoteLogs& logs,
                    const replication::Partition& partition);

    [[nodiscard]] LeaderEpoch epoch() const { return epoch_; }
    /// Compares the log with the backup, and that with the newest point.
    bool needs_update(replication::Partition& partition, const CopyRound& round);
    /// After that. Returns whether the update is complete.
    Task<Result<bool>> step(CopyRound& round);
    void add_to(remote::BackupReport& report, const CopyRound& round) const;

private:
    /// While this stays the same, there is nothing to do: the kind, start, end and size.
    using LogState = std::tuple<BackupKind, Offset, Offset, uint64_t>;

    struct Update {
        remote::PartitionBackup next;
        LogState state;
        /// The copy ends here, even if producers are faster than the store.
        Offset target;
        int32_t purge_count = 0;
        bool is_full = false;
    };

    static LogState state_of(replication::Partition& partition);
    [[nodiscard]] Result<replication::Partition*> leader() const;
    [[nodiscard]] bool is_own(const remote::PartitionBackup& backup, const CopyRound& round) const;
    Status begin(const CopyRound& round);
    void rewind(replication::Partition& partition, const CopyRound& round);
    Task<Result<bool>> advance(CopyRound& round);
    Task<Result<Chain>> read_segment_list();
    Task<Result<Chain>> read_batches(const remote::PackWriter& packs);
    Status finish(CopyRound& round);

    const broker::Services& services_;
    broker::RemoteLogs& logs_;
    const broker::PartitionKey key_;
    const LeaderEpoch epoch_;
    remote::BackupRevisions backups_;
    std::optional<LogState> copied_;
    std::optional<Update> update_;
    std::optional<remote::RepeatedCommits> commits_;
};

}  // namespace ottla::backup
