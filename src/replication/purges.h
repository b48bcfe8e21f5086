// SPDX-License-Identifier: Apache-2.0
// Purges: what one replica knows about the tombstones and transaction markers that compaction has
// removed from its log (docs/adr/0131). A reader that has the earlier records and misses those ends
// up with deleted keys and open transactions.
//
// Invariants: the log lacks no tombstone or marker from `intact_from` on, except tombstones that a
// later record replaces. `count` changes in the same step in which a purge becomes visible.
// pure
#pragma once

#include <algorithm>
#include <cstdint>

#include "ottla/types.h"

namespace ottla::replication {

/// What a leader sends with records from below its high watermark. The defaults mean "unknown".
struct PurgeInfo {
    /// Nothing was purged at or after the fetch offset.
    bool is_intact = false;
    /// The number of purges since the leader opened the log.
    int32_t count = 0;
};

class Purges {
public:
    /// Purges from before the log was opened are not recorded, so they may be anywhere.
    explicit Purges(Offset log_end) : intact_from_(log_end) {}

    /// Tombstones or markers below `end` are gone.
    void add(Offset end) {
        intact_from_ = std::max(intact_from_, end);
        ++count_;
    }
    [[nodiscard]] PurgeInfo info(Offset from) const {
        return {.is_intact = from >= intact_from_, .count = static_cast<int32_t>(count_)};
    }

    /// A purge before `until` would make a follower start its copy again.
    void defer_until(Instant until) { deferred_until_ = until; }
    [[nodiscard]] bool are_deferred(Instant now) const { return now < deferred_until_; }

private:
    Offset intact_from_;
    uint32_t count_ = 0;
    Instant deferred_until_;
};

}  // namespace ottla::replication
