// SPDX-License-Identifier: Apache-2.0
#include "node/listeners/tls_use.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/listener_settings.h"
#include "base/settings/access.h"
#include "base/settings/quorum.h"
#include "base/settings/tls.h"
#include "config/tls_settings.h"
#include "security/authorizer.h"

namespace ottla::node {

namespace {

/// The host at which other nodes reach a listener of this one; empty if that is not known.
std::string host_for_nodes(const broker::NodeFacts& node, const std::string& listener) {
    const auto host_in = [&listener](const std::vector<broker::ListenerConfig>& all) {
        const auto found = std::ranges::find(all, listener, &broker::ListenerConfig::name);
        return found == all.end() ? std::nullopt : std::optional(found->host);
    };
    if (const auto endpoint = host_in(node.controller_endpoints)) {
        const std::string own_prefix = fmt::format("{}@", node.id.value());
        for (const std::string& voter : node.settings.list(setting::kControllerQuorumVoters)) {
            if (!voter.starts_with(own_prefix)) continue;
            const auto address = broker::parse_listeners("V://" + voter.substr(own_prefix.size()));
            if (address && !address->empty()) return address->front().host;
        }
        return *endpoint;
    }
    const std::string host =
        host_in(node.auto_advertise ? node.listeners : node.advertised).value_or("");
    return host.empty() || host == "0.0.0.0" || host == "::" ? node.host_name : host;
}

/// `serves`: other nodes connect to this listener here.
void add_node_login(const broker::NodeFacts& node, bool serves, bool has_peers, TlsUse& use) {
    const Settings& settings = node.settings;
    const auto protocol = broker::protocol_of(settings, use.name);
    if (!protocol) return;
    const bool is_principal = *protocol == metadata::SecurityProtocol::ssl;
    const bool is_requested =
        broker::client_certificate_of(settings, use.name, *protocol) != ClientCertificate::none;
    // The file of a broker need not say what the controllers ask for.
    const bool may_be_requested = !serves && is_principal &&
                                  !has_own_text(settings, use.name, setting::kSslClientAuth) &&
                                  !settings.is_set(setting::kSslClientAuth);
    security::NodeLogin& login = use.login;
    login.as_server = serves;
    login.as_client = is_requested || may_be_requested;
    login.keeps_hosts = !settings.flag(setting::kSslAllowSanChanges);
    if (std::string host = host_for_nodes(node, use.name);
        serves && use.connecting->checks_host && !host.empty())
        login.hosts.push_back(std::move(host));
    if (login.as_client && is_principal) {
        login.keeps_subject = !settings.flag(setting::kSslAllowDnChanges);
        auto rules = security::PrincipalRules::parse(
            listener_text(settings, use.name, setting::kSslPrincipalMappingRules)
                .value_or("DEFAULT"));
        if (rules && !settings.text(setting::kAuthorizerClassName).empty()) {
            login.principals = *std::move(rules);
            login.super_users = security::super_users(settings.text(setting::kSuperUsers));
        }
    }
    use.warns_of_login = is_requested || (serves && has_peers);
}

}  // namespace

std::string TlsUse::owner() const {
    if (kind == Kind::listener) return "listener " + name;
    return fmt::format("mirror {}{}", name, kind == Kind::mirror ? "" : " (schema registry)");
}

std::string_view TlsUse::listener() const {
    return kind == Kind::listener ? std::string_view(name) : std::string_view();
}

bool TlsUse::shows_certificate() const {
    return serving || login.as_client || kind != Kind::listener;
}

bool TlsUse::verifies_peers() const {
    // libcurl makes the connections to a registry, and it checks no CRL.
    if (kind == Kind::mirror_registry) return false;
    return connecting || serving->client_certificate != ClientCertificate::none;
}

std::vector<TlsUse> listener_uses(const broker::NodeFacts& node, bool has_peers) {
    std::vector<TlsUse> uses;
    for (const auto& [listener, protection] : node.protections) {
        if (protection->tls) uses.push_back({.name = listener, .serving = protection->tls});
    }
    const auto connecting = [&uses](const std::string& listener, TlsProfilePtr profile) -> TlsUse& {
        auto found = std::ranges::find(uses, listener, &TlsUse::name);
        if (found == uses.end() || found->connecting)
            found = uses.insert(uses.end(), {.name = listener});
        found->connecting = std::move(profile);
        return *found;
    };
    const broker::PeerListeners peers = broker::peer_listeners(node.settings);
    if (node.to_brokers.tls) {
        TlsUse& use = connecting(peers.broker, node.to_brokers.tls);
        if (node.is_broker && use.serving) add_node_login(node, true, has_peers, use);
    }
    if (node.to_controllers.tls) {
        TlsUse& use = connecting(peers.controller, node.to_controllers.tls);
        add_node_login(node, node.is_controller && use.serving, has_peers, use);
    }
    return uses;
}

TlsUse mirror_use(std::string mirror, bool is_for_registry, TlsProfilePtr profile) {
    return {.kind = is_for_registry ? TlsUse::Kind::mirror_registry : TlsUse::Kind::mirror,
            .name = std::move(mirror),
            .connecting = std::move(profile)};
}

Status check_crl_requirement(const broker::NodeFacts& node, const broker::KeySources& sources) {
    if (!sources.requires_crl) return {};
    std::vector<TlsUse> uses = listener_uses(node, false);
    for (const broker::MirrorStores& one : sources.mirrors)
        uses.push_back(mirror_use(one.mirror, one.is_for_registry, one.profile));
    const auto has_crl = [](const TlsUse& use) { return !use.first_profile().crls.empty(); };
    if (uses.empty() || std::ranges::any_of(uses, has_crl)) return {};
    return fail(
        ErrorCode::invalid_config,
        "KAFKA_OPTS has -Dcom.sun.net.ssl.checkRevocation=true, but this node has no CRL, "
        "so it would accept revoked certificates. Ottla does not download CRLs or use OCSP: "
        "set ssl.crl.location, add the CRLs to a PEM trust store, or remove the option");
}

}  // namespace ottla::node
