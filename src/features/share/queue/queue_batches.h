// SPDX-License-Identifier: Apache-2.0
// What a queue does with the records inside batches.
// pure
#pragma once

#include <span>

#include "features/share/queue/queue_window.h"
#include "records/codec.h"

namespace ottla::share {

/// Adds the records of `batch` to `queue` while it has capacity. It fails if they cannot be decoded.
Status index_batch(QueueWindow& queue,
                   const BatchView& batch,
                   Codecs& codecs,
                   size_t max_decompressed_bytes);

/// If less than half of `batch` is in `acquired`, a smaller batch with only those records, at the same offsets,
/// as compaction makes it. Otherwise `batch`. Without this, n records of one key would be sent n times.
Buffer filter_batch(Buffer batch,
                    std::span<const AcquiredRange> acquired,
                    Codecs& codecs,
                    size_t max_decompressed_bytes);

}  // namespace ottla::share
