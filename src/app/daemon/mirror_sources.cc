// SPDX-License-Identifier: Apache-2.0
#include "app/daemon/mirror_sources.h"

#include <fmt/format.h>

#include <map>

#include "app/cli/cli.h"
#include "app/cli/client_file.h"
#include "base/mirror_settings.h"
#include "client/mirrors.h"

namespace ottla::app {
namespace {

std::unexpected<Error> bad_mirror_source(std::string_view key, std::string_view why) {
    return fail(ErrorCode::invalid_config, fmt::format("{}: {}", key, why));
}

/// A name may contain dots, so it is known by the key of its address.
Result<std::map<std::string, KeyValues>> properties_by_mirror(const KeyValues& entries) {
    std::map<std::string, KeyValues> mirrors;
    for (const auto& [key, value] : entries) {
        const std::string rest = key.substr(mirror_setting::kPrefix.size());
        std::string name = rest;
        do {
            const size_t dot = name.rfind('.');
            if (dot == std::string::npos || dot == 0)
                return bad_mirror_source(key, "needs ottla.mirror.NAME.bootstrap.servers too");
            name.erase(dot);
        } while (find_property(entries, mirror_setting::name(name, mirror_setting::kAddress)) ==
                 nullptr);
        mirrors[name].emplace_back(rest.substr(name.size() + 1), value);
    }
    return mirrors;
}

Status load_mirror_source(const std::string& name, const KeyValues& properties, Configured& into) {
    const std::string origin = mirror_setting::name(name, "*");
    for (const auto& [key, value] : properties) {
        const auto warning = check_property(kAdminCommand, key, value, false);
        if (!warning)
            return bad_mirror_source(
                origin, warning.error().detail + "; only a client's properties belong here");
        if (key == "sasl.jaas.config" && value.starts_with("${"))
            return bad_mirror_source(origin,
                                     key + " names a provider that is not in config.providers");
        if (key == "sasl.jaas.config" && find_property(properties, "security.protocol") == nullptr)
            return bad_mirror_source(origin, key + " has no effect without security.protocol");
        if (!warning->empty()) into.warnings.push_back(origin + ": " + *warning);
    }
    const auto address =
        read_mirror_address(trimmed_property(properties, mirror_setting::kAddress));
    if (!address)
        return bad_mirror_source(mirror_setting::name(name, mirror_setting::kAddress),
                                 address.error().detail);
    const auto set = [&](std::string_view property, const std::string& value) {
        return into.settings.set(mirror_setting::name(name, property), value,
                                 Settings::Source::file);
    };
    TRY_STATUS(set(mirror_setting::kAddress, *address));
    TRY_STATUS(set(mirror_setting::kRegistryUrl,
                   trimmed_property(properties, mirror_setting::kRegistryUrl)));
    const Result<std::string> login = read_mirror_login(origin, properties);
    if (login) return set(mirror_setting::kLogin, *login);
    const std::string& why = login.error().detail;
    return why.starts_with(origin) ? fail(ErrorCode::invalid_config, why)
                                   : bad_mirror_source(origin, why);
}

}  // namespace

Result<std::string> read_mirror_address(std::string_view servers) {
    if (servers.contains('@'))
        return fail(ErrorCode::invalid_argument,
                    "the source's address must not contain a login: use sasl.jaas.config");
    SessionOptions source;
    TRY_STATUS(source.set_bootstrap(servers));
    std::string address;
    for (const Endpoint& one : source.bootstrap)
        address += (address.empty() ? "" : ",") + to_string(one);
    return address;
}

Result<std::string> read_mirror_login(const std::string& origin, const KeyValues& properties) {
    client::MirrorLogin login;
    TRY(login.connection, connection_options(origin, properties));
    if (trimmed_property(properties, "client.id").empty())
        login.connection.client_id = "ottla-mirror";
    for (const char* const key : {"basic.auth.user.info", "schema.registry.basic.auth.user.info"}) {
        if (find_property(properties, key) != nullptr)
            login.registry_user = trimmed_property(properties, key);
    }
    return login.encode();
}

Status load_mirror_sources(Configured& configured) {
    TRY(const auto mirrors, properties_by_mirror(configured.of_mirrors));
    for (const auto& [name, properties] : mirrors)
        TRY_STATUS(load_mirror_source(name, properties, configured));
    return {};
}

}  // namespace ottla::app
