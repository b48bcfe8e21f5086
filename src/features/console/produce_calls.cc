// SPDX-License-Identifier: Apache-2.0
// The calls with which the console writes one record.
#include "client/topic_requests.h"
#include "features/console/calls.h"

#include <fmt/format.h>

#include "base/base64.h"
#include "base/json_writer.h"
#include "client/producer.h"
#include "config/topic_config.h"
#include "features/console/append_check.h"

namespace ottla::console {

namespace {

constexpr int16_t kProduceVersion = 11;
/// Less than a forwarded call may take.
constexpr Duration kProduceTimeout = std::chrono::seconds(8);

using NullableBytes = std::optional<std::string>;

Result<NullableBytes> bytes_in(const Json& object, std::string_view name) {
    const Json* const field = object.find(name);
    if (field != nullptr && field->kind() == Json::Kind::null) return NullableBytes();
    if (NullableBytes bytes = object.text(name).and_then(from_base64)) return bytes;
    return fail(ErrorCode::invalid_request, fmt::format("{} must be base64 or null", name));
}

Result<Buffer> batch_in(const Caller& caller, const Json& params) {
    client::RecordToSend record;
    TRY(record.key, bytes_in(params, "key"));
    TRY(record.value, bytes_in(params, "value"));
    const Json* const given = params.find("headers");
    if (given == nullptr || given->kind() != Json::Kind::list)
        return fail(ErrorCode::invalid_request, "headers must be a list");
    for (const Json& header : given->items()) {
        const std::optional<std::string> name = header.text("name");
        if (!name) return fail(ErrorCode::invalid_request, "a header needs a name");
        TRY(NullableBytes bytes, bytes_in(header, "value"));
        record.headers.push_back({*name, std::move(bytes)});
    }
    return batch_of(caller, {&record, 1});
}

Result<PartitionIndex> partition_index_in(const Json& params) {
    const int64_t index = params.integer("partition").value_or(-1);
    if (index < 0 || index > INT32_MAX)
        return fail(ErrorCode::invalid_request, "partition must be a partition's number");
    return PartitionIndex{static_cast<int32_t>(index)};
}

}  // namespace

JsonTask call_partition_of_key(Calls& /*calls*/, Caller& caller, const Json& params) {
    CO_TRY(const metadata::TopicPtr topic, caller.topic_in(params));
    CO_TRY(const NullableBytes key, bytes_in(params, "key"));
    const auto count = static_cast<int32_t>(topic->partitions.size());
    if (!key || count == 0)
        co_return fail(ErrorCode::invalid_request, "there is no key or no partition");
    co_return JsonWriter().number(client::partition_of_key(*key, count)).take();
}

JsonTask call_check_produce(Calls& calls, Caller& caller, const Json& params) {
    CO_TRY(const metadata::TopicPtr topic, caller.topic_in(params));
    CO_TRY(const PartitionIndex index, partition_index_in(params));
    CO_TRY(const Buffer batch, batch_in(caller, params));
    const TopicPartition to{topic->name, index};
    CO_TRY_STATUS(co_await check_append(calls, caller, to, batch));
    const broker::MetadataView& view = caller.services().metadata;
    const auto config = broker::partition_config(
        view.settings(), view.image().config(metadata::ResourceType::topic, topic->name));
    co_return JsonWriter()
        .open('{')
        .key("isCompacted")
        .flag(config.rules.compacted)
        .close('}')
        .take();
}

JsonTask call_produce(Calls& /*calls*/, Caller& caller, const Json& params) {
    CO_TRY(const metadata::TopicPtr topic, caller.topic_in(params));
    CO_TRY(const PartitionIndex index, partition_index_in(params));
    CO_TRY(const Buffer batch, batch_in(caller, params));
    const auto request =
        client::produce_request({topic->name}, {{index.value(), batch}}, kProduceTimeout);
    Buffer body = protocol::encode(kProduceVersion, request).flatten();
    CO_TRY(body, co_await caller.send(protocol::ApiKey::produce, kProduceVersion, std::move(body)));
    CO_TRY(const auto response, protocol::decode<protocol::ProduceResponse>(body, kProduceVersion));
    co_return protocol::to_json(kProduceVersion, response);
}

}  // namespace ottla::console
