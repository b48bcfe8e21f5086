// SPDX-License-Identifier: Apache-2.0
// `ottla cluster balancer` and `ottla broker decommission`. The active controller does the work, so ending a
// command stops nothing.
#pragma once

#include <memory>

#include "app/cli/cli.h"

namespace ottla::app {

Result<std::unique_ptr<Command>> read_balancer(Arguments& arguments);
Result<std::unique_ptr<Command>> read_decommission(Arguments& arguments);

}  // namespace ottla::app
