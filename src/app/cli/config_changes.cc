// SPDX-License-Identifier: Apache-2.0
#include "app/cli/config_changes.h"

#include <fmt/format.h>
#include <algorithm>
#include <span>

#include "app/common/spelling.h"
#include "base/listener_settings.h"
#include "ottla/settings.h"
#include "protocol/list_config_resources.h"

namespace ottla::app {

namespace {

Result<client::ConfigChange> parse_pair(std::string_view option, std::string_view text) {
    const size_t equals = text.find('=');
    const std::string_view name = without_blanks(text.substr(0, equals));
    if (equals == std::string_view::npos || name.empty()) {
        return fail(ErrorCode::invalid_argument,
                    fmt::format("{} {}: must be key=value", option, text));
    }
    return client::ConfigChange{std::string(name),
                                std::string(without_blanks(text.substr(equals + 1)))};
}

bool is_known_setting(client::ConfigOf what, const std::string& name) {
    if (what == client::ConfigOf::broker)
        return find_broker_setting(name) != nullptr || find_listener_setting(name) != nullptr;
    return what == client::ConfigOf::topic && find_topic_setting(name) != nullptr;
}

/// " (did you mean X?)" for the unknown setting that `error` names, or nothing.
std::string setting_suggestion(client::ConfigOf what,
                               const std::vector<client::ConfigChange>& changes,
                               const Error& error) {
    const auto unknown = std::ranges::find_if(changes, [&](const client::ConfigChange& change) {
        return !is_known_setting(what, change.name) && error.detail.contains(change.name);
    });
    const bool is_invalid =
        error.code == ErrorCode::invalid_config || error.code == ErrorCode::invalid_request;
    if (!is_invalid || unknown == changes.end()) return {};
    std::span<const Setting> known;
    if (what == client::ConfigOf::broker) known = broker_settings();
    if (what == client::ConfigOf::topic) known = topic_settings();
    std::vector<std::string> names;
    names.reserve(known.size());
    for (const Setting& row : known) {
        // The broker's name of a topic setting can be closer in spelling to an unrelated one.
        if (std::ranges::count(broker_synonyms(row.name), unknown->name) > 0)
            return fmt::format(" (did you mean {}?)", row.name);
        names.emplace_back(row.name);
    }
    return suggestion(unknown->name, names);
}

}  // namespace

Result<std::vector<client::ConfigChange>> take_config_changes(Arguments& arguments,
                                                              std::string_view set,
                                                              std::string_view remove) {
    std::vector<client::ConfigChange> changes;
    TRY(const auto pairs, arguments.options(set));
    for (const std::string& text : pairs) {
        TRY(auto change, parse_pair(set, text));
        changes.push_back(std::move(change));
    }
    TRY(const auto names, arguments.options(remove));
    for (const std::string& name : names) changes.push_back({name, std::nullopt});
    return changes;
}

Result<std::vector<client::ConfigChange>> parse_added_configs(std::string_view text) {
    std::vector<client::ConfigChange> changes;
    while (!text.empty()) {
        size_t end = 0;
        for (bool is_list = false; end < text.size() && (is_list || text[end] != ','); ++end) {
            if (text[end] == '[') is_list = true;
            if (text[end] == ']') is_list = false;
        }
        TRY(auto change, parse_pair("--add-config", text.substr(0, end)));
        std::string& value = *change.value;
        if (value.starts_with('[') && value.ends_with(']'))
            value = value.substr(1, value.size() - 2);
        for (const client::ConfigChange& earlier : changes) {
            if (earlier.name == change.name && earlier.value != change.value)
                notice(fmt::format("warning: {} is given twice; as in Kafka, the last value counts",
                                   change.name));
        }
        std::erase_if(changes,
                      [&change](const auto& earlier) { return earlier.name == change.name; });
        changes.push_back(std::move(change));
        text.remove_prefix(std::min(end + 1, text.size()));
    }
    return changes;
}

Task<Status> change_configs(Session session,
                            client::ConfigOf what,
                            std::string name,
                            std::vector<client::ConfigChange> changes) {
    for (const client::ConfigChange& change : changes) {
        if (change.value || is_known_setting(what, change.name)) continue;
        CO_TRY(const auto entries,
               co_await client::describe_configs(session.client, what, name, session.deadline()));
        std::vector<std::string> names;
        names.reserve(entries.size());
        for (const client::ConfigEntry& entry : entries) names.push_back(entry.name);
        if (std::ranges::count(names, change.name) > 0) continue;
        co_return fail(ErrorCode::invalid_config,
                       fmt::format("cannot remove {}: unknown setting{}; nothing was changed",
                                   change.name, suggestion(change.name, names)));
    }
    Status altered = co_await client::alter_configs(session.client, what, std::move(name), changes,
                                                    session.deadline());
    if (!altered) altered.error().detail += setting_suggestion(what, changes, altered.error());
    co_return altered;
}

Task<Result<std::vector<std::string>>> configured_names(Session session, client::ConfigOf what) {
    CO_TRY(auto* connection, co_await session.client.any(session.deadline()));
    protocol::ListConfigResourcesRequest request;
    CO_TRY(const int16_t version, connection->version_of(request.kApiKey));
    if (version == 0 && what != client::ConfigOf::client_metrics)
        co_return fail(ErrorCode::unsupported_version);
    request.resource_types = {static_cast<int8_t>(what)};
    CO_TRY(const auto response, co_await connection->call(std::move(request), session.deadline()));
    const auto code = static_cast<ErrorCode>(response.error_code);
    if (code != ErrorCode::none) {
        co_return fail(code, fmt::format("cannot list config resources: {}", name_of(code)));
    }
    std::vector<std::string> names;
    for (const auto& resource : response.config_resources) names.push_back(resource.resource_name);
    co_return names;
}

}  // namespace ottla::app
