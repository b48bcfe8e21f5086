// SPDX-License-Identifier: Apache-2.0
// The route of a fetch, from its offset to the socket, and the decisions on it. The figures hold for a broker's default
// settings. replication/partition_read.cc sets the upper offset: the high watermark, the last stable offset or, for a
// follower, the log end.
//
// ROUTE. The first row that fits the records at the fetch's offset applies:
//
//   the records are                             the fetch gets                    copies   verified   where
//   1  below the local log start                a download from the remote store  1        yes        features/tiering
//   2  in journal memory                        slices of that memory             0        no         log_view.h
//   3  synced, trusted and in the page cache,   a range of the file, which the    0        no         mapped_read.h
//      at least 64 KiB of them, and the         socket takes with sendfile
//      connection has no TLS
//   4  in a piece that was read ahead, or that  its part of that piece            0        with the   read_cache.h
//      another fetch is reading                                                            piece
//   5  in the page cache                        a copy, made by the shard up to   1        yes        cold_read.h
//                                               256 KiB and else by a thread
//   6  only on the disk                         a read by a thread, with O_DIRECT 1        yes        cold_read.h
//                                               from 64 KiB on
//
// A follower gets OFFSET_MOVED_TO_TIERED_STORAGE in row 1. Reads of the broker itself skip rows 3 and 4. Row 3 gives way
// to the next ones whenever a header is not cached or the descriptors for such ranges are used up.
//
// TRUST. Bytes are trusted for five minutes after this process has written them, or verified them in the page cache
// (segment/trusted_bytes.h). So row 5 prepares row 3 for the next consumer. One corrupt batch ends all trust in its log
// directory. Unsynced bytes are never sent unverified, because a failed write-back may have lost them.
//
// READING AHEAD. Pieces for row 4 are read within a budget of at most 32 MiB for a shard:
//
//   for                                         what                                        of the budget
//   a sequential reader in row 6                the next piece, once this one is used up    three quarters
//   a consumer's fetch of several partitions    up to 16 of the later ones, in parallel,    all
//                                               once one has not taken row 3
//
// Records that row 6 reads twice within a minute go through the page cache from then on (recent_reads.h).
//
// WAITING. Only rows 1 and 4 to 6 can wait for a device. Afterwards they compare the generation of the log's segments,
// and start again at row 2 if a truncation, a compaction or retention has changed it.
// pure
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>

#include "storage/read/log_slice.h"

namespace ottla::storage {

/// The offset up to which row 3 may serve the fetch, if it may at all. `synced` is that of LogEnds.
inline std::optional<Offset> mappable_end(const Wanted& wanted,
                                          Offset local_start,
                                          Offset synced,
                                          bool has_met_corruption) {
    const Offset end = std::min(wanted.upper, synced);
    const bool is_in_range = local_start <= wanted.from && wanted.from < end;
    if (!wanted.can_send_file || has_met_corruption || !is_in_range) return std::nullopt;
    return end;
}

/// A fetch has used up a piece.
struct UsedPiece {
    /// It began where an earlier read ended.
    bool is_sequential = false;
    bool came_from_disk = false;
    /// The fetch may get the records behind it, and only their segment has them.
    bool has_cold_successor = false;
};

/// How much of the budget may be taken after the read of the next piece has begun. Zero: it is not read ahead. The
/// rest is for the partitions of the fetches that are running.
inline size_t read_ahead_limit(UsedPiece piece, size_t budget) {
    const bool is_scan = piece.is_sequential && piece.came_from_disk && piece.has_cold_successor;
    return is_scan ? budget / 4 * 3 : 0;
}

}  // namespace ottla::storage
