// SPDX-License-Identifier: Apache-2.0
// What several handlers share: names, endpoints as this client should see them.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "security/permission.h"
#include "server/context.h"

namespace ottla::server {

/// 1 to 249 of [a-zA-Z0-9._-], neither "." nor ".." (trap 22).
bool is_valid_topic_name(std::string_view name);

/// Who asks, for the log: address and quoted client id.
std::string client_of(const Context& context);
/// A topic for the log: its quoted name, if that is known to the request or to this broker, and its id.
std::string topic_text(const Context& context, std::string_view name, const Uuid& id);

/// As a request names it: by id, or, where that is zero, by name. Null when this broker does not know it.
metadata::TopicPtr find_topic(const Context& context, const std::string& name, const Uuid& id);

/// Where this client reaches a broker: the registered endpoint of the client's listener, or, for a
/// broker that is alone and has no advertised.listeners or lists the listener in
/// ottla.dialled.listeners, the address that the client dialled. Nothing: not on that listener.
std::optional<Endpoint> endpoint_for(const Context& context, const metadata::Broker& broker);

/// For the answers that tell them; none to who may not even see the cluster.
int32_t cluster_operations(const Context& context);

/// Brokers forward, so any live one may be named as the controller; clients spread over them (trap
/// 19).
int32_t some_live_broker(const Context& context);

inline int16_t to_wire(ErrorCode code) { return wire_code(code); }

/// The controller's answer, or one that says as a whole why there is none.
template <class Response>
Response or_refusal(Result<Response> answer) {
    if (answer) return *std::move(answer);
    Response response;
    response.error_code = to_wire(answer.error().code);
    response.error_message = answer.error().detail;
    return response;
}

}  // namespace ottla::server
