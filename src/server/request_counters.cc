// SPDX-License-Identifier: Apache-2.0
#include "server/request_counters.h"

#include "protocol/field_access.h"

namespace ottla::server {

namespace {

bool is_routine_rejection(ErrorCode code) {
    switch (code) {
        case ErrorCode::not_leader_or_follower:
        case ErrorCode::fenced_leader_epoch:
        case ErrorCode::unknown_leader_epoch:
        case ErrorCode::replica_not_available:
        case ErrorCode::unknown_topic_or_partition:
        case ErrorCode::unknown_topic_id:
        case ErrorCode::inconsistent_topic_id:
        case ErrorCode::kafka_storage_error:
        case ErrorCode::offset_out_of_range:
        case ErrorCode::offset_not_available:
        case ErrorCode::message_too_large:
        case ErrorCode::record_list_too_large:
        case ErrorCode::concurrent_transactions:
        case ErrorCode::topic_authorization_failed: return true;
        default: return false;
    }
}

/// Healthy clients get these codes, and repeat the request without telling the application.
bool is_protocol_step(protocol::ApiKey api, ErrorCode code) {
    switch (code) {
        case ErrorCode::member_id_required:
        case ErrorCode::rebalance_in_progress:
        case ErrorCode::stale_member_epoch:
        case ErrorCode::not_coordinator:
        case ErrorCode::coordinator_load_in_progress:
        case ErrorCode::unstable_offset_commit:
        case ErrorCode::concurrent_transactions:
        case ErrorCode::unknown_subscription_id: return true;
        // The first such request creates the coordinator's topic.
        case ErrorCode::coordinator_not_available: return api == protocol::ApiKey::find_coordinator;
        default: return false;
    }
}

}  // namespace

TrafficCounts TrafficCounts::rejected_produce(ErrorCode code) {
    return {.rejected_produces = 1, .failed_produces = is_routine_rejection(code) ? 0U : 1U};
}

TrafficCounts TrafficCounts::rejected_fetch(ErrorCode code) {
    return {.rejected_fetches = 1, .failed_fetches = is_routine_rejection(code) ? 0U : 1U};
}

TrafficCounts& TrafficCounts::operator+=(const TrafficCounts& other) {
    bytes_in += other.bytes_in;
    records_in += other.records_in;
    bytes_out += other.bytes_out;
    records_out += other.records_out;
    rejected_produces += other.rejected_produces;
    rejected_fetches += other.rejected_fetches;
    produces += other.produces;
    fetches += other.fetches;
    failed_produces += other.failed_produces;
    failed_fetches += other.failed_fetches;
    return *this;
}

void RequestCounters::add_traffic(const broker::PartitionKey& key, const TrafficCounts& counts) {
    std::vector<TrafficCounts>& partitions = topics_[key.topic_id];
    const auto index = static_cast<size_t>(key.index.value());
    if (index >= partitions.size()) partitions.resize(index + 1);
    partitions[index] += counts;
    total_ += counts;
}

void RequestCounters::count_error(protocol::ApiKey api, int16_t code) {
    ++apis_.errors[{api, code}];
    if (!is_protocol_step(api, ErrorCode{code})) uncharged_ = {uncharged_.first + 1, code};
}

void RequestCounters::count_errors(protocol::ApiKey api,
                                   int16_t version,
                                   const protocol::Layout& layout,
                                   const void* response) {
    using protocol::Kind;
    using protocol::Shape;
    for (const protocol::FieldLayout& field : layout.fields) {
        if (!field.versions.contains(version)) continue;
        const void* at = protocol::place(field, response);
        if (field.kind == Kind::int16 && field.shape == Shape::single) {
            const int16_t code = protocol::member<int16_t>(at);
            if (code != 0 && field.name.ends_with("rrorCode")) count_error(api, code);
        }
        if (field.kind != Kind::structure) continue;
        if (field.shape == Shape::optional_array) at = field.ops->peek(at);
        if (at == nullptr || field.shape == Shape::single || field.shape == Shape::optional)
            continue;
        const auto [first, count] = field.ops->elements(at);
        for (size_t i = 0; i < count; ++i) {
            count_errors(api, version, *field.structure, first + i * field.structure->size);
        }
    }
}

void RequestCounters::count_throttling(protocol::ApiKey api, Duration time) {
    Throttling& throttling = apis_.throttling[api];
    ++throttling.requests;
    throttling.time += time;
}

}  // namespace ottla::server
