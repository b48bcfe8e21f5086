// SPDX-License-Identifier: Apache-2.0
// BackupRevisions: the backups that one leader makes of a partition in one epoch, and when it has to
// start again from what a restore point has. A point takes only a higher revision (point_merge.h).
//
// Invariants: it uses no revision twice, since any report may still reach a point. A backup ends
// below the one that it follows only in another history, generation or kind.
#pragma once

#include <cstdint>
#include <memory>

#include "remote/backup/restore_point.h"

namespace ottla::remote {

class BackupRevisions {
public:
    [[nodiscard]] const PartitionBackup& latest() const { return *latest_; }
    [[nodiscard]] const PartitionBackupPtr& latest_pointer() const { return latest_; }

    /// With what the newest point has. Returns whether that replaces `latest`.
    bool follow(const PartitionBackupPtr& stored, bool is_own);
    /// Gives it its revision.
    void add(PartitionBackup next);

private:
    /// The backup that this leader has started from.
    PartitionBackupPtr base_ = std::make_shared<const PartitionBackup>();
    PartitionBackupPtr latest_ = base_;
    int64_t last_revision_ = 0;
};

}  // namespace ottla::remote
