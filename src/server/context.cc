// SPDX-License-Identifier: Apache-2.0
#include "server/context.h"

#include <fmt/format.h>

#include "audit/queue.h"
#include "base/printable.h"
#include "server/client_activity.h"
#include "server/request_counters.h"

namespace ottla::server {

void Context::count_errors(const protocol::Layout& layout, const void* response) const {
    frontend_->counters().count_errors(api.key, version(), layout, response);
    charge_errors();
}

void Context::count_failure(int16_t code) const {
    frontend_->counters().count_error(api.key, code);
    charge_errors();
}

void Context::charge_errors() const {
    const auto [count, last] = frontend_->counters().take_errors();
    if (count > 0) frontend_->clients().count_errors(client_key_, count, last, runtime().now());
}

void Context::count_request() {
    if (!frontend_->lists_clients()) return;
    // Until then it is not known who the client is.
    if (session.is_stranger()) return;
    // Other nodes begin with this request too, and the client's software is known only afterwards.
    const bool is_greeting = api.key == protocol::ApiKey::api_versions;
    if (is_greeting && session.activity_hash == 0) {
        if (version() <= api.max_version) session.activity_hash = ClientActivity::kGreeted;
        return;
    }
    // Followers repeat it to keep their connections alive.
    if (is_greeting && session.software_name == "ottla") return;
    const ClientName name{session.identity, client_id(), session.peer.host, session.software_name,
                          session.software_version};
    uint64_t hash = session.activity_hash;
    if (!ClientActivity::is_hash(hash)) hash = ClientActivity::hash_connection(name);
    if (!is_greeting) session.activity_hash = hash;
    client_key_ = frontend_->clients().count_request(hash, name, runtime().now());
}

void Context::count_produced(const broker::PartitionKey& key,
                             uint64_t bytes,
                             uint64_t records) const {
    frontend_->counters().add_traffic(key,
                                      {.bytes_in = bytes, .records_in = records, .produces = 1});
    if (client_key_ != 0)
        frontend_->clients().count_bytes(client_key_, ClientActivity::kProduced, key.topic_id,
                                         bytes, runtime().now());
}

void Context::count_consumed(const broker::PartitionKey& key,
                             uint64_t bytes,
                             uint64_t records) const {
    frontend_->counters().add_traffic(key,
                                      {.bytes_out = bytes, .records_out = records, .fetches = 1});
    if (client_key_ != 0)
        frontend_->clients().count_bytes(client_key_, ClientActivity::kConsumed, key.topic_id,
                                         bytes, runtime().now());
}

void Context::count_throttling(Duration time) const {
    frontend_->counters().count_throttling(api.key, time);
    frontend_->clients().count_throttling(client_key_, time, runtime().now());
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
