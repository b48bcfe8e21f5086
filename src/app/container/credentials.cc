// SPDX-License-Identifier: Apache-2.0
// SASL users from KAFKA_OTTLA_FIRST_USERS and from Bitnami's variables, and the key stores at
// Bitnami's paths.
#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "app/container/draft.h"
#include "base/java_text.h"
#include "base/listener_settings.h"
#include "base/protocol_map.h"
#include "config/node_facts.h"
#include "controller/scram_credentials.h"
#include "security/jaas.h"

namespace ottla::app::container {
namespace {

using User = controller::FirstUser;

constexpr std::string_view kFirstUsers = "ottla.first.users";
constexpr std::string_view kJaasFile = "ottla.jaas.config";

/// The listeners that this node opens or connects to, with their security protocols.
std::map<std::string, std::string> listener_protocols(const Entries& entries) {
    // What cannot be parsed is reported when the settings are validated.
    const auto mapped = parse_protocol_map(entries.text("listener.security.protocol.map"));
    const auto bound = broker::parse_listeners(entries.text("listeners"));
    if (!mapped || !bound) return {};
    std::vector<std::string> names = split_list(entries.text("controller.listener.names"));
    for (const broker::ListenerConfig& one : *bound) names.push_back(one.name);
    std::map<std::string, std::string> protocols;
    for (const std::string& written : names) {
        const std::string name = ascii_upper(written);
        protocols[name] = mapped->contains(name) ? mapped->at(name) : name;
    }
    return protocols;
}

bool has_key_like(const Entries& entries, std::string_view prefix, std::string_view suffix) {
    return std::ranges::any_of(entries.all, [&](const Entry& entry) {
        return entry.key.starts_with(prefix) && entry.key.ends_with(suffix) && !entry.value.empty();
    });
}

/// The path of a file in Bitnami's configuration folder; empty if it is missing.
std::string bitnami_file(const Host& host, std::string_view name) {
    for (const char* folder :
         {"/bitnami/kafka/config/", "/opt/bitnami/kafka/config/", "/opt/bitnami/kafka/conf/"}) {
        const std::string path = folder + std::string(name);
        if (host.read(path)) return path;
    }
    return {};
}

Status add_bitnami_key_stores(Draft& draft) {
    Entries& entries = draft.entries;
    if (has_key_like(entries, "", "ssl.keystore.location") ||
        has_key_like(entries, "", "ssl.keystore.key")) {
        return {};
    }
    const bool is_pem = ascii_upper(draft.variables.instruction("KAFKA_TLS_TYPE")) == "PEM";
    const std::string type = is_pem ? "pem" : "jks";
    const std::string store = bitnami_file(draft.host, "certs/kafka.keystore." + type);
    const std::string key = bitnami_file(draft.host, "certs/kafka.keystore.key");
    if (store.empty() || (is_pem && key.empty())) {
        return fail(ErrorCode::invalid_config,
                    fmt::format("a listener uses TLS and KAFKA_TLS_TYPE is {}, but {} cannot be "
                                "read in /opt/bitnami/kafka/config/certs or "
                                "/bitnami/kafka/config/certs",
                                ascii_upper(type),
                                store.empty() ? "kafka.keystore." + type : "kafka.keystore.key"));
    }
    std::string trusted = draft.variables.instruction("KAFKA_TLS_TRUSTSTORE_FILE");
    if (trusted.empty()) trusted = bitnami_file(draft.host, "certs/kafka.truststore." + type);
    if (!trusted.empty() && !entries.has("ssl.truststore.certificates")) {
        entries.set_default("ssl.truststore.location", trusted);
    }
    entries.set_default("ssl.client.auth", "required");
    const std::string password = draft.variables.instruction("KAFKA_CERTIFICATE_PASSWORD");
    if (!password.empty()) entries.set_default("ssl.key.password", password);
    if (is_pem) {
        entries.set("ssl.keystore.key", draft.host.read(key).value_or(""));
        entries.set("ssl.keystore.certificate.chain", draft.host.read(store).value_or(""));
        entries.follow_file("ssl.keystore.key", key);
        entries.follow_file("ssl.keystore.certificate.chain", store);
        return {};
    }
    entries.set("ssl.keystore.location", store);
    if (password.empty()) return {};
    entries.set_default("ssl.keystore.password", password);
    entries.set_default("ssl.truststore.password", password);
    return {};
}

/// Bitnami separates users and passwords with commas, semicolons or spaces.
std::vector<std::string> words_of(std::string text) {
    std::ranges::replace_if(text, [](char c) { return c == ';' || c == ' '; }, ',');
    return split_list(text);
}

class Logins {
public:
    Logins(Draft& draft, std::vector<std::string> listeners)
        : draft_(draft), entries_(draft.entries), listeners_(std::move(listeners)) {}

