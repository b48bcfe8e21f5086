// SPDX-License-Identifier: Apache-2.0
// What the coordinators of this node have: groups by type and state, and open transactions.
#pragma once

#include "features/observability/exposition.h"
#include "features/observability/shard_view.h"
#include "health/node.h"

namespace ottla::admin {

Task<> add_coordinator_metrics(ShardMonitor& monitor,
                               const health::NodeState& node,
                               Exposition& out);

}  // namespace ottla::admin
