// SPDX-License-Identifier: Apache-2.0
#include "features/console/caller.h"

#include "protocol/field_access.h"
#include "protocol/from_json.h"
#include "protocol/metadata.h"

namespace ottla::console {

constexpr std::string_view kClientId = "ottla-console";

Caller::Caller(server::Frontend& frontend, const broker::ConsoleCall& call, bool is_remote_browser)
    : frontend_(frontend),
      call_(call),
      is_remote_browser_(is_remote_browser),
      client_(frontend, call, kClientId) {}

controller::Asker Caller::identity() const {
    return {.principal = client_.session().principal,
            .client_id = std::string(kClientId),
            .host = client_.session().peer.host};
}

bool Caller::may(security::Operation operation,
                 security::ResourceType type,
                 std::string_view name) const {
    return services().metadata.access().allow(actor(), operation, type, name);
}

bool Caller::may_see_settings() const {
    return !is_remote_browser_ && may(security::Operation::describe_configs,
                                      security::ResourceType::cluster, security::kCluster);
}

Result<metadata::TopicPtr> Caller::topic_in(const Json& params) const {
    const std::string name = params.text("topic").value_or("");
    if (!may_describe(security::ResourceType::topic, name)) {
        return std::unexpected(controller::not_authorized(security::ResourceType::topic));
    }
    metadata::TopicPtr topic = services().metadata.image().topic(name);
    if (!topic) return fail(ErrorCode::unknown_topic_or_partition, "this topic does not exist");
    return topic;
}

Result<Buffer> request_from_json(protocol::ApiKey key,
                                 int16_t version,
                                 const Json& fields,
                                 bool validates_only) {
    protocol::AnyMessage request(
        *protocol::find_message(protocol::MessageKind::request, static_cast<int16_t>(key)));
    TRY_STATUS(protocol::fill_from_json(fields, request.layout(), request.get()));
    if (validates_only) {
        TRY(const Json only, Json::parse(R"({"validateOnly": true})"));
        TRY_STATUS(protocol::fill_from_json(only, request.layout(), request.get()));
    }
    if (key == protocol::ApiKey::metadata) {
        auto& metadata = protocol::member<protocol::MetadataRequest>(request.get());
        metadata.allow_auto_topic_creation = false;
        if (!metadata.topics) return fail(ErrorCode::invalid_request, "topics must be named");
    }
    return request.encode(version).flatten();
}

Task<Result<std::string>> Caller::send_json(protocol::ApiKey key,
                                            int16_t version,
                                            const Json& fields,
                                            bool validates_only) {
    using protocol::MessageKind;
    CO_TRY(Buffer body, request_from_json(key, version, fields, validates_only));
    CO_TRY(body, co_await send(key, version, std::move(body)));
    const auto* row = protocol::find_message(MessageKind::response, static_cast<int16_t>(key));
    CO_TRY(const auto response, protocol::AnyMessage::decode(*row, version, std::move(body)));
    co_return response.json(version);
}

}  // namespace ottla::console
