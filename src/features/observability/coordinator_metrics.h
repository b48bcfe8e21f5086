// SPDX-License-Identifier: Apache-2.0
// What the coordinators of this node have: groups by type and state, and open transactions.
#pragma once

#include "features/observability/exposition.h"
#include "features/observability/shard_view.h"

namespace ottla::admin {

Task<> add_coordinator_metrics(ShardMonitor& monitor, Exposition& out);

}  // namespace ottla::admin
