// SPDX-License-Identifier: Apache-2.0
// How a controller tells a broker whose process has ended from one whose connection broke (docs/adr/0097).
#pragma once

#include "ottla/ports.h"
#include "ottla/sync.h"

namespace ottla::node {

/// False if that is not clear soon, or when `stop` is notified.
Task<bool> refuses_connections(Ports ports, Endpoint listener, Event& stop);

}  // namespace ottla::node
