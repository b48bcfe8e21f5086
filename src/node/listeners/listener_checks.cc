// SPDX-License-Identifier: Apache-2.0
#include "node/listeners/listener_checks.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/loopback.h"
#include "base/printable.h"
#include "base/protocol_map.h"
#include "base/settings/access.h"
#include "base/settings/network.h"
#include "base/settings/quorum.h"
#include "base/tls_profile.h"
#include "node/listeners/store_state.h"
#include "node/listeners/tls_use.h"
#include "ottla/transport.h"
#include "security/authorizer.h"

namespace ottla::node {
namespace {

using broker::ListenerConfig;
using broker::ListenerProtection;
using Listeners = std::vector<ListenerConfig>;

std::unexpected<Error> bad_listeners(std::string why) {
    return fail(ErrorCode::invalid_config, std::move(why));
}

const ListenerConfig* listener_named(const Listeners& listeners, std::string_view name) {
    const auto found = std::ranges::find(listeners, name, &ListenerConfig::name);
    return found == listeners.end() ? nullptr : &*found;
}

bool requires_login(const ListenerProtection& listener) {
    return listener.has_sasl() ||
           (listener.tls && listener.tls->client_certificate == ClientCertificate::required);
}

/// Whether every connection is User:ANONYMOUS.
bool is_anonymous(const ListenerProtection& listener) {
    return !listener.has_sasl() &&
           (!listener.tls || listener.tls->client_certificate == ClientCertificate::none);
}

class ListenerChecks {
public:
    ListenerChecks(const broker::NodeFacts& node, bool has_peers)
        : node_(node),
          settings_(node.settings),
          peers_(broker::peer_listeners(node.settings)),
          has_peers_(has_peers) {}

    Result<std::vector<std::string>> run() && {
        if (node_.is_broker) {
            TRY_STATUS(check_inter_broker_listener());
            TRY_STATUS(check_inter_broker_protocol());
        }
        if (has_peers_ &&
            listener_named(node_.controller_listeners, peers_.controller) != nullptr) {
            TRY_STATUS(check_mechanism(peers_.controller, "sasl.mechanism.controller.protocol"));
            warn_of_loopback_controller();
        }
        warn_of_voter_port();
        TRY_STATUS(warn_of_unusual_listeners());
        warn_of_open_listeners();
        warn_of_node_certificates();
        return std::move(warnings_);
    }

private:
    [[nodiscard]] const ListenerProtection& protection(const std::string& listener) const {
        return *node_.protections.at(listener);
    }

    /// A single node needs no inter-broker listener.
    Status check_inter_broker_listener() {
        const bool is_bound = listener_named(node_.listeners, peers_.broker) != nullptr;
        if (is_bound && (node_.auto_advertise || listener_named(node_.advertised, peers_.broker))) {
            if (!has_peers_) return {};
            return check_mechanism(peers_.broker, "sasl.mechanism.inter.broker.protocol");
        }
        std::vector<std::string_view> names;
        for (const auto& one : node_.auto_advertise ? node_.listeners : node_.advertised) {
            names.push_back(one.name);
        }
        std::string problem = fmt::format(
            "the inter-broker listener {} is not among this broker's {}, so other brokers cannot "
            "replicate from it; set inter.broker.listener.name to one of: {}",
            peers_.broker, is_bound ? "advertised.listeners" : "listeners", fmt::join(names, ", "));
        if (has_peers_) return bad_listeners(std::move(problem));
        const bool can_be_joined =
            std::ranges::any_of(node_.controller_listeners,
                                [](const auto& one) { return !is_loopback_host(one.host); });
        if (can_be_joined || settings_.is_set(setting::kInterBrokerListenerName) ||
            settings_.is_set(setting::kSecurityInterBrokerProtocol)) {
            warnings_.push_back(std::move(problem));
        }
        return {};
    }

