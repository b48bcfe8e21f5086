// SPDX-License-Identifier: Apache-2.0
// What a share partition does with the records inside batches.
// pure
#pragma once

#include <span>
#include <vector>

#include "features/share/queue/queue_window.h"
#include "records/codec.h"

namespace ottla::share {

/// Adds the records of `batch` to `queue` while it has capacity. It fails if they cannot be decoded.
Status index_batch(QueueWindow& queue,
                   const BatchView& batch,
                   Codecs& codecs,
                   size_t max_decompressed_bytes);

/// Shows `queue` the delivery times of the records of `batch`, as far as they can be decoded.
void preview_batch(QueueWindow& queue,
                   const BatchView& batch,
                   Codecs& codecs,
                   size_t max_decompressed_bytes);

/// The offsets of `batch` whose records compaction has removed. None if it cannot be decoded.
std::vector<AckRange> find_gaps(const BatchView& batch,
                                Codecs& codecs,
                                size_t max_decompressed_bytes);

/// Takes `holes` out of `acquired`, and returns the parts of them that were acquired. Not every client reports a gap: the
/// offset would then be delivered again and again, and get a dead letter.
std::vector<AckRange> take_gaps(std::span<const AckRange> holes,
                                std::vector<AcquiredRange>& acquired);

/// If less than half of `batch` is in `acquired`, a smaller batch with only those records, at the same offsets,
/// as compaction makes it. Otherwise `batch`. Without this, n records of one key would be sent n times.
Buffer filter_batch(Buffer batch,
                    std::span<const AcquiredRange> acquired,
                    Codecs& codecs,
                    size_t max_decompressed_bytes);

}  // namespace ottla::share
