// SPDX-License-Identifier: Apache-2.0
// RemovalHistory: which records each restore point lacks of the point before it (docs/adr/0340). A point does not
// say whether retention, DeleteRecords or a wrong setting has moved a log start, so all of them count.
//
// Invariant: thinning leaves a point with each removed record, unless compaction has removed that record
// under settings that are older than all points.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "remote/backup/restore_point.h"
#include "remote/backup/topic_policies.h"

namespace ottla::remote {

class RemovalHistory {
public:
    /// In the order of their names. Without `topics`, all of the point's topics count as existing.
    void add(RestorePointPtr point, TopicPoliciesPtr topics);
    /// Null before the first.
    [[nodiscard]] const RestorePointPtr& newest() const { return newest_; }
    void forget_before(const BackupName& oldest);

    /// Whether the newest point has this backup only for an undelete, and an earlier point has it too.
    [[nodiscard]] bool is_in_trash(const PartitionId& id) const;
    /// Those earlier points.
    [[nodiscard]] std::set<BackupName> needed_for_undelete() const;

    /// Takes the points out of `thinned` that have to stay. `staying`: the whole points that stay anyway.
    void protect(std::set<BackupName>& thinned, std::set<BackupName> staying) const;

    /// A short name for a partition of the newest point.
    [[nodiscard]] uint32_t number_of(const PartitionId& id) const;
    /// Whether a point with a serial in (`after`, `last`] may have removed records from offset `from` on.
    [[nodiscard]] bool has_removed(uint32_t partition,
                                   Offset from,
                                   uint64_t after,
                                   uint64_t last) const;

private:
    struct Partition {
        uint32_t number = 0;
        /// The last point that counts as naming its backup, and that backup.
        BackupName named_by;
        PartitionBackupPtr backup;
        /// A few points with their ends, fewer with age.
        std::vector<std::pair<BackupName, Offset>> ends;
    };
    /// From one point to the next.
    struct Step {
        BackupName before;
        BackupName after;
        /// Each point from this one up to `before` has all the removed records.
        std::optional<BackupName> first;
        /// The first point that has as much of those partitions as `before`.
        BackupName unchanged_since;
        uint64_t offsets = 0;
        /// Settings have changed, or a partition's backup has ended.
        bool is_decision = false;
    };

    void compare_settings(const RestorePoint& point, const TopicPoliciesPtr& topics, Step& step);
    void compare_backups(const PartitionId& id, const PartitionBackupPtr& next, Step& step);

    RestorePointPtr newest_;
    TopicPoliciesPtr topics_;
    std::map<PartitionId, Partition> partitions_;
    /// By a partition's number: the serial of each point that has removed records, and their end.
    std::map<uint32_t, std::vector<std::pair<uint64_t, Offset>>> removals_;
    uint32_t last_number_ = 0;
    std::vector<Step> steps_;
    /// The last point before a topic's compaction settings changed. The zero id stands for the defaults.
    std::map<Uuid, BackupName> compaction_changes_;
};

}  // namespace ottla::remote
