// SPDX-License-Identifier: Apache-2.0
#include "replication/leader_check.h"

#include <algorithm>

namespace ottla::replication {

void LeaderCheck::begin(LeaderEpoch epoch, Offset from) {
    if (epoch == epoch_ && (verdict_ != Verdict::incomplete || from <= from_)) return;
    epoch_ = epoch;
    from_ = from;
    next_ = from;
    verdict_ = Verdict::unknown;
}

void LeaderCheck::on_records(Offset end, Offset high_watermark, int64_t peers) {
    next_ = std::max(next_, end);
    verdict_ = peers >= 2 || next_ >= high_watermark ? Verdict::complete : Verdict::reading;
}

void LeaderCheck::on_out_of_range(Offset log_start) {
    // Otherwise the leader's log ends before the offset, and the follower has to drop those records anyway.
    if (log_start <= next_) verdict_ = Verdict::complete;
    next_ = std::max(next_, log_start);
}

}  // namespace ottla::replication
