// SPDX-License-Identifier: Apache-2.0
// GroupReporter: the groups of one shard, for metrics. Implemented by features/groups.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "ottla/types.h"

namespace ottla::broker {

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

class GroupReporter {
public:
    /// Appends what the loaded coordinators of this shard have.
    virtual void report(std::vector<GroupPosition>& positions,
                        std::vector<GroupRebalances>& rebalances) const = 0;

protected:
    ~GroupReporter() = default;
};

}  // namespace ottla::broker
