// SPDX-License-Identifier: Apache-2.0
#include "features/groups/streams/topology.h"

#include <fmt/format.h>

#include <algorithm>

#include "features/groups/cluster_facts.h"
#include "features/groups/heartbeat_requests.h"
#include "features/groups/streams/tasks.h"

namespace ottla::coordinator {

namespace {

using Subtopology = Topology::Subtopology;
using Widths = std::map<std::string, int32_t>;

std::unexpected<Error> invalid_topology(std::string detail) {
    return fail(ErrorCode::streams_invalid_topology, std::move(detail));
}

std::string first_names(const std::set<std::string>& names) {
    constexpr size_t kMaxShown = 5;
    std::string text;
    size_t shown = 0;
    for (const std::string& name : names) {
        if (shown == kMaxShown) return fmt::format("{} and {} more", text, names.size() - shown);
        text += shown++ == 0 ? name : ", " + name;
    }
    return text;
}

bool are_indexes(const std::vector<int16_t>& indexes, size_t size) {
    return std::ranges::all_of(
        indexes, [size](int16_t index) { return index >= 0 && std::cmp_less(index, size); });
}

Status check_structure(const Topology& topology) {
    std::set<std::string> ids;
    for (const Subtopology& one : topology.subtopologies) {
        const std::string& id = one.subtopology_id;
        if (!ids.insert(id).second)
            return invalid_topology(fmt::format("Subtopology {} occurs twice.", id));
        if (one.source_topics.empty() && one.repartition_source_topics.empty()) {
            return invalid_topology(fmt::format("Subtopology {} has no source topic.", id));
        }
        for (const auto& topic : one.repartition_source_topics) {
            if (topic.partitions >= 0) continue;
            return invalid_topology(
                fmt::format("Topic {} has a negative partition count.", topic.name));
        }
        for (const auto& group : one.copartition_groups) {
            if (!are_indexes(group.source_topics, one.source_topics.size()) ||
                !are_indexes(group.repartition_source_topics,
                             one.repartition_source_topics.size())) {
                return invalid_topology(fmt::format(
                    "A copartition group of subtopology {} has an index out of range.", id));
            }
        }
    }
    return {};
}

/// Passes the known widths downstream. The widest go first, so each subtopology is visited once.
Status derive_repartition_widths(const Topology& topology, Widths& widths) {
    std::map<std::string, std::vector<size_t>> readers;
    for (size_t i = 0; i < topology.subtopologies.size(); ++i) {
        for (const std::string& topic : input_topics(topology.subtopologies[i]))
            readers[topic].push_back(i);
    }
    std::set<std::pair<int32_t, std::string>> pending;
    for (const auto& [topic, width] : widths) pending.emplace(width, topic);
    std::set<size_t> visited;
    while (!pending.empty()) {
        const auto [width, topic] = *pending.rbegin();
        pending.erase(std::prev(pending.end()));
        for (const size_t reader : readers[topic]) {
            if (!visited.insert(reader).second) continue;
            for (const std::string& sink : topology.subtopologies[reader].repartition_sink_topics) {
                if (widths.emplace(sink, width).second) pending.emplace(width, sink);
            }
        }
    }
    for (const auto& [topic, subtopologies] : readers) {
        if (widths.contains(topic)) continue;
        return invalid_topology(
            fmt::format("The partition count of repartition topic {} cannot be derived, because no "
                        "source topic leads to it.",
                        topic));
    }
    return {};
}

std::optional<TopologyProblem> copartition(const Subtopology& subtopology,
                                           const Topology::CopartitionGroup& group,
                                           Widths& widths) {
    std::set<std::string> fixed;
    std::set<std::string> flexible;
    for (const int16_t index : group.source_topics)
        fixed.insert(subtopology.source_topics[static_cast<size_t>(index)]);
    for (const int16_t index : group.repartition_source_topics) {
        const auto& topic = subtopology.repartition_source_topics[static_cast<size_t>(index)];
        (topic.partitions == 0 ? flexible : fixed).insert(topic.name);
    }
    int32_t width = 0;
    for (const std::string& topic : flexible) width = std::max(width, widths.at(topic));
    if (!fixed.empty()) width = widths.at(*fixed.begin());
    for (const std::string& topic : fixed) {
        if (widths.at(topic) == width) continue;
        return TopologyProblem{
            StreamsStatus::incorrectly_partitioned_topics,
            fmt::format("Topics {} and {} must be copartitioned, but have {} and {} partitions.",
                        *fixed.begin(), topic, width, widths.at(topic))};
    }
    for (const std::string& topic : flexible) widths[topic] = width;
    return std::nullopt;
}

std::optional<TopologyProblem> count_tasks(const Topology& topology, ConfiguredTopology& result) {
    Widths& widths = result.partition_counts;
    for (const Subtopology& one : topology.subtopologies) {
        for (const auto& group : one.copartition_groups) {
            if (auto problem = copartition(one, group, widths)) return problem;
        }
    }
    size_t total = 0;
    for (const Subtopology& one : topology.subtopologies) {
        int32_t& tasks = result.task_counts[one.subtopology_id];
        for (const std::string& topic : input_topics(one))
            tasks = std::max(tasks, widths.at(topic));
        for (const auto& topic : one.state_changelog_topics)
            widths[topic.name] = std::max(widths[topic.name], tasks);
        total += static_cast<size_t>(tasks);
    }
    if (total <= kMaxStreamsTasks) return std::nullopt;
    return TopologyProblem{
        StreamsStatus::incorrectly_partitioned_topics,
        fmt::format("The topology has {} tasks; the maximum is {}.", total, kMaxStreamsTasks)};
}

std::optional<TopologyProblem> check_internal_topics(const Topology& topology,
                                                     const ClusterFacts& cluster,
                                                     ConfiguredTopology& result) {
    std::vector<Topology::TopicInfo> internal;
    for (const Subtopology& one : topology.subtopologies) {
        copy_topic_infos(one.repartition_source_topics, internal);
        copy_topic_infos(one.state_changelog_topics, internal);
    }
    std::set<std::string> missing;
    for (Topology::TopicInfo& wanted : internal) {
        wanted.partitions = result.partition_counts.at(wanted.name);
        const metadata::TopicPtr topic = cluster.topic(wanted.name);
        if (!topic) {
            if (missing.insert(wanted.name).second) result.missing_topics.push_back(wanted);
        } else if (std::cmp_not_equal(topic->partitions.size(), wanted.partitions)) {
            result.missing_topics.clear();
            return TopologyProblem{
                StreamsStatus::incorrectly_partitioned_topics,
                fmt::format("Internal topic {} has {} partitions, but the topology needs {}.",
                            wanted.name, topic->partitions.size(), wanted.partitions)};
        }
    }
    if (missing.empty()) return std::nullopt;
    return TopologyProblem{StreamsStatus::missing_internal_topics,
                           "Internal topics are missing: " + first_names(missing)};
}

}  // namespace

Topology to_topology(const protocol::StreamsGroupHeartbeatRequest::Topology& sent) {
    Topology topology;
    topology.epoch = sent.epoch;
    for (const auto& from : sent.subtopologies) {
        Subtopology& to = topology.subtopologies.emplace_back();
        to.subtopology_id = from.subtopology_id;
        to.source_topics = from.source_topics;
        to.repartition_sink_topics = from.repartition_sink_topics;
        copy_topic_infos(from.state_changelog_topics, to.state_changelog_topics);
        copy_topic_infos(from.repartition_source_topics, to.repartition_source_topics);
        for (const auto& group : from.copartition_groups) {
            to.copartition_groups.push_back(
                {group.source_topics, group.source_topic_regex, group.repartition_source_topics});
        }
    }
    sort_subtopologies(topology);
    return topology;
}

void sort_subtopologies(Topology& topology) {
    std::ranges::sort(topology.subtopologies, {}, &Subtopology::subtopology_id);
}

const Subtopology* find_subtopology(const Topology& topology, const std::string& id) {
    const auto found =
        std::ranges::lower_bound(topology.subtopologies, id, {}, &Subtopology::subtopology_id);
    return found != topology.subtopologies.end() && found->subtopology_id == id ? &*found : nullptr;
}

std::vector<std::string> input_topics(const Subtopology& subtopology) {
    std::vector<std::string> topics = subtopology.source_topics;
    for (const auto& topic : subtopology.repartition_source_topics) topics.push_back(topic.name);
    return topics;
}

Result<ConfiguredTopology> configure_topology(const Topology& topology, ClusterFacts& cluster) {
    TRY_STATUS(check_structure(topology));
    ConfiguredTopology result;
    result.topics_seen = cluster.topics_version();
    result.metadata_hash = cluster.hash_of(all_topics(topology.subtopologies));
    std::set<std::string> missing;
    for (const Subtopology& one : topology.subtopologies) {
        for (const std::string& name : one.source_topics) {
            const metadata::TopicPtr topic = cluster.topic(name);
            if (!topic) missing.insert(name);
            result.partition_counts[name] =
                topic ? static_cast<int32_t>(topic->partitions.size()) : 0;
        }
        for (const auto& topic : one.repartition_source_topics) {
            if (topic.partitions > 0) result.partition_counts.emplace(topic.name, topic.partitions);
        }
    }
    TRY_STATUS(derive_repartition_widths(topology, result.partition_counts));
    if (!missing.empty()) {
        result.problem = {StreamsStatus::missing_source_topics,
                          fmt::format("Source topics {} are missing.", first_names(missing))};
    }
    if (!result.problem) result.problem = count_tasks(topology, result);
    if (!result.problem) result.problem = check_internal_topics(topology, cluster, result);
    if (result.problem) result.task_counts.clear();
    return result;
}

}  // namespace ottla::coordinator
