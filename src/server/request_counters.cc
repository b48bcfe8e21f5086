// SPDX-License-Identifier: Apache-2.0
#include "server/request_counters.h"

#include "protocol/field_access.h"

namespace ottla::server {

TrafficCounts& TrafficCounts::operator+=(const TrafficCounts& other) {
    bytes_in += other.bytes_in;
    records_in += other.records_in;
    bytes_out += other.bytes_out;
    records_out += other.records_out;
    rejected_produces += other.rejected_produces;
    rejected_fetches += other.rejected_fetches;
    return *this;
}

TrafficCounts& RequestCounters::traffic(const broker::PartitionKey& key) {
    std::vector<TrafficCounts>& partitions = topics_[key.topic_id];
    const auto index = static_cast<size_t>(key.index.value());
    if (index >= partitions.size()) partitions.resize(index + 1);
    return partitions[index];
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
