// SPDX-License-Identifier: Apache-2.0
// What the handlers know of share groups and streams groups: the checks of a heartbeat that need no
// group, and its results.
// pure
#pragma once

#include <set>
#include <string>
#include <vector>

#include "ottla/result.h"
#include "protocol/group_records.h"
#include "protocol/share_group_heartbeat.h"
#include "protocol/streams_group_heartbeat.h"

namespace ottla::coordinator {

/// The groups rely on these checks.
Status validate_heartbeat(const protocol::ShareGroupHeartbeatRequest& request);
Status validate_heartbeat(const protocol::StreamsGroupHeartbeatRequest& request);

struct ShareHeartbeatResult : protocol::ShareGroupHeartbeatResponse {
    /// The shell should start the change `initialize_subscribed`.
    bool should_initialize = false;
};

struct StreamsHeartbeatResult : protocol::StreamsGroupHeartbeatResponse {
    /// The shell creates them on behalf of the client.
    std::vector<protocol::StreamsGroupTopologyValue::TopicInfo> missing_topics;
};

/// The status codes of StreamsGroupHeartbeat.
enum class StreamsStatus : int8_t {
    stale_topology = 0,
    missing_source_topics = 1,
    incorrectly_partitioned_topics = 2,
    missing_internal_topics = 3,
    shutdown_application = 4,
    assignment_delayed = 5,
    missing_client_tags = 6,
};

/// Every topic that the subtopologies of a request or a description name.
template <class Subtopology>
std::set<std::string> all_topics(const std::vector<Subtopology>& subtopologies) {
    std::set<std::string> names;
    for (const Subtopology& one : subtopologies) {
        names.insert(one.source_topics.begin(), one.source_topics.end());
        names.insert(one.repartition_sink_topics.begin(), one.repartition_sink_topics.end());
        for (const auto& topic : one.repartition_source_topics) names.insert(topic.name);
        for (const auto& topic : one.state_changelog_topics) names.insert(topic.name);
    }
    return names;
}

}  // namespace ottla::coordinator
