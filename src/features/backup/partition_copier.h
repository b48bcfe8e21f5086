// SPDX-License-Identifier: Apache-2.0
// PartitionCopier: the backup of one partition within one leader epoch. It continues what the newest
// restore point has, in steps of one extent, and never waits for the store. An update renews the copy or the
// list of segments, and says where the tail begins. The tail has its own steps, which the upload quota delays.
//
// Invariant: a backup ends below the one that it follows only with a later `history_start`.
#pragma once

#include <cstdint>
#include <optional>
#include <tuple>
#include <utility>

#include "contracts/remote_logs.h"
#include "features/backup/copy_round.h"
#include "remote/backup/backup_revisions.h"
#include "remote/backup/repeated_commits.h"
#include "replication/partition.h"
#include "shard/services.h"

namespace ottla::backup {

using BackupKind = remote::PartitionBackup::Kind;

/// What the backup is to have of a partition.
struct BackupForm {
    BackupKind kind = BackupKind::none;
    bool has_tail = false;
    /// The copy stays as it is.
    bool is_suspended = false;
    bool operator==(const BackupForm&) const = default;

    /// It gets every new record.
    [[nodiscard]] bool is_current() const {
        return has_tail || (kind == BackupKind::batches && !is_suspended);
    }
};

BackupForm backup_form(const broker::Services& services, const replication::Partition& partition);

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
    /// The same for the tail, which only continues an update of this leader.
    [[nodiscard]] bool needs_tail_step(const CopyRound& round) const;
    Task<Result<bool>> step_tail(CopyRound& round);
    /// Renews the time of a complete backup that is older than `due`, and returns whether it has.
    bool confirm(WallTime due, const CopyRound& round);
    void add_to(remote::BackupReport& report, const CopyRound& round) const;
    [[nodiscard]] Offset records_end() const { return backups_.latest().records_end(); }

private:
    /// While this stays the same, there is nothing to do: the form, start, end, size and
    /// `is_held_back`.
    using LogState = std::tuple<BackupForm, Offset, Offset, uint64_t, bool>;
    /// It changes with each compaction: how far the log is cleaned, and the number of purges.
    using CleanerState = std::pair<Offset, int32_t>;

    struct Update {
        remote::PartitionBackup next;
        LogState state;
        /// The copy ends here, even if producers are faster than the store.
        Offset target;
        CleanerState cleaner;
        int32_t purge_count = 0;
        bool is_full = false;
    };

    [[nodiscard]] LogState state_of(replication::Partition& partition) const;
    [[nodiscard]] bool is_held_back(const replication::Partition& partition) const;
    static CleanerState cleaner_state(replication::Partition& partition);
    [[nodiscard]] bool has_overdue_values(replication::Partition& partition) const;
    [[nodiscard]] bool has_lost_records(replication::Partition& partition,
                                        const CopyRound& round) const;
    [[nodiscard]] Result<replication::Partition*> leader() const;
    [[nodiscard]] bool is_own(const remote::PartitionBackup& backup, const CopyRound& round) const;
    Status begin(const CopyRound& round);
    void rewind(replication::Partition& partition, const CopyRound& round);
    Task<Result<bool>> advance(CopyRound& round);
    Task<Result<Chain>> read_segment_list();
    Task<Result<Chain>> read_batches(const remote::PackWriter& packs);
    void fit_tail(const CopyRound& round);
    Status finish(CopyRound& round);

    const broker::Services& services_;
    broker::RemoteLogs& logs_;
    const broker::PartitionKey key_;
    const LeaderEpoch epoch_;
    remote::BackupRevisions backups_;
    std::optional<LogState> copied_;
    /// When this leader last copied the whole log.
    CleanerState cleaner_at_copy_{kNoOffset, 0};
    std::optional<Update> update_;
    std::optional<remote::RepeatedCommits> commits_;
};

}  // namespace ottla::backup
