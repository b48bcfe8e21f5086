// SPDX-License-Identifier: Apache-2.0
// Calls: the console's API on one node. A call has a name and JSON parameters, and returns JSON. Most are Kafka requests
// of the same name; the others are declared below. The browser decides which node runs a call.
//
// Invariant: only the calls in the table of calls.cc exist, and none whose Reach is `describe` or `read` changes anything.
// Calls run on shard 0. The instances on other shards only pass forwarded calls there.
#pragma once

#include <optional>

#include "contracts/health_report.h"
#include "features/console/access.h"
#include "features/console/caller.h"
#include "features/console/traffic_history.h"

namespace ottla::console {

/// Nothing for an unknown call.
std::optional<Reach> reach_of(std::string_view call);

class Calls final : public broker::Feature, public broker::ConsoleCallServer {
public:
    Calls(const broker::Services& services, server::Frontend& frontend)
        : Feature(services), frontend_(frontend), history_(frontend) {}

    /// On shard 0, before the node starts.
    void connect(broker::HealthReporter& reporter, const ListenerSource& listeners) {
        reporter_ = &reporter;
        listeners_ = &listeners;
    }
    Task<broker::ConsoleResult> serve_forwarded(broker::ConsoleCall call) override;
    Task<Result<std::string>> run(broker::ConsoleCall call);

    [[nodiscard]] server::Frontend& frontend() const { return frontend_; }
    [[nodiscard]] broker::HealthReporter& reporter() const { return *reporter_; }
    [[nodiscard]] TrafficHistory& history() { return history_; }

private:
    server::Frontend& frontend_;
    broker::HealthReporter* reporter_ = nullptr;
    const ListenerSource* listeners_ = nullptr;
    TrafficHistory history_;
};

/// The result of a call.
using JsonTask = Task<Result<std::string>>;

// cluster_calls.cc
/// This node's health, and the nodes that it knows.
JsonTask call_node(Calls& calls, Caller& caller, const Json& params);
/// The topics that the user may describe, with the state of their partitions.
JsonTask call_topics(Calls& calls, Caller& caller, const Json& params);
/// Their sizes and rates on this node, and the history of their total rates.
JsonTask call_topic_stats(Calls& calls, Caller& caller, const Json& params);
/// The history of the rates of `topics`.
JsonTask call_topic_history(Calls& calls, Caller& caller, const Json& params);
/// The size and offsets of this node's replicas of `topic`.
JsonTask call_replicas(Calls& calls, Caller& caller, const Json& params);

// record_calls.cc
/// Reads ranges of the partitions of `topic`, and returns the records that contain `search`.
JsonTask call_records(Calls& calls, Caller& caller, const Json& params);
/// The timestamps at some offsets. It needs only DESCRIBE, with which ListOffsets reveals them too.
JsonTask call_timestamps(Calls& calls, Caller& caller, const Json& params);

}  // namespace ottla::console
