// SPDX-License-Identifier: Apache-2.0
// The whole segments in the store that lie beyond a restore point: those of its last seconds, of a copy
// that took a while, or of all the time since an older point. Their manifests describe them.
//
// Invariant: a segment is attached only if its leader epochs agree with the log that it continues, and if it, or
// the segment that it names as its previous one, has that log's last batch.
#pragma once

#include <optional>

#include "app/restore/later_records.h"

namespace ottla::app::restore {

/// What it does not attach, it describes in `plan.abandoned`. `loss_at`: when the cluster first noticed
/// that it had gone back, after the point. What was uploaded since is left out, even where it would fit,
/// unless a later point shows that the partition has kept its history.
Task<Status> attach_later_segments(remote::BackupStore& store,
                                   const StoreIndex& index,
                                   RestorePlan& plan,
                                   Attach attach,
                                   std::optional<WallTime> loss_at);

}  // namespace ottla::app::restore
