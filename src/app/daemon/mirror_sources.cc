// SPDX-License-Identifier: Apache-2.0
#include "app/daemon/mirror_sources.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstring>
#include <map>

#include "app/cli/cli.h"
#include "app/cli/client_file.h"
#include "app/common/environment.h"
#include "app/common/text_file.h"
#include "base/java_text.h"
#include "base/mirror_settings.h"
#include "client/mirrors.h"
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

/// The properties of Confluent's serializers, without the prefix that some of them may lack.
KeyValues properties_of_registry(const KeyValues& properties) {
    constexpr std::string_view kPrefix = "schema.registry.";
    KeyValues own;
    for (const auto& [key, value] : properties) {
        if (key.starts_with("basic.auth.") || key.starts_with("bearer.auth."))
            own.emplace_back(key, value);
        if (key.starts_with(kPrefix)) own.emplace_back(key.substr(kPrefix.size()), value);
    }
    return own;
}

/// Replaces the percent escapes of a URL.
std::string unescaped(std::string_view text) {
    std::string plain;
    for (size_t at = 0; at < text.size(); ++at) {
        const std::string_view digits = text.substr(at + 1, 2);
        uint8_t byte = 0;
        const bool is_escape =
            text[at] == '%' && digits.size() == 2 &&
            std::from_chars(digits.begin(), digits.end(), byte, 16).ptr == digits.end();
        plain += is_escape ? static_cast<char>(byte) : text[at];
        if (is_escape) at += 2;
    }
    return plain;
}

/// Without a login in them, which goes to `user`.
std::string registry_urls(const KeyValues& own, std::string& user) {
    std::string urls;
    for (std::string url : split_list(trimmed_property(own, "url"))) {
        const size_t scheme = url.find("://");
        const size_t at = url.rfind('@');
        if (scheme != std::string::npos && at != std::string::npos && at > scheme) {
            const std::string written = url.substr(scheme + 3, at - scheme - 3);
            user = unescaped(written);
            url.erase(scheme + 3, at - scheme - 2);
        }
        urls += (urls.empty() ? "" : ",") + url;
    }
    return urls;
}

Status read_registry_login(const std::string& origin,
                           const KeyValues& properties,
                           client::MirrorLogin& login) {
    KeyValues own = properties_of_registry(properties);
    std::string in_url;
    login.registry_url = registry_urls(own, in_url);
    login.registry_token = trimmed_property(own, "bearer.auth.token");
    login.registry_user = trimmed_property(own, "basic.auth.user.info");
    const std::string source = ascii_upper(trimmed_property(own, "basic.auth.credentials.source"));
    const security::SaslIdentity& sasl = login.connection.sasl;
    if (source == "SASL_INHERIT") {
        if (sasl.password.empty())
            return bad_mirror_source(origin, "SASL_INHERIT needs a PLAIN or SCRAM login");
        login.registry_user = sasl.user + ':' + sasl.password;
    } else if (!source.empty() && source != "URL" && source != "USER_INFO") {
        return bad_mirror_source(
            origin, "basic.auth.credentials.source must be URL, USER_INFO or SASL_INHERIT");
    } else if (!in_url.empty() && (source == "URL" || login.registry_user.empty())) {
        login.registry_user = in_url;
    }
    for (const auto& [key, value] : own) {
        const bool is_static =
            key == "bearer.auth.token" || (key == "bearer.auth.credentials.source" &&
                                           ascii_upper(java_trim(value)) == "STATIC_TOKEN");
        if (!login.registry_url.empty() && !is_static && !value.empty() &&
            (key.starts_with("bearer.auth.") || key.starts_with("proxy.")))
            return bad_mirror_source(
                origin, fmt::format("a mirror does not support {} for the registry: use "
                                    "basic.auth.user.info or bearer.auth.token",
                                    key));
    }
    if (std::ranges::none_of(own, [](const auto& one) { return one.first.starts_with("ssl."); }))
        return {};
    std::erase_if(own, [](const auto& one) { return !one.first.starts_with("ssl."); });
    own.emplace_back("security.protocol", "SSL");
    TRY(const client::ConnectionOptions secured, connection_options(origin, std::move(own)));
    login.registry_tls = secured.tls;
    return {};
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

Status load_mirror_source(const std::string& name, const KeyValues& properties, Configured& into) {
    const std::string origin = mirror_setting::name(name, "*");
    for (const auto& [key, value] : properties) {
        const auto warning =
            check_property(kAdminCommand, key, value, key.starts_with("schema.registry."));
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
    std::string user;
    TRY_STATUS(
        set(mirror_setting::kRegistryUrl, registry_urls(properties_of_registry(properties), user)));
    const Result<std::string> login = read_mirror_login(origin, properties, false);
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
    TRY_STATUS(read_registry_login(origin, properties, login));
    return login.encode();
}

Status load_mirror_sources(Configured& configured) {
    TRY(const auto mirrors, properties_by_mirror(configured.of_mirrors));
    for (const auto& [name, properties] : mirrors)
        TRY_STATUS(load_mirror_source(name, properties, configured));
    return {};
}

}  // namespace ottla::app
