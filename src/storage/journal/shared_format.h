// SPDX-License-Identifier: Apache-2.0
// The shared commit file of a log directory: a synced copy of journal entries of all its shards, whose own commits
// come later (docs/adr/0230). After the first block it is a ring of commits, each of whole 4 KiB blocks.
//
//   first block   0 magic u64           "OTTLAS01", which ends in the version
//                 8 crc u32             CRC-32C of the next two
//                12 file id u64         random, so that no record in an older commit passes for a commit
//                20 file bytes u32
//
//   commit        0 file id u64
//                 8 crc u32             CRC-32C from byte 12 to the end of the pieces
//                12 piece bytes u32
//                16 sequence u64        one more than that of the commit before, which is synced
//                24 oldest needed u64   the entries of older commits are durable in their journals
//                32 pieces (pending_format.h) without padding, then zeros
//
// All numbers are big-endian.
// pure
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "ottla/result.h"
#include "storage/journal/pending_format.h"

namespace ottla::storage {

inline constexpr size_t kSharedHeaderBytes = 32;
inline constexpr size_t kMaxSharedFileBytes = 16UZ * 1024 * 1024;

struct SharedCommitHeader {
    uint64_t file_id = 0;
    uint64_t sequence = 0;
    uint64_t oldest_needed = 0;
};

/// Both give whole blocks in aligned memory.
Buffer encode_shared_file_header(uint64_t file_id, size_t file_bytes);
Buffer encode_shared_commit(const SharedCommitHeader& header, const Chain& pieces);

struct SharedContents {
    /// Of the commits that are needed, in order.
    std::vector<PendingPiece> pieces;
    /// By journal id: the newest group in a commit that is no longer needed, which the journal therefore has.
    std::map<uint64_t, uint64_t> durable_groups;
    /// The newest commit; empty if there is none.
    Buffer newest;
    uint64_t newest_position = 0;
};

/// What follows the newest intact commit is a torn tail. `corrupt` if a needed commit before it is not intact.
Result<SharedContents> parse_shared_file(const Buffer& file);

/// The pieces that continue a journal after its newest group. `corrupt` if they show that a later group was durable.
Result<std::vector<PendingPiece>> find_shared_pieces(std::span<const PendingPiece> pieces,
                                                     uint64_t journal_id,
                                                     uint64_t newest_group);

}  // namespace ottla::storage
