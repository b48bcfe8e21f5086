// SPDX-License-Identifier: Apache-2.0
#include "server/held_memory.h"

#include <algorithm>
#include <unordered_map>

namespace ottla::server {

namespace {

/// Copying to save less is not worth the allocation.
constexpr size_t kMinSavedBytes = 4096;

bool is_worth_copying(const Block& block, size_t used) {
    const bool is_mapped = block.home() != nullptr && block.home()->file_origin() != nullptr;
    return !is_mapped && used * 3 < block.capacity() && used + kMinSavedBytes < block.capacity();
}

}  // namespace

size_t limit_held_memory(Chain& chain, size_t max_unused) {
    if (chain.empty()) return 0;
    if (chain.pieces().size() == 1) {
        const Block& only = *chain.pieces().front().block().get();
        if (!is_worth_copying(only, chain.size())) return only.capacity();
    }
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
