// SPDX-License-Identifier: Apache-2.0
// The keys of the broker settings in tls.cc that code reads.
// pure
#pragma once

#include "ottla/setting_key.h"

namespace ottla::setting {

inline constexpr FlagKey kSslAllowDnChanges{"ssl.allow.dn.changes"};
inline constexpr FlagKey kSslAllowSanChanges{"ssl.allow.san.changes"};
inline constexpr ListKey kSslCipherSuites{"ssl.cipher.suites"};
inline constexpr TextKey kSslClientAuth{"ssl.client.auth"};
inline constexpr TextKey kSslCrlLocation{"ssl.crl.location"};
inline constexpr ListKey kSslEnabledProtocols{"ssl.enabled.protocols"};
inline constexpr TextKey kSslEndpointIdentificationAlgorithm{
    "ssl.endpoint.identification.algorithm"};
inline constexpr TextKey kSslKeyPassword{"ssl.key.password"};
inline constexpr TextKey kSslKeystoreCertificateChain{"ssl.keystore.certificate.chain"};
inline constexpr TextKey kSslKeystoreKey{"ssl.keystore.key"};
inline constexpr TextKey kSslKeystoreLocation{"ssl.keystore.location"};
inline constexpr TextKey kSslKeystorePassword{"ssl.keystore.password"};
inline constexpr TextKey kSslPrincipalMappingRules{"ssl.principal.mapping.rules"};
inline constexpr TextKey kSslTruststoreCertificates{"ssl.truststore.certificates"};
inline constexpr TextKey kSslTruststoreLocation{"ssl.truststore.location"};
inline constexpr TextKey kSslTruststorePassword{"ssl.truststore.password"};

}  // namespace ottla::setting
