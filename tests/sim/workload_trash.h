// SPDX-License-Identifier: Apache-2.0
// An operator who writes to a topic, deletes it and undeletes it, again and again, often under another name.
//
// Invariant: the topic comes back without accepting loss, with every acknowledged record at its
// offset, unless a disk was lost or full.
#pragma once

#include "tests/sim/cluster_world.h"

namespace ottla::sim {

void start_undeleter(ClusterWorld& world, uint32_t number);

}  // namespace ottla::sim
