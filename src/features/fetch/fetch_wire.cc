// SPDX-License-Identifier: Apache-2.0
#include "features/fetch/fetch_wire.h"

#include <algorithm>

#include "features/fetch/fetch.h"
#include "metadata/new_addresses.h"

namespace ottla::server {

namespace {

constexpr int16_t kLastWithoutStorageError = 5;
/// Consumers may read from followers (KIP-392).
constexpr int16_t kFirstFromAnyReplica = 11;
constexpr int8_t kReadCommittedLevel = 1;

/// A consumer that is sent to a follower in this rack may not find it yet.
bool has_new_address_in(const metadata::MetadataImage& image, const std::string& rack) {
    return std::ranges::any_of(image.brokers, [&](const auto& one) {
        return one.second->rack == rack && !one.second->fenced &&
               metadata::has_new_address(image, one.first);
    });
}

uint32_t at_least_zero(int32_t value) { return static_cast<uint32_t>(std::max(value, 0)); }

/// The errors that clients expect in a fetch response; any other would break them.
ErrorCode error_for_client(ErrorCode error, int16_t version) {
    switch (error) {
        case ErrorCode::none:
        case ErrorCode::offset_out_of_range:
        case ErrorCode::corrupt_message:
        case ErrorCode::unknown_topic_or_partition:
        case ErrorCode::not_leader_or_follower:
        case ErrorCode::fenced_leader_epoch:
        case ErrorCode::unknown_leader_epoch:
        case ErrorCode::offset_not_available:
        case ErrorCode::offset_moved_to_tiered_storage:
        case ErrorCode::replica_not_available:
        case ErrorCode::topic_authorization_failed:
        case ErrorCode::unknown_topic_id: return error;
        case ErrorCode::corrupt: return ErrorCode::corrupt_message;
        case ErrorCode::io_error:
        case ErrorCode::kafka_storage_error:
            return version <= kLastWithoutStorageError ? ErrorCode::not_leader_or_follower
                                                       : ErrorCode::kafka_storage_error;
        default: return ErrorCode::unknown_server_error;
    }
}

}  // namespace

broker::FetchCaller caller_of(const FetchContext& context, const protocol::FetchRequest& request) {
    const bool has_state = context.version() >= kFirstFetchWithReplicaState;
    broker::FetchCaller caller;
    caller.replica = BrokerId{has_state ? request.replica_state.replica_id : request.replica_id};
    caller.committed = request.isolation_level == kReadCommittedLevel;
    if (caller.is_follower()) {
        caller.replica_epoch = BrokerEpoch{request.replica_state.replica_epoch};
        return caller;
    }
    caller.is_plaintext = !context.session.has_tls;
    caller.from_any = context.version() >= kFirstFromAnyReplica;
    if (caller.from_any && !request.rack_id.empty() && context.feature().is_rack_aware() &&
        !has_new_address_in(context.image(), request.rack_id)) {
        caller.rack = std::make_shared<const std::string>(request.rack_id);
    }
    return caller;
}

broker::FetchLimits limits_of(const FetchContext& context,
                              const protocol::FetchRequest& request,
                              Instant arrived) {
    const size_t max_bytes =
        std::min<size_t>(at_least_zero(request.max_bytes), context.feature().max_response_bytes());
    return {.min_bytes = std::min<size_t>(at_least_zero(request.min_bytes), max_bytes),
            .max_bytes = max_bytes,
            .deadline = arrived + std::chrono::milliseconds(at_least_zero(request.max_wait_ms))};
}

broker::FetchPosition position_of(const protocol::FetchRequest::FetchPartition& wanted) {
    return {
        .from = Offset{wanted.fetch_offset},
        .replica_log_start = Offset{wanted.log_start_offset},
        .max_bytes = at_least_zero(wanted.partition_max_bytes),
        .current_leader_epoch = std::max(LeaderEpoch{wanted.current_leader_epoch}, kNoLeaderEpoch),
        .last_fetched_epoch = LeaderEpoch{wanted.last_fetched_epoch}};
}

// An error carries no offsets, and its records are empty, not null.
protocol::FetchResponse::PartitionData& add_partition(protocol::FetchResponse& response,
                                                      int16_t version,
                                                      const broker::FetchTopic& topic,
                                                      PartitionIndex index,
                                                      replication::FetchAnswer& result) {
    auto& topics = response.responses;
    if (topics.empty() || topics.back().topic != topic.name || topics.back().topic_id != topic.id) {
        topics.push_back({.topic = topic.name, .topic_id = topic.id, .partitions = {}});
    }
    auto& data = topics.back().partitions.emplace_back();
    data.partition_index = index.value();
    data.error_code = wire_code(error_for_client(result.error, version));
    data.high_watermark = result.high_watermark.value();
    data.last_stable_offset = result.last_stable_offset.value();
    data.log_start_offset = result.log_start.value();
    data.records = std::move(result.records);
    data.ottla_is_intact = result.purges.is_intact;
    data.ottla_purge_count = result.purges.count;
    data.preferred_read_replica = result.preferred.value();
    if (result.diverging)
        data.diverging_epoch = {result.diverging->epoch.value(), result.diverging->end.value()};
    return data;
}

}  // namespace ottla::server
