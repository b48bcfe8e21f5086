// SPDX-License-Identifier: Apache-2.0
// What a node's metrics say about its clock and those of the controllers.
// pure
#pragma once

#include <vector>

#include "health/node.h"
#include "ottla/metrics.h"

namespace ottla::health {

/// `metrics`: those of the control shard.
void add_clock_conditions(const Metrics& metrics, std::vector<Condition>& found);

}  // namespace ottla::health
