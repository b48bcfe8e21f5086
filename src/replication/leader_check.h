// SPDX-License-Identifier: Apache-2.0
// LeaderCheck: whether the leader has the records that a follower with missing segments must copy.
//
// The follower drops its log from some offset on before it copies, and an operator may have removed files on every
// node. So it first fetches from that offset without storing anything. A leader refuses that if it lacks later records.
// With fewer than two other replicas in sync, the follower reads on to the high watermark, which verifies the
// checksums of what will be the only copy.
//
// Invariant: a verdict holds for one leader epoch. Unless it is `incomplete`, a follower outside the ISR does not
// replicate, so it cannot join.
// pure
#pragma once

#include <cstdint>

#include "ottla/types.h"

namespace ottla::replication {

class LeaderCheck {
public:
    enum class Verdict : uint8_t {
        unknown,
        reading,  ///< The leader has no missing segments, and the follower is reading its records.
        complete,
        incomplete,
    };

    /// Starts over at `from`, unless the check of this epoch has begun. One that failed at an earlier offset is repeated.
    void begin(LeaderEpoch epoch, Offset from);
    [[nodiscard]] Verdict verdict() const { return verdict_; }
    [[nodiscard]] bool is_over() const {
        return verdict_ == Verdict::complete || verdict_ == Verdict::incomplete;
    }
    /// The offset to fetch.
    [[nodiscard]] Offset next() const { return next_; }

    /// The leader has returned the records below `end`, perhaps none. `peers` other replicas are in sync.
    void on_records(Offset end, Offset high_watermark, int64_t peers);
    /// The offset is outside the leader's log, which starts at `log_start`.
    void on_out_of_range(Offset log_start);
    /// The leader has the records in the remote store.
    void on_tiered() { verdict_ = Verdict::complete; }
    void on_unreadable() { verdict_ = Verdict::incomplete; }

private:
    LeaderEpoch epoch_ = kNoLeaderEpoch;
    Offset from_{0};
    Offset next_{0};
    Verdict verdict_ = Verdict::unknown;
};

}  // namespace ottla::replication
