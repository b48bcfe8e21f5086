// SPDX-License-Identifier: Apache-2.0
// Finds the position of an offset in a log, in files or in memory, for a truncation.
#pragma once

#include <cstdint>
#include <memory>

#include "ottla/task.h"
#include "storage/log/log_instance.h"

namespace ottla::storage {

/// The first batch with last offset >= `offset`.
Task<Result<BatchPlace>> locate(LogInstance& log, Offset offset);

}  // namespace ottla::storage
