// SPDX-License-Identifier: Apache-2.0
// What the pending file (pending_format.h) and the shared commit file (shared_format.h) add to a journal after a
// crash: the entries whose own commit had not finished.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "storage/journal/journal_replay.h"
#include "storage/journal/pending_format.h"

namespace ottla::storage {

/// The pieces of all journals in the shared commit file, if one of `chains` has used it.
Task<Result<std::vector<PendingPiece>>> recover_shared_pieces(DirectorySync& syncs,
                                                              std::span<const JournalChain> chains);

/// The pieces that continue `chain`, from whichever file has more. They are durable afterwards, since what one replay
/// has applied, the next must find again.
Task<Result<std::vector<PendingPiece>>> recover_pending_pieces(
    DirectorySync& syncs, const JournalChain& chain, std::span<const PendingPiece> shared);

/// Adds them to `chain` as further groups. Of its newest group only the batches of the `torn` logs are added, in
/// place of their direct writes.
Status append_pending_pieces(JournalChain& chain,
                             const std::vector<PendingPiece>& pieces,
                             const std::set<uint64_t>& torn);

}  // namespace ottla::storage
