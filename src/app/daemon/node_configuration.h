// SPDX-License-Identifier: Apache-2.0
// The configuration of a node, from the files and the environment of this process.
#pragma once

#include <string>
#include <vector>

#include "app/common/arguments.h"
#include "app/common/configuration.h"
#include "config/node_facts.h"

namespace ottla::app {

/// `file`: empty for none. `as_image`: with the rules of the container image, after which a process
/// of root runs as another user (container/this_container.h).
Result<Configured> read_node_configuration(std::string file,
                                           std::vector<std::string> overrides,
                                           bool as_image);

/// For a command that works on the remote store: reads FILE and --override, which are the last words that it takes.
Result<Settings> take_store_settings(Arguments& arguments);

/// The id, the roles and the controller listeners, for commands that write a node's log directories.
Result<broker::NodeFacts> read_node_roles(Settings given);

}  // namespace ottla::app
