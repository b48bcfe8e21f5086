// SPDX-License-Identifier: Apache-2.0
#include "app/cli/partition_states.h"

#include <algorithm>

#include "app/cli/requests.h"
#include "app/cli/take_survey.h"
#include "base/numbers.h"

namespace ottla::app {

namespace {

constexpr Duration kReassignmentsTimeout = std::chrono::seconds(3);

bool has_replica_outside_isr(const TopicMetadata& topic) {
    return std::ranges::any_of(topic.partitions, [](const PartitionMetadata& one) {
        return one.isr_nodes.size() < one.replica_nodes.size();
    });
}

Task<Result<std::vector<TopicMetadata>>> all_topics_at(Session session,
                                                       std::optional<Endpoint> source) {
    CO_TRY(client::Connection* const connection,
           co_await connect_to_source(session, std::move(source)));
    protocol::MetadataRequest request;
    request.allow_auto_topic_creation = false;
    CO_TRY(auto metadata, co_await connection->call(std::move(request), session.deadline()));
    co_return std::move(metadata.topics);
}

/// min.insync.replicas of the replicated topics, as far as the user may see it.
Task<Result<std::map<std::string, size_t>>> request_min_isr(Session session,
                                                            std::span<const TopicMetadata> topics) {
    constexpr size_t kTopicsPerRequest = 1000;
    std::map<std::string, size_t> found;
    protocol::DescribeConfigsRequest request;
    for (const TopicMetadata& topic : topics) {
        if (std::ranges::any_of(topic.partitions,
                                [](const auto& one) { return one.replica_nodes.size() > 1; })) {
            request.resources.push_back(
                {.resource_type = static_cast<int8_t>(client::ConfigOf::topic),
                 .resource_name = topic.name.value_or(""),
                 .configuration_keys = std::vector<std::string>{"min.insync.replicas"}});
        }
        if (request.resources.size() < (&topic == &topics.back() ? 1 : kTopicsPerRequest)) continue;
        CO_TRY(const auto response, co_await call_any(session, std::exchange(request, {})));
        for (const auto& result : response.results) {
            for (const auto& entry : result.configs)
                found[result.resource_name] =
                    whole_number<size_t>(entry.value.value_or("")).value_or(1);
        }
    }
    co_return found;
}

}  // namespace

Task<Reassignments> find_reassignments(Session session, std::span<const TopicMetadata> topics) {
    if (std::ranges::none_of(topics, has_replica_outside_isr)) co_return Reassignments();
    const auto lost_quorum = co_await find_lost_quorum(session);
    if (lost_quorum) co_return Reassignments();
    session.timeout = std::min(session.timeout, kReassignmentsTimeout);
    Result<Reassignments> moves = co_await list_reassignments(session);
    co_return std::move(moves).value_or(Reassignments());
}

Reassignment reassignment_of(const TopicMetadata& topic,
                             const PartitionMetadata& partition,
                             const Reassignments& moves) {
    const auto move =
        moves.find({topic.name.value_or(""), PartitionIndex{partition.partition_index}});
    // The two responses are from different moments.
    const bool is_current = move != moves.end() && move->second.replicas == partition.replica_nodes;
    return is_current ? move->second : Reassignment();
}

health::PartitionState partition_state(const TopicMetadata& topic,
                                       const PartitionMetadata& partition,
                                       const Reassignments& moves) {
    const Reassignment move = reassignment_of(topic, partition, moves);
    const size_t replicas = partition.replica_nodes.size();
    return {.has_leader = partition.leader_id >= 0,
            .replicas = replicas,
            .adding = std::min(move.adding.size(), replicas),
            .removing = std::min(move.removing.size(), replicas),
            .in_sync = partition.isr_nodes.size()};
}

size_t replication_factor(const TopicMetadata& topic, const Reassignments& moves) {
    const auto first =
        std::ranges::min_element(topic.partitions, {}, &PartitionMetadata::partition_index);
    return first == topic.partitions.end()
               ? 0
               : partition_state(topic, *first, moves).replication_factor();
}

Task<Result<health::PartitionCounts>> count_partitions(Session session,
                                                       const health::Survey& survey) {
    CO_TRY(auto topics, co_await all_topics_at(session, source_of(survey)));
    Reassignments moves = co_await find_reassignments(session, topics);
    if (std::ranges::any_of(topics, has_replica_outside_isr)) {
        // With the reassignments from before and after the metadata, one that starts or ends meanwhile is known.
        CO_TRY(topics, co_await all_topics_at(session, source_of(survey)));
        Reassignments later = co_await find_reassignments(session, topics);
        moves.merge(later);
    }
    CO_TRY(const auto min_isr, co_await request_min_isr(session, topics));
    const std::set<int32_t> unreachable = survey.unreachable();
    const auto is_unreachable = [&](int32_t id) { return unreachable.contains(id); };
    health::PartitionCounts counts;
    for (const TopicMetadata& topic : topics) {
        const std::string name = topic.name.value_or("");
        for (const PartitionMetadata& partition : topic.partitions) {
            health::PartitionState state = partition_state(topic, partition, moves);
            state.is_min_in_sync_known = min_isr.contains(name);
            if (state.is_min_in_sync_known) state.min_in_sync = min_isr.at(name);
            state.has_unreachable_leader = is_unreachable(partition.leader_id);
            state.has_unreachable_isr_member =
                std::ranges::any_of(partition.isr_nodes, is_unreachable);
            counts.add(name, partition.partition_index, state);
        }
    }
    co_return counts;
}

}  // namespace ottla::app
