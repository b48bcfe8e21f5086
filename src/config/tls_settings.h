// SPDX-License-Identifier: Apache-2.0
// From ssl.* settings, also of one listener, to a TlsProfile: key stores as files (JKS, PKCS12, PEM) or as PEM in the
// settings themselves, client certificates, protocols and ciphers. Files are read by whoever starts the process: `key_files`
// names them, their contents come back as KeyFiles. invalid_config names setting and file.
#pragma once

#include <array>
#include <string>
#include <vector>

#include "base/settings/tls.h"
#include "base/tls_profile.h"
#include "config/key_sources.h"
#include "config/listener_protection.h"
#include "security/key_store.h"

namespace ottla::broker {

/// The settings that `read_stores` depends on.
inline constexpr std::array<TextKey, 9> kStoreSettings{setting::kSslCrlLocation,
                                                       setting::kSslKeyPassword,
                                                       setting::kSslKeystoreCertificateChain,
                                                       setting::kSslKeystoreKey,
                                                       setting::kSslKeystoreLocation,
                                                       setting::kSslKeystorePassword,
                                                       setting::kSslTruststoreCertificates,
                                                       setting::kSslTruststoreLocation,
                                                       setting::kSslTruststorePassword};

/// Those that one listener needs.
std::vector<std::string> store_files(const Settings& settings, std::string_view listener);
/// Those that the listeners of this configuration need.
std::vector<std::string> key_files(const Settings& settings);

/// Each store, or why it cannot be read. One that is not configured is empty.
struct ReadStores {
    Result<security::OwnKey> own;
    Result<security::TrustStore> trust;
    Result<std::string> crls;

    /// The first error, if there is one.
    Result<security::TlsStores> all() &&;
};
ReadStores read_stores(const Settings& settings, std::string_view listener, const KeyFiles& files);
void set_stores(TlsProfile& profile, const security::TlsStores& stores);
/// Whether clients can use the key of this profile.
Status check_serving_key(const TlsProfile& profile, std::string_view listener);
ClientCertificate client_certificate_of(const Settings& settings,
                                        std::string_view listener,
                                        metadata::SecurityProtocol protocol);

/// What clients of the listener find. It has to have a key.
Result<TlsProfilePtr> serving_profile(const Settings& settings,
                                      std::string_view listener,
                                      metadata::SecurityProtocol protocol,
                                      const KeyFiles& files);
/// What this node brings along to the same listener of other nodes.
Result<TlsProfilePtr> connecting_profile(const Settings& settings,
                                         std::string_view listener,
                                         const KeyFiles& files);

}  // namespace ottla::broker
