// SPDX-License-Identifier: Apache-2.0
// The metrics of share groups and streams groups, other than lag and rebalances, which all groups have.
#pragma once

#include <vector>

#include "features/observability/series_writer.h"
#include "features/observability/shard_view.h"

namespace ottla::admin {

Task<std::vector<broker::GroupPosition>> share_positions(ShardMonitor& monitor);
/// Returns the positions of the share groups, from which their lag follows.
Task<std::vector<broker::GroupPosition>> write_group_metrics(ShardMonitor& monitor,
                                                             SeriesWriter& out);

}  // namespace ottla::admin
