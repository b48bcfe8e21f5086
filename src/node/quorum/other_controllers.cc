// SPDX-License-Identifier: Apache-2.0
#include "node/quorum/other_controllers.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/settings/network.h"
#include "base/settings/quorum.h"

namespace ottla::node {

namespace {

constexpr std::string_view kServers = setting::kControllerQuorumBootstrapServers;
/// Where Kafka's configurations have it.
constexpr uint16_t kUsualPort = 9093;

std::string in_lower_case(std::string_view name) {
    std::string lower(name);
    for (char& letter : lower) {
        if (letter >= 'A' && letter <= 'Z') letter = static_cast<char>(letter - 'A' + 'a');
    }
    return lower;
}

/// "kafka-0" and "kafka-0.kafka.default.svc.cluster.local" are one machine.
bool is_longer_name(std::string_view longer, std::string_view name) {
    return !name.empty() && longer.starts_with(name) && longer.substr(name.size()).starts_with('.');
}

struct OwnAddresses {
    std::string machine;
    std::set<std::string> hosts;
    std::set<uint16_t> ports;

    [[nodiscard]] bool has(const std::string& host) const {
        return hosts.contains(host) || is_longer_name(host, machine) ||
               is_longer_name(machine, host);
    }
};

Result<OwnAddresses> own_addresses(const Settings& settings, std::string_view host_name) {
    OwnAddresses own;
    own.machine = in_lower_case(host_name);
    own.hosts = {"localhost", "127.0.0.1", "::1", "0.0.0.0", "::", own.machine};
    const auto controllers = settings.list(setting::kControllerListenerNames);
    for (const char* setting : {"listeners", "advertised.listeners"}) {
        TRY(const auto listeners, broker::parse_listeners(settings.find(setting).value_or("")));
        for (const broker::ListenerConfig& one : listeners) {
            own.hosts.insert(in_lower_case(one.host));
            if (std::ranges::find(controllers, one.name) != controllers.end())
                own.ports.insert(one.port);
        }
    }
    own.hosts.erase("");
    if (own.ports.empty()) own.ports.insert(kUsualPort);
    return own;
}

}  // namespace

Result<std::vector<broker::ListenerConfig>> other_controllers(const Settings& settings,
                                                              std::string_view host_name) {
    TRY(const OwnAddresses own, own_addresses(settings, host_name));
    std::vector<broker::ListenerConfig> others;
    for (const std::string& entry : settings.list(setting::kControllerQuorumBootstrapServers)) {
        const auto server =
            broker::parse_listeners(entry.contains("://") ? entry : "CONTROLLER://" + entry);
        if (!server) {
            return fail(ErrorCode::invalid_config,
                        fmt::format("{}: {}", kServers, server.error().detail));
        }
        const broker::ListenerConfig& at = server->front();
        if (!own.has(in_lower_case(at.host)) || !own.ports.contains(at.port)) others.push_back(at);
    }
    return others;
}

}  // namespace ottla::node
