// SPDX-License-Identifier: Apache-2.0
#include "config/http_listeners.h"

#include <fmt/format.h>

#include <string>

#include "base/java_text.h"
#include "base/settings/admin.h"

namespace ottla::broker {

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
