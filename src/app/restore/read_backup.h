// SPDX-License-Identifier: Apache-2.0
// Chooses a restore point, and completes it to a plan. It writes nothing.
//
// Invariant: it fails rather than choose between two histories, and what the plan gives up is among its findings.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "app/restore/restore_context.h"
#include "app/restore/restore_plan.h"

namespace ottla::app::restore {

struct PointChoice {
    /// The last point up to this time, without later records. Default: the newest, with them.
    std::optional<WallTime> at;
    bool reattaches = false;
    /// The store stays its cluster's, so nothing is given up.
    bool is_rehearsal = false;
    /// Otherwise the users, tokens and ACLs are the newest.
    bool has_point_rights = false;
    /// Only these come back, with the groups and schemas. Empty: all.
    std::set<std::string> topics{};
};

/// `settings`: the node's. The plan still needs its brokers and `finish_plan`.
Task<Result<RestorePlan>> read_backup(RestoreContext& context,
                                      PointChoice choice,
                                      const Settings& settings);

}  // namespace ottla::app::restore
