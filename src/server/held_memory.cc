// SPDX-License-Identifier: Apache-2.0
#include "server/held_memory.h"

#include <algorithm>
#include <optional>
#include <span>
#include <unordered_map>

namespace ottla::server {

namespace {

/// Copying to save less is not worth the allocation.
constexpr size_t kMinSavedBytes = 4096;

bool is_worth_copying(const Block& block, size_t used) {
    const bool is_mapped = block.home() != nullptr && block.home()->file_origin() != nullptr;
    return !is_mapped && used * 3 < block.capacity() && used + kMinSavedBytes < block.capacity();
}

/// What a chain of a few pieces holds, if each has its own block and is not worth copying. That is the usual response.
std::optional<size_t> held_by_short_chain(std::span<const Buffer> pieces) {
    constexpr size_t kMaxPieces = 8;
    if (pieces.size() > kMaxPieces) return std::nullopt;
    const auto block_of = [](const Buffer& piece) { return piece.block().get(); };
    size_t held = 0;
    for (const Buffer& piece : pieces) {
        const Block* const block = block_of(piece);
        if (is_worth_copying(*block, piece.size()) ||
            std::ranges::count(pieces, block, block_of) > 1)
            return std::nullopt;
        held += block->capacity();
    }
    return held;
}

}  // namespace

size_t limit_held_memory(Chain& chain, size_t max_unused) {
    if (const auto held = held_by_short_chain(chain.pieces())) return *held;
    std::unordered_map<const Block*, size_t> used;
    size_t held = 0;
    for (const Buffer& piece : chain.pieces()) {
        size_t& of_block = used[piece.block().get()];
        if (of_block == 0) held += piece.block()->capacity();
        of_block += piece.size();
    }
    if (held <= chain.size() || held - chain.size() <= max_unused)
        return std::max(held, chain.size());
    Chain compact;
    for (const Buffer& piece : chain.pieces()) {
        const Block* const block = piece.block().get();
        compact.append(is_worth_copying(*block, used[block]) ? Buffer::copy_of(piece.span())
                                                             : piece);
    }
    chain = std::move(compact);
    return limit_held_memory(chain, SIZE_MAX);
}

}  // namespace ottla::server
