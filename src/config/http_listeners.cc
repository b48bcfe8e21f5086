// SPDX-License-Identifier: Apache-2.0
#include "config/http_listeners.h"

#include <fmt/format.h>

#include <string>

#include "base/java_text.h"
#include "base/settings/admin.h"
#include "base/settings/network.h"

namespace ottla::broker {
namespace {

/// Shards share their ports, so the kernel would let a second listener of this process take some of the connections.
Status check_port_is_unused(const Settings& settings,
                            const HttpListenerKey& key,
                            const ListenerConfig& own) {
    const auto is_any = [](std::string_view host) {
        return host.empty() || host == "0.0.0.0" || host == "::";
    };
    std::vector lists{client_listeners(settings), controller_listeners(settings)};
    for (const TextKey other : {setting::kAdminListener, setting::kOttlaHttpsListener,
                                kRegistryListener.address, kRestListener.address}) {
        const std::string text = settings.text(other);
        if (other.name != key.address.name && !text.empty())
            lists.push_back(parse_listeners(text.contains("://") ? text : "http://" + text));
    }
    for (const auto& list : lists) {
        if (!list || own.port == 0) continue;
        for (const ListenerConfig& other : *list) {
            if (other.port == own.port &&
                (other.host == own.host || is_any(other.host) || is_any(own.host)))
                return fail(ErrorCode::invalid_config,
                            fmt::format("{}: another listener of this node has port {}",
                                        key.address.name, own.port));
        }
    }
    return {};
}

}  // namespace

bool has_listener(const Settings& settings, const HttpListenerKey& key) {
    return !settings.text(key.address).empty();
}

bool uses_tls(const Settings& settings, const HttpListenerKey& key) {
    return ascii_lower(settings.text(key.address)).starts_with("https://");
}

Result<ListenerConfig> parse_http_listener(const Settings& settings, const HttpListenerKey& key) {
    const std::string text = settings.text(key.address);
    const auto parsed = parse_listeners(text.contains("://") ? text : "http://" + text);
    if (!parsed || parsed->size() != 1 ||
        (parsed->front().name != "HTTP" && parsed->front().name != "HTTPS")) {
        return fail(ErrorCode::invalid_config,
                    fmt::format("{}={}: must be a single host:port, or https://host:port",
                                key.address.name, text));
    }
    TRY_STATUS(check_port_is_unused(settings, key, parsed->front()));
    return parsed->front();
}

std::vector<HttpListenerKey> https_listeners(const Settings& settings) {
    std::vector<HttpListenerKey> keys;
    const HttpListenerKey admin{setting::kOttlaHttpsListener, setting::kHttpsListenerName};
    if (has_listener(settings, admin)) keys.push_back(admin);
    for (const HttpListenerKey& key : {kRegistryListener, kRestListener}) {
        if (uses_tls(settings, key)) keys.push_back(key);
    }
    return keys;
}

}  // namespace ottla::broker
