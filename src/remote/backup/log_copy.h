// SPDX-License-Identifier: Apache-2.0
// The rules for copying a compacted log, which cannot be tiered. A copy grows at its end, and is made anew when compaction
// has shrunk the log, when it may have missed a tombstone, or when it has had removed values for max.compaction.lag.ms.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "remote/backup/heads.h"
#include "storage/segment/transaction_index.h"

namespace ottla::remote {

/// The leader's log, compared with a copy.
struct CopiedLog {
    Offset start;
    Offset end;
    LeaderEpoch epoch_at_copy_end = kNoLeaderEpoch;  ///< of the copy's last offset
    /// Whether the replica knows that it has purged no tombstone behind each extent, and last behind the copy.
    std::vector<bool> is_known_intact;
    int64_t delete_retention_ms = 0;
};

/// For a copy that may have values which compaction has removed since: whether it is due to be made anew.
bool is_past_compaction_lag(const PartitionBackup& copy, int64_t max_lag_ms, WallTime now);
/// The same for a copy of a log that compaction has shrunk.
bool is_oversized(const PartitionBackup& copy, uint64_t log_bytes, size_t large_bytes);

/// How many extents stay when the small ones at the end are written again as one. That keeps their number
/// logarithmic, and writes each byte a few times.
size_t unmerged_extents(std::span<const Extent> extents, size_t large_bytes);
/// Cuts the copy back to where it continues, which is the log start if it cannot be extended. Otherwise the first
/// extent stays, so that a merge can be told from a new copy.
void rewind_copy(PartitionBackup& copy, const CopiedLog& log, size_t large_bytes, WallTime now);

/// The committed data of a read_committed read, as batches without a producer. So a copy needs no markers, which
/// compaction may remove before they are copied. `keeps_producers` is for batches that a restore builds anew.
/// Errors: corrupt.
Result<Buffer> committed_batches(const Buffer& batches,
                                 const std::vector<storage::AbortedTransaction>& aborted,
                                 bool keeps_producers = false);

}  // namespace ottla::remote
