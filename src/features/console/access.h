// SPDX-License-Identifier: Apache-2.0
// Who may use the console at all, and for what. The user's ACLs then decide about each resource.
//
// Invariant: without a login, a call runs only on a node where no listener authenticates its clients.
#pragma once

#include <string>
#include <vector>

#include "contracts/node_view.h"
#include "shard/services.h"

namespace ottla::console {

/// What a call can do.
enum class Reach : uint8_t {
    describe,  ///< names, sizes, offsets and states
    read,      ///< records, settings and ACLs
    write,
};

/// Whether a listener of this node has SASL or asks for a client certificate, or one of another node has SASL.
bool requires_login(const broker::Services& services, const broker::NodeView& node_view);

/// The rules that depend on the node's settings. Both the node with the browser and the node that runs a call apply them.
Status check_node_access(const broker::Services& services,
                         const broker::NodeView& node_view,
                         Reach reach,
                         bool is_authenticated);

/// The host names under which browsers may reach this node, besides IP addresses and localhost.
std::vector<std::string> known_hosts(const broker::NodeFacts& node);

}  // namespace ottla::console
