// SPDX-License-Identifier: Apache-2.0
// LogPiece: the result of one read of a log, divided into its batches without copying them.
// pure
#pragma once

#include <span>
#include <vector>

#include "features/share/state/window.h"
#include "ottla/buffer.h"
#include "storage/segment/transaction_index.h"

namespace ottla::share {

class LogPiece {
public:
    LogPiece() = default;
    /// `records` are whole batches, read from `from` on. Those of `aborted` transactions, which are
    /// sorted by their first offsets, are not deliverable.
    LogPiece(Offset from, Chain records, std::span<const storage::AbortedTransaction> aborted);

    /// Whether it has the record at `offset`, or shows that there is none.
    [[nodiscard]] bool covers(Offset offset) const {
        return !batches_.empty() && from_ <= offset && offset < batches_.back().end;
    }
    /// The batches that end above `offset`.
    [[nodiscard]] std::span<const LogBatch> batches_from(Offset offset) const;
    /// Appends the bytes of consecutive batches of this piece.
    void append_to(Chain& out, std::span<const LogBatch> batches) const;
    /// The bytes of one of them.
    [[nodiscard]] Buffer bytes_of(const LogBatch& batch) const;

private:
    struct Position {
        size_t buffer = 0;
        size_t byte = 0;
    };

    /// Returns the position `bytes` after `at`, and appends what lies between to `out` if given.
    Position walk(Position at, size_t bytes, Chain* out) const;

    Offset from_;
    Chain records_;
    std::vector<LogBatch> batches_;
    std::vector<Position> positions_;
};

}  // namespace ottla::share
