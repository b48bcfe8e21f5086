// SPDX-License-Identifier: Apache-2.0
// The Produce and Fetch requests that our producers, consumers and mirrors send, whether over a connection or as the
// user of an HTTP request. shard/replica_session.h adds the partitions of a fetch session.
// pure
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "client/record_types.h"
#include "protocol/fetch.h"
#include "protocol/produce.h"

namespace ottla::client {

/// The version of a request decides which of the two is sent.
struct TopicRef {
    std::string name;
    Uuid id{};
};

/// With acks=all. `batches` are by partition.
inline protocol::ProduceRequest produce_request(TopicRef topic,
                                                const std::map<int32_t, Buffer>& batches,
                                                Duration timeout) {
    protocol::ProduceRequest request;
    request.acks = -1;
    request.timeout_ms = static_cast<int32_t>(timeout / std::chrono::milliseconds(1));
    auto& data = request.topic_data.emplace_back();
    data.name = std::move(topic.name);
    data.topic_id = topic.id;
    for (const auto& [partition, batch] : batches)
        data.partition_data.push_back({partition, batch});
    return request;
}

/// Of a request with one batch.
inline Result<protocol::ProduceResponse::PartitionProduceResponse> produce_result(
    const protocol::ProduceResponse& response) {
    if (response.responses.size() == 1 && response.responses[0].partition_responses.size() == 1)
        return response.responses[0].partition_responses[0];
    return fail(ErrorCode::malformed,
                "the Produce response does not match the requested partitions");
}

struct FetchOptions {
    Isolation isolation = Isolation::read_uncommitted;
    Duration max_wait{};
    int32_t min_bytes = 0;
    int32_t max_bytes = INT32_MAX;
};

using FetchPartitions = std::vector<protocol::FetchRequest::FetchPartition>;

/// Without topics, for a caller that has several or a session.
inline protocol::FetchRequest fetch_request(const FetchOptions& options) {
    protocol::FetchRequest request;
    request.max_wait_ms = static_cast<int32_t>(options.max_wait / std::chrono::milliseconds(1));
    request.min_bytes = options.min_bytes;
    request.max_bytes = options.max_bytes;
    request.isolation_level = std::to_underlying(options.isolation);
    return request;
}

inline protocol::FetchRequest fetch_request(TopicRef topic,
                                            FetchPartitions partitions,
                                            const FetchOptions& options) {
    protocol::FetchRequest request = fetch_request(options);
    request.topics.push_back({std::move(topic.name), topic.id, std::move(partitions)});
    return request;
}

}  // namespace ottla::client
