// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/pending_replay.h"

#include <algorithm>
#include <string>

#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {

Task<Result<std::vector<PendingPiece>>> recover_pending_pieces(FileSystem& files,
                                                               const JournalChain& chain) {
    if (chain.pending_path.empty()) co_return std::vector<PendingPiece>();
    CO_TRY(auto file, co_await files.open(chain.pending_path, {.write = true}));
    const size_t size = std::min<uint64_t>(file->opened_size(), kMaxPendingFileBytes);
    if (size == 0) co_return std::vector<PendingPiece>();
    const BlockRef block = make_block(size);
    CO_TRY(const size_t got, co_await file->read(0, size, block));
    std::vector<PendingPiece> pieces =
        find_pending_pieces({block, 0, got}, chain.journal_id, chain.groups.back().header.sequence);
    if (pieces.empty()) co_return pieces;
    // Written again, because a failed write-back may have left them in the page cache only.
    for (const PendingPiece& piece : pieces)
        CO_TRY_STATUS(co_await file->write(piece.position, piece.bytes));
    CO_TRY_STATUS(co_await sync_anew(*file, file->opened_size()));
    file.reset();
    CO_TRY_STATUS(co_await files.sync_directory(parent_path(chain.pending_path)));
    co_return pieces;
}

Status append_pending_pieces(JournalChain& chain,
                             const std::vector<PendingPiece>& pieces,
                             const std::set<uint64_t>& torn) {
    const uint64_t newest = chain.groups.back().header.sequence;
    for (const PendingPiece& piece : pieces) {
        std::string bytes(kGroupHeaderBytes, '\0');
        for (EntryCursor cursor(piece.entries());;) {
            const std::span<const std::byte> before = cursor.rest();
            TRY(const std::optional<JournalEntry> entry, cursor.next());
            if (!entry) break;
            const bool is_missing =
                piece.header.group > newest ||
                (entry->kind == EntryKind::append && torn.contains(entry->instance));
            if (is_missing) bytes += as_text(before.first(before.size() - cursor.rest().size()));
        }
        chain.groups.push_back(
            {.header = {.sequence = piece.header.group}, .bytes = Buffer::copy_of(bytes)});
    }
    return {};
}

}  // namespace ottla::storage
