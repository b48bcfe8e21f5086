// SPDX-License-Identifier: Apache-2.0
// The HTTP listeners for applications: that of the schema registry, and that of records over HTTP.
// pure
#pragma once

#include <string_view>
#include <vector>

#include "base/settings/registry.h"
#include "config/node_facts.h"

namespace ottla::broker {

struct HttpListenerKey {
    TextKey address;
    /// As in `listener.name.registry.ssl.*`, and in the audit log.
    std::string_view name;
};
inline constexpr HttpListenerKey kRegistryListener{setting::kSchemaRegistryListener, "REGISTRY"};
inline constexpr HttpListenerKey kRestListener{setting::kOttlaRestListener, "REST"};

bool has_listener(const Settings& settings, const HttpListenerKey& key);
bool uses_tls(const Settings& settings, const HttpListenerKey& key);
/// Parses `[http://|https://]host:port`.
Result<ListenerConfig> parse_http_listener(const Settings& settings, const HttpListenerKey& key);
/// Those that use TLS, and ottla.https.listener if it is set.
std::vector<HttpListenerKey> https_listeners(const Settings& settings);

}  // namespace ottla::broker
