// SPDX-License-Identifier: Apache-2.0
// The runs of the scenario `mirror` that are about where groups resume after a switch. The group "billing" reads
// "orders", writes an invoice for each, and deletes what it has committed. In most runs the two topics are in different
// mirrors. The group "audit" has the same offsets, and a static member at the destination that never commits.
//
// The invariants are those of mirror_scenario.cc.
#pragma once

#include "tests/sim/scenario.h"

namespace ottla::sim {

ScenarioOutcome run_mirror_groups(const ScenarioOptions& options);

}  // namespace ottla::sim
