// SPDX-License-Identifier: Apache-2.0
// HealthReporter: a node's health as /health/ready and /metrics report it. Implemented by features/observability, and
// called on shard 0.
#pragma once

#include <string>
#include <vector>

#include "ottla/task.h"

namespace ottla::broker {

struct HealthReport {
    /// Empty if the node is ready.
    std::vector<std::string> why_not_ready;
    /// In Prometheus' text format, without the series of topics and groups.
    std::string metrics;
};

class HealthReporter {
public:
    /// The node has started and is not stopping.
    [[nodiscard]] virtual bool is_serving() const = 0;
    virtual Task<HealthReport> report() = 0;

protected:
    ~HealthReporter() = default;
};

}  // namespace ottla::broker
