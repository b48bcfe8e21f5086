// SPDX-License-Identifier: Apache-2.0
// The topology of a streams group, and what follows from it and the cluster's topics: the partition
// counts of internal topics and the tasks of each subtopology. That is derived again after a load.
//
// A repartition topic without a fixed count is as wide as the widest input of the subtopologies
// that write it, or as the topics that it is copartitioned with. A subtopology has as many tasks,
// and its changelogs as many partitions, as its widest input.
// pure
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "ottla/result.h"
#include "protocol/group_records.h"
#include "protocol/streams_group_heartbeat.h"

namespace ottla::coordinator {

class ClusterFacts;
enum class StreamsStatus : int8_t;

/// Subtopologies are sorted by id.
using Topology = protocol::StreamsGroupTopologyValue;

struct TopologyProblem {
    StreamsStatus status;
    std::string detail;
};

struct ConfiguredTopology {
    /// The ClusterFacts::topics_version that this was derived from.
    uint64_t topics_seen = 0;
    int64_t metadata_hash = 0;
    /// With one, the group is not ready and has no tasks.
    std::optional<TopologyProblem> problem;
    std::map<std::string, int32_t> partition_counts;
    std::map<std::string, int32_t> task_counts;
    std::vector<Topology::TopicInfo> missing_topics;
};

Topology to_topology(const protocol::StreamsGroupHeartbeatRequest::Topology& sent);
void sort_subtopologies(Topology& topology);
/// Null if there is none with that id.
const Topology::Subtopology* find_subtopology(const Topology& topology, const std::string& id);
/// Its source topics and repartition source topics.
std::vector<std::string> input_topics(const Topology::Subtopology& subtopology);

/// Fails with streams_invalid_topology if no set of topics could make the topology work.
Result<ConfiguredTopology> configure_topology(const Topology& topology, ClusterFacts& cluster);

/// Between the TopicInfo structs of requests, records and responses.
template <class From, class To>
void copy_topic_infos(const std::vector<From>& topics, std::vector<To>& into) {
    for (const From& topic : topics) {
        into.push_back({topic.name, topic.partitions, topic.replication_factor, {}});
        for (const auto& config : topic.topic_configs)
            into.back().topic_configs.push_back({config.key, config.value});
    }
}

}  // namespace ottla::coordinator
