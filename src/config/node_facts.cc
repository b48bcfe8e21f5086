// SPDX-License-Identifier: Apache-2.0
#include "config/node_facts.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "base/settings/network.h"

namespace ottla::broker {

namespace {

Status bad_entry(std::string_view text, std::string_view why) {
    return fail(ErrorCode::invalid_config, fmt::format("listener \"{}\": {}", text, why));
}

Result<ListenerConfig> parse_one(std::string_view text) {
    const size_t scheme = text.find("://");
    if (scheme == std::string_view::npos || scheme == 0) {
        TRY_STATUS(bad_entry(text, "must have the form PLAINTEXT://host:9092"));
    }
    ListenerConfig listener{.name = listener_name(text.substr(0, scheme)), .host = {}};
    const std::string_view address = text.substr(scheme + 3);
    const size_t colon = address.rfind(':');
    if (colon == std::string_view::npos) TRY_STATUS(bad_entry(text, "the port is missing"));
    std::string_view host = address.substr(0, colon);
    if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
    listener.host = host;
    const std::string_view port = address.substr(colon + 1);
    const auto [end, error] =
        std::from_chars(port.data(), port.data() + port.size(), listener.port);
    if (error != std::errc() || end != port.data() + port.size()) {
        TRY_STATUS(bad_entry(text, "the port must be a number from 0 to 65535"));
    }
    return listener;
}

bool is_of_controllers(const Settings& settings, const ListenerConfig& listener) {
    const auto controllers = settings.list(setting::kControllerListenerNames);
    return std::ranges::find(controllers, listener.name) != controllers.end();
}

}  // namespace

std::string listener_name(std::string_view text) {
    std::string name(text);
    for (char& letter : name) {
        if (letter >= 'a' && letter <= 'z') letter = static_cast<char>(letter - 'a' + 'A');
    }
    return name;
}

Result<std::vector<ListenerConfig>> parse_listeners(std::string_view text) {
    std::vector<ListenerConfig> listeners;
    for (const std::string& item : split_list(text)) {
        TRY(ListenerConfig one, parse_one(item));
        for (const ListenerConfig& other : listeners) {
            if (other.name == one.name)
                TRY_STATUS(bad_entry(item, "the listener name is used more than once"));
        }
        listeners.push_back(std::move(one));
    }
    return listeners;
}

Result<std::vector<ListenerConfig>> client_listeners(const Settings& settings) {
    TRY(auto listeners, parse_listeners(settings.text(setting::kListeners)));
    std::erase_if(listeners, [&settings](const ListenerConfig& listener) {
        return is_of_controllers(settings, listener);
    });
    if (listeners.empty()) {
        return fail(ErrorCode::invalid_config,
                    "listeners must contain at least one listener that is not in "
                    "controller.listener.names");
    }
    return listeners;
}

Result<std::vector<ListenerConfig>> controller_listeners(const Settings& settings) {
    TRY(auto listeners, parse_listeners(settings.text(setting::kListeners)));
    std::erase_if(listeners, [&settings](const ListenerConfig& listener) {
        return !is_of_controllers(settings, listener);
    });
    return listeners;
}

Result<std::vector<ListenerConfig>> controller_endpoints(const Settings& settings,
                                                         const std::string& host_name) {
    TRY(auto endpoints, controller_listeners(settings));
    TRY(const auto advertised,
        parse_listeners(settings.find(setting::kAdvertisedListeners).value_or("")));
    for (ListenerConfig& one : endpoints) {
        const auto told = std::ranges::find(advertised, one.name, &ListenerConfig::name);
        if (told != advertised.end()) one = *told;
        const bool is_everywhere = one.host.empty() || one.host == "0.0.0.0" || one.host == "::";
        if (is_everywhere) one.host = host_name.empty() ? "localhost" : host_name;
    }
    // As in Kafka, the first is the one on which this node connects to others.
    const auto names = settings.list(setting::kControllerListenerNames);
    std::ranges::sort(endpoints, {}, [&names](const ListenerConfig& one) {
        return std::ranges::find(names, one.name);
    });
    return endpoints;
}

Result<std::vector<ListenerConfig>> advertised_listeners(const Settings& settings) {
    TRY(const auto bound, parse_listeners(settings.text(setting::kListeners)));
    TRY(auto advertised,
        parse_listeners(settings.find(setting::kAdvertisedListeners).value_or("")));
    for (const ListenerConfig& one : advertised) {
        if (std::ranges::find(bound, one.name, &ListenerConfig::name) == bound.end()) {
            return fail(ErrorCode::invalid_config,
                        fmt::format("advertised.listeners: {} is not in listeners", one.name));
        }
        if (one.host != "0.0.0.0" && one.host != "::") continue;
        return fail(ErrorCode::invalid_config,
                    fmt::format("advertised.listeners: clients cannot connect to the wildcard "
                                "address {}; use a routable address, or omit the setting to "
                                "advertise the address that each client connected to",
                                one.host));
    }
    std::erase_if(advertised, [&settings](const ListenerConfig& listener) {
        return is_of_controllers(settings, listener);
    });
    return advertised;
}

PeerListeners peer_listeners(const Settings& settings) {
    PeerListeners peers;
    const auto controllers = settings.list(setting::kControllerListenerNames);
    if (!controllers.empty()) peers.controller = controllers.front();
    // Without a name it is the listener that is called like the protocol.
    peers.broker =
        listener_name(settings.find(setting::kInterBrokerListenerName)
                          .value_or(settings.text(setting::kSecurityInterBrokerProtocol)));
    return peers;
}

}  // namespace ottla::broker
