// SPDX-License-Identifier: Apache-2.0
// Truncation and restart. Each first reads what it needs, which changes nothing and may fail. Then the log changes in
// one step, with one journal group, and the files follow in the lane.
#pragma once

#include "storage/log/log_instance.h"

namespace ottla::storage {

/// Removes the batch that holds `offset`, and all behind it. The caller holds the log's shape.
Task<Status> truncate_log(LogInstance& instance, Offset offset);

/// Removes all batches and all producers, and moves the log start and end to `offset`, which is not below the end. It
/// returns once that is durable. The caller holds the log's shape.
Task<Status> restart_log(LogInstance& instance, Offset offset);
/// The end of either kind of restart: it waits until that is durable, and moves the high watermark.
Task<Status> wait_for_restart(LogState& log);

}  // namespace ottla::storage
