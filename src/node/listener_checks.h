// SPDX-License-Identifier: Apache-2.0
// Checks a node's listeners as a whole before it starts: that the nodes of a cluster can reach and
// admit each other, and that no listener is open beside protected ones.
//
// What cannot work, or lacks protection that was asked for, is invalid_config. What works although
// Kafka would refuse it is a warning.
#pragma once

#include <string>
#include <vector>

#include "broker/node_facts.h"

namespace ottla::node {

/// After read_protection. `has_peers`: the configuration names another controller. Returns the
/// warnings.
Result<std::vector<std::string>> check_listeners(const broker::NodeFacts& facts, bool has_peers);

}  // namespace ottla::node
