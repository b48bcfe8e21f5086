// SPDX-License-Identifier: Apache-2.0
// The members of a streams group (KIP-1071), two to a process, which come, go, stall and revoke late.
//
// Invariants: no task is active on two members, and no process holds a task twice. A member that was
// removed does not know at once, so two holders are a violation when each of them afterwards proves,
// by an offset commit, that it is still a member. Committed offsets never go back. In the end the
// assignment is complete and even.
#pragma once

#include <functional>

#include "tests/sim/cluster_world.h"

namespace ottla::sim {

void add_streams_settings(ClusterOptions& options);

/// Starts the members, calls `run_faults`, and waits for the group to converge.
void run_streams_workload(ClusterWorld& cluster, const std::function<void()>& run_faults);

}  // namespace ottla::sim
