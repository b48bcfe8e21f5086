// SPDX-License-Identifier: Apache-2.0
#include "server/context.h"

#include "audit/queue.h"

namespace ottla::server {

bool Context::may(security::Operation operation,
                  security::ResourceType type,
                  std::string_view name,
                  Audited audited) const {
    const bool allowed = access().allow(session.actor(), operation, type, name);
    if (audit() != nullptr && is_recorded(audited, allowed)) {
        const audit::Decision decision{.actor = session.actor(),
                                       .client_id = client_id(),
                                       .listener = session.listener,
                                       .api = static_cast<protocol::ApiKey>(header.request_api_key),
                                       .operation = operation,
                                       .type = type,
                                       .resource = name,
                                       .allowed = allowed};
        audit()->record(decision, access().authorizer(), runtime().wall_time());
    }
    return allowed;
}

}  // namespace ottla::server
