// SPDX-License-Identifier: Apache-2.0
// The traffic, size and offsets of the topics on this node, added up over its shards. Every shard walks its own
// partitions and counters in slices of some tens of microseconds, and serves requests in between.
#pragma once

#include <set>
#include <vector>

#include "server/frontend.h"
#include "server/request_counters.h"

namespace ottla::server {

inline constexpr PartitionIndex kWholeTopic{-1};

struct TopicStats {
    broker::PartitionKey key;  ///< a partition, or kWholeTopic
    TrafficCounts traffic;
    uint64_t replicas = 0;
    uint64_t size_bytes = 0;
    uint64_t leader_size_bytes = 0;
    /// Of a topic: the sums over the partitions that this node leads.
    uint64_t log_start = 0;
    uint64_t log_end = 0;
    uint64_t remote_bytes = 0;
    uint64_t pending_upload_bytes = 0;
};

struct StatsScope {
    /// False: only the traffic, which costs nothing for idle topics.
    bool with_logs = true;
    /// The topics whose partitions get rows of their own.
    std::set<Uuid> by_partition;
};

/// Sorted by key. It may have topics that were just deleted.
Task<std::vector<TopicStats>> topic_stats(Frontend& frontend, StatsScope scope);

/// Lets other work run during a long loop: `if (slices.is_over()) co_await runtime.yield();`
class Slices {
public:
    bool is_over() { return ++steps_ % kSteps == 0; }

private:
    static constexpr size_t kSteps = 64;
    size_t steps_ = 0;
};

}  // namespace ottla::server