    /// Kafka takes only one of the two settings. Here the name of the listener decides.
    Status check_inter_broker_protocol() {
        if (!settings_.is_set(setting::kInterBrokerListenerName) ||
            !settings_.is_set(setting::kSecurityInterBrokerProtocol)) {
            return {};
        }
        const std::string wanted = settings_.text(setting::kSecurityInterBrokerProtocol);
        TRY(const std::string actual, listener_protocol(settings_, peers_.broker));
        std::string problem = fmt::format(
            "security.inter.broker.protocol={} is ignored because inter.broker.listener.name={} is "
            "set, whose protocol is {}; set only one of them",
            wanted, peers_.broker, actual);
        if (wanted != actual && wanted != "PLAINTEXT" && actual != "SASL_SSL") {
            return bad_listeners(std::move(problem));
        }
        warnings_.push_back(std::move(problem));
        return {};
    }

    [[nodiscard]] Status check_mechanism(const std::string& listener,
                                         std::string_view setting) const {
        const std::vector<std::string>& enabled = protection(listener).sasl.mechanisms;
        const std::string mechanism = settings_.text(TextKey(setting));
        if (!protection(listener).has_sasl() || std::ranges::count(enabled, mechanism) != 0) {
            return {};
        }
        return bad_listeners(fmt::format(
            "{}={} is not in sasl.enabled.mechanisms of listener {} ({}), so other nodes cannot "
            "authenticate",
            setting, mechanism, listener, fmt::join(enabled, ",")));
    }

    /// Only a warning: a proxy on this machine may forward to it.
    void warn_of_loopback_controller() {
        const ListenerConfig& bound =
            *listener_named(node_.controller_listeners, peers_.controller);
        if (!is_loopback_host(bound.host)) return;
        const std::optional<ListenerConfig> entry = own_voter_entry();
        if (!entry || is_loopback_host(entry->host)) return;
        warnings_.push_back(fmt::format(
            "listener {} is bound to {}, but the other controllers connect to this one at {}",
            bound.name, bound.host, entry->host));
    }

    /// Whoever maps one port to another says so in advertised.listeners.
    void warn_of_voter_port() {
        const ListenerConfig* const bound =
            listener_named(node_.controller_listeners, peers_.controller);
        const ListenerConfig* const told =
            listener_named(node_.controller_endpoints, peers_.controller);
        const std::optional<ListenerConfig> entry = own_voter_entry();
        if (bound == nullptr || told == nullptr || !entry) return;
        if (entry->port == bound->port || entry->port == told->port) return;
        warnings_.push_back(fmt::format(
            "listener {} is bound to port {}, but controller.quorum.voters tells the other nodes "
            "to connect to this controller at {}: correct one of the two",
            bound->name, bound->port, to_string(Endpoint{entry->host, entry->port})));
    }

    [[nodiscard]] std::optional<ListenerConfig> own_voter_entry() const {
        const std::string own_prefix = fmt::format("{}@", node_.id.value());
        for (const std::string& voter : settings_.list(setting::kControllerQuorumVoters)) {
            if (!voter.starts_with(own_prefix)) continue;
            const auto address = broker::parse_listeners("V://" + voter.substr(own_prefix.size()));
            if (address && !address->empty()) return address->front();
        }
        return std::nullopt;
    }

    Status warn_of_unusual_listeners() {
        TRY(const Listeners configured,
            broker::parse_listeners(settings_.text(setting::kListeners)));
        TRY(const auto mapped,
            parse_protocol_map(settings_.text(setting::kListenerSecurityProtocolMap)));
        for (const ListenerConfig& one : configured) {
            if (!listener_named(node_.listeners, one.name) &&
                !listener_named(node_.controller_listeners, one.name)) {
                if (!settings_.is_set(setting::kListeners)) continue;
                warnings_.push_back(
                    fmt::format("listener {} is not opened, because process.roles does not include "
                                "{}",
                                one.name, node_.is_broker ? "controller" : "broker"));
            } else if (settings_.is_set(setting::kListenerSecurityProtocolMap) &&
                       !mapped.contains(one.name)) {
                warnings_.push_back(fmt::format(
                    "listener {0} is not in listener.security.protocol.map, so its protocol is {0}",
                    one.name));
            }
        }
        return {};
    }

