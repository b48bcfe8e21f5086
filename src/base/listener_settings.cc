// SPDX-License-Identifier: Apache-2.0
#include "base/listener_settings.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/settings/network.h"

namespace ottla {

namespace {

constexpr std::string_view kListenerPrefix = "listener.name.";
constexpr std::string_view kOthers[] = {"connections.max.reauth.ms",
                                        "ottla.oauthbearer.allow.unsecured",
                                        "ottla.saslauthd.socket", "principal.builder.class"};

bool is_connection_limit(std::string_view name) {
    return name == "max.connections" || name == "max.connection.creation.rate";
}

bool is_of_listeners(std::string_view name) {
    return name.starts_with("ssl.") || name.starts_with("sasl.") || is_connection_limit(name) ||
           std::ranges::find(kOthers, name) != std::end(kOthers);
}

std::string lowercased(std::string_view text) {
    std::string result(text);
    std::ranges::transform(result, result.begin(), [](char c) {
        return static_cast<char>(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
    });
    return result;
}

const Setting* listener_row(std::string_view name) {
    return is_of_listeners(name) ? find_broker_setting(name) : nullptr;
}

}  // namespace

const Setting* find_listener_setting(std::string_view name) {
    if (!name.starts_with(kListenerPrefix)) return nullptr;
    name.remove_prefix(kListenerPrefix.size());
    const size_t listener = name.find('.');
    if (listener == std::string_view::npos || listener == 0) return nullptr;
    name.remove_prefix(listener + 1);
    if (const Setting* const row = listener_row(name)) return row;
    const size_t mechanism = name.find('.');
    if (mechanism == std::string_view::npos) return nullptr;
    name.remove_prefix(mechanism + 1);
    return is_connection_limit(name) ? nullptr : listener_row(name);
}

bool is_listener_store_setting(std::string_view name) {
    const Setting* const row = find_listener_setting(name);
    return row != nullptr &&
           (row->name.starts_with("ssl.keystore.") || row->name.starts_with("ssl.truststore.") ||
            row->name == "ssl.key.password" || row->name == "ssl.crl.location");
}

bool is_fixed_listener_setting(const Settings& settings, std::string_view name) {
    const Setting* const row = find_listener_setting(name);
    if (row == nullptr || is_connection_limit(row->name) || is_listener_store_setting(name)) {
        return false;
    }
    return std::ranges::any_of(settings.list(setting::kListeners), [name](const std::string& one) {
        return name.starts_with(listener_prefix(one.substr(0, one.find("://"))));
    });
}

std::string listener_prefix(std::string_view listener) {
    return fmt::format("{}{}.", kListenerPrefix, lowercased(listener));
}

bool has_own_text(const Settings& settings, std::string_view listener, TextKey key) {
    return settings.is_set(listener_prefix(listener).append(key.name));
}

std::optional<std::string> listener_text(const Settings& settings,
                                         std::string_view listener,
                                         TextKey key) {
    const std::string own = listener_prefix(listener).append(key.name);
    return settings.find(settings.is_set(own) ? std::string_view(own) : key.name);
}

std::optional<std::string> mechanism_text(const Settings& settings,
                                          std::string_view listener,
                                          std::string_view mechanism,
                                          TextKey key) {
    const std::string own = fmt::format("{}{}.{}.{}", kListenerPrefix, lowercased(listener),
                                        lowercased(mechanism), key.name);
    return settings.is_set(own) ? settings.find(own) : listener_text(settings, listener, key);
}

}  // namespace ottla
