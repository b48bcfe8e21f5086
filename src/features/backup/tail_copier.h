// SPDX-License-Identifier: Apache-2.0
// Adds one extent to the tail of a backup (remote/backup/log_tail.h). It never waits for the store, and holds
// nothing that retention or a producer needs.
//
// Invariant: the tail gets only records below the last stable offset, and does not get shorter.
#pragma once

#include <set>
#include <string>

#include "features/backup/copy_round.h"
#include "replication/partition.h"
#include "shard/placement.h"
#include "shard/services.h"

namespace ottla::backup {

/// A partition within one leader epoch.
struct LedPartition {
    const broker::Services& services;
    broker::PartitionKey key;
    LeaderEpoch epoch;

    /// Fails once this broker no longer leads it. The result is valid until the next wait.
    [[nodiscard]] Result<replication::Partition*> find() const;
};

/// `backup` has a tail. Returns whether that has reached the last stable offset. would_block: the local log no
/// longer has the next records, so the backup's `end` has to move first. `keys` gets those of the new objects.
Task<Result<bool>> copy_to_tail(LedPartition leader,
                                remote::PartitionBackup& backup,
                                CopyRound& round,
                                std::set<std::string>& keys);

}  // namespace ottla::backup
