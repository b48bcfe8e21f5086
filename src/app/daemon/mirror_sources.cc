// SPDX-License-Identifier: Apache-2.0
#include "app/daemon/mirror_sources.h"

#include <fmt/format.h>

#include <cstring>
#include <map>

#include "app/cli/cli.h"
#include "app/cli/client_file.h"
#include "app/common/environment.h"
#include "app/common/text_file.h"
#include "app/daemon/mirror_registry.h"
#include "base/java_text.h"
#include "base/mirror_settings.h"
#include "client/mirrors.h"
#include "config/tls_settings.h"
#include "remote/store/credential_formats.h"
#include "security/bearer_login.h"
#include "security/msk_iam.h"

namespace ottla::app {
namespace {

constexpr std::string_view kAwsClasses = "software.amazon.msk.auth.iam.";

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

bool uses_iam(const KeyValues& properties) {
    const std::string mechanism = trimmed_property(properties, "sasl.mechanism");
    const auto is_of_aws = [&properties](std::string_view key) {
        return trimmed_property(properties, key).starts_with(kAwsClasses);
    };
    return ascii_upper(trimmed_property(properties, "security.protocol")).starts_with("SASL_") &&
           (mechanism == security::kMskIam ||
            (mechanism == security::kBearer && (is_of_aws("sasl.login.callback.handler.class") ||
                                                is_of_aws("sasl.client.callback.handler.class"))));
}

Result<AwsKeys> keys_of_profile(const remote::Environment& environment,
                                const std::string& profile) {
    std::string path = remote::first_variable(environment, {"AWS_SHARED_CREDENTIALS_FILE"});
    if (path.empty()) path = remote::first_variable(environment, {"HOME"}) + "/.aws/credentials";
    TRY(const std::string text, read_text_file(path));
    const auto found = remote::parse_credentials_profile(text, profile);
    if (!found) return bad_mirror_source(path, found.error().detail);
    return AwsKeys{found->keys.access_key, found->keys.secret_key, found->keys.session_token};
}

Result<client::ConnectionOptions> iam_connection(const std::string& origin,
                                                 const KeyValues& properties,
                                                 bool for_request) {
    const auto module =
        security::parse_jaas_entry(trimmed_property(properties, "sasl.jaas.config"));
    if (!module) return bad_mirror_source(origin, "sasl.jaas.config: " + module.error().detail);
    Result<AwsIdentity> identity = security::read_aws_identity(*module);
    if (!identity) return bad_mirror_source(origin, identity.error().detail);
    const remote::Environment environment = environment_variables();
    identity->region = remote::first_variable(environment, {"AWS_REGION", "AWS_DEFAULT_REGION"});
    if (for_request && identity->is_of_process() && !identity->profile.empty()) {
        TRY(identity->keys, keys_of_profile(environment, identity->profile));
    }
    KeyValues transport = properties;
    for (auto& [key, value] : transport) {
        if (key == "security.protocol") value = java_trim(value).substr(std::strlen("SASL_"));
    }
    TRY(client::ConnectionOptions options, connection_options(origin, std::move(transport)));
    options.sasl.mechanism = trimmed_property(properties, "sasl.mechanism");
    options.sasl.bearer = std::make_shared<security::BearerLogin>();
    options.sasl.bearer->aws = *std::move(identity);
    return options;
}

/// Lets the node reload the stores that `profile` was read from.
Status add_mirror_stores(broker::MirrorStores stores,
                         const KeyValues& properties,
                         broker::KeySources& into) {
    if (!stores.profile) return {};
    const std::string_view prefix = stores.is_for_registry ? "schema.registry." : "";
    for (const TextKey key : broker::kStoreSettings) {
        const std::string property = std::string(prefix).append(key.name);
        const std::string* const value = find_property(properties, property);
        if (value == nullptr) continue;
        TRY_STATUS(stores.settings.set(key.name, *value, Settings::Source::file));
        const auto provided = into.provided.find(mirror_setting::name(stores.mirror, property));
        if (provided != into.provided.end()) stores.provided.emplace(key.name, provided->second);
    }
    into.mirrors.push_back(std::move(stores));
    return {};
}

Status load_mirror_source(const std::string& name, const KeyValues& properties, Configured& into) {
    const std::string origin = mirror_setting::name(name, "*");
    for (const auto& [key, value] : properties) {
        const auto warning =
            check_property(kMirrorSource, key, value, key.starts_with("schema.registry."));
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
    TRY_STATUS(set(mirror_setting::kRegistryUrl, read_registry_urls(properties)));
    const Result<std::string> login = read_mirror_login(origin, properties, false);
    if (login) {
        TRY(const client::MirrorLogin read, client::MirrorLogin::decode(*login));
        if (!read.registry.error.empty())
            into.warnings.push_back(origin +
                                    ": no schemas can be imported: " + read.registry.error);
        TRY_STATUS(add_mirror_stores({.mirror = name, .profile = read.connection.tls}, properties,
                                     into.key_sources));
        TRY_STATUS(add_mirror_stores(
            {.mirror = name, .is_for_registry = true, .profile = read.registry.tls}, properties,
            into.key_sources));
        return set(mirror_setting::kLogin, *login);
    }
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

Result<std::string> read_mirror_login(const std::string& origin,
                                      const KeyValues& properties,
                                      bool for_request) {
    client::MirrorLogin login;
    if (uses_iam(properties)) {
        TRY(login.connection, iam_connection(origin, properties, for_request));
    } else {
        TRY(login.connection, connection_options(origin, properties));
    }
    if (trimmed_property(properties, "client.id").empty())
        login.connection.client_id = "ottla-mirror";
    const auto timeout = [&properties](std::string_view key) {
        return std::chrono::milliseconds(number_property(properties, key, 0));
    };
    login.request_timeout = timeout("request.timeout.ms");
    login.setup_timeout = timeout("socket.connection.setup.timeout.ms");
    login.registry = read_registry_login(origin, properties, login.connection.sasl);
    return login.encode();
}

Status load_mirror_sources(Configured& configured) {
    const auto load = [&configured]() -> Status {
        TRY(const auto mirrors, properties_by_mirror(configured.of_mirrors));
        for (const auto& [name, properties] : mirrors)
            TRY_STATUS(load_mirror_source(name, properties, configured));
        return {};
    };
    Status loaded = load();
    if (loaded) return loaded;
    return std::unexpected(explain_configuration_error(
        std::move(loaded).error(), SensitiveSettings(configured.settings), configured.variables));
}

}  // namespace ottla::app