    void warn_of_open_listeners() {
        bool is_protected = false;
        bool has_logins = false;
        for (const ListenerConfig& one : node_.listeners) {
            const ListenerProtection& clients = protection(one.name);
            is_protected = is_protected || clients.has_tls() || clients.has_sasl();
            has_logins = has_logins || requires_login(clients);
        }
        const auto warn = [&](std::string_view role, const std::string& name) {
            const bool is_plaintext = listener_protocol(settings_, name) == "PLAINTEXT";
            const bool is_open =
                node_.protections.contains(name) && !requires_login(protection(name));
            if (!(is_protected && is_plaintext) && !(has_logins && is_open)) return;
            warnings_.push_back(fmt::format(
                "client listeners are secured, but the {} listener {} is {}: anyone who can reach "
                "its port can connect without authentication",
                role, name, is_plaintext ? "PLAINTEXT" : "SSL without ssl.client.auth=required"));
        };
        for (const ListenerConfig& one : node_.controller_listeners) warn("controller", one.name);
        if (!node_.is_controller && !peers_.controller.empty()) {
            warn("controller", peers_.controller);
        }
        if (listener_named(node_.listeners, peers_.broker)) warn("inter-broker", peers_.broker);
    }

    /// The Helm chart refuses an upgrade for which `ottla config check` says "other nodes deny it".
    void warn_of_node_certificates() {
        for (const TlsUse& use : listener_uses(node_, has_peers_)) {
            if (!use.warns_of_login) continue;
            const StoreStatePtr state = first_state(use);
            const auto& own = state->summary.own;
            if (!own) continue;
            const std::string login =
                fmt::format("{}: this node logs in with the certificate of {}", use.owner(),
                            in_quotes(own->subject));
            if (!state->login_problem.empty()) {
                warnings_.push_back(
                    fmt::format("{}; other nodes deny it if they have the same trust store: {}",
                                login, state->login_problem));
            }
            if (use.login.super_users && !use.login.is_super_user(own->subject)) {
                warnings_.push_back(login +
                                    ", which is not in super.users; other nodes deny it unless an "
                                    "ACL allows it ClusterAction");
            }
        }
    }

    const broker::NodeFacts& node_;
    const Settings& settings_;
    const broker::PeerListeners peers_;
    const bool has_peers_;
    std::vector<std::string> warnings_;
};

/// What to do so that controllers are super users; empty if they may be already.
std::string missing_super_users(const broker::NodeFacts& node, const ListenerProtection& listener) {
    const auto super_users = security::super_users(node.settings.text(setting::kSuperUsers));
    if (is_anonymous(listener)) {
        if (super_users.contains("User:ANONYMOUS")) return "";
        return "they connect as User:ANONYMOUS; secure the listener with SASL or client "
               "certificates, and add the nodes' principal to super.users";
    }
    if (node.to_controllers.sasl.mechanism != "PLAIN" || !listener.sasl.saslauthd_socket.empty()) {
        return super_users.empty() ? "add the nodes' principal to super.users" : "";
    }
    for (const auto& [user, password] : listener.sasl.plain_users) {
        if (super_users.contains("User:" + user)) return "";
    }
    return fmt::format("add User:{} to super.users", node.to_controllers.sasl.user);
}

}  // namespace

Status check_controllers_are_admitted(const broker::NodeFacts& node, bool has_acl, Logger& log) {
    const std::string listener = broker::peer_listeners(node.settings).controller;
    if (node.settings.text(setting::kAuthorizerClassName).empty() ||
        listener_named(node.controller_listeners, listener) == nullptr) {
        return {};
    }
    const std::string remedy = missing_super_users(node, *node.protections.at(listener));
    if (remedy.empty()) return {};
    std::string problem = fmt::format(
        "until the metadata quorum has a leader, the authorizer denies the other controllers on "
        "listener {}, so controllers that start together cannot elect one: {} (docs/SECURITY.md, "
        "\"Secure a cluster\")",
        listener, remedy);
    if (!has_acl) return bad_listeners(std::move(problem));
    log.write(LogLevel::warning, problem);
    return {};
}

Result<std::vector<std::string>> check_listeners(const broker::NodeFacts& node, bool has_peers) {
    return ListenerChecks(node, has_peers).run();
}

}  // namespace ottla::node
