// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/pending_format.h"

#include <map>
#include <optional>
#include <utility>

#include "base/crc32c.h"
#include "base/endian.h"
#include "storage/journal/journal_format.h"

namespace ottla::storage {
namespace {

constexpr uint64_t kPendingMagic = 0x4f54544c41503031;
constexpr size_t kPendingCrcEnd = 12;

}  // namespace

std::optional<PendingPiece> parse_pending_piece(const Buffer& file, size_t position) {
    const std::byte* const at = file.data() + position;
    if (position + kPendingHeaderBytes > file.size() || load_be<uint64_t>(at) != kPendingMagic)
        return std::nullopt;
    const size_t size = kPendingHeaderBytes + load_be<uint32_t>(at + 12);
    if (size > file.size() - position) return std::nullopt;
    Buffer bytes = file.slice(position, size);
    if (crc32c(0, bytes.span().subspan(kPendingCrcEnd)) != load_be<uint32_t>(at + 8))
        return std::nullopt;
    return PendingPiece{{.journal_id = load_be<uint64_t>(at + 16),
                         .group = load_be<uint64_t>(at + 24),
                         .offset = load_be<uint32_t>(at + 32),
                         .previous_bytes = load_be<uint32_t>(at + 36)},
                        position,
                        std::move(bytes)};
}

Buffer encode_pending_header(const PendingHeader& header, std::span<const std::byte> entries) {
    BlockRef block = make_block(kPendingHeaderBytes);
    std::byte* const at = block->data();
    store_be(at, kPendingMagic);
    store_be(at + 12, static_cast<uint32_t>(entries.size()));
    store_be(at + 16, header.journal_id);
    store_be(at + 24, header.group);
    store_be(at + 32, header.offset);
    store_be(at + 36, header.previous_bytes);
    const std::span<const std::byte> covered(at + kPendingCrcEnd, at + kPendingHeaderBytes);
    store_be(at + 8, extend_crc_by_entries(crc32c(0, covered), entries));
    return {std::move(block), 0, kPendingHeaderBytes};
}

std::vector<PendingPiece> find_pending_pieces(const Buffer& file,
                                              uint64_t journal_id,
                                              uint64_t newest_group) {
    std::map<std::pair<uint64_t, size_t>, PendingPiece> intact;
    for (size_t position = 0; position + kPendingHeaderBytes <= file.size();) {
        const bool is_own = load_be<uint64_t>(file.data() + position + 16) == journal_id;
        const auto piece = is_own ? parse_pending_piece(file, position) : std::nullopt;
        position += piece ? round_up_to_block(piece->bytes.size()) : kJournalBlockBytes;
        if (piece) intact.try_emplace({piece->header.group, piece->header.offset}, *piece);
    }
    const auto follows = [&intact](uint64_t group, size_t previous_bytes) {
        const auto next = intact.find({group + 1, 0});
        return next != intact.end() && next->second.header.previous_bytes == previous_bytes;
    };
    std::vector<PendingPiece> pieces;
    uint64_t group = newest_group + (follows(newest_group, kPreviousIsDurable) ? 1 : 0);
    for (;; ++group) {
        size_t offset = 0;
        while (auto found = intact.extract({group, offset})) {
            offset += found.mapped().entries().size();
            pieces.push_back(std::move(found.mapped()));
        }
        if (!follows(group, offset)) return pieces;
    }
}

}  // namespace ottla::storage
