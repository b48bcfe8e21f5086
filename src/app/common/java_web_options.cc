// SPDX-License-Identifier: Apache-2.0
#include "app/common/java_web_options.h"

#include <fmt/format.h>

#include <cstdlib>
#include <ranges>

#include "app/common/mounted_secrets.h"
#include "app/common/text_file.h"
#include "security/key_store.h"

namespace ottla::app {

namespace {

std::string proxy_of(std::string_view options, const std::string& scheme, const char* usual_port) {
    const std::string host = java_property(options, scheme + ".proxyHost");
    const std::string port = java_property(options, scheme + ".proxyPort");
    if (host.empty()) return {};
    const bool needs_brackets = host.contains(':') && !host.starts_with('[');
    return (needs_brackets ? "[" + host + "]" : host) + ":" + (port.empty() ? usual_port : port);
}

std::vector<std::string> direct_hosts(std::string_view options) {
    std::string list = java_property(options, "http.nonProxyHosts");
    std::erase_if(list, [](char c) { return c == '"' || c == '\''; });
    // Java adds the loopback addresses, unless the property is set to nothing.
    if (!list.empty() || !options.contains("-Dhttp.nonProxyHosts=")) {
        list += "|localhost|127.*|[::1]|0.0.0.0";
    }
    std::vector<std::string> hosts;
    for (const auto host : std::views::split(list, '|')) {
        if (!host.empty()) hosts.emplace_back(host.begin(), host.end());
    }
    return hosts;
}

Result<std::string> read_trust_store(const std::string& path, const std::string& password) {
    const Result<std::string> store = read_text_file(path);
    Result<std::string> trusted = store ? security::read_trusted(*store, password) : store;
    if (trusted) return trusted;
    return fail(trusted.error().code,
                fmt::format("-Djavax.net.ssl.trustStore={}: {}", path, trusted.error().detail));
}

}  // namespace

io::WebDefaults java_web_options() {
    const char* const variable = std::getenv("KAFKA_OPTS");
    const std::string_view options = variable == nullptr ? "" : variable;
    io::WebDefaults defaults{.http_proxy = proxy_of(options, "http", "80"),
                             .https_proxy = proxy_of(options, "https", "443"),
                             .direct_hosts = direct_hosts(options)};
    const std::string path = java_property(options, "javax.net.ssl.trustStore");
    const std::string password = java_property(options, "javax.net.ssl.trustStorePassword");
    if (!path.empty()) {
        defaults.read_trusted = [path, password] { return read_trust_store(path, password); };
    }
    return defaults;
}

}  // namespace ottla::app
