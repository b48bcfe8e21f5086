// SPDX-License-Identifier: Apache-2.0
// Chooses a restore point, and completes it to a plan. It writes nothing.
//
// Invariant: it fails rather than choose between two histories, or give up what the store has.
#pragma once

#include <optional>
#include <string>

#include "app/restore/restore_context.h"
#include "app/restore/restore_plan.h"

namespace ottla::app::restore {

struct PointChoice {
    /// The last point up to this time, without later segments. Default: the newest, with them.
    std::optional<WallTime> at;
    bool reattaches = false;
    /// The store stays its cluster's, so nothing is given up.
    bool is_rehearsal = false;
};

/// `password`: ottla.backup.key, or empty. The plan still needs its brokers and `finish_plan`.
Task<Result<RestorePlan>> read_backup(RestoreContext& context,
                                      PointChoice choice,
                                      std::string password);

}  // namespace ottla::app::restore
