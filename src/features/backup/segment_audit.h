// SPDX-License-Identifier: Apache-2.0
// Notices remote segments that have vanished from the store, before a consumer or a restore needs them,
// and before an older restore point expires. It lists the whole store, a request for each 1,000 objects.
#pragma once

#include <cstdint>
#include <vector>

#include "contracts/remote_logs.h"
#include "features/backup/forgotten_segments.h"
#include "remote/backup/backup_store.h"
#include "remote/backup/point_history.h"

namespace ottla::backup {

struct SegmentAudit {
    /// The audit does not cover points that were written after this time.
    WallTime started_at = kNoTimestamp;
    remote::MissingSegments missing;
};

struct UnlistedSegments {
    broker::StoredSegments segments;
    int64_t requests = 0;
};

/// Those of `expected` of which an object is missing or cut off. The objects of all other segments
/// go to `forgotten`.
Task<Result<UnlistedSegments>> find_unlisted_segments(remote::BackupStore& store,
                                                      std::vector<broker::StoredSegments> expected,
                                                      ForgottenSegments& forgotten);
/// Leaves out those that no point names, which the brokers may have deleted meanwhile.
remote::MissingSegments named_by_points(const broker::StoredSegments& unlisted,
                                        const remote::RestorePoint& newest);

}  // namespace ottla::backup
