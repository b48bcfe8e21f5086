// SPDX-License-Identifier: Apache-2.0
// PartitionBackup: one update of a partition's backup, within one leader epoch. It holds no partition while it waits for the store.
#pragma once

#include <optional>

#include "contracts/remote_logs.h"
#include "remote/backup/log_copy.h"
#include "remote/backup/partition_folder.h"
#include "replication/partition.h"
#include "shard/services.h"

namespace ottla::backup {

class PartitionBackup {
public:
    PartitionBackup(const broker::Services& services,
                    remote::BackupStore& store,
                    broker::PartitionKey key,
                    remote::BackupVersion version);

    /// For a tiered log.
    Task<Status> describe_segments(const broker::RemoteLogs& logs);
    /// For a compacted log. Returns whether it wrote anything. Parts are deleted one update after the last head that used them, and
    /// a missing part makes it copy the log anew. So call it until it returns false.
    Task<Result<bool>> copy_records();

private:
    [[nodiscard]] Result<replication::Partition*> leader() const;
    Task<Status> find_aborted(remote::PartitionHead& head);
    Task<Result<std::optional<remote::PartitionHead>>> read_usable_copy();
    [[nodiscard]] Result<remote::CopiedLog> compare(const remote::PartitionHead& copy) const;
    Task<Status> append_records(remote::PartitionHead& head);

    const broker::Services& services_;
    remote::BackupStore& store_;
    const broker::PartitionKey key_;
    const remote::BackupVersion version_;
    remote::PartitionFolder folder_;
};

}  // namespace ottla::backup
