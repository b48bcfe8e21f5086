// SPDX-License-Identifier: Apache-2.0
// LocalClient: sends Kafka requests to this node's own handlers with the principal and the address of an HTTP user, so
// authorization, the audit log and quotas apply as they do to any client. One request at a time.
#pragma once

#include <cstdint>
#include <string_view>

#include "contracts/console_calls.h"
#include "server/context.h"

namespace ottla::web {

class LocalClient {
public:
    /// `call` says who the user is. `client_id` is a literal.
    LocalClient(server::Frontend& frontend,
                const broker::ConsoleCall& call,
                std::string_view client_id);

    /// Takes the body of a request and returns that of the response, which has the throttle time.
    Task<Result<Buffer>> send(protocol::ApiKey key, int16_t version, Buffer body);
    [[nodiscard]] const server::Session& session() const { return session_; }

private:
    server::Frontend& frontend_;
    const std::string_view client_id_;
    server::Session session_;
};

}  // namespace ottla::web
