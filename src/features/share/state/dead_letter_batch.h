// SPDX-License-Identifier: Apache-2.0
// The records of a dead-letter topic (KIP-1191). Their headers name the original record, as text.
// pure
#pragma once

#include "features/share/state/log_piece.h"
#include "ottla/buffer.h"
#include "records/codec.h"
#include "records/dead_letter_origin.h"

namespace ottla::share {

/// Batches from the first dead record on, whose keys and values are copied.
struct Originals {
    LogPiece piece;
    /// They lie below the last stable offset, so `piece` knows which are aborted.
    bool are_stable = true;

    [[nodiscard]] std::span<const LogBatch> batches() const {
        return piece.batches_from(Offset{0});
    }
};

struct DeadLetterParams {
    std::string_view group;
    std::string_view topic;
    PartitionIndex partition;
    WallTime now;
    size_t max_bytes = 0;
    size_t max_decompressed_bytes = 0;
    DeadLetterOrigin origin;
    /// May be empty.
    Originals originals;
};

/// One batch for a prefix of `records`, which ascend: at least one, and otherwise as many as
/// `max_bytes` and the originals allow. One that the originals lack gets no key and no value.
Result<Buffer> dead_letter_batch(const DeadLetterParams& params,
                                 std::span<const DeadRecord> records,
                                 Codecs& codecs);

}  // namespace ottla::share
