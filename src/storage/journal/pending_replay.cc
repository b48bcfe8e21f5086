// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/pending_replay.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>

#include "storage/journal/shared_format.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {
namespace {

/// Releases before 0.6.0 told the operator to write this text into the file, to give up its records.
constexpr std::string_view kAcceptedLoss = "accept-loss";

std::unexpected<Error> shared_file_error(const JournalChain& chain, std::string_view why) {
    return fail(ErrorCode::corrupt,
                fmt::format("{}: {}: the last acknowledged records may be missing",
                            chain.location.path(kSharedCommitFile), why));
}

std::pair<uint64_t, size_t> end_of(const std::vector<PendingPiece>& pieces) {
    if (pieces.empty()) return {};
    return {pieces.back().header.group,
            pieces.back().header.offset + pieces.back().entries().size()};
}

Task<Result<std::vector<PendingPiece>>> recover_pending_file(DirectorySync& syncs,
                                                             const JournalChain& chain) {
    if (chain.pending_path.empty()) co_return std::vector<PendingPiece>();
    CO_TRY(auto file, co_await syncs.files().open(chain.pending_path, {.write = true}));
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
    CO_TRY_STATUS(co_await syncs.resize_and_sync(*file, file->opened_size()));
    file.reset();
    CO_TRY_STATUS(co_await syncs.sync_folder(parent_path(chain.pending_path)));
    co_return pieces;
}

}  // namespace

Task<Result<std::vector<PendingPiece>>> recover_shared_pieces(
    DirectorySync& syncs, std::span<const JournalChain> chains) {
    const auto has_shared = [](const JournalChain& chain) {
        return chain.groups.back().header.version >= kSharedJournalVersion;
    };
    if (std::ranges::none_of(chains, has_shared)) co_return std::vector<PendingPiece>();
    const std::string path = chains.front().location.path(kSharedCommitFile);
    const Result<Buffer> bytes = co_await read_file(syncs.files(), path, kMaxSharedFileBytes);
    if (!bytes && bytes.error().code == ErrorCode::not_found)
        co_return shared_file_error(chains.front(), "the file is missing");
    CO_TRY_STATUS(bytes);
    if (bytes->text().starts_with(kAcceptedLoss)) co_return std::vector<PendingPiece>();
    Result<SharedContents> contents = parse_shared_file(*bytes);
    if (!contents) co_return shared_file_error(chains.front(), contents.error().detail);
    // A copy of a running node may have this file from a later moment than a journal.
    for (const JournalChain& chain : chains) {
        const uint64_t newest = chain.groups.back().header.sequence;
        const uint64_t durable = contents->durable_groups[chain.journal_id];
        if (durable <= newest) continue;
        co_return shared_file_error(
            chain, fmt::format("journal {:016x} had reached group {}, but now ends at group {}",
                               chain.journal_id, durable, newest));
    }
    // The newest commit may be in the page cache only.
    CO_TRY(const auto file, co_await syncs.files().open(path, {.write = true}));
    CO_TRY_STATUS(co_await syncs.write_synced(*file, contents->newest_position, contents->newest,
                                              DirectorySync::Scope::whole_file));
    co_return std::move(contents->pieces);
}

Task<Result<std::vector<PendingPiece>>> recover_pending_pieces(
    DirectorySync& syncs, const JournalChain& chain, std::span<const PendingPiece> shared) {
    auto synced = find_shared_pieces(shared, chain.journal_id, chain.groups.back().header.sequence);
    if (!synced) co_return shared_file_error(chain, synced.error().detail);
    CO_TRY(std::vector<PendingPiece> written, co_await recover_pending_file(syncs, chain));
    co_return std::move(end_of(written) > end_of(*synced) ? written : *synced);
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
