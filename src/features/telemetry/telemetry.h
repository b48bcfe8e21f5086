// SPDX-License-Identifier: Apache-2.0
// Client telemetry (KIP-714): GetTelemetrySubscriptions and PushTelemetry. The shard of a connection
// matches subscriptions and parses pushes. Shard 0 keeps the clients and their metrics, since a
// client's connections may be on any shard. A client without a subscription leaves no state.
#pragma once

#include <memory>

#include "contracts/client_metrics.h"
#include "server/frontend.h"
#include "shard/feature.h"

namespace ottla::telemetry {

struct TelemetryFeature {
    std::unique_ptr<broker::Feature> feature;
    broker::ClientMetricsReporter& reporter;
};

TelemetryFeature make_telemetry(const broker::Services& services, server::Frontend& frontend);

}  // namespace ottla::telemetry
