// SPDX-License-Identifier: Apache-2.0
// Assigns replicas of this broker to a reserved directory id (metadata/directory_ids.h) with AssignReplicasToDirs
// (KIP-858). The lost directory takes a replica offline. The unassigned one changes only the partition epoch. Real
// directories are assigned with Shard::assign_directories.
#pragma once

#include <vector>

#include "ottla/task.h"
#include "shard/placement.h"

namespace ottla::broker {

class Shard;

/// True if the controller has accepted the request. `keys` of one topic should be adjacent.
Task<bool> assign_reserved_directory(Shard& shard, Uuid directory, std::vector<PartitionKey> keys);

}  // namespace ottla::broker
