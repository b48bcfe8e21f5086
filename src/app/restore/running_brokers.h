// SPDX-License-Identifier: Apache-2.0
// Finds out through the store whether its owner runs, which works from any network. It calls each
// broker by a mark in its roll call (remote/backup/roll_call.h), to which version 0.4 responds too.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "app/restore/restore_context.h"

namespace ottla::app::restore {

/// The id of a broker of that generation which has responded. Without one, it takes two of their rounds.
Task<Result<std::optional<std::string>>> find_running_broker(RestoreContext& context,
                                                             uint32_t generation);

}  // namespace ottla::app::restore
