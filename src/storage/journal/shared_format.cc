// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/shared_format.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <map>

#include "base/crc32c.h"
#include "base/endian.h"
#include "storage/journal/journal_format.h"

namespace ottla::storage {
namespace {

constexpr uint64_t kSharedMagic = 0x4f54544c41533031;
constexpr size_t kSharedCrcEnd = 12;
constexpr size_t kFileHeaderBytes = 24;

/// Adds the checksum and the padding to the first `bytes` of `block`.
Buffer seal_blocks(BlockRef block, size_t bytes) {
    std::byte* const at = block->data();
    store_be(at + 8, crc32c(0, std::span<const std::byte>(at + kSharedCrcEnd, at + bytes)));
    std::memset(at + bytes, 0, round_up_to_block(bytes) - bytes);
    return {std::move(block), 0, round_up_to_block(bytes)};
}

bool is_sealed(std::span<const std::byte> bytes, uint64_t start, size_t size) {
    return size <= bytes.size() && load_be<uint64_t>(bytes.data()) == start &&
           load_be<uint32_t>(bytes.data() + 8) ==
               crc32c(0, bytes.first(size).subspan(kSharedCrcEnd));
}

/// By their sequence.
std::map<uint64_t, Buffer> intact_commits(const Buffer& file, uint64_t file_id) {
    std::map<uint64_t, Buffer> commits;
    for (size_t position = kJournalBlockBytes; position + kSharedHeaderBytes <= file.size();) {
        const std::span<const std::byte> rest = file.span().subspan(position);
        const size_t size = kSharedHeaderBytes + load_be<uint32_t>(rest.data() + 12);
        const bool is_intact = is_sealed(rest, file_id, size);
        if (is_intact)
            commits.try_emplace(load_be<uint64_t>(rest.data() + 16), file.slice(position, size));
        position += is_intact ? round_up_to_block(size) : kJournalBlockBytes;
    }
    return commits;
}

}  // namespace

Buffer encode_shared_file_header(uint64_t file_id, size_t file_bytes) {
    BlockRef block = make_block(kJournalBlockBytes, kJournalBlockBytes);
    store_be(block->data(), kSharedMagic);
    store_be(block->data() + kSharedCrcEnd, file_id);
    store_be(block->data() + 20, static_cast<uint32_t>(file_bytes));
    return seal_blocks(std::move(block), kFileHeaderBytes);
}

Buffer encode_shared_commit(const SharedCommitHeader& header, const Chain& pieces) {
    const size_t bytes = kSharedHeaderBytes + pieces.size();
    BlockRef block = make_block(round_up_to_block(bytes), kJournalBlockBytes);
    std::byte* at = block->data();
    store_be(at, header.file_id);
    store_be(at + 12, static_cast<uint32_t>(pieces.size()));
    store_be(at + 16, header.sequence);
    store_be(at + 24, header.oldest_needed);
    at += kSharedHeaderBytes;
    for (const Buffer& part : pieces.pieces()) at = std::ranges::copy(part.span(), at).out;
    return seal_blocks(std::move(block), bytes);
}

Result<SharedContents> parse_shared_file(const Buffer& file) {
    if (!is_sealed(file.span(), kSharedMagic, kFileHeaderBytes))
        return fail(ErrorCode::corrupt, "its header is corrupt");
    if (const auto size = load_be<uint32_t>(file.data() + 20); file.size() < size)
        return fail(ErrorCode::corrupt,
                    fmt::format("it has only {} of its {} bytes", file.size(), size));
    const auto commits = intact_commits(file, load_be<uint64_t>(file.data() + kSharedCrcEnd));
    SharedContents contents;
    if (commits.empty()) return contents;
    contents.newest = commits.rbegin()->second;
    contents.newest_position = static_cast<uint64_t>(contents.newest.data() - file.data());
    const auto oldest_needed = load_be<uint64_t>(contents.newest.data() + 24);
    uint64_t expected = oldest_needed;
    for (const auto& [sequence, commit] : commits) {
        const bool is_needed = sequence >= oldest_needed;
        if (is_needed && sequence != expected) {
            return fail(ErrorCode::corrupt,
                        fmt::format("commit {} is corrupt, although the later commit {} exists",
                                    expected, sequence));
        }
        if (is_needed) ++expected;
        for (size_t position = kSharedHeaderBytes; position < commit.size();) {
            std::optional<PendingPiece> piece = parse_pending_piece(commit, position);
            if (!piece)
                return fail(ErrorCode::corrupt, fmt::format("commit {} is malformed", sequence));
            position += piece->bytes.size();
            if (is_needed) {
                contents.pieces.push_back(*std::move(piece));
            } else {
                contents.durable_groups[piece->header.journal_id] = piece->header.group;
            }
        }
    }
    return contents;
}

Result<std::vector<PendingPiece>> find_shared_pieces(std::span<const PendingPiece> pieces,
                                                     uint64_t journal_id,
                                                     uint64_t newest_group) {
    std::vector<PendingPiece> found;
    uint64_t group = newest_group + 1;
    size_t offset = 0;
    for (const PendingPiece& piece : pieces) {
        const PendingHeader& header = piece.header;
        if (header.journal_id != journal_id) continue;
        if (header.group > newest_group + 1 && header.previous_bytes == kPreviousIsDurable) {
            return fail(
                ErrorCode::corrupt,
                fmt::format("journal {:016x} had reached group {}, but now ends at group {}",
                            journal_id, header.group - 1, newest_group));
        }
        const bool starts_next =
            header.group == group + 1 && header.offset == 0 && header.previous_bytes == offset;
        // A piece after one that was refused has not been acknowledged.
        if (!starts_next && (header.group != group || header.offset != offset)) continue;
        group = header.group;
        offset = header.offset + piece.entries().size();
        found.push_back(piece);
    }
    return found;
}

}  // namespace ottla::storage
