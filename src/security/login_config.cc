// SPDX-License-Identifier: Apache-2.0
#include "security/login_config.h"

#include <fmt/format.h>

#include "base/listener_settings.h"
#include "base/settings/oauth.h"
#include "base/settings/sasl.h"
#include "security/bearer_login.h"
#include "security/scram.h"

namespace ottla::security {

namespace {

std::unexpected<Error> bad_login(std::string why) {
    return fail(ErrorCode::invalid_config, std::move(why));
}

bool option_is_true(const JaasModule& module, std::string_view option) {
    const auto lower = [](char c) { return static_cast<char>(c | 0x20); };
    return std::ranges::equal(module.option(option), std::string_view("true"), {}, lower);
}

std::map<std::string, std::string> options_behind(const JaasModule& module,
                                                  std::string_view prefix) {
    std::map<std::string, std::string> found;
    for (const auto& [name, value] : module.options) {
        if (name.starts_with(prefix)) found.emplace(name.substr(prefix.size()), value);
    }
    return found;
}

Result<KerberosLogin> read_kerberos(const JaasModule& module,
                                    const Settings& settings,
                                    std::string_view listener) {
    const std::string named = module.option("serviceName");
    KerberosLogin login{
        .service = mechanism_text(settings, listener, kGssapi, setting::kSaslKerberosServiceName)
                       .value_or(named),
        .principal = module.option("principal"),
        .uses_keytab = option_is_true(module, "useKeyTab"),
        .keytab = module.option("keyTab"),
        .uses_ticket_cache = option_is_true(module, "useTicketCache"),
        .ticket_cache = module.option("ticketCache")};
    if (login.keytab.starts_with("file:")) login.keytab.replace(0, 4, "FILE");
    if (login.service.empty())
        return bad_login("GSSAPI needs sasl.kerberos.service.name, usually kafka");
    if (!named.empty() && named != login.service) {
        return bad_login(fmt::format(
            "sasl.kerberos.service.name={} contradicts serviceName={} of the login module",
            login.service, named));
    }
    if (!login.uses_keytab && !login.uses_ticket_cache)
        return bad_login("Krb5LoginModule needs useKeyTab=true or useTicketCache=true");
    if (login.uses_keytab && login.principal.empty())
        return bad_login("Krb5LoginModule needs a principal for its keytab");
    return login;
}

Result<std::shared_ptr<BearerLogin>> read_bearer(const JaasModule& module,
                                                 const Settings& settings,
                                                 std::string_view listener) {
    const auto text = [&](TextKey key) {
        return mechanism_text(settings, listener, kBearer, key);
    };
    auto login = std::make_shared<BearerLogin>();
    login->url = text(setting::kSaslOauthbearerTokenEndpointUrl).value_or("");
    login->client_id = text(setting::kSaslOauthbearerClientCredentialsClientId)
                           .value_or(module.option("clientId"));
    login->client_secret = text(setting::kSaslOauthbearerClientCredentialsClientSecret)
                               .value_or(module.option("clientSecret"));
    login->scope = text(setting::kSaslOauthbearerScope).value_or(module.option("scope"));
    login->unsecured_claims = options_behind(module, "unsecuredLoginStringClaim_");
    login->extensions = options_behind(module, "extension_");
    login->tls_options = tls_options_of(module);
    const UrlScheme scheme = scheme_of(login->url);
    if (scheme == UrlScheme::file || (login->url.empty() && !login->unsecured_claims.empty()))
        return login;
    if (scheme == UrlScheme::other) {
        return bad_login(
            "OAUTHBEARER needs sasl.oauthbearer.token.endpoint.url with a file, http or "
            "https URL");
    }
    if (login->client_id.empty() || login->client_secret.empty()) {
        return bad_login(
            "OAUTHBEARER needs sasl.oauthbearer.client.credentials.client.id and .secret, or "
            "clientId and clientSecret in its login module");
    }
    return login;
}

}  // namespace

std::map<std::string, std::string> tls_options_of(const JaasModule& module) {
    std::map<std::string, std::string> options;
    for (const auto& [name, value] : options_behind(module, "ssl.")) options["ssl." + name] = value;
    return options;
}

std::string_view login_module_of(std::string_view mechanism) {
    if (mechanism == kPlain) return "PlainLoginModule";
    if (mechanism == kBearer) return "OAuthBearerLoginModule";
    if (mechanism == kGssapi) return "Krb5LoginModule";
    return scram_mechanism_named(mechanism) ? "ScramLoginModule" : "";
}

Result<SaslIdentity> read_login(const JaasModule& module,
                                const Settings& settings,
                                std::string_view listener,
                                std::string_view mechanism) {
    if (login_module_of(mechanism).empty())
        return bad_login(fmt::format("the SASL mechanism {} is not supported", mechanism));
    SaslIdentity identity{.mechanism = std::string(mechanism)};
    if (mechanism == kGssapi) {
        TRY(identity.kerberos, read_kerberos(module, settings, listener));
    } else if (mechanism == kBearer) {
        TRY(identity.bearer, read_bearer(module, settings, listener));
    } else {
        identity.user = module.option("username");
        identity.password = module.option("password");
        identity.by_token = option_is_true(module, "tokenauth");
        if (identity.user.empty()) {
            return bad_login(fmt::format(
                R"({} needs username="NAME" password="PASSWORD" in its login module)", mechanism));
        }
    }
    return identity;
}

}  // namespace ottla::security
