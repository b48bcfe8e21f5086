// SPDX-License-Identifier: Apache-2.0
#include "client/log_ranges.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "base/backoff.h"
#include "client/offsets.h"
#include "protocol/list_offsets.h"

namespace ottla::client {

namespace {

/// For leaders that are changing, or still opening their logs.
constexpr Duration kLeaderRetryTime = std::chrono::seconds(2);

using OffsetRequests = std::map<Endpoint, protocol::ListOffsetsRequest>;

std::map<TopicPartition, Offset> listed_offsets(const protocol::ListOffsetsResponse& response) {
    std::map<TopicPartition, Offset> offsets;
    for (const auto& topic : response.topics) {
        for (const auto& one : topic.partitions) {
            if (one.error_code != 0) continue;
            offsets[{topic.name, PartitionIndex{one.partition_index}}] = Offset{one.offset};
        }
    }
    return offsets;
}

Task<Status> read_ranges_at(Client& client,
                            Endpoint leader,
                            protocol::ListOffsetsRequest request,
                            Instant deadline,
                            LogRanges& ranges) {
    request.replica_id = kNoBroker.value();
    std::map<TopicPartition, Offset> starts;
    std::map<TopicPartition, Offset> ends;
    for (const int64_t timestamp : {kLogStart, kLogEnd}) {
        for (auto& topic : request.topics) {
            for (auto& partition : topic.partitions) partition.timestamp = timestamp;
        }
        const Instant until = std::min(deadline, client.runtime().now() + kLeaderTimeout);
        CO_TRY(Connection* const connection, co_await client.at(leader, until));
        CO_TRY(const auto response, co_await connection->call(request, until));
        (timestamp == kLogStart ? starts : ends) = listed_offsets(response);
    }
    for (const auto& [partition, end] : ends) {
        if (starts.contains(partition)) ranges[partition] = LogRange{starts[partition], end};
    }
    co_return Status();
}

/// Also gives each of `wanted` that exists an entry in `ranges`.
Task<Result<OffsetRequests>> plan_offset_requests(Client& client,
                                                  const std::set<TopicPartition>& wanted,
                                                  Instant deadline,
                                                  LogRanges& ranges) {
    protocol::MetadataRequest request;
    request.allow_auto_topic_creation = false;
    auto& names = request.topics.emplace();
    for (const TopicPartition& one : wanted) {
        if (names.empty() || names.back().name != one.topic) names.push_back({.name = one.topic});
    }
    CO_TRY(Connection* const connection, co_await client.any(deadline));
    CO_TRY(const auto metadata, co_await connection->call(std::move(request), deadline));
    std::map<int32_t, Endpoint> brokers;
    for (const auto& broker : metadata.brokers)
        brokers[broker.node_id] = {broker.host, static_cast<uint16_t>(broker.port)};
    OffsetRequests requests;
    for (const auto& topic : metadata.topics) {
        for (const auto& one : topic.partitions) {
            const TopicPartition partition{topic.name.value_or(""),
                                           PartitionIndex{one.partition_index}};
            if (!wanted.contains(partition)) continue;
            ranges.try_emplace(partition);
            if (!brokers.contains(one.leader_id)) continue;
            auto& topics = requests[brokers[one.leader_id]].topics;
            if (topics.empty() || topics.back().name != partition.topic)
                topics.push_back({.name = partition.topic});
            topics.back().partitions.push_back(
                {.partition_index = one.partition_index, .current_leader_epoch = one.leader_epoch});
        }
    }
    co_return requests;
}

}  // namespace

Task<Result<LogRanges>> request_log_ranges(Client& client,
                                           std::set<TopicPartition> partitions,
                                           Instant deadline) {
    Runtime& runtime = client.runtime();
    const Instant last_attempt =
        runtime.now() + std::min(kLeaderRetryTime, (deadline - runtime.now()) / 2);
    LogRanges ranges;
    for (Backoff backoff(runtime, kDefaultBackoff); !partitions.empty();) {
        CO_TRY(OffsetRequests requests,
               co_await plan_offset_requests(client, partitions, deadline, ranges));
        if (requests.empty()) break;
        std::vector<Task<Status>> reads;
        reads.reserve(requests.size());
        for (auto& [leader, request] : requests)
            reads.push_back(read_ranges_at(client, leader, std::move(request), deadline, ranges));
        (void)co_await when_all(runtime, std::move(reads));
        std::erase_if(partitions, [&](const TopicPartition& one) {
            return !ranges.contains(one) || ranges[one];
        });
        if (partitions.empty() || runtime.now() >= last_attempt) break;
        CO_TRY_STATUS(co_await backoff.sleep());
    }
    co_return ranges;
}

}  // namespace ottla::client
