// SPDX-License-Identifier: Apache-2.0
// Truncation. Memory shows it at once, the files follow in the lane, and the producer state is rebuilt.
#pragma once

#include "storage/log/log_instance.h"

namespace ottla::storage {

/// Removes the batch that holds `offset`, and all behind it. The caller holds the log's shape.
Task<Status> truncate_log(LogInstance& instance, Offset offset);

/// Removes all batches and all producers, and moves the log start and end to `offset`, which is not below the end. A crash
/// leaves all of that or none. The caller holds the log's shape, so that no copy takes over with the new end alone.
Task<Status> restart_log(LogInstance& instance, Offset offset);

}  // namespace ottla::storage
