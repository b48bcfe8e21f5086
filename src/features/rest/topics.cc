// SPDX-License-Identifier: Apache-2.0
// The routes that describe brokers, topics and partitions.
#include <cstdint>
#include <string>
#include <utility>

#include "base/json_writer.h"
#include "config/topic_config.h"
#include "features/rest/call.h"
#include "protocol/list_offsets.h"
#include "shard/metadata_view.h"
#include "shard/topic_client.h"

namespace ottla::rest {

namespace {

constexpr size_t kEntriesPerStep = 1000;

void write_partition(JsonWriter& out, PartitionIndex index, const metadata::Partition& partition) {
    out.open('{')
        .key("partition")
        .number(index.value())
        .key("leader")
        .number(partition.leader.value())
        .key("replicas")
        .open('[');
    for (const BrokerId replica : partition.replicas) {
        out.open('{')
            .key("broker")
            .number(replica.value())
            .key("leader")
            .flag(replica == partition.leader);
        out.key("in_sync").flag(partition.in_isr(replica)).close('}');
    }
    out.close(']').close('}');
}

Task<ApiResult<int64_t>> list_offset(Call& call, broker::OffsetSpec spec) {
    protocol::ListOffsetsRequest request;
    request.replica_id = kNoBroker.value();
    request.topics.emplace_back().name = call.topic->name;
    request.topics.back().partitions.push_back(
        {*call.partition, kNoLeaderEpoch.value(), static_cast<int64_t>(spec)});
    const auto response = co_await call.shared.leaders.send(call.leader_of(*call.partition),
                                                            call.user, std::move(request));
    if (!response) co_return std::unexpected(kafka_error(response.error()));
    if (response->topics.empty() || response->topics[0].partitions.empty())
        co_return api_error(kKafkaError, "The leader's response is empty");
    const auto& found = response->topics[0].partitions[0];
    if (found.error_code != 0)
        co_return std::unexpected(kafka_error({ErrorCode{found.error_code}, {}}));
    co_return found.offset;
}

}  // namespace

BodyTask list_brokers(Call& call) {
    JsonWriter out;
    out.open('{').key("brokers").open('[');
    for (const metadata::Broker* const broker : call.services().metadata.image().live_brokers())
        out.number(broker->id.value());
    co_return out.close(']').close('}').take();
}

BodyTask list_topics(Call& call) {
    const metadata::ImagePtr image = call.services().metadata.image_pointer();
    JsonWriter out;
    out.open('[');
    size_t seen = 0;
    for (const auto& [name, topic] : image->topics) {
        if (!broker::is_internal_topic(name) && call.may(security::Operation::describe, name))
            out.text(name);
        if (++seen % kEntriesPerStep == 0) co_await call.runtime().yield();
    }
    co_return out.close(']').take();
}

BodyTask get_topic(Call& call) {
    CO_TRY(const std::string partitions, co_await get_partitions(call));
    const broker::MetadataView& view = call.services().metadata;
    const std::string& name = call.topic->name;
    JsonWriter out;
    out.open('{').key("name").text(name).key("configs").open('{');
    if (call.may(security::Operation::describe_configs, name)) {
        const TopicOverrides& overrides = view.image().config(metadata::ResourceType::topic, name);
        for (const Setting& row : topic_settings())
            out.key(row.name).text(topic_text(view.settings(), overrides, TopicTextKey{row.name}));
    }
    co_return out.close('}').key("partitions").raw(partitions).close('}').take();
}

BodyTask get_partitions(Call& call) {
    JsonWriter out;
    if (call.partition) {
        const PartitionIndex index{*call.partition};
        write_partition(out, index, *call.topic->partition(index));
        co_return out.take();
    }
    out.open('[');
    size_t seen = 0;
    for (const auto& [index, partition] : call.topic->partitions) {
        write_partition(out, index, *partition);
        if (++seen % kEntriesPerStep == 0) co_await call.runtime().yield();
    }
    co_return out.close(']').take();
}

BodyTask get_offsets(Call& call) {
    CO_TRY(const int64_t start, co_await list_offset(call, broker::OffsetSpec::earliest));
    CO_TRY(const int64_t end, co_await list_offset(call, broker::OffsetSpec::latest));
    co_return JsonWriter()
        .open('{')
        .key("beginning_offset")
        .number(start)
        .key("end_offset")
        .number(end)
        .close('}')
        .take();
}

}  // namespace ottla::rest
