// SPDX-License-Identifier: Apache-2.0
// A client that checks that a move stops no partition: it moves a partition with fewer replicas than min.insync.replicas
// to a broker that is down, so that the move does not end, and writes with acks=all meanwhile.
#pragma once

#include "tests/sim/cluster_world.h"

namespace ottla::sim {

/// It kills the last broker, which the quorum has to be able to spare.
void start_stuck_move(ClusterWorld& world);

}  // namespace ottla::sim
