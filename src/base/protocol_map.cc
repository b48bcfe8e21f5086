// SPDX-License-Identifier: Apache-2.0
#include "base/protocol_map.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/java_text.h"
#include "base/settings/network.h"
#include "base/settings/process.h"

namespace ottla {
namespace {

constexpr std::string_view kMap = setting::kListenerSecurityProtocolMap;

bool is_protected(std::string_view protocol) {
    return protocol == "SSL" || protocol == "SASL_PLAINTEXT" || protocol == "SASL_SSL";
}

bool is_protocol(std::string_view name) { return name == "PLAINTEXT" || is_protected(name); }

std::unexpected<Error> bad_entry(std::string_view entry) {
    return fail(ErrorCode::invalid_config,
                fmt::format("{}: \"{}\" must be LISTENER:PROTOCOL, with PLAINTEXT, SSL, "
                            "SASL_PLAINTEXT or SASL_SSL, and commas between entries",
                            kMap, entry));
}

Result<std::string> default_controller_protocol(const Settings& settings, const std::string& name) {
    std::vector<std::string> names;
    for (const std::string& listener : settings.list(setting::kListeners)) {
        names.push_back(ascii_upper(listener.substr(0, listener.find("://"))));
    }
    // A controller that does not listen is alone: nothing is served there, and nothing is dialled.
    const bool is_unused =
        std::ranges::count(names, name) == 0 &&
        std::ranges::count(settings.list(setting::kProcessRoles), "controller") != 0;
    std::ranges::copy(settings.list(setting::kControllerListenerNames), std::back_inserter(names));
    const auto guarded = std::ranges::find_if(names, is_protected);
    if (guarded == names.end() || is_unused) return "PLAINTEXT";
    return fail(ErrorCode::invalid_config,
                fmt::format("listener {0} has no security protocol, and PLAINTEXT is not assumed "
                            "because listener {1} is secured; set {2}={1}:{1},{0}:PROTOCOL",
                            name, *guarded, kMap));
}

}  // namespace

Result<std::map<std::string, std::string>> parse_protocol_map(std::string_view text) {
    std::map<std::string, std::string> as_written;
    for (const std::string& entry : split_list(text)) {
        const size_t colon = entry.find(':');
        if (colon == std::string::npos) return bad_entry(entry);
        as_written[std::string(java_trim(entry.substr(0, colon)))] =
            java_trim(entry.substr(colon + 1));
    }
    std::map<std::string, std::string> protocols;
    for (const auto& [name, written] : as_written) {
        const std::string protocol = ascii_upper(written);
        if (!is_protocol(protocol)) return bad_entry(fmt::format("{}:{}", name, written));
        const auto at = protocols.try_emplace(ascii_upper(name), protocol).first;
        if (at->second == protocol) continue;
        // In Kafka the order of a hash table decides.
        return fail(ErrorCode::invalid_config,
                    fmt::format("{}: listener {} is mapped to both {} and {}", kMap, at->first,
                                at->second, protocol));
    }
    return protocols;
}

Result<std::string> listener_protocol(const Settings& settings, std::string_view listener) {
    std::string name = ascii_upper(listener);
    TRY(const auto protocols,
        parse_protocol_map(settings.text(setting::kListenerSecurityProtocolMap)));
    if (const auto found = protocols.find(name); found != protocols.end()) return found->second;
    if (is_protocol(name)) return name;
    if (!settings.is_set(kMap) &&
        std::ranges::count(settings.list(setting::kControllerListenerNames), name) != 0) {
        return default_controller_protocol(settings, name);
    }
    return fail(ErrorCode::invalid_config,
                fmt::format("listener {0} has no security protocol: add it to {1}, or to "
                            "controller.listener.names if it is a controller listener",
                            name, kMap));
}

}  // namespace ottla
