// SPDX-License-Identifier: Apache-2.0
#include "app/common/setting_warnings.h"

#include <fmt/format.h>

#include "base/ip_address.h"
#include "base/java_text.h"
#include "base/listener_settings.h"
#include "base/mirror_settings.h"
#include "base/resource_settings.h"
#include "base/sensitive_settings.h"
#include "base/settings/access.h"
#include "base/settings/groups.h"
#include "base/settings/network.h"
#include "base/settings/replication.h"
#include "base/settings/share_groups.h"

namespace ottla::app {
namespace {

/// The first setting of each pair must not exceed the second.
std::vector<std::pair<NumberKey, NumberKey>> ordered_settings() {
    std::vector<std::pair<NumberKey, NumberKey>> pairs{
        {setting::kReplicaFetchWaitMaxMs, setting::kReplicaLagTimeMaxMs},
        {setting::kReplicaFetchWaitMaxMs, setting::kReplicaSocketTimeoutMs},
        {setting::kGroupMinSessionTimeoutMs, setting::kGroupMaxSessionTimeoutMs},
        {setting::kGroupConsumerHeartbeatIntervalMs, setting::kGroupConsumerSessionTimeoutMs},
        {setting::kGroupShareHeartbeatIntervalMs, setting::kGroupShareSessionTimeoutMs},
        {setting::kGroupStreamsHeartbeatIntervalMs, setting::kGroupStreamsSessionTimeoutMs}};
    for (const GroupSetting& one : group_settings()) {
        if (!one.least.empty()) pairs.emplace_back(one.least, one.broker_setting);
        if (!one.most.empty()) pairs.emplace_back(one.broker_setting, one.most);
    }
    return pairs;
}

/// The setting that was meant would be shown.
void warn_of_unknown_sensitive(const Settings& settings, std::vector<std::string>& warnings) {
    for (const std::string& listed : settings.list(setting::kOttlaSensitiveSettings)) {
        const std::string name = ascii_lower(listed);
        if (find_broker_setting(name) != nullptr || find_listener_setting(name) != nullptr ||
            name.starts_with(mirror_setting::kPrefix))
            continue;
        const std::string_view near = nearest_broker_setting(name);
        warnings.push_back(fmt::format(
            "ottla.sensitive.settings: {} is not a broker setting, so it hides nothing ({})",
            listed,
            near.empty() ? "commas separate the names" : fmt::format("did you mean {}?", near)));
    }
}

}  // namespace

std::vector<std::string> setting_warnings(const Settings& settings) {
    std::vector<std::string> warnings;
    warn_of_unknown_sensitive(settings, warnings);
    for (const auto& [lower, upper] : ordered_settings()) {
        if (settings.number(lower) <= settings.number(upper)) continue;
        warnings.push_back(fmt::format("{}={} should not exceed {}={}", lower.name,
                                       settings.text(lower), upper.name, settings.text(upper)));
    }
    const auto overrides = address_limits(settings.text(setting::kMaxConnectionsPerIpOverrides))
                               .value_or(std::map<std::string, int64_t>());
    for (const auto& [host, limit] : overrides) {
        if (parse_ip_address(host)) continue;
        warnings.push_back(fmt::format(
            "max.connections.per.ip.overrides: {} is ignored, because it is not an IP address",
            SensitiveSettings(settings).shown(setting::kMaxConnectionsPerIpOverrides.name, host)));
    }
    if (overrides.empty() && settings.number(setting::kMaxConnectionsPerIp) == 0) {
        warnings.emplace_back(
            "max.connections.per.ip=0 without max.connections.per.ip.overrides rejects every "
            "client");
    }
    return warnings;
}

}  // namespace ottla::app
