// SPDX-License-Identifier: Apache-2.0
// PartitionFolder: one update of a partition's backup by its leader: list, write parts, write a head, delete the rest.
//
// Invariants: a head is written after its parts. A leader deletes nothing of a later leader, and stops when it sees one.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "remote/backup/backup_store.h"

namespace ottla::remote {

class PartitionFolder {
public:
    /// `next.serial` is above every serial that this process has used, because a failed write may still arrive.
    PartitionFolder(BackupStore& store, std::string folder, BackupVersion next)
        : store_(store), folder_(std::move(folder)), next_(next) {}

    /// First. not_leader_or_follower if a later leader has written.
    Task<Status> open();
    /// At the time of `open`.
    [[nodiscard]] const std::optional<ObjectInfo>& newest() const { return newest_; }
    /// Also keeps the head's parts from `remove_unused`. False if one of them is missing.
    Task<bool> keep_parts(const PartitionHead& head);

    /// Uploads nothing if this leader has written that content before.
    Task<Result<BackupPart>> write_part(Buffer bytes);
    Task<Status> write_head(const PartitionHead& head);
    /// Deletes the older heads, and the parts that were neither written nor kept.
    Task<Status> remove_unused();

private:
    BackupStore& store_;
    const std::string folder_;
    BackupVersion next_;
    std::optional<ObjectInfo> newest_;
    std::vector<std::string> old_heads_;
    /// Whether each part is in use.
    std::map<BackupVersion, bool> parts_;
};

}  // namespace ottla::remote
