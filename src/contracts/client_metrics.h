// SPDX-License-Identifier: Apache-2.0
// ClientMetricsReporter: the metrics that clients have pushed (KIP-714), for /metrics. Implemented
// by features/telemetry.
// pure
#pragma once

#include <memory>
#include <string>
#include <vector>

namespace ottla::broker {

/// The name and the labels are valid in Prometheus' text format, and together unique on the node.
struct ClientSeries {
    std::string name;
    std::string labels;
    double value = 0;
};

/// One client's last push.
struct ClientMetrics {
    std::vector<ClientSeries> series;
    /// About what the series take in memory, and more than their text in a scrape.
    size_t bytes = 0;
    bool is_truncated = false;
};

class ClientMetricsReporter {
public:
    /// Shard 0 has the clients of all shards.
    [[nodiscard]] virtual std::vector<std::shared_ptr<const ClientMetrics>> report() = 0;

protected:
    ~ClientMetricsReporter() = default;
};

}  // namespace ottla::broker
