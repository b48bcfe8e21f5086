// SPDX-License-Identifier: Apache-2.0
#include "app/common/setting_warnings.h"

#include <fmt/format.h>

#include "base/ip_address.h"

namespace ottla::app {
namespace {

/// The first setting of each pair must not exceed the second.
constexpr std::pair<std::string_view, std::string_view> kOrdered[] = {
    {"replica.fetch.wait.max.ms", "replica.lag.time.max.ms"},
    {"replica.fetch.wait.max.ms", "replica.socket.timeout.ms"},
    {"group.min.session.timeout.ms", "group.max.session.timeout.ms"},
    {"group.consumer.min.session.timeout.ms", "group.consumer.session.timeout.ms"},
    {"group.consumer.session.timeout.ms", "group.consumer.max.session.timeout.ms"},
    {"group.consumer.min.heartbeat.interval.ms", "group.consumer.heartbeat.interval.ms"},
    {"group.consumer.heartbeat.interval.ms", "group.consumer.max.heartbeat.interval.ms"},
    {"group.consumer.heartbeat.interval.ms", "group.consumer.session.timeout.ms"},
    {"group.consumer.min.assignment.interval.ms", "group.consumer.assignment.interval.ms"},
    {"group.consumer.assignment.interval.ms", "group.consumer.max.assignment.interval.ms"}};

}  // namespace

std::vector<std::string> setting_warnings(const Settings& settings) {
    std::vector<std::string> warnings;
    for (const auto& [lower, upper] : kOrdered) {
        if (settings.number(lower) <= settings.number(upper)) continue;
        warnings.push_back(fmt::format("{}={} should not exceed {}={}", lower, settings.text(lower),
                                       upper, settings.text(upper)));
    }
    const auto overrides = address_limits(settings.text("max.connections.per.ip.overrides"))
                               .value_or(std::map<std::string, int64_t>());
    for (const auto& [host, limit] : overrides) {
        if (parse_ip_address(host)) continue;
        warnings.push_back(fmt::format(
            "max.connections.per.ip.overrides: {} is ignored, because it is not an IP address",
            host));
    }
    if (overrides.empty() && settings.number("max.connections.per.ip") == 0) {
        warnings.emplace_back(
            "max.connections.per.ip=0 without max.connections.per.ip.overrides admits no client");
    }
    return warnings;
}

}  // namespace ottla::app
