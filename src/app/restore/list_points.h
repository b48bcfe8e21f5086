// SPDX-License-Identifier: Apache-2.0
// `ottla restore --list`: one row for each restore point, with what a restore of it would give up.
#pragma once

#include <set>
#include <string>

#include "app/common/output.h"
#include "app/restore/restore_context.h"
#include "ottla/settings.h"

namespace ottla::app::restore {

struct ListOptions {
    /// Empty: all.
    std::set<std::string> topics;
    /// Only then does it download records.
    bool verifies = false;
};

/// It also tells `context` the findings of the newest point, in full.
Task<Result<Rows>> list_points(RestoreContext& context,
                               const Settings& settings,
                               ListOptions options);

}  // namespace ottla::app::restore
