// SPDX-License-Identifier: Apache-2.0
// The rules for the tail of a backup (docs/adr/0250). New records go into shared packs, where they are merged
// until they fill an object of their own. Eight objects, or eight lists, are then replaced by a list of them.
//
// Invariants: the extents are in the order of their offsets, and none lies wholly below the backup's `end`. The
// recent ones together are smaller than an object. A tail names at most seven parts of each level.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "remote/backup/restore_point.h"

namespace ottla::remote {

inline constexpr size_t kPartsPerList = 8;

/// Drops what lies wholly below `from`, which remote segments have now, or retention has deleted.
void trim_tail(LogTail& tail, Offset from);
/// Cuts it back to before the first part that the store lacks.
void cut_at_missing_part(LogTail& tail, Offset from, const std::set<std::string>& missing);
/// Whether the recent extents have to be written again: they have deleted records, are missing, or were within
/// reach of another cluster. The backup has a tail.
bool has_stale_extents(const PartitionBackup& backup, const RestorePoint& newest);

/// The next extent of a tail. It replaces the recent ones behind the first `kept`.
struct TailStep {
    size_t kept = 0;
    Offset from;
    /// If the extent reaches this size, it has to replace all recent ones instead.
    size_t max_bytes = SIZE_MAX;
};
TailStep next_tail_step(const PartitionBackup& backup, bool replaces_all, size_t large_bytes);

/// `extent` has the batches from `step.from` to its `end`; its size is 0 if there are none.
void extend_tail(LogTail& tail, const TailStep& step, Extent extent);
/// After that, and until there is none: the list that is to replace the last parts.
std::optional<Buffer> next_list(const LogTail& tail);
/// `stored`: where that list is.
void replace_by_list(LogTail& tail, const Buffer& list, Extent stored);

}  // namespace ottla::remote