    Status add() {
        if (is_bitnami() && !entries_.has(kJaasFile)) {
            const std::string file = bitnami_file(draft_.host, "kafka_jaas.conf");
            if (!file.empty()) entries_.set(kJaasFile, draft_.host.read(file).value_or(""));
        }
        TRY(clients_, controller::parse_first_users(entries_.text(kFirstUsers)));
        const size_t configured = clients_.size();
        if (is_bitnami()) TRY_STATUS(add_bitnami_clients());
        if (clients_.empty() && !is_bitnami()) return {};
        if (!clients_.empty() || entries_.has(kJaasFile)) default_mechanisms();
        std::vector<User> scram(clients_.begin() + static_cast<ptrdiff_t>(configured),
                                clients_.end());
        security::JaasFile file;
        for (const std::string& listener : listeners_) {
            if (!entries_.has(kJaasFile)) add_context(listener, file, scram);
        }
        if (!file.empty()) entries_.set(kJaasFile, security::jaas_file_text(file));
        return add_first_users(scram);
    }

private:
    [[nodiscard]] bool is_bitnami() const { return draft_.variables.is_bitnami; }
    [[nodiscard]] std::string variable(const std::string& name) const {
        return draft_.variables.instruction(name);
    }
    [[nodiscard]] bool is_controller(const std::string& listener) const {
        const auto names = split_list(ascii_upper(entries_.text("controller.listener.names")));
        return std::ranges::count(names, listener) != 0;
    }

    std::string default_password(std::string_view name, std::string_view user) {
        draft_.warnings.push_back(fmt::format(
            "{} is not set, so user {} has the well-known default password of Bitnami's image",
            name, user));
        return "bitnami";
    }

    /// Its default user exists only where nothing else could let a client in.
    Status add_bitnami_clients() {
        auto names = words_of(variable("KAFKA_CLIENT_USERS"));
        auto passwords = words_of(variable("KAFKA_CLIENT_PASSWORDS"));
        if (names.empty() && passwords.empty()) {
            const bool has_logins = !clients_.empty() || entries_.has(kJaasFile) ||
                                    has_key_like(entries_, "", "sasl.jaas.config") ||
                                    has_key_like(entries_, "", "ottla.saslauthd.socket") ||
                                    has_key_like(entries_, "", "jwks.endpoint.url");
            const auto for_controllers = [this](const auto& one) { return is_controller(one); };
            if (has_logins || std::ranges::all_of(listeners_, for_controllers)) return {};
        }
        if (names.empty()) names = {"user"};
        if (passwords.empty()) passwords = {default_password("KAFKA_CLIENT_PASSWORDS", names[0])};
        if (names.size() != passwords.size()) {
            return fail(ErrorCode::invalid_config,
                        fmt::format("KAFKA_CLIENT_USERS has {} users, but KAFKA_CLIENT_PASSWORDS "
                                    "has {} passwords",
                                    names.size(), passwords.size()));
        }
        for (size_t i = 0; i < names.size(); ++i) clients_.push_back({names[i], passwords[i]});
        return {};
    }

    void default_mechanisms() {
        // A JAAS file without a PLAIN module cannot serve that mechanism.
        const std::string jaas = entries_.text(kJaasFile);
        const bool has_plain = jaas.empty() || jaas.contains("PlainLoginModule");
        // Kerberos is Kafka's default.
        if (jaas.contains("Krb5LoginModule") ||
            has_key_like(entries_, "", "gssapi.sasl.jaas.config"))
            return;
        entries_.set_default("sasl.enabled.mechanisms", fmt::format("{}SCRAM-SHA-256,SCRAM-SHA-512",
                                                                    has_plain ? "PLAIN," : ""));
    }

