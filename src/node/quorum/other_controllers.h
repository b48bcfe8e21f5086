// SPDX-License-Identifier: Apache-2.0
// Does a configuration name controllers other than this node? Then a node with empty directories belongs
// to a cluster that others have founded, or will found, and must not found one of its own beside it.
//
// Itself under any of its names does not count: localhost, the machine's name (short or long), what it
// listens on and what it advertises, each with the port of its controller listener. Names are compared, not
// resolved: a name that stands for many nodes may lead to this one alone while it is the first to run.
// pure
#pragma once

#include <string_view>
#include <vector>

#include "config/node_facts.h"
#include "ottla/result.h"
#include "ottla/settings.h"

namespace ottla::node {

/// Such entries of controller.quorum.bootstrap.servers. invalid_config for one that is no address.
Result<std::vector<broker::ListenerConfig>> other_controllers(const Settings& settings,
                                                              std::string_view host_name);

}  // namespace ottla::node
