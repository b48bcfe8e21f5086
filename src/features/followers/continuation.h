// SPDX-License-Identifier: Apache-2.0
// Whether the records that a leader sends continue a follower's log, or the follower has to delete
// that log and replicate it again (docs/adr/0131).
//
// Invariant: a follower appends across offsets that compaction removed only if none of them can
// have held a tombstone or transaction marker that applies to the records it already has.
// pure
#pragma once

#include <optional>
#include <span>
#include <string_view>

#include "replication/purges.h"

namespace ottla::broker {

struct FollowerLog {
    Offset start{0};
    Offset end{0};
    /// Set if the whole log came from this leader in this epoch: its purge count at the beginning.
    std::optional<int32_t> copied_at_purge_count;
};

struct Continuation {
    /// Why the log has to be replicated again; empty if the records can be appended.
    std::string_view conflict;
    /// Set if the records may lack tombstones or markers below this offset.
    std::optional<Offset> purged_end;
};

/// `records` were fetched from `log.end`.
Continuation check_continuation(const FollowerLog& log,
                                std::span<const std::byte> records,
                                replication::PurgeInfo purges);

}  // namespace ottla::broker
