// SPDX-License-Identifier: Apache-2.0
// ottla topic replicate: raises the replication factor of all topics after a cluster has grown, and then their
// min.insync.replicas. It lowers neither, and can be repeated after an interruption.
#pragma once

#include <memory>

#include "app/cli/cli.h"

namespace ottla::app {

Result<std::unique_ptr<Command>> read_replicate(Arguments& arguments);

}  // namespace ottla::app
