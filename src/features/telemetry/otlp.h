// SPDX-License-Identifier: Apache-2.0
// Turns the OpenTelemetry `MetricsData` of a PushTelemetry request into Prometheus series. Gauges
// and sums are kept; Kafka's clients send no other kinds.
//
// The input is untrusted. Every name gets the prefix `kafka_client_`, so that it cannot pass for a
// metric of the broker, and no attribute replaces a label that identifies the client.
// pure
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>

#include "contracts/client_metrics.h"
#include "ottla/result.h"

namespace ottla::telemetry {

/// Further attributes of a series are dropped.
inline constexpr size_t kMaxLabels = 16;
/// Longer names and label values are cut.
inline constexpr size_t kMaxTextBytes = 256;

using Labels = std::map<std::string, std::string_view>;

/// Keeps the metrics whose names begin with one of `prefixes`; "*" keeps all. Series beyond
/// `max_bytes` are dropped. Fails with invalid_record if `bytes` is not protobuf.
Result<broker::ClientMetrics> parse_otlp(std::string_view bytes,
                                         std::span<const std::string> prefixes,
                                         const Labels& identity,
                                         size_t max_bytes);

}  // namespace ottla::telemetry
