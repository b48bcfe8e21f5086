// SPDX-License-Identifier: Apache-2.0
// Checks a node's listeners as a whole before it starts: that the nodes of a cluster can reach and
// admit each other, and that no listener is open beside protected ones.
//
// What cannot work, or lacks protection that was asked for, is invalid_config. What works although
// Kafka would refuse it is a warning.
#pragma once

#include <string>
#include <vector>

#include "config/node_facts.h"
#include "ottla/log.h"

namespace ottla::node {

/// After read_protection. `has_peers`: the configuration names another controller. Returns the
/// warnings.
Result<std::vector<std::string>> check_listeners(const broker::NodeFacts& node, bool has_peers);

/// For a node with other controllers. ACLs are in the metadata log, which needs a leader, so only
/// super users can elect the first one. `has_acl`: an ACL in this node's log allows CLUSTER_ACTION,
/// so it can join a running quorum, and gets a warning instead.
Status check_controllers_are_admitted(const broker::NodeFacts& node, bool has_acl, Logger& log);

}  // namespace ottla::node
