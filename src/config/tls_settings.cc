// SPDX-License-Identifier: Apache-2.0
#include "config/tls_settings.h"

#include <fmt/format.h>

#include <set>

#include "base/listener_settings.h"
#include "base/settings/network.h"
#include "base/settings/tls.h"
#include "config/http_listeners.h"
#include "config/node_facts.h"
#include "security/key_store.h"

namespace ottla::broker {

namespace {

constexpr TextKey kKeyStore = setting::kSslKeystoreLocation;
constexpr TextKey kTrustStore = setting::kSslTruststoreLocation;

class Stores {
public:
    Stores(const Settings& settings, std::string_view listener, const KeyFiles& files)
        : settings_(settings), listener_(listener), files_(files) {}

    [[nodiscard]] std::string text(TextKey key) const {
        return listener_text(settings_, listener_, key).value_or("");
    }

    /// Without any: both are empty.
    [[nodiscard]] Result<security::OwnKey> own_key() const {
        const security::StorePasswords passwords{text(setting::kSslKeystorePassword),
                                                 text(setting::kSslKeyPassword)};
        const std::string chain = text(setting::kSslKeystoreCertificateChain);
        if (!chain.empty() ||
            (!text(setting::kSslKeystoreKey).empty() && text(kKeyStore).empty())) {
            return named(
                setting::kSslKeystoreKey,
                security::read_own_key(text(setting::kSslKeystoreKey) + "\n" + chain, passwords));
        }
        if (text(kKeyStore).empty()) return security::OwnKey{};
        TRY(const std::string store, content(kKeyStore));
        return named(kKeyStore, security::read_own_key(store, passwords));
    }
    [[nodiscard]] Result<std::string> trusted() const {
        const std::string inline_pem = text(setting::kSslTruststoreCertificates);
        if (!inline_pem.empty()) {
            return named(setting::kSslTruststoreCertificates,
                         security::read_trusted(inline_pem, ""));
        }
        if (text(kTrustStore).empty()) return std::string();
        TRY(const std::string store, content(kTrustStore));
        return named(kTrustStore,
                     security::read_trusted(store, text(setting::kSslTruststorePassword)));
    }

private:
    [[nodiscard]] Result<std::string> content(TextKey key) const {
        const auto found = files_.find(text(key));
        if (found != files_.end()) return found->second;
        return fail(ErrorCode::invalid_config,
                    fmt::format("listener {}: {}={}: the file cannot be read", listener_, key.name,
                                text(key)));
    }
    template <class T>
    [[nodiscard]] Result<T> named(TextKey key, Result<T> read) const {
        if (read) return read;
        const bool is_file = key.name.ends_with(".location");
        return fail(read.error().code,
                    fmt::format("listener {}: {}{}: {}", listener_, key.name,
                                is_file ? "=" + text(key) : "", read.error().detail));
    }

    const Settings& settings_;
    std::string_view listener_;
    const KeyFiles& files_;
};

Result<std::shared_ptr<TlsProfile>> common_profile(const Stores& stores) {
    auto profile = std::make_shared<TlsProfile>();
    TRY(security::OwnKey own, stores.own_key());
    profile->certificates = std::move(own.certificates);
    profile->key = std::move(own.key);
    TRY(profile->trusted, stores.trusted());
    profile->protocols = split_list(stores.text(setting::kSslEnabledProtocols));
    profile->ciphers = split_list(stores.text(setting::kSslCipherSuites));
    return profile;
}

/// Kafka lets only a listener's own setting ask for certificates where SASL says who a client is.
std::string client_auth(const Settings& settings,
                        std::string_view listener,
                        metadata::SecurityProtocol protocol) {
    const std::string asked =
        listener_text(settings, listener, setting::kSslClientAuth).value_or("none");
    const bool is_own = has_own_text(settings, listener, setting::kSslClientAuth);
    return protocol == metadata::SecurityProtocol::ssl || is_own ? asked : "none";
}

}  // namespace

std::vector<std::string> key_files(const Settings& settings) {
    std::set<std::string> names;
    const auto listeners = parse_listeners(settings.text(setting::kListeners));
    if (!listeners) return {};
    std::vector<std::string> all = {peer_listeners(settings).broker,
                                    peer_listeners(settings).controller};
    for (const ListenerConfig& listener : *listeners) all.push_back(listener.name);
    for (const auto& key : https_listeners(settings)) all.emplace_back(key.name);
    for (const std::string& listener : all) {
        for (const TextKey key : {kKeyStore, kTrustStore}) {
            names.insert(listener_text(settings, listener, key).value_or(""));
        }
    }
    names.erase("");
    return {names.begin(), names.end()};
}

Result<TlsProfilePtr> serving_profile(const Settings& settings,
                                      std::string_view listener,
                                      metadata::SecurityProtocol protocol,
                                      const KeyFiles& files) {
    TRY(const auto profile, common_profile(Stores(settings, listener, files)));
    if (profile->key.empty()) {
        return fail(ErrorCode::invalid_config,
                    fmt::format("listener {}: TLS requires a private key and a certificate; set "
                                "ssl.keystore.location",
                                listener));
    }
    if (profile->ciphers.empty() && security::is_dsa_key(profile->key)) {
        return fail(ErrorCode::invalid_config,
                    fmt::format("listener {}: the private key is a DSA key, which no default "
                                "cipher suite can use; create an RSA or EC key (keytool -keyalg)",
                                listener));
    }
    const std::string asked = client_auth(settings, listener, protocol);
    if (asked == "required") profile->client_certificate = ClientCertificate::required;
    if (asked == "requested") profile->client_certificate = ClientCertificate::requested;
    return profile;
}

Result<TlsProfilePtr> connecting_profile(const Settings& settings,
                                         std::string_view listener,
                                         const KeyFiles& files) {
    const Stores stores(settings, listener, files);
    TRY(const auto profile, common_profile(stores));
    profile->checks_host = !stores.text(setting::kSslEndpointIdentificationAlgorithm).empty();
    return profile;
}

}  // namespace ottla::broker
