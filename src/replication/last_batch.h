// SPDX-License-Identifier: Apache-2.0
// Searches a log backwards for its last batch. In the log of a mirror, gaps and markers can lie
// between that batch and the end, so the search reads ranges of doubling length.
#pragma once

#include "ottla/buffer.h"
#include "ottla/task.h"
#include "storage/log/log.h"

namespace ottla::replication {

enum class BatchKind : uint8_t { any, committed_records };

/// The last local batch of that kind that ends in (floor, end]. Empty if there is none.
Task<Result<Buffer>> last_batch(storage::Log& log, Offset floor, Offset end, BatchKind kind);

}  // namespace ottla::replication
