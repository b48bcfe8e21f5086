// SPDX-License-Identifier: Apache-2.0
// A share group in a ClusterWorld. One client fills a topic, waits until the group has finished it and
// reads the dead letters. Members accept, release, reject and renew records, stall, and close their
// sessions.
#pragma once

#include "tests/sim/cluster_world.h"
#include "tests/sim/share_history.h"

namespace ottla::sim {

/// Short locks, a small window, and frequent snapshots and pruning.
void add_share_settings(ClusterOptions& options);
void start_share_group(ClusterWorld& world, ShareHistory& history);

}  // namespace ottla::sim
