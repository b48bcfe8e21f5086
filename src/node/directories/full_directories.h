// SPDX-License-Identifier: Apache-2.0
// Log directories that were too full to be opened. A directory comes online only with a new registration of its
// broker, so once one of them has space, the node stops and starts again within its process.
#pragma once

#include <string>
#include <vector>

#include "node/lifecycle/lifecycle.h"

namespace ottla::node {

/// Asks for that restart when one of `paths` that is full now has space. Returns early if the node stops.
Task<> restart_when_space_is_freed(Lifecycle& lifecycle, std::vector<std::string> paths);

}  // namespace ottla::node
