// SPDX-License-Identifier: Apache-2.0
// The metadata of a partition as the rules of health/partitions.h take it. pure
#pragma once

#include <algorithm>

#include "health/partitions.h"
#include "metadata/image.h"

namespace ottla::broker {

inline health::PartitionState partition_state(const metadata::Partition& partition) {
    return {.has_leader = partition.leader != kNoBroker,
            .replicas = partition.replicas.size(),
            .adding = std::min(partition.adding_replicas.size(), partition.replicas.size()),
            .removing = partition.removing_replicas.size(),
            .in_sync = partition.isr.size()};
}

}  // namespace ottla::broker
