// SPDX-License-Identifier: Apache-2.0
// The calls with which the console writes one record.
#include "client/topic_requests.h"
#include "features/console/calls.h"

#include <fmt/format.h>

#include "base/base64.h"
#include "base/json_writer.h"
#include "client/producer.h"
#include "config/topic_config.h"
#include "metadata/mirrors.h"
#include "records/records.h"
#include "records/validate.h"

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

OptionalBytes view_of(const NullableBytes& bytes) {
    return bytes ? OptionalBytes(as_bytes(*bytes)) : std::nullopt;
}

Result<Buffer> batch_in(const Caller& caller, const Json& params) {
    TRY(const NullableBytes key, bytes_in(params, "key"));
    TRY(const NullableBytes value, bytes_in(params, "value"));
    const Json* const given = params.find("headers");
    if (given == nullptr || given->kind() != Json::Kind::list)
        return fail(ErrorCode::invalid_request, "headers must be a list");
    std::vector<std::pair<std::string, NullableBytes>> owned;
    for (const Json& header : given->items()) {
        const std::optional<std::string> name = header.text("name");
        if (!name) return fail(ErrorCode::invalid_request, "a header needs a name");
        TRY(NullableBytes bytes, bytes_in(header, "value"));
        owned.emplace_back(*name, std::move(bytes));
    }
    std::vector<RecordHeader> headers;
    headers.reserve(owned.size());
    for (const auto& [name, bytes] : owned) headers.push_back({name, view_of(bytes)});
    BatchBuilder builder(caller.services().codecs, {});
    builder.append(caller.runtime().wall_time(), view_of(key), view_of(value), headers);
    return builder.finish();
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

JsonTask call_check_produce(Calls& /*calls*/, Caller& caller, const Json& params) {
    CO_TRY(const metadata::TopicPtr topic, caller.topic_in(params));
    if (!caller.may(security::Operation::write, security::ResourceType::topic, topic->name))
        co_return std::unexpected(controller::not_authorized(security::ResourceType::topic));
    CO_TRY(const Buffer batch, batch_in(caller, params));
    if (broker::is_internal_topic(topic->name))
        co_return fail(ErrorCode::policy_violation, "clients cannot produce to internal topics");
    const broker::MetadataView& view = caller.services().metadata;
    CO_TRY_STATUS(metadata::check_not_mirrored(view.image(), topic->name, "get records"));
    const auto config = broker::partition_config(
        view.settings(), view.image().config(metadata::ResourceType::topic, topic->name));
    const auto valid = validate_produced(batch, config.rules, caller.runtime().wall_time(),
                                         caller.services().codecs);
    if (!valid) {
        const Rejection& why = valid.error();
        co_return fail(ErrorCode::invalid_request,
                       why.records.empty() ? why.error.detail : why.records.front().message);
    }
    JsonWriter out;
    out.open('{').key("isCompacted").flag(config.rules.compacted);
    out.key("minInSync").number(config.min_in_sync);
    out.key("validatesKey").flag(config.rules.key_subject != SubjectStrategy::none);
    out.key("validatesValue").flag(config.rules.value_subject != SubjectStrategy::none);
    co_return out.close('}').take();
}

JsonTask call_produce(Calls& /*calls*/, Caller& caller, const Json& params) {
    CO_TRY(const metadata::TopicPtr topic, caller.topic_in(params));
    const int64_t index = params.integer("partition").value_or(-1);
    if (index < 0 || index > INT32_MAX)
        co_return fail(ErrorCode::invalid_request, "partition must be a partition's number");
    CO_TRY(const Buffer batch, batch_in(caller, params));
    const auto request = client::produce_request(
        {topic->name}, {{static_cast<int32_t>(index), batch}}, kProduceTimeout);
    Buffer body = protocol::encode(kProduceVersion, request).flatten();
    CO_TRY(body, co_await caller.send(protocol::ApiKey::produce, kProduceVersion, std::move(body)));
    CO_TRY(const auto response, protocol::decode<protocol::ProduceResponse>(body, kProduceVersion));
    co_return protocol::to_json(kProduceVersion, response);
}

}  // namespace ottla::console
