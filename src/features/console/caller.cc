// SPDX-License-Identifier: Apache-2.0
#include "features/console/caller.h"

#include "protocol/field_access.h"
#include "protocol/frame.h"
#include "protocol/from_json.h"
#include "protocol/metadata.h"
#include "server/request_quota.h"

namespace ottla::console {

constexpr std::string_view kClientId = "ottla-console";

// Every broker has the inter-broker listener, so Metadata responses for it are complete.
Caller::Caller(server::Frontend& frontend, const broker::ConsoleCall& call)
    : frontend_(frontend),
      session_(frontend.runtime(),
               broker::peer_listeners(frontend.services().node.settings).broker,
               {"localhost", 0},
               {call.client_host, call.client_port},
               call.user) {
    session_.is_on_node_listener = false;
    session_.has_tls = true;  // The records are read here, so they must not be a mapping of a file.
}

controller::Asker Caller::identity() const {
    return {.principal = session_.principal,
            .client_id = std::string(kClientId),
            .host = session_.peer.host};
}

bool Caller::may_describe(security::ResourceType type, std::string_view name) const {
    return services().metadata.access().allow(session_.actor(), security::Operation::describe, type,
                                              name);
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

Task<Result<Buffer>> Caller::send(protocol::ApiKey key, int16_t version, Buffer body) {
    const server::ApiHandler* const api = frontend_.apis(false).find(static_cast<int16_t>(key));
    CHECK(api != nullptr && api->min_version <= version && version <= api->max_version,
          "the console uses versions that this broker serves");
    protocol::RequestHeader header;
    header.request_api_key = static_cast<int16_t>(key);
    header.request_api_version = version;
    header.client_id = kClientId;
    const server::Context context(frontend_, session_, header, *api);
    auto quota = server::request_quota_of(context);
    auto serving =
        quota ? server::serve_within_quota(context, *api, std::move(body), *std::move(quota))
              : api->serve(context, std::move(body));
    const auto response = co_await std::move(serving);
    if (session_.idle_fetch) co_await session_.idle_fetch->end();
    session_.idle_fetch.reset();
    if (response.frame.empty()) co_return fail(ErrorCode::invalid_request, response.close_reason);
    const Buffer frame = response.frame.flatten();
    protocol::Reader reader(frame);
    (void)reader.int32();
    CO_TRY_STATUS(protocol::decode_response_header(reader, key, version));
    co_return frame.slice(reader.position(), reader.remaining());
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
