// SPDX-License-Identifier: Apache-2.0
// Keeps the offsets that groups have committed out of a restore until the backup has their output too.
//
// A point that gets such offsets names a barrier. They were read before it was written, so their output is below
// the log ends that a broker has when it sees that barrier. The broker passes the barrier once its backups reach
// those ends. When the leaders of all partitions have, the offsets are safe. No clock takes part.
// The restore bounds the wait (app/restore/group_positions.h). Version 0.5 waits only for transactions.
//
// Invariants: each awaited backup has a safe one, and a point has a barrier exactly while it has a safe one.
#pragma once

#include <cstdint>
#include <map>

#include "remote/backup/restore_point.h"

namespace ottla::remote {

/// A report has the sum of these over the partitions that its broker led when it saw the barrier.
uint64_t leadership_hash(const PartitionId& id, LeaderEpoch epoch);

/// `point` has merged the reports. `new_barrier`: a number that no point has used, and not 0.
void advance_barrier(RestorePoint& point,
                     const RestorePoint& before,
                     const metadata::MetadataImage& image,
                     const std::map<uint64_t, BackupReport>& reports,
                     uint64_t new_barrier);

}  // namespace ottla::remote
