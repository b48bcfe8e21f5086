// SPDX-License-Identifier: Apache-2.0
#include "server/context.h"

#include <fmt/format.h>

#include "audit/queue.h"
#include "base/printable.h"
#include "server/request_counters.h"

namespace ottla::server {

void Context::count_errors(const protocol::Layout& layout, const void* response) const {
    frontend_->counters().count_errors(api.key, version(), layout, response);
}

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
    // Only nodes need CLUSTER_ACTION, and a cluster whose nodes refuse each other does not work.
    if (!allowed && operation == security::Operation::cluster_action && audited == Audited::always) {
        // As a super user, ANONYMOUS would be anyone who reaches the port.
        const std::string_view remedy = session.principal == "ANONYMOUS"
                                            ? "make the listener require SASL or a client "
                                              "certificate (ssl.client.auth=required)"
                                            : "add its principal to super.users";
        log(LogLevel::warning,
            fmt::format("denied a {} request of {} from {} on listener {}: a node needs "
                        "CLUSTER_ACTION on the cluster; {}",
                        protocol::find_api(header.request_api_key)->name,
                        in_quotes(session.identity), session.peer.host, session.listener, remedy));
    }
    return allowed;
}

}  // namespace ottla::server
