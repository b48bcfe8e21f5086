// SPDX-License-Identifier: Apache-2.0
#include "config/tls_settings.h"

#include <fmt/format.h>

#include <set>

#include "base/listener_settings.h"
#include "base/settings/network.h"
#include "config/http_listeners.h"
#include "config/node_facts.h"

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
        TRY(const std::string_view store, content(kKeyStore, text(kKeyStore)));
        return named(kKeyStore, security::read_own_key(store, passwords), text(kKeyStore));
    }
    [[nodiscard]] Result<security::TrustStore> trusted() const {
        const std::string inline_pem = text(setting::kSslTruststoreCertificates);
        if (!inline_pem.empty()) {
            return named(setting::kSslTruststoreCertificates,
                         security::read_trust_store(inline_pem, ""));
        }
        if (text(kTrustStore).empty()) return security::TrustStore{};
        TRY(const std::string_view store, content(kTrustStore, text(kTrustStore)));
        return named(kTrustStore,
                     security::read_trust_store(store, text(setting::kSslTruststorePassword)),
                     text(kTrustStore));
    }
    [[nodiscard]] Result<std::string> crls() const {
        std::string all;
        for (const std::string& path : split_list(text(setting::kSslCrlLocation))) {
            TRY(const std::string_view file, content(setting::kSslCrlLocation, path));
            TRY(const std::string lists,
                named(setting::kSslCrlLocation, security::read_crls(file), path));
            all += lists;
        }
        return all;
    }
    [[nodiscard]] ReadStores read() const { return {own_key(), trusted(), crls()}; }

private:
    [[nodiscard]] Result<std::string_view> content(TextKey key, const std::string& path) const {
        const auto found = files_.find(path);
        if (found != files_.end()) return found->second;
        return named<std::string_view>(
            key, fail(ErrorCode::invalid_config, "the file cannot be read"), path);
    }
    template <class T>
    [[nodiscard]] Result<T> named(TextKey key, Result<T> read, const std::string& path = {}) const {
        if (read) return read;
        return fail(read.error().code,
                    fmt::format("{}{}{}: {}",
                                listener_.empty() ? "" : fmt::format("listener {}: ", listener_),
                                key.name, path.empty() ? "" : "=" + path, read.error().detail));
    }

    const Settings& settings_;
    std::string_view listener_;
    const KeyFiles& files_;
};

Result<std::shared_ptr<TlsProfile>> common_profile(const Stores& stores) {
    auto profile = std::make_shared<TlsProfile>();
    TRY(const security::TlsStores read, stores.read().all());
    set_stores(*profile, read);
    profile->protocols = split_list(stores.text(setting::kSslEnabledProtocols));
    profile->ciphers = split_list(stores.text(setting::kSslCipherSuites));
    return profile;
}

}  // namespace

/// Kafka lets only a listener's own setting ask for certificates where SASL says who a client is.
ClientCertificate client_certificate_of(const Settings& settings,
                                        std::string_view listener,
                                        metadata::SecurityProtocol protocol) {
    const auto asked = listener_text(settings, listener, setting::kSslClientAuth);
    const bool is_own = has_own_text(settings, listener, setting::kSslClientAuth);
    if (protocol != metadata::SecurityProtocol::ssl && !is_own) return ClientCertificate::none;
    if (asked == "required") return ClientCertificate::required;
    return asked == "requested" ? ClientCertificate::requested : ClientCertificate::none;
}

Result<security::TlsStores> ReadStores::all() && {
    security::TlsStores stores;
    TRY(stores.own, std::move(own));
    TRY(stores.trust, std::move(trust));
    TRY(stores.crls, std::move(crls));
    return stores;
}

ReadStores read_stores(const Settings& settings, std::string_view listener, const KeyFiles& files) {
    return Stores(settings, listener, files).read();
}

void set_stores(TlsProfile& profile, const security::TlsStores& stores) {
    profile.certificates = stores.own.certificates;
    profile.key = stores.own.key;
    profile.trusted = stores.trust.certificates;
    profile.crls = stores.all_crls();
}

std::vector<std::string> store_files(const Settings& settings, std::string_view listener) {
    const auto text = [&](TextKey key) {
        return listener_text(settings, listener, key).value_or("");
    };
    std::vector<std::string> paths = split_list(text(setting::kSslCrlLocation));
    paths.push_back(text(kKeyStore));
    paths.push_back(text(kTrustStore));
    std::erase(paths, "");
    return paths;
}

std::vector<std::string> key_files(const Settings& settings) {
    std::set<std::string> names;
    const auto listeners = parse_listeners(settings.text(setting::kListeners));
    if (!listeners) return {};
    std::vector<std::string> all = {peer_listeners(settings).broker,
                                    peer_listeners(settings).controller};
    for (const ListenerConfig& listener : *listeners) all.push_back(listener.name);
    for (const auto& key : https_listeners(settings)) all.emplace_back(key.name);
    for (const std::string& listener : all) {
        for (std::string& path : store_files(settings, listener)) names.insert(std::move(path));
    }
    return {names.begin(), names.end()};
}

Status check_serving_key(const TlsProfile& profile, std::string_view listener) {
    if (profile.key.empty()) {
        return fail(ErrorCode::invalid_config,
                    fmt::format("listener {}: TLS requires a private key and a certificate; set "
                                "ssl.keystore.location",
                                listener));
    }
    if (profile.ciphers.empty() && security::is_dsa_key(profile.key)) {
        return fail(ErrorCode::invalid_config,
                    fmt::format("listener {}: the private key is a DSA key, which no default "
                                "cipher suite can use; create an RSA or EC key (keytool -keyalg)",
                                listener));
    }
    return {};
}

Result<TlsProfilePtr> serving_profile(const Settings& settings,
                                      std::string_view listener,
                                      metadata::SecurityProtocol protocol,
                                      const KeyFiles& files) {
    TRY(const auto profile, common_profile(Stores(settings, listener, files)));
    TRY_STATUS(check_serving_key(*profile, listener));
    profile->client_certificate = client_certificate_of(settings, listener, protocol);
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
