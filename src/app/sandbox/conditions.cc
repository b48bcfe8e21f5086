// SPDX-License-Identifier: Apache-2.0
#include "app/sandbox/conditions.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

namespace ottla::app::sandbox {
namespace {

Status check_replicas(const Views& views, std::string_view topic, const PartitionView& partition) {
    std::set<int32_t> running;
    for (const int32_t replica : partition.replica_nodes) {
        if (views.contains(replica)) running.insert(replica);
    }
    if (partition.leader_id == kNoBroker.value()) {
        if (running.size() < partition.replica_nodes.size()) return {};
        return fail(kNotYet, fmt::format("{}-{} has no leader", topic, partition.partition_index));
    }
    const std::set<int32_t> in_sync(partition.isr_nodes.begin(), partition.isr_nodes.end());
    if (in_sync == running) return {};
    return fail(kNotYet, fmt::format("the in-sync replicas of {}-{} are [{}] instead of [{}]",
                                     topic, partition.partition_index, fmt::join(in_sync, ", "),
                                     fmt::join(running, ", ")));
}

/// By topic and partition, as the first node has named them.
using Leaders = std::map<std::pair<std::string, int32_t>, int32_t>;

Status check_topic(const Views& views,
                   const protocol::MetadataResponse::MetadataResponseTopic& topic,
                   Leaders& leaders) {
    const std::string name = topic.name.value_or("");
    for (const PartitionView& one : topic.partitions) {
        TRY_STATUS(check_replicas(views, name, one));
        const auto first = leaders.try_emplace({name, one.partition_index}, one.leader_id);
        if (first.first->second == one.leader_id) continue;
        return fail(kNotYet, fmt::format("the nodes name different leaders of {}-{}", name,
                                         one.partition_index));
    }
    return {};
}

}  // namespace

Status check_settled(const Views& views) {
    std::set<int32_t> running;
    for (const auto& [id, view] : views) running.insert(id);
    Leaders leaders;
    for (const auto& [id, view] : views) {
        std::set<int32_t> brokers;
        for (const auto& broker : view.brokers) brokers.insert(broker.node_id);
        if (brokers != running) {
            return fail(kNotYet, fmt::format("node {} lists the brokers [{}] instead of [{}]", id,
                                             fmt::join(brokers, ", "), fmt::join(running, ", ")));
        }
        if (view.topics.size() != views.begin()->second.topics.size())
            return fail(kNotYet, "the nodes list different topics");
        for (const auto& topic : view.topics) TRY_STATUS(check_topic(views, topic, leaders));
    }
    return {};
}

Result<PartitionView> find_partition(const Views& views, const TopicPartition& partition) {
    const int32_t index = partition.partition.value();
    Result<PartitionView> newest = fail(
        ErrorCode::invalid_argument, fmt::format("the topic {} does not exist", partition.topic));
    for (const auto& [id, view] : views) {
        const auto topic = std::ranges::find_if(
            view.topics, [&partition](const auto& one) { return one.name == partition.topic; });
        if (topic == view.topics.end()) continue;
        const auto found =
            std::ranges::find(topic->partitions, index, &PartitionView::partition_index);
        if (found != topic->partitions.end()) {
            if (!newest || found->leader_epoch > newest->leader_epoch) newest = *found;
        } else if (!newest) {
            newest.error().detail =
                fmt::format("the topic {} has no partition {}: it has {}, numbered from 0",
                            partition.topic, index, topic->partitions.size());
        }
    }
    return newest;
}

std::vector<int32_t> led_by(std::vector<int32_t> replicas, int32_t leader) {
    if (std::erase(replicas, leader) == 0 && !replicas.empty()) replicas.pop_back();
    replicas.insert(replicas.begin(), leader);
    return replicas;
}

Status check_members(const client::DescribedGroup& group, const Request& request) {
    const auto members = std::ssize(group.members);
    if (members != request.members.value_or(members)) {
        return fail(kNotYet, fmt::format("the group {} has {} member(s) instead of {}", group.id,
                                         members, *request.members));
    }
    const bool may_be_empty = request.no_lag || request.members == 0;
    if (group.state == "Stable" || (group.state == "Empty" && may_be_empty)) return {};
    return fail(kNotYet, fmt::format("the group {} is in the state {}", group.id, group.state));
}

}  // namespace ottla::app::sandbox
