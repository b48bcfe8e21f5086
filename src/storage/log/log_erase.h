// SPDX-License-Identifier: Apache-2.0
// The deletion of a log. Until its journal entry is durable, a crash leaves the log as it was.
#pragma once

#include <optional>
#include <string>

#include "storage/log/log_instance.h"

namespace ottla::storage {

/// Returns the new name of the log's folder, if it had one. The caller destroys the log, and then removes that folder.
/// With `kept_name` the folder gets that name and stays, and nothing is returned.
Task<Result<std::optional<std::string>>> erase_log(LogInstance& instance,
                                                   std::optional<std::string> kept_name = {});

}  // namespace ottla::storage
