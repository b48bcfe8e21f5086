// SPDX-License-Identifier: Apache-2.0
// Chains of a ClusterWorld, each a process on a machine of its own: a transactional producer that writes
// numbers on and commits how far it has read in the same transaction, by the rules of transaction version
// 1 or 2, drawn for each of its lives. It gives transactions up, and forgets some without a word. A reader of
// committed records watches. What they are told goes to the ChainHistory.
#pragma once

#include <cstdint>

#include "tests/sim/chain_history.h"
#include "tests/sim/cluster_world.h"

namespace ottla::sim {

void start_chain(ClusterWorld& world, ChainHistory& history, uint32_t number);
/// Follows committed records while chains work, and ends behind the last of them.
void start_chain_reader(ClusterWorld& world, ChainHistory& history, const char* host = "reader");

}  // namespace ottla::sim
