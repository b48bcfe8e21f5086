// SPDX-License-Identifier: Apache-2.0
// Clients of the overload scenario, each on a machine of its own:
//   flood      connections that each send all their Produce requests at once; every one has to succeed
//   hog        connections that fetch for an hour, or fetch much and never read; nobody waits for it
//   bystander  asks every broker for ApiVersions and Metadata again and again; each answer has to
//              come within a second and show every replica in sync
#pragma once

#include <cstdint>

#include "tests/sim/cluster_world.h"

namespace ottla::sim {

struct FloodShape {
    uint32_t connections = 1;
    uint32_t requests = 1;  ///< of each connection
    size_t record_bytes = 100;
    int16_t acks = -1;
};

/// Ends when the topic of the floods exists, with this many partitions.
void start_flood_admin(ClusterWorld& world, int32_t partitions);
void start_flood(ClusterWorld& world, int32_t partitions, FloodShape shape);
void start_hog(ClusterWorld& world, int32_t partitions, uint32_t connections);
void start_bystander(ClusterWorld& world);

}  // namespace ottla::sim
