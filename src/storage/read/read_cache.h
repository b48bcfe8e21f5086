// SPDX-License-Identifier: Apache-2.0
// ReadCache: the reads from segment files that fetches need, for all logs of a directory (docs/adr/0043). A piece is the
// result of one ColdRead. Every fetch that wants it before it is used up shares it, cut to its own limits. A piece is read
// early for the next fetch of a sequential reader, or for a later partition of a fetch, within read_ahead_bytes.
// Nothing is kept after its use: records that are read again go to the page cache (recent_reads.h).
//
// Invariants: a piece is served only in the generation of the log's segments in which it was read. A finished piece is
// charged with the whole block that it holds, and dropped if that exceeds its budget. A read that a fetch starts for
// itself is covered by that fetch's response memory. No piece stays longer than two checkpoint intervals.
#pragma once

#include <cstddef>
#include <map>
#include <memory>

#include "storage/read/read_context.h"

namespace ottla::storage {

class ReadCache {
public:
    explicit ReadCache(DirectoryContext& directory) : directory_(directory) {}

    /// The caller holds a pass of the log's `users`.
    Task<Result<LogSlice>> read(const ReadContext& log, Wanted wanted);
    /// Starts to read what a running fetch is about to ask for, if the budget allows.
    void prefetch(const ReadContext& log, const Wanted& wanted);
    void drop_stale();
    [[nodiscard]] size_t memory_bytes() const { return early_bytes_; }

private:
    struct ReadPosition {
        uint64_t instance = 0;
        Offset offset{0};
        auto operator<=>(const ReadPosition&) const = default;
    };
    struct Piece;
    using PiecePtr = std::shared_ptr<Piece>;
    using Pieces = std::map<ReadPosition, PiecePtr>;

    /// The piece that has `from`, or is being read from there.
    [[nodiscard]] PiecePtr find(const ReadContext& log, Offset from);
    /// Replaces a piece that starts at the same offset.
    PiecePtr add(const ReadContext& log, Offset from);
    Pieces::iterator drop(Pieces::iterator at);
    void drop(const Piece& piece);
    void charge(Piece& piece, size_t early_bytes);

    void read_early(const ReadContext& log, const Wanted& wanted, size_t budget);
    Task<> fill_early(const ReadContext& log, Wanted wanted, PiecePtr piece);
    Task<Result<LogSlice>> read_missing(const ReadContext& log, Wanted wanted);
    /// The reader of `wanted` was served from `piece`, and continues at `next`.
    void advance(const ReadContext& log, const Wanted& wanted, Offset next, const Piece& piece);

    DirectoryContext& directory_;
    Pieces pieces_;
    size_t early_bytes_ = 0;
};

}  // namespace ottla::storage
