// SPDX-License-Identifier: Apache-2.0
#include "client/offsets.h"

#include <fmt/format.h>

#include "base/backoff.h"
#include "client/retry.h"
#include "protocol/list_offsets.h"

namespace ottla::client {

namespace {

using protocol::ListOffsetsRequest;
using protocol::ListOffsetsResponse;
using Found = std::map<TopicPartition, Offset>;

/// One request for each leader.
Task<Result<std::map<BrokerId, ListOffsetsRequest>>> requests_for(
    Client& client, std::vector<TopicPartition> partitions, int64_t timestamp, Instant deadline) {
    using Asked = decltype(protocol::ListOffsetsRequest::topics)::value_type;
    std::map<BrokerId, std::map<std::string, decltype(Asked::partitions)>> by_leader;
    Topic topic;
    for (const TopicPartition& wanted : partitions) {
        if (topic.leaders.empty() || topic.name != wanted.topic) {
            CO_TRY(topic, co_await client.topic(wanted.topic, false, deadline));
        }
        const auto leader = topic.leaders.find(wanted.partition.value());
        if (leader == topic.leaders.end()) {
            co_return fail(
                ErrorCode::invalid_argument,
                fmt::format("topic {} has no partition {}: it has {}, numbered from 0",
                            wanted.topic, wanted.partition.value(), topic.leaders.size()));
        }
        if (leader->second == kNoBroker) {
            co_return fail(
                ErrorCode::leader_not_available,
                fmt::format("{}-{} has no leader", wanted.topic, wanted.partition.value()));
        }
        // With the epoch, one that leads no more and does not know it is found out.
        by_leader[leader->second][wanted.topic].push_back(
            {.partition_index = wanted.partition.value(),
             .current_leader_epoch = topic.epochs.at(wanted.partition.value()),
             .timestamp = timestamp});
    }
    std::map<BrokerId, ListOffsetsRequest> requests;
    for (auto& [leader, topics] : by_leader) {
        ListOffsetsRequest& request = requests[leader];
        request.replica_id = kNoBroker.value();
        for (auto& [name, asked] : topics) {
            request.topics.push_back({.name = name, .partitions = std::move(asked)});
        }
    }
    co_return requests;
}

Status take_offsets(const ListOffsetsResponse& answer, Found& found) {
    for (const auto& topic : answer.topics) {
        for (const auto& partition : topic.partitions) {
            const auto code = static_cast<ErrorCode>(partition.error_code);
            if (code != ErrorCode::none) {
                return fail(code, fmt::format("{}-{}: {}", topic.name, partition.partition_index,
                                              name_of(code)));
            }
            found[{topic.name, PartitionIndex{partition.partition_index}}] =
                Offset{partition.offset};
        }
    }
    return {};
}

Task<Result<Found>> ask_once(Client& client,
                             std::vector<TopicPartition> partitions,
                             int64_t timestamp,
                             Instant deadline,
                             Isolation isolation) {
    CO_TRY(auto requests, co_await requests_for(client, partitions, timestamp, deadline));
    Found found;
    for (auto& [leader, request] : requests) {
        request.isolation_level = static_cast<int8_t>(isolation);
        const auto& first = request.topics.front();
        CO_TRY(
            Connection * connection,
            co_await client.leader(first.name, first.partitions.front().partition_index, deadline));
        CO_TRY(const auto answer, co_await connection->call(std::move(request), deadline));
        CO_TRY_STATUS(take_offsets(answer, found));
    }
    for (const TopicPartition& wanted : partitions) {
        if (found.contains(wanted)) continue;
        co_return fail(ErrorCode::malformed,
                       fmt::format("the ListOffsets response does not contain {}-{}", wanted.topic,
                                   wanted.partition.value()));
    }
    co_return found;
}

}  // namespace

Task<Result<Found>> offsets_at(Client& client,
                               std::vector<TopicPartition> partitions,
                               int64_t timestamp,
                               Instant deadline,
                               Isolation isolation) {
    for (Backoff backoff(client.runtime(), kDefaultBackoff);;) {
        auto found = co_await ask_once(client, partitions, timestamp, deadline, isolation);
        if (found) co_return found;
        const ErrorCode code = found.error().code;
        const bool is_moving = is_retriable(code) && code != ErrorCode::unknown_topic_or_partition;
        if (!is_moving || !backoff.has_time(deadline)) co_return found;
        for (const TopicPartition& partition : partitions) client.forget(partition.topic);
        (void)co_await backoff.sleep();
    }
}

}  // namespace ottla::client
