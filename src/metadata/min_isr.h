// SPDX-License-Identifier: Apache-2.0
// How many in-sync replicas a partition needs to commit. The leader and the controller use the same number.
// pure
#pragma once

#include <algorithm>
#include <cstdint>

#include "metadata/image.h"

namespace ottla::metadata {

/// At most the replication factor. Replicas that are being added do not count, or a partition with fewer replicas
/// than min.insync.replicas would stop until they have caught up.
inline int32_t effective_min_isr(const Partition& partition, int32_t configured) {
    const auto factor = std::ssize(partition.replicas) - std::ssize(partition.adding_replicas);
    return std::max(std::min(configured, static_cast<int32_t>(factor)), 1);
}

}  // namespace ottla::metadata
