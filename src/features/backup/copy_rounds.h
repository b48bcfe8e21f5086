// SPDX-License-Identifier: Apache-2.0
// CopyRounds: stores the partitions that this broker leads, and reports them, once in each interval. A round first
// stores and reports the new records. It spends the rest of the interval on backlogs and replacements
// (docs/adr/0342). The first shard runs the rounds, and has the other shards work on their partitions.
//
// Invariant: a report is written after all the packs that it names.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "features/backup/intervals.h"
#include "features/backup/led_partitions.h"
#include "features/backup/uploader.h"
#include "shard/shard_router.h"

namespace ottla::backup {

class RoundHost {
public:
    /// Null unless the newest point is of this cluster's generation.
    [[nodiscard]] virtual remote::RestorePointPtr newest_point() const = 0;
    /// Fails unless this process may continue `point`. Before a write, the result is a recent one.
    virtual Task<Status> check_point(const remote::RestorePoint& point, bool will_write) = 0;
    /// `wakes_brokers`: the report does more than confirm idle partitions.
    virtual Task<> note_report(bool wakes_brokers, bool has_partitions) = 0;

protected:
    ~RoundHost() = default;
};

class CopyRounds final : public broker::Sharded {
public:
    CopyRounds(const broker::Services& services,
               broker::RemoteLogs& logs,
               RoundHost& host,
               BackupStatus& status,
               Background& background);

    // On the first shard.
    void start(remote::BackupStore& store);
    /// Identifies this process in the names of its objects.
    [[nodiscard]] uint64_t writer() const { return packs_->writer(); }
    /// Returns when an upload ends, or at once without any.
    Task<> wait_for_upload() { return uploader_->wait_for_one(); }
    Task<OldestUnsaved> find_oldest_unsaved(remote::RestorePointPtr point);

private:
    [[nodiscard]] Intervals intervals() const;
    [[nodiscard]] int64_t current_round() const;
    Task<> run();
    Task<> note_barrier(uint64_t barrier);
    Task<> look_for_schemas();
    Task<Status> run_round();
    Task<Status> copy_until(CopyRound& round, Priority lowest, Instant end);
    /// Returns whether work of this priority is left.
    Task<Result<bool>> copy_on_each_shard(CopyRound& round, Priority priority, Instant end);
    void set_limits(CopyRound& round);
    Task<Status> upload_packs();
    Task<Status> publish(CopyRound& round);
    Task<Status> write_report(CopyRound& round);

    const broker::Services& services_;
    broker::RemoteLogs& logs_;
    RoundHost& host_;
    BackupStatus& status_;
    Background& background_;
    LedPartitions partitions_;

    // Of the first shard only.
    std::optional<remote::PackWriter> packs_;
    std::optional<Uploader> uploader_;
    bool has_schemas_ = false;
    bool has_backlog_ = false;
    bool owes_report_ = false;
    /// Of a round before the next regular one, and how many of those there were in a row.
    std::optional<Instant> retry_at_;
    uint64_t retries_ = 0;
    metadata::ConfigValues reported_retention_;
    /// The collector keeps what the last report names, until another report replaces it.
    bool has_reported_packs_ = false;
    Instant next_repetition_;
    uint64_t barrier_ = 0;
    std::pair<uint64_t, uint64_t> reported_barrier_;
    int64_t upload_limit_ = INT64_MAX;
    Instant quota_free_at_;
    uint32_t next_shard_ = 0;
};

}  // namespace ottla::backup
