// SPDX-License-Identifier: Apache-2.0
// Assigns replicas of this broker to a reserved directory id (metadata/directory_ids.h) with AssignReplicasToDirs
// (KIP-858). The lost directory takes a replica offline. The unassigned one changes only the partition epoch. Real
// directories are assigned with ControllerClient::assign_directories.
#pragma once

#include <vector>

#include "metadata/image.h"
#include "ottla/task.h"
#include "shard/placement.h"

namespace ottla::broker {

class ControllerClient;

/// True if the controller has accepted the request. `self`: this broker in the metadata, or null.
/// `keys` of one topic should be adjacent.
Task<bool> assign_reserved_directory(ControllerClient& controller,
                                     const metadata::Broker* self,
                                     Uuid directory,
                                     std::vector<PartitionKey> keys);

/// Takes intact replicas offline because their disk is full, and returns how many went. A leader hands over first, and
/// has to ask again.
Task<size_t> assign_full_replicas(ControllerClient& controller,
                                  const metadata::Broker* self,
                                  std::vector<PartitionKey> keys);

}  // namespace ottla::broker
