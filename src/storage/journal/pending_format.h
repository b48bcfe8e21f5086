// SPDX-License-Identifier: Apache-2.0
// The pending file: a copy of the journal entries whose commit has not finished, for logs with relaxed durability
// (docs/adr/0191). It is a ring of pieces, each of whole 4 KiB blocks, and is never synced while it is written.
//
//   piece    0 magic u64           "OTTLAP01", which ends in the version
//            8 crc u32             CRC-32C from byte 12 to the end of the entries
//           12 entry bytes u32
//           16 journal id u64
//           24 group sequence u64
//           32 offset u32          of these entries among those of the group
//           36 previous bytes u32  of all entries of the group before, or kPreviousIsDurable
//           40 entries (journal_format.h), then zeros
//
// All numbers are big-endian.
// pure
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "ottla/buffer.h"

namespace ottla::storage {

inline constexpr size_t kPendingHeaderBytes = 40;
inline constexpr uint32_t kPreviousIsDurable = UINT32_MAX;
inline constexpr size_t kMaxPendingFileBytes = 16UZ * 1024 * 1024;

struct PendingHeader {
    uint64_t journal_id = 0;
    uint64_t group = 0;
    uint32_t offset = 0;
    uint32_t previous_bytes = kPreviousIsDurable;
};

struct PendingPiece {
    PendingHeader header;
    uint64_t position = 0;
    /// Header and entries.
    Buffer bytes;

    [[nodiscard]] std::span<const std::byte> entries() const {
        return bytes.span().subspan(kPendingHeaderBytes);
    }
};

/// The batches in `entries` have valid CRCs.
Buffer encode_pending_header(const PendingHeader& header, std::span<const std::byte> entries);

/// Nothing if no intact piece begins at `position`.
std::optional<PendingPiece> parse_pending_piece(const Buffer& file, size_t position);

/// The pieces of `file` that continue a journal without a gap, in order. They start with those of its newest group,
/// unless that is known to have been durable. A gap is no error: a power cut may leave any of the pieces.
std::vector<PendingPiece> find_pending_pieces(const Buffer& file,
                                              uint64_t journal_id,
                                              uint64_t newest_group);

}  // namespace ottla::storage
