// SPDX-License-Identifier: Apache-2.0
// LedPartitions: the backups of the partitions that one shard leads. Within a Priority, they get one extent each
// in rotation, so a large copy delays no other. Offsets and schemas go first, and the tails have queues of their own,
// since the upload quota applies only to them. Replacements are made one after another.
#pragma once

#include <array>
#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "features/backup/backup_status.h"
#include "features/backup/partition_copier.h"

namespace ottla::backup {

class LedPartitions {
public:
    LedPartitions(const broker::Services& services, broker::RemoteLogs& logs);

    // One call at a time. The first four return whether work is left.
    Task<bool> find_changed(CopyRound& round);
    /// Only of this priority. It ends with a full pack, or when only tails are left that the quota does not admit.
    Task<bool> copy(CopyRound& round, Priority priority);
    Task<bool> has_work();
    Task<bool> add_to(remote::BackupReport& report, const CopyRound& round);
    /// Says of each backup whether it is still complete. Returns whether an idle one needs a report.
    Task<bool> confirm(CopyRound& round);
    /// Notes the log ends that the backups have to reach to pass it (remote/backup/offset_barrier.h).
    Task<bool> note_barrier(uint64_t barrier);
    /// Returns whether it has yet to be passed here.
    Task<bool> check_barrier(remote::BackupReport& report);
    /// Records may refer to a schema as soon as it is registered, so it does not wait for the interval.
    Task<bool> has_new_schemas(broker::PartitionKey key);

    /// May run beside those, so that it goes on while the store hangs. `point` may be null.
    Task<OldestUnsaved> find_oldest_unsaved(remote::RestorePointPtr point, OldestUnsaved oldest);

private:
    struct Entry {
        PartitionCopier copier;
        bool is_urgent = false;
        bool is_queued = false;
        bool is_tail_queued = false;
        bool is_replacement_queued = false;
    };
    struct Queues {
        std::deque<broker::PartitionKey> copies;
        std::deque<broker::PartitionKey> tails;
    };
    /// The records below each offset, and from the one before, have arrived after that time.
    using Arrivals = std::vector<std::pair<Offset, WallTime>>;

    void check(const broker::PartitionKey& key,
               replication::Partition& partition,
               const CopyRound& round);
    /// What follows an update.
    void queue_rest(const broker::PartitionKey& key, Entry& entry, const CopyRound& round);
    Task<> copy_next(CopyRound& round, std::deque<broker::PartitionKey>& queue);
    Task<> copy_next_tail(CopyRound& round, std::deque<broker::PartitionKey>& queue);
    Task<> replace_next(CopyRound& round, std::deque<broker::PartitionKey>& queue);
    void note_outcome(const broker::PartitionKey& key,
                      const Result<bool>& outcome,
                      CopyRound& round);
    Queues& queues(Priority priority) { return queues_.at(std::to_underlying(priority)); }
    /// Also sets the metric.
    size_t count_pending();
    void judge_lag(const replication::Partition& partition,
                   const remote::RestorePoint& point,
                   WallTime arrived,
                   OldestUnsaved& oldest) const;
    Task<WallTime> first_timestamp(replication::Partition& partition, Offset from) const;

    const broker::Services& services_;
    broker::RemoteLogs& logs_;
    Gauge& pending_;
    std::map<broker::PartitionKey, Entry> entries_;
    std::array<Queues, kPriorities.size()> queues_;
    uint64_t barrier_ = 0;
    uint64_t leaderships_ = 0;
    /// The log ends that have not been reached yet.
    std::vector<std::pair<broker::PartitionKey, Offset>> barrier_ends_;
    Offset schemas_end_{0};
    std::map<broker::PartitionKey, Arrivals> arrivals_;
    WallTime measured_at_{0};
};

}  // namespace ottla::backup
