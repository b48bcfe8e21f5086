// SPDX-License-Identifier: Apache-2.0
#include "app/daemon/mirror_registry.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "app/cli/client_file.h"
#include "base/java_text.h"
#include "base/numbers.h"
#include "base/printable.h"
#include "base/tls_profile.h"
#include "ottla/settings.h"

namespace ottla::app {
namespace {

using client::RegistryLogin;

/// The names of claims only make a Java client check its own token.
constexpr std::string_view kLoginProperties[] = {"basic.auth.credentials.source",
                                                 "basic.auth.user.info",
                                                 "bearer.auth.cache.expiry.buffer.seconds",
                                                 "bearer.auth.client.id",
                                                 "bearer.auth.client.secret",
                                                 "bearer.auth.credentials.source",
                                                 "bearer.auth.identity.pool.id",
                                                 "bearer.auth.issuer.endpoint.url",
                                                 "bearer.auth.logical.cluster",
                                                 "bearer.auth.scope",
                                                 "bearer.auth.scope.claim.name",
                                                 "bearer.auth.sub.claim.name",
                                                 "bearer.auth.token"};

std::unexpected<Error> refuse_registry(std::string why) {
    return fail(ErrorCode::invalid_config, std::move(why));
}

/// Without the prefix, which most of them may lack.
KeyValues properties_of_registry(const KeyValues& properties) {
    constexpr std::string_view kPrefix = "schema.registry.";
    KeyValues own;
    for (const auto& [key, value] : properties) {
        if (key.starts_with(kPrefix)) {
            own.emplace_back(key.substr(kPrefix.size()), value);
        } else if (is_of_registry_client(key)) {
            own.emplace_back(key, value);
        }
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

Status read_basic_login(const KeyValues& own,
                        const security::SaslIdentity& sasl,
                        RegistryLogin& login) {
    std::string in_url;
    login.url = registry_urls(own, in_url);
    login.user = trimmed_property(own, "basic.auth.user.info");
    const std::string source = ascii_upper(trimmed_property(own, "basic.auth.credentials.source"));
    if (source == "SASL_INHERIT") {
        if (sasl.password.empty())
            return refuse_registry("SASL_INHERIT needs a PLAIN or SCRAM login");
        login.user = sasl.user + ':' + sasl.password;
    } else if (!source.empty() && source != "URL" && source != "USER_INFO") {
        return refuse_registry(
            "basic.auth.credentials.source must be URL, USER_INFO or SASL_INHERIT");
    } else if (!in_url.empty() && (source == "URL" || login.user.empty())) {
        login.user = in_url;
    }
    return {};
}

Status read_registry_tls(const std::string& origin, KeyValues own, RegistryLogin& login) {
    std::erase_if(own, [](const auto& one) { return !one.first.starts_with("ssl."); });
    if (own.empty()) return {};
    const std::string crls = trimmed_property(own, "ssl.crl.location");
    own.emplace_back("security.protocol", "SSL");
    TRY(const client::ConnectionOptions secured, connection_options(origin, std::move(own)));
    if (!secured.tls->ciphers.empty())
        return refuse_registry("a mirror does not support schema.registry.ssl.cipher.suites");
    if (!crls.empty())
        return refuse_registry("a mirror does not support schema.registry.ssl.crl.location");
    login.tls = secured.tls;
    return {};
}

/// What the properties leave out comes from `inherited`.
Status read_issuer(const KeyValues& own, security::BearerLogin inherited, RegistryLogin& login) {
    const auto oauth = std::make_shared<security::BearerLogin>(std::move(inherited));
    const auto take = [&own](std::string_view key, std::string& into) {
        if (std::string value = trimmed_property(own, key); !value.empty()) into = std::move(value);
    };
    take("bearer.auth.issuer.endpoint.url", oauth->url);
    take("bearer.auth.client.id", oauth->client_id);
    take("bearer.auth.client.secret", oauth->client_secret);
    take("bearer.auth.scope", oauth->scope);
    const security::UrlScheme scheme = security::scheme_of(oauth->url);
    if ((scheme != security::UrlScheme::http && scheme != security::UrlScheme::https) ||
        oauth->client_id.empty() || oauth->client_secret.empty())
        return refuse_registry(
            "an OAuth login needs an http or https bearer.auth.issuer.endpoint.url, "
            "bearer.auth.client.id and bearer.auth.client.secret");
    if (oauth->extensions.contains("identityPoolId"))
        login.headers["Confluent-Identity-Pool-Id"] = oauth->extensions.at("identityPoolId");
    login.oauth = oauth;
    return {};
}

Status read_bearer_login(const KeyValues& own,
                         const security::SaslIdentity& sasl,
                         RegistryLogin& login) {
    const std::string source = ascii_upper(trimmed_property(own, "bearer.auth.credentials.source"));
    const bool names_issuer = !trimmed_property(own, "bearer.auth.issuer.endpoint.url").empty();
    if (source == "SASL_OAUTHBEARER_INHERIT") {
        if (!sasl.bearer || sasl.bearer->aws)
            return refuse_registry(
                "SASL_OAUTHBEARER_INHERIT needs an OAUTHBEARER login with a token endpoint");
        TRY_STATUS(read_issuer(own, *sasl.bearer, login));
    } else if (source == "OAUTHBEARER" || (source.empty() && names_issuer)) {
        security::BearerLogin issuer;
        if (login.tls) issuer.tls_options = client::issuer_tls_options(*login.tls);
        TRY_STATUS(read_issuer(own, std::move(issuer), login));
    } else if (source.empty() || source == "STATIC_TOKEN") {
        login.token = trimmed_property(own, "bearer.auth.token");
    } else {
        return refuse_registry(
            "bearer.auth.credentials.source must be STATIC_TOKEN, OAUTHBEARER or "
            "SASL_OAUTHBEARER_INHERIT");
    }
    for (const auto& [key, header] :
         {std::pair("bearer.auth.logical.cluster", "target-sr-cluster"),
          std::pair("bearer.auth.identity.pool.id", "Confluent-Identity-Pool-Id")}) {
        if (std::string value = trimmed_property(own, key); !value.empty())
            login.headers[header] = std::move(value);
    }
    return {};
}

/// Nothing if it is not set.
Result<std::optional<int64_t>> registry_number(const KeyValues& own, std::string_view key) {
    const std::string text = trimmed_property(own, key);
    if (text.empty()) return std::nullopt;
    const auto number = whole_number<int32_t>(text);
    if (number >= 0) return *number;
    return refuse_registry(fmt::format("{} must be a number that is not negative", key));
}

Status read_transport(const KeyValues& own, RegistryLogin& login) {
    constexpr std::string_view kHeaderPrefix = "request.header.";
    constexpr int64_t kJavaTimeoutMs = 60'000;
    for (const auto& [key, value] : own) {
        if (key.starts_with(kHeaderPrefix))
            login.headers[key.substr(kHeaderPrefix.size())] = java_trim(value);
    }
    TRY(const auto buffer, registry_number(own, "bearer.auth.cache.expiry.buffer.seconds"));
    if (buffer) login.expiry_buffer = std::chrono::seconds(*buffer);
    TRY(const auto connect, registry_number(own, "http.connect.timeout.ms"));
    TRY(const auto read, registry_number(own, "http.read.timeout.ms"));
    // In Java, 0 is no limit.
    if (connect == 0 || read == 0) {
        login.timeout = std::chrono::hours(1);
    } else if (connect || read) {
        login.timeout = std::chrono::milliseconds(connect.value_or(kJavaTimeoutMs) +
                                                  read.value_or(kJavaTimeoutMs));
    }
    const std::string host = trimmed_property(own, "proxy.host");
    if (host.empty()) return {};
    const uint16_t port = whole_number<uint16_t>(trimmed_property(own, "proxy.port")).value_or(0);
    if (port == 0) return refuse_registry("proxy.host needs a proxy.port from 1 to 65535");
    const bool needs_brackets = host.contains(':') && !host.starts_with('[');
    login.proxy =
        needs_brackets ? fmt::format("[{}]:{}", host, port) : fmt::format("{}:{}", host, port);
    return {};
}

Status read_all_of_registry(const std::string& origin,
                            const KeyValues& own,
                            const security::SaslIdentity& sasl,
                            RegistryLogin& login) {
    TRY_STATUS(read_basic_login(own, sasl, login));
    TRY_STATUS(read_registry_tls(origin, own, login));
    TRY_STATUS(read_bearer_login(own, sasl, login));
    for (const auto& [key, value] : own) {
        if ((key.starts_with("basic.auth.") || key.starts_with("bearer.auth.")) &&
            !java_trim(value).empty() && std::ranges::count(kLoginProperties, key) == 0)
            return refuse_registry("a mirror does not support " + printable(key, 100));
    }
    return read_transport(own, login);
}

}  // namespace

std::string read_registry_urls(const KeyValues& properties) {
    std::string user;
    return registry_urls(properties_of_registry(properties), user);
}

RegistryLogin read_registry_login(const std::string& origin,
                                  const KeyValues& properties,
                                  const security::SaslIdentity& sasl) {
    RegistryLogin login;
    const Status read =
        read_all_of_registry(origin, properties_of_registry(properties), sasl, login);
    if (read) return login;
    return {.url = login.url, .error = read.error().detail};
}

}  // namespace ottla::app
