// SPDX-License-Identifier: Apache-2.0
// AbortBounds: what a search for aborted transactions remembers of a closed segment. With it, the search passes the segment,
// or ends there, without loading its indexes again.
// pure
#pragma once

#include <algorithm>
#include <cstdint>

#include "storage/segment/transaction_index.h"

namespace ottla::storage {

/// The default values say nothing about the segment.
struct AbortBounds {
    /// No transaction whose abort marker is in the segment has begun below this offset.
    Offset first = kNoOffset;
    /// Every transaction that has begun below this offset ends in the segment, or before it.
    Offset stable = kNoOffset;

    static AbortBounds of(const TransactionIndex& index) {
        AbortBounds bounds{.first = Offset{INT64_MAX}};
        for (const AbortedTransaction& aborted : index.entries()) {
            bounds.first = std::min(bounds.first, aborted.first);
            bounds.stable = std::max(bounds.stable, aborted.last_stable);
        }
        return bounds;
    }
};

}  // namespace ottla::storage
