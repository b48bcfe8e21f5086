// SPDX-License-Identifier: Apache-2.0
// ShardView: what one shard says about its partitions when somebody watches: replicas, sizes, and how far the
// groups that it coordinates have read. Looked at on the shard itself, some partitions at a time; requests go on
// in between, and nothing is counted while nobody asks.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "shard/shard.h"

namespace ottla::admin {

/// One partition that a group has read.
struct GroupPosition {
    std::string group;
    std::string topic;
    PartitionIndex partition;
    Offset committed;
};

struct GroupRebalances {
    std::string group;
    std::string_view cause;
    int64_t count = 0;
};

struct ShardView {
    int64_t leaders = 0;
    int64_t followers = 0;
    /// Of those led here: fewer in sync than replicas; too few for acks=all.
    int64_t under_replicated = 0;
    int64_t under_min_isr = 0;
    /// By follower: records that it lacks, in the worst of the partitions led here.
    std::map<BrokerId, int64_t> lag;
    /// By log directory.
    std::map<std::string, uint64_t> bytes;
    std::vector<GroupPosition> positions;
    std::vector<GroupRebalances> rebalances;
};
Task<ShardView> look_at(broker::Shard& shard);

/// Ends of these partitions as clients may read them; those that are not open here are left out.
using Ends = std::map<broker::PartitionKey, Offset>;
Task<Ends> ends_here(broker::Shard& shard, std::vector<broker::PartitionKey> wanted);

}  // namespace ottla::admin
