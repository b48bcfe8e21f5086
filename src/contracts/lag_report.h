// SPDX-License-Identifier: Apache-2.0
// LagReporter: how far the groups that this node coordinates are behind. Implemented by
// features/observability, and called on shard 0.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>

#include "ottla/task.h"
#include "ottla/types.h"

namespace ottla::broker {

/// The unfinished records of a queue in one partition.
struct QueueBacklog {
    /// With those in flight and the unexamined ones. It is the queue's lag.
    int64_t due = 0;
    /// They wait for their delivery time or a back-off, or behind such a record of their key.
    int64_t not_due = 0;
    /// Their delivery times have not been read yet.
    int64_t unexamined = 0;
    /// A record that no consumer holds has been due for at least this long.
    int64_t late_ms = 0;
};
/// By group, topic and partition.
using QueueBacklogs = std::map<std::tuple<std::string, std::string, PartitionIndex>, QueueBacklog>;

struct GroupLags {
    /// In records. A group is left out while the lag of one of its partitions is unknown.
    std::map<std::string, int64_t> totals;
    size_t partitions = 0;
    /// By group, the topics whose lag is in its total.
    std::map<std::string, std::set<std::string>> topics{};
};

class LagReporter {
public:
    virtual Task<GroupLags> group_lags() = 0;
    /// Without the partitions that are no queue, or whose leader does not respond.
    virtual Task<QueueBacklogs> queue_backlogs(std::set<std::string> groups) = 0;

protected:
    ~LagReporter() = default;
};

}  // namespace ottla::broker
