// SPDX-License-Identifier: Apache-2.0
#include "node/listeners/admin_port.h"

#include <fmt/format.h>

#include "base/settings/admin.h"
#include "base/settings/network.h"
#include "config/http_listeners.h"
#include "config/node_facts.h"
#include "ottla/log.h"

namespace ottla::node {

namespace {

Result<Endpoint> parse_http_address(TextKey key, const std::string& text) {
    const auto parsed = broker::parse_listeners("ADMIN://" + text);
    if (!parsed || parsed->size() != 1) {
        return fail(ErrorCode::invalid_config,
                    fmt::format("{}={}: must be a single host:port", key.name, text));
    }
    return Endpoint{parsed->front().host, parsed->front().port};
}

}  // namespace

Status AdminPort::check_addresses(const broker::NodeFacts& node) {
    for (const TextKey key : {setting::kAdminListener, setting::kOttlaHttpsListener}) {
        const std::string text = node.settings.text(key);
        if (!text.empty()) TRY_STATUS(parse_http_address(key, text));
    }
    for (const auto& key : {broker::kRegistryListener, broker::kRestListener}) {
        if (has_listener(node.settings, key)) TRY_STATUS(parse_http_listener(node.settings, key));
    }
    return {};
}

AdminPort::AdminPort(const broker::Services& services)
    : node_(services.node),
      log_(services.log),
      plaintext_(services.ports, router_),
      secure_(services.ports, router_) {}

Status AdminPort::listen() {
    TRY_STATUS(listen_on(setting::kAdminListener, plaintext_, nullptr));
    if (node_.settings.text(setting::kOttlaHttpsListener).empty()) return {};
    const auto https = node_.protections.find(setting::kHttpsListenerName);
    CHECK(https != node_.protections.end(), "the keys were read with those of the listeners");
    return listen_on(setting::kOttlaHttpsListener, secure_, https->second->tls);
}

Status AdminPort::listen_on(TextKey key, http::Server& server, const TlsProfilePtr& tls) {
    const std::string text = node_.settings.text(key);
    if (text.empty()) return {};
    TRY(const Endpoint address, parse_http_address(key, text));
    const auto bound = server.listen(address, tls);
    if (bound) return {};
    const std::string why = fmt::format("{}={}: {}", key.name, text, bound.error().detail);
    if (node_.settings.is_set(key)) return fail(bound.error().code, why);
    // Of several nodes on one machine, the first has the default port.
    log_.write(LogLevel::info, why + "; this node serves no metrics or health checks");
    return {};
}

Task<> AdminPort::close() {
    co_await plaintext_.close();
    co_await secure_.close();
}

}  // namespace ottla::node
