// SPDX-License-Identifier: Apache-2.0
// Why did this group rebalance? The log has every cause as a sentence. A group counts its causes by kind for
// /metrics and keeps the last few for `ottla group rebalances`: DescribeGroups and ConsumerGroupDescribe carry them
// in a tagged field of ours, which other clients skip. Nothing here is stored: a new coordinator starts with none.
// pure
#pragma once

#include <map>
#include <string>
#include <vector>

#include "ottla/types.h"

namespace ottla::coordinator {

enum class RebalanceKind : uint8_t {
    member_joined,
    member_rejoined,
    member_left,
    session_timeout,
    rebalance_timeout,
    subscription_changed,
    topics_changed,
    coordinator,  ///< a failed write, a lower size limit, a change of protocol
};
std::string_view name_of(RebalanceKind kind);

struct RebalanceCause {
    RebalanceKind kind = RebalanceKind::coordinator;
    std::string text;
    [[nodiscard]] bool empty() const { return text.empty(); }
};

class RebalanceCauses {
public:
    using Counts = std::map<RebalanceKind, int64_t>;

    void add(const RebalanceCause& cause, WallTime when);
    /// Oldest first, each as "2026-12-17T12:30:00Z kind text".
    [[nodiscard]] const std::vector<std::string>& list() const { return last_; }
    [[nodiscard]] const Counts& counts() const { return counts_; }

private:
    std::vector<std::string> last_;
    Counts counts_;
};

}  // namespace ottla::coordinator