    /// The user as which nodes log in at this listener; nothing if they do not connect to it.
    std::optional<User> node_user(const std::string& listener) {
        const bool for_controllers = is_controller(listener);
        const std::string inter_broker = entries_.has("inter.broker.listener.name")
                                             ? entries_.text("inter.broker.listener.name")
                                             : entries_.text("security.inter.broker.protocol");
        if (!for_controllers && ascii_upper(inter_broker) != listener) return std::nullopt;
        const std::string prefix = for_controllers ? "KAFKA_CONTROLLER_" : "KAFKA_INTER_BROKER_";
        User user{variable(prefix + "USER"), variable(prefix + "PASSWORD")};
        if (user.name.empty() && user.password.empty() && !(for_controllers && is_bitnami())) {
            return clients_.empty() ? std::nullopt : std::optional(clients_.front());
        }
        if (user.name.empty()) user.name = for_controllers ? "controller_user" : "user";
        if (user.password.empty()) user.password = default_password(prefix + "PASSWORD", user.name);
        return user;
    }

    void add_context(const std::string& listener,
                     security::JaasFile& file,
                     std::vector<User>& scram) {
        if (has_key_like(entries_, listener_prefix(listener), "sasl.jaas.config") ||
            has_key_like(entries_, "", "ottla.saslauthd.socket")) {
            return;
        }
        security::JaasModule plain{"org.apache.kafka.common.security.plain.PlainLoginModule", {}};
        security::JaasModule salted{"org.apache.kafka.common.security.scram.ScramLoginModule", {}};
        if (const auto own = node_user(listener)) {
            plain.options = salted.options = {{"username", own->name}, {"password", own->password}};
            plain.options.emplace("user_" + own->name, own->password);
            const char* const mechanism = is_controller(listener)
                                              ? "sasl.mechanism.controller.protocol"
                                              : "sasl.mechanism.inter.broker.protocol";
            entries_.set_default(mechanism, "PLAIN");
            if (entries_.text(mechanism).starts_with("SCRAM")) scram.push_back(*own);
            if (clients_.empty()) default_mechanisms();
        }
        for (const User& user : clients_) {
            if (!is_controller(listener)) plain.options.emplace("user_" + user.name, user.password);
        }
        if (!plain.options.empty()) file[ascii_lower(listener) + ".KafkaServer"] = {plain, salted};
    }

    Status add_first_users(const std::vector<User>& users) {
        std::string text = entries_.text(kFirstUsers);
        for (const User& user : users) {
            if (user.name.contains(':') || user.password.contains(';')) {
                return fail(ErrorCode::invalid_config,
                            fmt::format("the SCRAM user {} cannot be created from variables, "
                                        "because its name contains ':' or its password ';'",
                                        user.name));
            }
            if ((";" + text).contains(";" + user.name + ":")) continue;
            const bool is_separated = text.empty() || text.ends_with(';');
            text += fmt::format("{}{}:{}", is_separated ? "" : ";", user.name, user.password);
        }
        if (!users.empty()) entries_.set(kFirstUsers, std::move(text));
        return {};
    }

    Draft& draft_;
    Entries& entries_;
    const std::vector<std::string> listeners_;  ///< those with SASL
    std::vector<User> clients_;
};

}  // namespace

Status add_credentials(Draft& draft) {
    std::vector<std::string> with_sasl;
    bool has_tls = false;
    for (const auto& [listener, protocol] : listener_protocols(draft.entries)) {
        if (protocol == "SASL_PLAINTEXT" || protocol == "SASL_SSL") with_sasl.push_back(listener);
        has_tls = has_tls || protocol == "SSL" || protocol == "SASL_SSL";
    }
    if (has_tls && draft.variables.is_bitnami) TRY_STATUS(add_bitnami_key_stores(draft));
    const bool has_users = !draft.variables.instruction("KAFKA_CLIENT_USERS").empty();
    // A separate controller creates the SCRAM users of brokers, whatever its own listener is.
    if (!with_sasl.empty() || has_users) TRY_STATUS(Logins(draft, with_sasl).add());
    if (with_sasl.empty() && draft.entries.has(kFirstUsers) &&
        draft.entries.text("process.roles") != "controller") {
        draft.warnings.emplace_back(
            "SASL users are configured, but no listener requires a login; map one to SASL_SSL or "
            "SASL_PLAINTEXT in KAFKA_LISTENER_SECURITY_PROTOCOL_MAP");
    }
    return {};
}

}  // namespace ottla::app::container
