// SPDX-License-Identifier: Apache-2.0
// GroupReporter: the groups of one shard, for metrics. Implemented by features/groups.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "contracts/share_state.h"
#include "ottla/types.h"
#include "shard/placement.h"

namespace ottla::broker {

/// One partition that a group has read.
struct GroupPosition {
    std::string group;
    std::string topic;
    PartitionIndex partition;
    Offset committed;
    /// For a share group, `committed` is the start offset, and so many later records are finished.
    int64_t finished = 0;
};

struct GroupRebalances {
    std::string group;
    std::string_view cause;
    int64_t count = 0;
};

/// A share group or a streams group.
struct GroupMembership {
    std::string group;
    std::string_view type;
    std::string_view state;
    size_t members = 0;
    size_t active_tasks = 0;
    size_t standby_tasks = 0;
};

struct GroupActivity {
    std::vector<GroupMembership> memberships;
    std::vector<GroupPosition> share_positions;
    std::vector<ShareDelivery> deliveries;
};

/// By type and state, which are literals.
using GroupCounts = std::map<std::pair<std::string_view, std::string_view>, size_t>;

class GroupReporter {
public:
    /// Appends what the loaded coordinators of this shard have.
    virtual Task<> report(std::vector<GroupPosition>& positions,
                          std::vector<GroupRebalances>& rebalances) const = 0;
    /// The share and streams groups of this shard, and the share partitions that it leads. If the
    /// share coordinators take more than a second, the positions are those of an earlier call.
    [[nodiscard]] virtual Task<GroupActivity> activity() const = 0;
    [[nodiscard]] virtual Task<GroupCounts> count_groups() const = 0;
    [[nodiscard]] virtual const ShareReporter& share_reporter() const = 0;
    /// Whether a classic group has members. `key` is its partition, on any shard. Nothing unless that is loaded here.
    virtual Task<std::optional<bool>> has_members(PartitionKey key, std::string group) = 0;

protected:
    ~GroupReporter() = default;
};

}  // namespace ottla::broker
