// SPDX-License-Identifier: Apache-2.0
// The rules for copying a compacted log, which cannot be tiered. A copy grows at its end, and is made anew when compaction
// has shrunk the log, or when it may have missed a tombstone.
#pragma once

#include <cstdint>
#include <vector>

#include "remote/backup/heads.h"
#include "storage/segment/transaction_index.h"

namespace ottla::remote {

/// The leader's log, compared with a copy.
struct CopiedLog {
    Offset start;
    Offset end;
    uint64_t bytes = 0;
    LeaderEpoch epoch_at_copy_end = kNoLeaderEpoch;  ///< of the copy's last offset
    /// The replica knows that it has purged no tombstone behind the copy's end.
    bool is_known_intact = false;
    int64_t delete_retention_ms = 0;
};

bool may_have_missed_tombstones(const PartitionHead& copy, const CopiedLog& log, WallTime now);
bool can_extend(const PartitionHead& copy, const CopiedLog& log, WallTime now);

/// The committed data of a read_committed read, as batches without a producer. So a copy needs no markers, which
/// compaction may remove before they are copied. Errors: corrupt.
Result<Buffer> committed_batches(const Buffer& batches,
                                 const std::vector<storage::AbortedTransaction>& aborted);

}  // namespace ottla::remote
