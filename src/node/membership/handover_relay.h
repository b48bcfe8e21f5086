// SPDX-License-Identifier: Apache-2.0
// Carries handovers between the heartbeats and the shards that own the partitions (replication/handover_holds.h).
// It touches no disk and does not wait for this node's metadata log. Belongs to the control shard.
#pragma once

#include "node/lifecycle/lifecycle.h"
#include "node/membership/membership.h"
#include "shard/shard.h"

namespace ottla::node {

/// Runs until the node stops.
Task<> relay_handovers(Lifecycle& lifecycle, broker::Shard& control, Membership& membership);

}  // namespace ottla::node
