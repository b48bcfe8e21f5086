// SPDX-License-Identifier: Apache-2.0
// The name under which others reach this machine. That is its host name, but for a container that nobody named:
// there the engine makes up twelve hexadecimal digits, while everybody else, and the configuration, uses the
// name of the service (`controller.quorum.bootstrap.servers=broker:9093`). It is taken when it is the only
// controller that is configured and leads to this machine alone.
//
// Only there: elsewhere a name may stand for many nodes and lead to the first of them while it is alone, and
// each would found a cluster of its own (node/quorum/other_controllers.h).
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace ottla::app {

/// `leads_here` is asked about a host at most once. pure
std::string choose_machine_name(std::string_view host_name,
                                const std::vector<std::string>& controllers,
                                const std::function<bool(const std::string&)>& leads_here);

/// As this machine is configured, and as its resolver says. `controllers`:
/// controller.quorum.bootstrap.servers.
std::string machine_name(const std::vector<std::string>& controllers);

}  // namespace ottla::app
