// SPDX-License-Identifier: Apache-2.0
// FollowerPacing: back-pressure for producers that do not wait for replication. With acks=0 or acks=1
// a leader can take records faster than its followers copy them, until healthy followers drop out of
// the ISR. While the high watermark of a partition is more than `max_delay` behind its appends and
// still moving, such requests finish only once their records are committed. Without a page cache to
// replicate from, the same holds once the records are about to leave the hot tail.
//
// Invariant: followers that make no progress for kStallTimeout delay nobody; they leave the ISR as
// usual. No request fails because of pacing. Belongs to one shard.
#pragma once

#include <map>

#include "ottla/task.h"
#include "ottla/types.h"
#include "shard/placement.h"
#include "shard/services.h"

namespace ottla::broker {

class FollowerPacing {
public:
    static constexpr Duration kStallTimeout = std::chrono::seconds(1);

    explicit FollowerPacing(const Services& services);

    /// Called after each append. True if its producer should `wait`.
    bool is_behind(const PartitionKey& key);
    /// Until `end` is committed, the followers stall, or the deadline.
    Task<> wait(PartitionKey key, Offset end, LeaderEpoch epoch, Instant deadline);

private:
    struct Progress {
        LeaderEpoch epoch = kNoLeaderEpoch;
        /// The log end at `sampled_at`; sampled again once it is committed.
        Offset sampled_end;
        Instant sampled_at;
        Offset high_watermark;
        Instant moved_at;
        /// The log's size at `sampled_at`.
        uint64_t sampled_bytes = 0;
    };

    void forget_closed_partitions();

    Runtime& runtime_;
    LimitLog& limits_;
    PartitionTable& partitions_;
    const Duration max_delay_;
    const uint64_t max_bytes_;
    std::map<PartitionKey, Progress> progress_;
    size_t prune_at_ = 0;
};

}  // namespace ottla::broker
