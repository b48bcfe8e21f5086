// SPDX-License-Identifier: Apache-2.0
#include "config/listener_protection.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/interval.h"
#include "base/listener_settings.h"
#include "base/numbers.h"
#include "base/protocol_map.h"
#include "base/settings/oauth.h"
#include "base/settings/sasl.h"
#include "base/settings/tls.h"
#include "config/node_facts.h"
#include "security/bearer_login.h"
#include "security/jaas.h"
#include "security/login_config.h"
#include "security/scram.h"

namespace ottla::broker {

namespace {

using metadata::SecurityProtocol;
using security::JaasModule;
using security::login_module_of;

constexpr std::pair<SecurityProtocol, std::string_view> kProtocols[] = {
    {SecurityProtocol::plaintext, "PLAINTEXT"},
    {SecurityProtocol::ssl, "SSL"},
    {SecurityProtocol::sasl_plaintext, "SASL_PLAINTEXT"},
    {SecurityProtocol::sasl_ssl, "SASL_SSL"}};

/// Where users and passwords stand.
constexpr std::string_view kLogin = "sasl.jaas.config";

std::unexpected<Error> bad(std::string detail) {
    return fail(ErrorCode::invalid_config, std::move(detail));
}

std::string lower(std::string_view text) {
    std::string result(text);
    std::ranges::transform(result, result.begin(), [](char c) {
        return static_cast<char>(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
    });
    return result;
}

/// From a mounted file: what is for this listener, else what is for all.
Result<std::optional<JaasModule>> mounted_module(const Settings& settings,
                                                 std::string_view listener,
                                                 std::string_view mechanism) {
    const std::string text = settings.find(setting::kOttlaJaasConfig).value_or("");
    if (text.empty()) return std::nullopt;
    TRY(const security::JaasFile file, security::parse_jaas_file(text));
    for (const std::string& context :
         {lower(listener) + ".KafkaServer", std::string("KafkaServer")}) {
        const auto found = file.find(context);
        if (found == file.end() || found->second.empty()) continue;
        return security::merged_module(found->second, login_module_of(mechanism));
    }
    return std::nullopt;
}

/// Kafka reads sasl.jaas.config of brokers only with the names of listener and mechanism in front.
Result<std::optional<JaasModule>> find_module(const Settings& settings,
                                              std::string_view listener,
                                              std::string_view mechanism) {
    const std::string name =
        fmt::format("listener.name.{}.{}.{}", lower(listener), lower(mechanism), kLogin);
    if (!settings.is_set(name)) return mounted_module(settings, listener, mechanism);
    auto module = security::parse_jaas_entry(settings.text(TextKey(name)));
    if (!module) return bad(fmt::format("{}: {}", name, module.error().detail));
    if (!module->is(login_module_of(mechanism))) {
        return bad(fmt::format("{}: mechanism {} requires the login module {}, not {}", name,
                               mechanism, login_module_of(mechanism), module->name));
    }
    return *std::move(module);
}

Status add_plain_users(const Settings& settings, std::string_view listener, SaslRules& rules) {
    TRY(const auto module, find_module(settings, listener, security::kPlain));
    rules.saslauthd_socket =
        listener_text(settings, listener, setting::kOttlaSaslauthdSocket).value_or("");
    if (!module && !rules.saslauthd_socket.empty()) return {};
    if (!module) {
        return bad(fmt::format(
            "listener {}: no users are configured for PLAIN; set "
            "listener.name.{}.plain.sasl.jaas.config=org.apache.kafka.common.security.plain."
            "PlainLoginModule required user_NAME=\"PASSWORD\";",
            listener, lower(listener)));
    }
    constexpr std::string_view kUser = "user_";
    for (const auto& [option, value] : module->options) {
        if (option.starts_with(kUser)) {
            rules.plain_users.emplace(option.substr(kUser.size()), value);
        }
    }
    return {};
}

/// Kafka 4.4 wants to know for whom and from whom tokens are, unless it is told that this does not matter.
Result<BearerRules> bearer_rules(const Settings& settings, std::string_view listener) {
    const auto text = [&](TextKey key) {
        return mechanism_text(settings, listener, security::kBearer, key).value_or("");
    };
    const auto missing = [listener](std::string_view name, std::string_view why) {
        return bad(fmt::format("listener {}: OAUTHBEARER needs {}: {}", listener, name, why));
    };
    BearerRules rules;
    rules.keys_url = text(setting::kSaslOauthbearerJwksEndpointUrl);
    rules.tokens.audiences = split_list(text(setting::kSaslOauthbearerExpectedAudience));
    rules.tokens.issuer = text(setting::kSaslOauthbearerExpectedIssuer);
    rules.tokens.user_claim = text(setting::kSaslOauthbearerSubClaimName);
    const auto number = [&text](NumberKey key) {
        return whole_number<int64_t>(text(key)).value_or(0);
    };
    rules.tokens.clock_skew =
        std::chrono::seconds(number(setting::kSaslOauthbearerClockSkewSeconds));
    rules.keys_refresh = interval_of(number(setting::kSaslOauthbearerJwksEndpointRefreshMs));
    rules.tokens.is_unsecured =
        rules.keys_url.empty() && text(setting::kOttlaOauthbearerAllowUnsecured) == "true";
    if (rules.tokens.is_unsecured) return rules;
    rules.retry_backoff = interval_of(number(setting::kSaslOauthbearerJwksEndpointRetryBackoffMs));
    rules.max_retry_backoff =
        interval_of(number(setting::kSaslOauthbearerJwksEndpointRetryBackoffMaxMs));
    // A module that cannot be read is an error only where this node logs in with it.
    if (const auto module = find_module(settings, listener, security::kBearer); module && *module) {
        rules.tls_options = security::tls_options_of(**module);
    }
    if (security::scheme_of(rules.keys_url) == security::UrlScheme::other) {
        return missing("sasl.oauthbearer.jwks.endpoint.url",
                       "the file, http or https URL of the issuer's keys; unsigned tokens are "
                       "accepted only with ottla.oauthbearer.allow.unsecured=true");
    }
    if (rules.tokens.audiences.empty() &&
        text(setting::kSaslOauthbearerAllowUnverifiedAudience) != "true") {
        return missing("sasl.oauthbearer.expected.audience",
                       "otherwise tokens issued for other services would be accepted");
    }
    if (rules.tokens.issuer.empty() &&
        text(setting::kSaslOauthbearerAllowUnverifiedIssuer) != "true") {
        return missing("sasl.oauthbearer.expected.issuer",
                       "the expected `iss` claim of the tokens");
    }
    return rules;
}

Result<GssapiRules> gssapi_rules(const Settings& settings, std::string_view listener) {
    TRY(security::SaslIdentity own, own_identity(settings, listener, security::kGssapi));
    if (!own.kerberos.uses_keytab) {
        return bad(fmt::format(
            "listener {}: to accept clients, Krb5LoginModule needs useKeyTab=true", listener));
    }
    const auto written =
        listener_text(settings, listener, setting::kSaslKerberosPrincipalToLocalRules);
    TRY(auto names, security::KerberosRules::parse(split_list(written.value_or(""))));
    return GssapiRules{std::move(own.kerberos), std::move(names)};
}

Result<SaslRules> sasl_rules(const Settings& settings, std::string_view listener) {
    SaslRules rules;
    rules.mechanisms =
        split_list(listener_text(settings, listener, setting::kSaslEnabledMechanisms).value_or(""));
    if (rules.mechanisms.empty()) {
        return bad(fmt::format("listener {}: sasl.enabled.mechanisms is empty", listener));
    }
    rules.failure_delay =
        std::chrono::milliseconds(settings.number(setting::kConnectionFailedAuthenticationDelayMs));
    rules.max_token_bytes =
        static_cast<size_t>(settings.number(setting::kSaslServerMaxReceiveSize));
    for (const std::string& mechanism : rules.mechanisms) {
        if (mechanism == security::kPlain) {
            TRY_STATUS(add_plain_users(settings, listener, rules));
        } else if (mechanism == security::kBearer) {
            TRY(rules.bearer, bearer_rules(settings, listener));
        } else if (mechanism == security::kGssapi) {
            TRY(rules.gssapi, gssapi_rules(settings, listener));
        } else if (!security::scram_mechanism_named(mechanism)) {
            return bad(
                fmt::format("listener {}: the SASL mechanism {} is not supported; "
                            "sasl.enabled.mechanisms may list PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, "
                            "OAUTHBEARER and GSSAPI",
                            listener, mechanism));
        }
        const auto reauthentication =
            mechanism_text(settings, listener, mechanism, setting::kConnectionsMaxReauthMs);
        rules.sessions[mechanism] = std::chrono::milliseconds(std::max<int64_t>(
            whole_number<int64_t>(reauthentication.value_or("0")).value_or(0), 0));
    }
    return rules;
}

}  // namespace

std::string_view name_of(SecurityProtocol protocol) {
    return std::ranges::find(kProtocols, protocol, [](const auto& row) { return row.first; })
        ->second;
}

Result<SecurityProtocol> protocol_of(const Settings& settings, std::string_view listener) {
    TRY(const std::string name, listener_protocol(settings, listener));
    return std::ranges::find(kProtocols, name, [](const auto& row) { return row.second; })->first;
}

Result<ListenerProtection> protection_of(const Settings& settings, std::string_view listener) {
    ListenerProtection protection;
    TRY(protection.protocol, protocol_of(settings, listener));
    if (protection.has_sasl()) {
        TRY(protection.sasl, sasl_rules(settings, listener));
    }
    const auto rules = listener_text(settings, listener, setting::kSslPrincipalMappingRules);
    TRY(protection.principals, security::PrincipalRules::parse(rules.value_or("DEFAULT")));
    return protection;
}

Result<security::SaslIdentity> own_identity(const Settings& settings,
                                            std::string_view listener,
                                            std::string_view mechanism) {
    TRY(const auto module, find_module(settings, listener, mechanism));
    if (!module) {
        return bad(fmt::format(
            "listener {}: the SASL mechanism {} requires a JAAS login module: "
            "listener.name.{}.{}.sasl.jaas.config={} required ...; or KafkaServer in the JAAS file",
            listener, mechanism, lower(listener), lower(mechanism), login_module_of(mechanism)));
    }
    auto identity = security::read_login(*module, settings, listener, mechanism);
    if (!identity) return bad(fmt::format("listener {}: {}", listener, identity.error().detail));
    return identity;
}

}  // namespace ottla::broker
