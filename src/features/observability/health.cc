// SPDX-License-Identifier: Apache-2.0
#include "features/observability/health.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace ottla::admin {

std::vector<std::string> Health::why_not_ready() const {
    if (phase == Phase::starting) return {"the node is starting"};
    if (phase == Phase::stopping) return {"the node is stopping"};
    std::vector<std::string> reasons = address_problems;
    if (active_controller == kNoBroker) reasons.emplace_back("there is no active controller");
    for (const std::string& listener : listeners_without_keys) {
        reasons.push_back(
            fmt::format("listener {} has not fetched the keys of its OAuth issuer "
                        "yet",
                        listener));
    }
    if (!is_broker) return reasons;
    if (is_fenced) reasons.emplace_back("the broker is fenced");
    if (cluster.behind > 0) {
        const bool has_more = cluster.behind > static_cast<int64_t>(cluster.named.size());
        reasons.push_back(fmt::format("{} of {} replicas are not in sync: {}{}", cluster.behind,
                                      cluster.replicas, fmt::join(cluster.named, ", "),
                                      has_more ? ", ..." : ""));
    }
    return reasons;
}

}  // namespace ottla::admin
