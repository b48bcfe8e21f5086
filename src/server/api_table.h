// SPDX-License-Identifier: Apache-2.0
// The tables of everything this node answers: one row per API. Adding an API that a broker answers touches
// its schema (src/protocol/schema), its handler (handlers/*.cc) and a row in api_table.cc.
// Who may call it (`needs`), and, by its schema, on which listeners, is part of the row.
// ApiVersions is made from these rows, so that only what works is advertised; the one exception is
// Kafka's own: Produce is advertised from version 0 and served from 3 (trap 6). A controller listener has its
// own table: what nodes ask each other, and what administrators may ask a controller directly (KIP-919).
#pragma once

#include <optional>
#include <span>

#include "controller/refusal.h"
#include "protocol/codec.h"
#include "protocol/frame.h"
#include "security/permission.h"
#include "server/context.h"

namespace ottla::server {

struct ApiHandler {
    protocol::ApiKey key;
    int16_t min_version;
    int16_t max_version;
    int16_t advertised_min;
    Flow flow;
    /// What a caller needs for all of it; with resources of its own, for each of them.
    security::Permission needs;
    Task<Answer> (*serve)(Context context, Buffer body);
    /// Its time counts against the request quota, unless its handler finds that another broker asks.
    bool is_charged = true;
};

/// On the listeners of clients, in the order of the keys.
std::span<const ApiHandler> api_handlers();
/// On a controller listener.
std::span<const ApiHandler> controller_api_handlers();
/// Those of a listener: with an office it is one of controllers.
inline std::span<const ApiHandler> handlers_behind(const ControllerOffice* office) {
    return office != nullptr ? controller_api_handlers() : api_handlers();
}
/// Null when that API is not answered there.
const ApiHandler* find_handler(int16_t key, std::span<const ApiHandler> among = api_handlers());

/// For a frame that is a SASL token and nothing else (trap 12).
const ApiHandler& raw_token_handler();

/// Bytes behind the body are ignored, as Kafka does.
template <class Request>
Result<Request> decode_body(Buffer body, int16_t version) {
    Request request;
    protocol::Reader reader(std::move(body));
    TRY_STATUS(protocol::decode(reader, version, request));
    return request;
}

/// What the caller lacks for all of the request: a permission on the cluster, or on the one group or transactional
/// id that it is about. Of requests that name several resources the handler judges each.
template <class Request>
std::optional<Error> whole_refusal(const Context& context, const Request& request) {
    using enum security::ResourceType;
    const auto [operation, type] = context.needs;
    constexpr bool has_error = requires(typename Request::Response response) { response.error_code; };
    constexpr bool of_one_group =
        has_error && requires { request.group_id; } && !requires { request.groups; };
    constexpr bool of_one_id = has_error && requires { request.transactional_id.size(); };
    std::string_view name = security::kCluster;
    if constexpr (of_one_group) {
        if (type == group) name = request.group_id;
    }
    if constexpr (of_one_id) {
        if (type == transactional_id) name = request.transactional_id;
    }
    const bool is_whole = type == cluster || (of_one_group && type == group) ||
                          (of_one_id && type == transactional_id);
    if (!is_whole || context.may(operation, type, name)) return std::nullopt;
    return controller::not_authorized(type);
}

/// Decodes, calls the handler, encodes.
template <class Request, Task<typename Request::Response> (*Handler)(Context, Request)>
Task<Answer> handle(Context context, Buffer body) {
    auto request = decode_body<Request>(std::move(body), context.version());
    if (!request) co_return Answer::closing(request.error().detail);
    typename Request::Response response;
    const std::optional<Error> refused = whole_refusal(context, *request);
    if (!refused) {
        auto answering = Handler(context, *std::move(request));
        response = co_await std::move(answering);
    } else if constexpr (requires { controller::refuse(*request, *refused); }) {
        response = controller::refuse(*request, *refused);
    }
    Answer answer{.frame = protocol::response_frame(context.header.correlation_id,
                                                    context.version(), response)};
    if constexpr (requires { response.throttle_time_ms; }) {
        answer.pause = std::chrono::milliseconds(response.throttle_time_ms);
    }
    co_return answer;
}

}  // namespace ottla::server
