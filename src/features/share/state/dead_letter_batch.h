// SPDX-License-Identifier: Apache-2.0
// The records of a dead-letter topic (KIP-1191). Their headers name the original record, as text.
// pure
#pragma once

#include "features/share/state/window.h"
#include "ottla/buffer.h"
#include "records/codec.h"

namespace ottla::share {

struct DeadLetterParams {
    std::string_view group;
    std::string_view topic;
    PartitionIndex partition;
    WallTime now;
    size_t max_bytes = 0;
    size_t max_decompressed_bytes = 0;
    /// Batches from the first dead record on, whose keys and values are copied. May be empty.
    Buffer originals;
};

/// One batch for a prefix of `records`, which ascend: at least one, and otherwise as many as
/// `max_bytes` and the originals allow. One that the originals lack gets no key and no value.
Result<Buffer> dead_letter_batch(const DeadLetterParams& params,
                                 std::span<const DeadRecord> records,
                                 Codecs& codecs);

}  // namespace ottla::share
