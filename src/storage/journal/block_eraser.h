// SPDX-License-Identifier: Apache-2.0
// BlockEraser: knows the age of every block of one file that is written in a ring, and overwrites the old ones with zeros.
// Journal files, the pending file and the shared commit file have one each (journal_eraser.h).
//
// The age of a block is the sequence of the group or commit that was written to it last. The owner of the file decides
// which sequences a replay no longer needs.
//
// Invariant: zeros and another write are never on their way to the same block at the same time, because they could land
// in either order. Zeros are not synced, since the next start removes the file.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "ottla/file.h"
#include "ottla/sync.h"

namespace ottla::storage {

inline constexpr uint64_t kZeroPieceBytes = 256ULL * 1024;
/// Returns zeros in memory that is aligned for a direct write.
Chain zero_blocks(uint64_t bytes);

class BlockEraser {
public:
    explicit BlockEraser(Runtime& runtime) : erased_(runtime) {}

    /// The caller awaits this before each write of whole blocks. `sequence` is at least 1.
    Task<> begin_write(uint64_t position, uint64_t bytes, uint64_t sequence);
    /// How many calls of `erase_piece` it takes to erase the blocks that are older than `sequence`.
    [[nodiscard]] size_t pieces_before(uint64_t sequence) const;
    /// Erases the first run of such blocks, with one short write. The writes of those blocks must have ended.
    /// The first block of the file gets `first_block` instead of zeros, unless that is empty.
    Task<Status> erase_piece(File& file, uint64_t sequence, Buffer first_block = {});

private:
    struct Blocks {
        size_t begin = 0;
        size_t end = 0;

        [[nodiscard]] bool empty() const { return begin == end; }
    };

    [[nodiscard]] bool is_older(size_t block, uint64_t sequence) const;
    [[nodiscard]] Blocks next_piece(size_t from, uint64_t sequence) const;

    /// By block. 0: it was never written, or is erased.
    std::vector<uint64_t> sequences_;
    Blocks erasing_;
    Event erased_;
};

}  // namespace ottla::storage
