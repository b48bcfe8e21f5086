// SPDX-License-Identifier: Apache-2.0
// Who may use the console at all, and for what. The user's ACLs then decide about each resource.
//
// Invariant: without a login, a call runs only on a node where no listener authenticates its clients.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "config/listener_protection.h"
#include "shard/services.h"

namespace ottla::console {

using Protections = std::map<std::string, broker::ListenerProtectionPtr, std::less<>>;

/// The node's listeners, which can change while it runs. Called on shard 0.
class ListenerSource {
public:
    /// By listener name.
    [[nodiscard]] virtual Protections protections() const = 0;

protected:
    ~ListenerSource() = default;
};

/// What a call can do.
enum class Reach : uint8_t {
    describe,  ///< names, sizes, offsets and states
    read,      ///< records, settings and ACLs
    write,
};

/// Whether a listener of this node has SASL or asks for a client certificate, or one of another node has SASL.
bool requires_login(const broker::Services& services, const ListenerSource& listeners);

/// The rules that depend on the node's settings. Both the node with the browser and the node that runs a call apply them.
Status check_node_access(const broker::Services& services,
                         const ListenerSource& listeners,
                         Reach reach,
                         bool is_authenticated);

/// The host names under which browsers may reach this node, besides IP addresses and localhost.
std::vector<std::string> known_hosts(const broker::NodeFacts& node);

}  // namespace ottla::console
