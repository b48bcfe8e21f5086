// SPDX-License-Identifier: Apache-2.0
// The configuration of a node, from the files and the environment of this process.
#pragma once

#include <string>
#include <vector>

#include "app/common/configuration.h"

namespace ottla::app {

/// `file`: empty for none. `as_image`: with the rules of the container image, after which a process
/// of root runs as another user (container/this_container.h).
Result<Configured> read_node_configuration(std::string file,
                                           std::vector<std::string> overrides,
                                           bool as_image);

}  // namespace ottla::app
