// SPDX-License-Identifier: Apache-2.0
#include "features/console/caller.h"

#include "protocol/field_access.h"
#include "protocol/from_json.h"
#include "protocol/metadata.h"

namespace ottla::console {

constexpr std::string_view kClientId = "ottla-console";

Caller::Caller(server::Frontend& frontend, const broker::ConsoleCall& call)
    : frontend_(frontend), call_(call), client_(frontend, call, kClientId) {}

controller::Asker Caller::identity() const {
    return {.principal = client_.session().principal,
            .client_id = std::string(kClientId),
            .host = client_.session().peer.host};
}

bool Caller::may_describe(security::ResourceType type, std::string_view name) const {
    return services().metadata.access().allow(client_.session().actor(),
                                              security::Operation::describe, type, name);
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

Task<Result<std::string>> Caller::send_json(protocol::ApiKey key,
                                            int16_t version,
                                            const Json& fields) {
    using protocol::MessageKind;
    protocol::AnyMessage request(
        *protocol::find_message(MessageKind::request, static_cast<int16_t>(key)));
    CO_TRY_STATUS(protocol::fill_from_json(fields, request.layout(), request.get()));
    if (key == protocol::ApiKey::metadata) {
        auto& metadata = protocol::member<protocol::MetadataRequest>(request.get());
        metadata.allow_auto_topic_creation = false;
        if (!metadata.topics) co_return fail(ErrorCode::invalid_request, "topics must be named");
    }
    CO_TRY(Buffer body, co_await send(key, version, request.encode(version).flatten()));
    const auto* row = protocol::find_message(MessageKind::response, static_cast<int16_t>(key));
    CO_TRY(const auto response, protocol::AnyMessage::decode(*row, version, std::move(body)));
    co_return response.json(version);
}

}  // namespace ottla::console
