// SPDX-License-Identifier: Apache-2.0
// The metrics of the server and its process: errors, denials, failed logins, throttling, memory budgets, event loops,
// CPU, memory and descriptors.
#pragma once

#include "features/observability/exposition.h"
#include "server/frontend.h"

namespace ottla::admin {

/// `started`: when this node began to start.
Task<> add_server_metrics(server::Frontend& frontend, WallTime started, Exposition& out);

}  // namespace ottla::admin
