// SPDX-License-Identifier: Apache-2.0
// LaterBackups: what the restore points after a chosen one have of each partition. A partition's backups
// fall into histories, which a loss of records or a restore separates.
//
// Invariant: of each history it keeps the first backup, the last, and those between them whose records
// retention has taken from the later ones. So its size does not grow with the number of points.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "remote/backup/findings.h"
#include "remote/backup/restore_point.h"

namespace ottla::remote {

class LaterBackups {
public:
    struct Link {
        PartitionBackupPtr backup;
        /// The store has the objects that it names.
        bool is_whole = true;
    };
    struct Continuation {
        /// The backups that continue the log, the oldest first.
        std::vector<Link> links;
        LaterEnds ends;
        /// No other history follows.
        bool is_last = true;
    };

    /// The newest point first. `damaged`: the store lacks an object that their backups name.
    void add(uint32_t generation,
             const PartitionBackups& backups,
             const std::set<PartitionId>& damaged);
    /// `own`: the backup in a point of this generation that is older than all added ones, or null.
    [[nodiscard]] Continuation after(const PartitionId& id,
                                     uint32_t generation,
                                     const PartitionBackup* own) const;

private:
    struct History {
        uint32_t generation = 0;
        /// The newest first.
        std::vector<Link> links;
    };

    /// The newest first.
    std::map<PartitionId, std::vector<History>> histories_;
};

}  // namespace ottla::remote
