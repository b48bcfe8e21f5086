// SPDX-License-Identifier: Apache-2.0
#include "replication/remote_gap.h"

namespace ottla::replication {

GapStep next_gap_step(const ReplicaSet& replicas, Offset local_start) {
    bool have_all_reported = true;
    for (const ReplicaSet::Observed& follower : replicas.observe()) {
        if (follower.end == kNoOffset) {
            have_all_reported = false;
        } else if (!follower.is_in_sync && follower.end >= local_start) {
            return GapStep::wait;
        }
    }
    const Offset earliest = replicas.low_watermark(local_start);
    if (earliest != kNoOffset && earliest < local_start) return GapStep::give_way;
    return have_all_reported ? GapStep::move_start : GapStep::wait;
}

}  // namespace ottla::replication
