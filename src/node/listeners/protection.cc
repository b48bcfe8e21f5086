// SPDX-License-Identifier: Apache-2.0
#include "node/listeners/protection.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/external_auth.h"
#include "base/listener_settings.h"
#include "base/settings/access.h"
#include "base/settings/network.h"
#include "base/settings/quorum.h"
#include "base/settings/sasl.h"
#include "base/settings/tls.h"
#include "config/http_listeners.h"
#include "controller/access_rules.h"
#include "controller/scram_credentials.h"
#include "ottla/log.h"
#include "security/authorizer.h"
#include "security/scram.h"

namespace ottla::node {

namespace {

/// The keys of an HTTPS listener are kept with those of the Kafka listeners, so they are reloaded in the same way.
Status read_https_keys(broker::NodeFacts& facts,
                       const broker::KeyFiles& files,
                       const broker::HttpListenerKey& key) {
    const std::string name(key.name);
    if (facts.protections.contains(name)) {
        return fail(ErrorCode::invalid_config,
                    fmt::format("{} uses the listener name {}; rename that listener",
                                key.address.name, name));
    }
    auto protection = std::make_shared<broker::ListenerProtection>();
    protection->protocol = metadata::SecurityProtocol::sasl_ssl;
    TRY(protection->tls,
        broker::serving_profile(facts.settings, name, protection->protocol, files));
    const auto rules = listener_text(facts.settings, name, setting::kSslPrincipalMappingRules);
    TRY(protection->principals, security::PrincipalRules::parse(rules.value_or("DEFAULT")));
    facts.protections[name] = std::move(protection);
    return {};
}

/// Java classes that say no to some requests; nobody would say it here.
Status check_policies(const Settings& settings) {
    for (const auto& [name, policy] :
         {std::pair{"create.topic.policy.class.name",
                    settings.find(setting::kCreateTopicPolicyClassName)},
          std::pair{"alter.config.policy.class.name",
                    settings.find(setting::kAlterConfigPolicyClassName)}}) {
        if (!policy || policy->empty()) continue;
        return fail(
            ErrorCode::invalid_config,
            fmt::format(
                "{}={}: Java plugins are not supported, so this policy would not be enforced; "
                "remove the setting to run without it",
                name, *policy));
    }
    return {};
}

constexpr std::string_view kPrincipalBuilder = "principal.builder.class";
constexpr std::string_view kJwtValidator = "sasl.oauthbearer.jwt.validator.class";
constexpr std::string_view kCallbackHandler = "sasl.server.callback.handler.class";
constexpr std::string_view kEngineFactory = "ssl.engine.factory.class";

/// Those of Kafka's own classes whose work is built in here.
bool is_stock_class(std::string_view name) {
    constexpr std::string_view kPackage = "org.apache.kafka.common.security.";
    static constexpr std::string_view kClasses[] = {
        "authenticator.DefaultKafkaPrincipalBuilder",
        "authenticator.SaslServerCallbackHandler",
        "oauthbearer.BrokerJwtValidator",
        "oauthbearer.DefaultJwtValidator",
        "oauthbearer.OAuthBearerValidatorCallbackHandler",
        "oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler",
        "oauthbearer.secured.OAuthBearerValidatorCallbackHandler",
        "plain.internals.PlainServerCallbackHandler",
        "scram.internals.ScramServerCallbackHandler",
        "ssl.DefaultSslEngineFactory"};
    return name.starts_with(kPackage) &&
           std::ranges::find(kClasses, name.substr(kPackage.size())) != std::end(kClasses);
}

/// All that may stand before the name of a setting of this node's listeners, nothing included.
std::vector<std::string> setting_prefixes(const Settings& settings) {
    std::vector<std::string> prefixes{""};
    for (const std::string& listener : listeners_in_use(settings)) {
        const std::string own = listener_prefix(listener);
        for (const char* mechanism :
             {"", "gssapi.", "oauthbearer.", "plain.", "scram-sha-256.", "scram-sha-512."}) {
            prefixes.push_back(own + mechanism);
        }
    }
    return prefixes;
}

/// Java classes that decide who comes in, and under which name.
Status check_plugins(const Settings& settings) {
    for (const std::string& prefix : setting_prefixes(settings)) {
        for (const std::string_view setting :
             {kPrincipalBuilder, kJwtValidator, kCallbackHandler, kEngineFactory}) {
            const std::string name = prefix + std::string(setting);
            if (!settings.is_set(name)) continue;
            const std::string plugin = settings.text(TextKey(name));
            if (plugin.empty() || is_stock_class(plugin)) continue;
            return fail(
                ErrorCode::invalid_config,
                fmt::format("{}={}: Java plugins are not supported, so clients that this class "
                            "rejects might be accepted; remove the setting to use Kafka's default",
                            name, plugin));
        }
    }
    return {};
}

/// Of a listener that was added dynamically. A dynamic ssl.client.auth for all listeners has no effect here.
Status check_client_auth(const Settings& configured,
                         const Settings& found,
                         const std::string& listener) {
    constexpr TextKey kName = setting::kSslClientAuth;
    TRY(const auto protocol, broker::protocol_of(found, listener));
    if (protocol != metadata::SecurityProtocol::ssl || has_own_text(found, listener, kName) ||
        found.find(kName) == configured.find(kName)) {
        return {};
    }
    return fail(ErrorCode::invalid_config,
                fmt::format("listener {}: a dynamic {} would not be enforced without the prefix {}",
                            listener, kName.name, listener_prefix(listener)));
}

}  // namespace

std::vector<std::string> listeners_in_use(const Settings& settings) {
    std::vector<std::string> names;
    if (const auto served = broker::parse_listeners(settings.text(setting::kListeners))) {
        for (const broker::ListenerConfig& listener : *served) names.push_back(listener.name);
    }
    const broker::PeerListeners peers = broker::peer_listeners(settings);
    for (const std::string& name : {peers.broker, peers.controller}) {
        if (!name.empty() && std::ranges::find(names, name) == names.end()) names.push_back(name);
    }
    for (const auto& key : broker::https_listeners(settings)) names.emplace_back(key.name);
    return names;
}

Status check_protection(const Settings& settings,
                        std::span<const broker::ListenerConfig> listeners) {
    TRY_STATUS(check_plugins(settings));
    const std::string authorizer = settings.text(setting::kAuthorizerClassName);
    if (!authorizer.empty() && authorizer != controller::kStandardAuthorizer) {
        return fail(
            ErrorCode::invalid_config,
            fmt::format("authorizer.class.name={}: only {} is supported, so the rules of this "
                        "authorizer would not be enforced",
                        authorizer, controller::kStandardAuthorizer));
    }
    for (const broker::ListenerConfig& listener : listeners) {
        TRY_STATUS(broker::protection_of(settings, listener.name));
    }
    return {};
}

Status check_own_protection(const Settings& settings) {
    TRY_STATUS(check_policies(settings));
    TRY_STATUS(
        controller::parse_first_users(settings.find(setting::kOttlaFirstUsers).value_or("")));
    for (const std::string& user : security::super_users(settings.text(setting::kSuperUsers))) {
        if (user.contains(':')) continue;
        return fail(
            ErrorCode::invalid_config,
            fmt::format("super.users: {0} has no principal type; did you mean User:{0}?", user));
    }
    return {};
}

Status check_found_protection(const Settings& configured, const Settings& found) {
    const auto listeners = broker::client_listeners(found);
    if (!listeners) return {};
    TRY_STATUS(check_protection(found, *listeners));
    TRY(const auto own, broker::client_listeners(configured));
    for (const broker::ListenerConfig& listener : *listeners) {
        TRY(const auto there, broker::protocol_of(found, listener.name));
        const bool is_here =
            std::ranges::find(own, listener.name, &broker::ListenerConfig::name) != own.end();
        if (!is_here) TRY_STATUS(check_client_auth(configured, found, listener.name));
        if (!is_here || there == broker::protocol_of(configured, listener.name)) continue;
        return fail(ErrorCode::invalid_config,
                    fmt::format("listener {}: its security protocol {} does not match this node's "
                                "configuration file, which is the one that Ottla uses",
                                listener.name, broker::name_of(there)));
    }
    return {};
}

namespace {

constexpr std::string_view kToBrokers = "sasl.mechanism.inter.broker.protocol";
constexpr std::string_view kToControllers = "sasl.mechanism.controller.protocol";

bool is_single_node(const Settings& settings) {
    return settings.list(setting::kControllerQuorumVoters).size() < 2 &&
           settings.list(setting::kControllerQuorumBootstrapServers).size() < 2;
}

/// What this node shows at such a listener of others. Alone it needs no name: nobody would hear it.
Result<broker::PeerIdentity> identity_at(const broker::NodeFacts& facts,
                                         const std::string& listener,
                                         std::string_view mechanism_setting,
                                         const broker::KeyFiles& files) {
    broker::PeerIdentity identity;
    TRY(const auto protocol, broker::protocol_of(facts.settings, listener));
    const broker::ListenerProtection reached{
        .protocol = protocol, .sasl = {}, .principals = {}, .tls = {}};
    if (reached.has_tls()) {
        TRY(identity.tls, broker::connecting_profile(facts.settings, listener, files));
    }
    if (!reached.has_sasl()) return identity;
    auto own = broker::own_identity(facts.settings, listener,
                                    facts.settings.text(TextKey(mechanism_setting)));
    if (own) {
        identity.sasl = *std::move(own);
        return identity;
    }
    const bool needs_it = !facts.is_controller && mechanism_setting == kToControllers;
    if (is_single_node(facts.settings) && !needs_it) return identity;
    return std::unexpected(own.error());
}

/// Users of SCRAM stand in the metadata log, which needs a leader first.
Status check_electors(const broker::NodeFacts& facts) {
    const std::string& mechanism = facts.to_controllers.sasl.mechanism;
    const bool elects = facts.is_controller && !is_single_node(facts.settings);
    if (!elects || !security::scram_mechanism_named(mechanism)) return {};
    return fail(
        ErrorCode::invalid_config,
        fmt::format(
            "{}={}: SCRAM credentials are not available before the controllers have elected a "
            "leader; use PLAIN, OAUTHBEARER, GSSAPI or client certificates between controllers",
            kToControllers, mechanism));
}

}  // namespace

Status read_protection(broker::NodeFacts& facts, const broker::KeyFiles& files) {
    const Settings& settings = facts.settings;
    TRY(const auto listeners, broker::parse_listeners(settings.text(setting::kListeners)));
    for (const broker::ListenerConfig& listener : listeners) {
        TRY(broker::ListenerProtection protection, broker::protection_of(settings, listener.name));
        if (protection.has_tls()) {
            TRY(protection.tls,
                broker::serving_profile(settings, listener.name, protection.protocol, files));
        }
        facts.protections[listener.name] =
            std::make_shared<const broker::ListenerProtection>(std::move(protection));
    }
    for (const auto& key : broker::https_listeners(facts.settings))
        TRY_STATUS(read_https_keys(facts, files, key));
    const broker::PeerListeners peers = broker::peer_listeners(settings);
    TRY(facts.to_brokers, identity_at(facts, peers.broker, kToBrokers, files));
    if (!peers.controller.empty()) {
        TRY(facts.to_controllers, identity_at(facts, peers.controller, kToControllers, files));
    }
    return check_electors(facts);
}

Status check_authentication(const std::string& listener,
                            const broker::ListenerProtection& protection,
                            ExternalAuth* external,
                            Logger& log) {
    const broker::SaslRules& rules = protection.sasl;
    if (rules.bearer && rules.bearer->tokens.is_unsecured) {
        log.write(LogLevel::warning,
                  fmt::format("listener {} accepts unsecured OAUTHBEARER tokens: any client can "
                              "authenticate as any user",
                              listener));
    }
    Status usable;
    if (external == nullptr && (rules.gssapi || !rules.saslauthd_socket.empty())) {
        usable = fail(ErrorCode::invalid_config,
                      "Kerberos and saslauthd are not available in this process");
    } else if (rules.gssapi) {
        usable = external->check_acceptor(rules.gssapi->login);
    }
    if (!usable)
        return fail(ErrorCode::invalid_config,
                    fmt::format("listener {}: {}", listener, usable.error().detail));
    return {};
}

Status attach_authentication(broker::NodeFacts& facts, ExternalAuth* external, Logger& log) {
    facts.external_auth = external;
    for (broker::PeerIdentity* identity : {&facts.to_brokers, &facts.to_controllers}) {
        identity->sasl.external = external;
        identity->sasl.log = &log;
    }
    for (const auto& [listener, protection] : facts.protections) {
        TRY_STATUS(check_authentication(listener, *protection, external, log));
    }
    return {};
}

bool tunes_protection(std::string_view name) {
    if (name.starts_with("ssl.") || name.starts_with("sasl.")) return true;
    static constexpr std::array<std::string_view, 9> kOthers = {
        "allow.everyone.if.no.acl.found",
        "client.quota.callback.class",
        "connection.failed.authentication.delay.ms",
        "connections.max.reauth.ms",
        "delegation.token.master.key",
        "delegation.token.secret.key",
        "principal.builder.class",
        "security.providers",
        "super.users"};
    return std::ranges::find(kOthers, name) != kOthers.end();
}

std::vector<std::string> tuned_protection(const Settings& settings) {
    const bool has_authorizer = !settings.text(setting::kAuthorizerClassName).empty();
    bool has_tls = !broker::https_listeners(settings).empty();
    bool has_sasl = false;
    for (const std::string& listener : listeners_in_use(settings)) {
        const auto protocol = broker::protocol_of(settings, listener);
        if (!protocol) continue;
        const std::string_view name = broker::name_of(*protocol);
        has_tls = has_tls || name.ends_with("SSL");
        has_sasl = has_sasl || name.starts_with("SASL");
    }
    const auto is_on = [&](std::string_view name) {
        if (name == "super.users" || name == "allow.everyone.if.no.acl.found") {
            return has_authorizer;
        }
        if (name == kPrincipalBuilder || name.starts_with("security.")) {
            return has_tls || has_sasl;
        }
        if (name.starts_with("client.quota.")) return true;
        return name.starts_with("ssl.") ? has_tls : has_sasl;
    };
    std::vector<std::string> names;
    for (const Setting& row : broker_settings()) {
        if (!settings.is_set(row.name) || !tunes_protection(row.name)) continue;
        if (!is_on(row.name)) names.emplace_back(row.name);
    }
    return names;
}

}  // namespace ottla::node
