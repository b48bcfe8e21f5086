// SPDX-License-Identifier: Apache-2.0
// PartitionCopier: the backup of one partition within one leader epoch. It continues what the newest
// restore point has, in steps of one extent, and never waits for the store. An update renews the copy or the
// list of segments, and says where the tail begins. The tail has its own steps, which the upload quota delays.
// A replacement is built beside a copy that is due to be made anew, or beside a backup that has no tail for a topic
// that now needs one. The old backup goes on getting new records until the replacement has all of them too.
//
// Invariants: a backup ends below the one that it follows only with a later `history_start`. It is written later
// than its `complete_at` only if the log has more records, and a restore reports that as a backlog.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "contracts/remote_logs.h"
#include "features/backup/copy_round.h"
#include "remote/backup/backup_revisions.h"
#include "remote/backup/log_ends.h"
#include "remote/backup/repeated_commits.h"
#include "replication/partition.h"
#include "shard/services.h"

namespace ottla::backup {

using BackupKind = remote::PartitionBackup::Kind;

/// What the backup is to have of a partition.
struct BackupForm {
    BackupKind kind = BackupKind::none;
    bool has_tail = false;
    bool operator==(const BackupForm&) const = default;

    /// It gets every new record.
    [[nodiscard]] bool is_current() const { return has_tail || kind == BackupKind::batches; }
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
    /// The same for a replacement. Returns its form if one is due.
    [[nodiscard]] std::optional<BackupForm> needed_replacement(const CopyRound& round) const;
    Task<Result<bool>> step_replacement(CopyRound& round);
    /// Renews the time of a complete backup that is older than `due`, and returns whether it has.
    bool confirm(WallTime due, const CopyRound& round);
    /// Marks a backup that lacks records which the log had when the round began. Returns whether that is new.
    bool note_backlog(const CopyRound& round);
    /// May be called at any time, and makes the time of a backup with a backlog more exact. Returns the time.
    WallTime note_log_end(const replication::Partition& partition);
    void add_to(remote::BackupReport& report, const CopyRound& round) const;
    [[nodiscard]] Offset records_end() const { return backups_.latest().records_end(); }

private:
    /// While this stays the same, there is nothing to do: the form, start, end, size and
    /// `is_held_back`.
    using LogState = std::tuple<BackupForm, Offset, Offset, uint64_t, bool>;
    /// It changes with each compaction: how far the log is cleaned, and the number of purges.
    using CleanerState = std::pair<Offset, int32_t>;

    /// Only `__consumer_offsets` has it.
    using Commits = std::optional<remote::RepeatedCommits>;

    struct Update {
        remote::PartitionBackup next;
        LogState state;
        /// The copy ends here, even if producers are faster than the store.
        Offset target;
        CleanerState cleaner;
        int32_t purge_count = 0;
        bool is_full = false;
        /// Of the objects that it has stored, which no point names yet.
        std::set<std::string> keys{};
    };

    /// Whether a tail of this form would begin with less than the backup has.
    [[nodiscard]] bool awaits_tail(const BackupForm& form) const;
    /// That of the next update.
    [[nodiscard]] BackupForm current_form(const replication::Partition& partition) const;
    [[nodiscard]] LogState state_of(replication::Partition& partition, BackupForm form) const;
    [[nodiscard]] bool is_held_back(const replication::Partition& partition) const;
    static CleanerState cleaner_state(replication::Partition& partition);
    [[nodiscard]] bool has_overdue_values(replication::Partition& partition) const;
    [[nodiscard]] bool has_lost_records(replication::Partition& partition,
                                        const CopyRound& round) const;
    [[nodiscard]] Result<replication::Partition*> leader() const;
    [[nodiscard]] bool is_own(const remote::PartitionBackup& backup, const CopyRound& round) const;
    Result<Update> begin(const CopyRound& round, bool is_replacement);
    void rewind(replication::Partition& partition,
                remote::PartitionBackup& next,
                const CopyRound& round) const;
    Task<Result<bool>> advance_update(CopyRound& round);
    Task<Result<bool>> advance_replacement(CopyRound& round);
    /// Adds one extent, and returns whether the copy or the list of segments is complete.
    Task<Result<bool>> extend(Update& update, Commits& commits, CopyRound& round);
    Task<Result<Chain>> read_segment_list(remote::PartitionBackup& next);
    Task<Result<Chain>> read_batches(Update& update, Commits& commits, const CopyRound& round);
    void fit_tail(remote::PartitionBackup& next, const CopyRound& round) const;
    Status finish(Update& update, CopyRound& round);
    Task<Result<bool>> extend_tail(remote::PartitionBackup& next,
                                   CopyRound& round,
                                   std::set<std::string>& keys);
    /// Of the latest backup, or of one that is to follow it.
    WallTime complete_at(const remote::PartitionBackup& next);
    void add_revision(remote::PartitionBackup next);

    const broker::Services& services_;
    broker::RemoteLogs& logs_;
    const broker::PartitionKey key_;
    const LeaderEpoch epoch_;
    remote::BackupRevisions backups_;
    remote::LogEnds log_ends_;
    /// The high watermark when the round began.
    Offset due_end_{0};
    std::optional<LogState> copied_;
    /// When this leader last copied the whole log.
    CleanerState cleaner_at_copy_{kNoOffset, 0};
    std::optional<Update> update_;
    Commits commits_;
    std::optional<Update> replacement_;
    Commits replacement_commits_;
};

}  // namespace ottla::backup
