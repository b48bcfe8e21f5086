// SPDX-License-Identifier: Apache-2.0
// Which brokers get the replicas of new partitions. Live brokers take turns as leader, one rack after the other; the
// other replicas of a partition go to the racks that have the fewest of it, and within them at a distance that
// grows with every round, so that the partitions of a failed broker spread over all others. A fenced broker gets a
// replica only if no live one is left in an equally good rack, because the placement outlasts the outage. It never leads.
//
//   racks a: 1 2   b: 3 4   turns 1 3 2 4   partitions  1 3 | 3 1 | 2 4 | 4 2 | 1 4 | ...
// pure
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "metadata/image.h"
#include "ottla/result.h"
#include "protocol/metadata_records.h"

namespace ottla::controller {

struct NewPartition {
    std::vector<BrokerId> replicas;
    std::vector<BrokerId> isr;
};

/// Registered, not fenced, not shutting down: may lead and be in an ISR.
bool is_active(const metadata::MetadataImage& image, BrokerId broker);
/// All its log directories are cordoned (KIP-1066): only an explicit assignment gives it new replicas.
bool is_cordoned(const metadata::MetadataImage& image, BrokerId broker);
/// Does a replica that is assigned to `directory` have one? Not in a directory that is offline or lost; whose
/// directory is not known yet will lie in one that works (KIP-858).
bool serves(const metadata::Broker& broker, const Uuid& directory);
/// As clients are told them: those whose broker is not alive, or does not serve their directory.
std::vector<int32_t> offline_replicas(const metadata::MetadataImage& image,
                                      const metadata::Partition& partition);

/// A number that differs from topic to topic, so that first leaders are spread.
uint64_t spread_of(const Uuid& topic);
/// `start` decides who leads partition 0. invalid_replication_factor when there are too few
/// brokers.
Result<std::vector<NewPartition>> place_replicas(const metadata::MetadataImage& image,
                                                 int32_t partitions,
                                                 int16_t replication_factor,
                                                 uint64_t start);
/// The brokers that somebody chose for partition `index`, live ones in sync. invalid_replica_assignment unless
/// they are so many as the partitions before it have, registered, and one of them live.
Result<NewPartition> assigned_partition(const metadata::MetadataImage& image,
                                        int32_t index,
                                        const std::vector<int32_t>& brokers,
                                        size_t replication_factor);
/// Among `candidates`, the first of those in the rack that has the fewest of `replicas`; kNoBroker when all of them
/// are replicas already.
BrokerId next_replica(const metadata::MetadataImage& image,
                      std::span<const BrokerId> candidates,
                      std::span<const BrokerId> replicas);
/// Appends the next replica until there are `wanted`, or no candidate is left.
void add_replicas(const metadata::MetadataImage& image,
                  std::span<const BrokerId> candidates,
                  size_t wanted,
                  std::vector<BrokerId>& replicas);
/// What they have in common: each broker once, all of them registered.
Result<std::vector<BrokerId>> check_replicas(const metadata::MetadataImage& image,
                                             const std::vector<int32_t>& brokers);

/// Where a new replica lies: the broker's directory if it has one, else it chooses itself (KIP-858).
Uuid first_directory(const metadata::MetadataImage& image, BrokerId broker);
protocol::PartitionRecord new_partition(const metadata::MetadataImage& image,
                                        const Uuid& topic,
                                        int32_t index,
                                        const NewPartition& placed);

}  // namespace ottla::controller
