// SPDX-License-Identifier: Apache-2.0
// HealthReporter: the health of this node, and of the cluster as this node sees it. Implemented by
// features/observability.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "controller/ask.h"
#include "health/cluster.h"
#include "ottla/task.h"

namespace ottla::broker {

struct HealthReport {
    health::NodeState node;
    /// In Prometheus' text format, without the series of topics and groups.
    std::string metrics;
};

class HealthReporter {
public:
    /// On any shard.
    virtual Task<std::vector<health::Condition>> conditions() = 0;
    /// On shard 0.
    virtual Task<HealthReport> report() = 0;
    /// On shard 0. It asks every broker, and the active controller in the name of `user`, if given.
    virtual Task<health::Assessment> assess_cluster(std::optional<controller::Asker> user) = 0;

protected:
    ~HealthReporter() = default;
};

}  // namespace ottla::broker
