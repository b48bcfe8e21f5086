// SPDX-License-Identifier: Apache-2.0
#include "features/fetch/fetch.h"

#include "base/settings/replication.h"
#include "base/settings/requests.h"
#include "contracts/replica_status.h"
#include "features/fetch/apis.h"
#include "server/connection_memory.h"

namespace ottla::broker {

namespace {

/// Of what the shard has for slow clients.
constexpr size_t kSessionsPart = 8;

FetchSessions::Limits session_limits(const NodeFacts& node) {
    const auto slots =
        static_cast<size_t>(node.settings.number(setting::kMaxIncrementalFetchSessionCacheSlots));
    const size_t share = std::max<size_t>(slots / node.shard_count, 1);
    return {.sessions = std::min(slots, share), .bytes = node.memory.client_bytes / kSessionsPart};
}

Histogram& latency_at(Metrics& metrics, const char* labels) {
    return metrics.histogram(
        "ottla_consumer_fetch_duration_seconds",
        "Latency of consumers' fetches; at the end of the log it includes the wait for records.",
        labels);
}

}  // namespace

Fetch::Fetch(const Services& services, server::Frontend& frontend, ReplicaStatus& replicas)
    : Feature(services),
      partitions_(services.partitions),
      max_response_bytes_(
          static_cast<size_t>(services.node.settings.number(setting::kFetchMaxBytes))),
      is_rack_aware_(services.node.settings.find(setting::kReplicaSelectorClass)
                         .value_or("")
                         .ends_with("RackAwareReplicaSelector")),
      reader_(services, replicas),
      sessions_(session_limits(services.node), runtime().shard(), services.node.shard_count),
      follower_sessions_(services,
                         reader_,
                         frontend.memory().responses(RequestClass::replication),
                         replicas.isolation()),
      latency_at_end_(latency_at(services.metrics, R"(position="end")")),
      latency_behind_(latency_at(services.metrics, R"(position="behind")")) {
    sessions_.count_in(services.metrics);
    frontend.add_apis(*this, server::fetch_apis());
}

}  // namespace ottla::broker
