// SPDX-License-Identifier: Apache-2.0
// From the broker's settings to the options of src/io.
#pragma once

#include "config/memory_plan.h"
#include "io/backend.h"
#include "ottla/settings.h"

namespace ottla::app {

/// Sets what the settings and the memory plan choose about sockets and files.
void configure_backend(io::BackendOptions& options,
                       const Settings& settings,
                       const broker::MemoryPlan& plan);

}  // namespace ottla::app
