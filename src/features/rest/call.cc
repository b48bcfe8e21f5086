// SPDX-License-Identifier: Apache-2.0
#include "features/rest/call.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "audit/queue.h"
#include "base/json_writer.h"
#include "base/numbers.h"
#include "config/http_listeners.h"
#include "ottla/workers.h"
#include "shard/metadata_view.h"

namespace ottla::rest {

namespace {

Task<ApiResult<Json>> call_registry(const Call& call, std::string target, std::string body) {
    broker::RegistryCall request{body.empty() ? "GET" : "POST",
                                 std::move(target),
                                 {},
                                 "User:" + call.user.user,
                                 call.user.client_host};
    request.body = std::move(body);
    const broker::RegistryResponse response =
        co_await call.shared.registry.call(std::move(request));
    auto parse = [&] { return web::parse_body(response.body); };
    CO_TRY(Json json,
           co_await run_on_worker(call.runtime(), parse, response.body.size() > 16UZ * 1024));
    if (response.status == 200) co_return json;
    int code = response.status >= 500 ? kRetriableKafkaError : kInvalidSchema;
    if (response.status == 403) code = web::kForbidden;
    co_return api_error(code, "Schema registry: " + json.text("message").value_or(""));
}

}  // namespace

web::ApiError kafka_error(const Error& error) {
    const std::string message =
        fmt::format("{}{}{}", name_of(error.code), error.detail.empty() ? "" : ": ", error.detail);
    switch (error.code) {
        case ErrorCode::topic_authorization_failed: return {web::kForbidden, message};
        case ErrorCode::offset_out_of_range: return {400, message};
        default: return {is_transient(error.code) ? kRetriableKafkaError : kKafkaError, message};
    }
}

bool Call::may(security::Operation operation, std::string_view name) const {
    return services().metadata.access().allow({"User:" + user.user, user.client_host}, operation,
                                              security::ResourceType::topic, name);
}

ApiResult<void> Call::open_topic(security::Operation operation) {
    const std::string& name = request.captures.front();
    const std::string principal = "User:" + user.user;
    const audit::Decision decision{.actor = {principal, user.client_host},
                                   .listener = broker::kRestListener.name,
                                   .operation = operation,
                                   .type = security::ResourceType::topic,
                                   .resource = name,
                                   .allowed = may(operation, name),
                                   .http_api = "Rest"};
    if (audit::Queue* const queue = shared.frontend.audit())
        queue->record(decision, services().metadata.access().authorizer(), runtime().wall_time());
    if (!decision.allowed)
        return api_error(web::kForbidden, fmt::format("{} is denied operation {} on topic '{}'",
                                                      principal, name_of(operation), name));
    topic = services().metadata.image().topic(name);
    if (!topic || topic->partitions.empty()) return api_error(kTopicNotFound, "Topic not found.");
    if (request.captures.size() == 1) return {};
    partition = whole_number<int32_t>(request.captures.back());
    if (partition && topic->partition(PartitionIndex{*partition}) != nullptr) return {};
    return api_error(kPartitionNotFound, "Partition not found.");
}

BrokerId Call::leader_of(int32_t index) const {
    const metadata::Partition* const found =
        services().metadata.image().partition(topic->name, PartitionIndex{index});
    return found == nullptr ? kNoBroker : found->leader;
}

Task<Status> Call::back_off(Duration span, Instant deadline) const {
    if (runtime().now() >= deadline) co_return fail(ErrorCode::request_timed_out);
    co_return co_await shared.background.sleep_for(std::min(span, deadline - runtime().now()));
}

Task<ApiResult<RegisteredSchema>> Call::register_schema(size_t field, std::string text) const {
    JsonWriter body;
    body.open('{')
        .key("schemaType")
        .text(format_name(*schema_format(format)))
        .key("schema")
        .text(text)
        .close('}');
    std::string target = fmt::format("/subjects/{}-{}/versions", topic->name, kFields[field]);
    CO_TRY(const Json registered, co_await call_registry(*this, std::move(target), body.take()));
    const schemas::SchemaTag tag{
        static_cast<int32_t>(registered.integer("id").value_or(-1)), {}, {}};
    co_return co_await find_schema(field, tag);
}

Task<ApiResult<RegisteredSchema>> Call::find_schema(size_t field, schemas::SchemaTag tag) const {
    std::string target = tag.guid.empty() ? fmt::format("/schemas/ids/{}?subject={}-{}", tag.id,
                                                        topic->name, kFields[field])
                                          : "/schemas/guids/" + schemas::guid_text(tag.guid);
    CO_TRY(const Json entry, co_await call_registry(*this, std::move(target), std::string()));
    auto parsing =
        shared.registry.parse(entry.text("subject").value_or(""),
                              static_cast<int32_t>(entry.integer("version").value_or(0)));
    const Result<schemas::SchemaPtr> schema = co_await std::move(parsing);
    if (!schema) co_return api_error(kInvalidSchema, schema.error().detail);
    co_return RegisteredSchema{tag.id, *schema, entry.text("subject").value_or("")};
}

}  // namespace ottla::rest
