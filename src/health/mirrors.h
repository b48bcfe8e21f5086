// SPDX-License-Identifier: Apache-2.0
// What a broker says about the mirrored partitions that it leads, and about the mirrors whose
// topics, offsets, ACLs and schemas it copies.
// pure
#pragma once

#include <vector>

#include "health/node.h"
#include "ottla/metrics.h"

namespace ottla::health {

/// `metrics`: those of the first shard.
void add_mirror_conditions(const Metrics& metrics, std::vector<Condition>& conditions);

}  // namespace ottla::health
