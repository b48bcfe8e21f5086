// SPDX-License-Identifier: Apache-2.0
// What the scenarios with several nodes draw from their seed about the way between nodes: timeouts, and DNS faults.
#pragma once

#include "tests/sim/cluster_world.h"

namespace ottla::sim {

/// Half of the runs keep the defaults. Every value is one with which a cluster has to work at round trips up to 150 ms.
ClusterMood::Settings draw_timeouts(Random random);

/// Sometimes makes lookups slow or fail for a while: those of one node or of all, of one name or of all.
/// Network::heal_all ends that too.
void maybe_disturb_lookups(ClusterWorld& cluster);

}  // namespace ottla::sim
