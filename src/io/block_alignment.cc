// SPDX-License-Identifier: Apache-2.0
#include "io/block_alignment.h"

#include <algorithm>
#include <cstdint>
#include <cstring>

#include "ottla/file.h"

namespace ottla::io {

namespace {

/// The whole blocks of a piece that can be written from where they are.
struct InPlace {
    size_t from = 0;
    size_t size = 0;
};

InPlace in_place_part(const Buffer& piece, size_t position) {
    const auto address = reinterpret_cast<uintptr_t>(piece.data());
    const size_t from = (kDirectAlignment - position % kDirectAlignment) % kDirectAlignment;
    if ((address + from) % kDirectAlignment != 0 || piece.size() < from + kDirectAlignment) {
        return {piece.size(), 0};
    }
    return {from, (piece.size() - from) / kDirectAlignment * kDirectAlignment};
}

}  // namespace

std::optional<Chain> align_to_blocks(const Chain& bytes, size_t max_copied) {
    size_t position = 0;
    size_t to_copy = 0;
    for (const Buffer& piece : bytes.pieces()) {
        to_copy += piece.size() - in_place_part(piece, position).size;
        position += piece.size();
    }
    if (to_copy > max_copied) return std::nullopt;
    const BlockRef copies = make_block(std::max(to_copy, kDirectAlignment), kDirectAlignment);
    size_t copied = 0;
    size_t handed_out = 0;
    const auto copy = [&](std::span<const std::byte> part) {
        std::memcpy(copies->data() + copied, part.data(), part.size());
        copied += part.size();
    };
    Chain aligned;
    position = 0;
    for (const Buffer& piece : bytes.pieces()) {
        const auto [from, size] = in_place_part(piece, position);
        position += piece.size();
        copy(piece.span().first(from));
        if (size == 0) continue;
        aligned.append(Buffer{copies, handed_out, copied - handed_out});
        handed_out = copied;
        aligned.append(piece.slice(from, size));
        copy(piece.span().subspan(from + size));
    }
    aligned.append(Buffer{copies, handed_out, copied - handed_out});
    return aligned;
}

}  // namespace ottla::io
