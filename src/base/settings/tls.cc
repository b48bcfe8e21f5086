// SPDX-License-Identifier: Apache-2.0
// Broker settings: TLS.
#include "base/settings/tls.h"

#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kTlsRows[] = {
    {"security.providers", string, kUnset, "", kStatic, {}},
    {kSslAllowDnChanges, boolean, "false", "", kStatic,
     "Whether a dynamic key store update, or a renewed file that nodes log in with, may change the "
     "subject of a certificate."},
    {kSslAllowSanChanges, boolean, "false", "", kStatic,
     "Whether a dynamic key store update may remove subject alternative names from a listener's "
     "certificate, and a renewed file the host at which other nodes reach this one."},
    {kSslCipherSuites, list, "", "", kPerBroker,
     "The enabled cipher suites, by their standard (IANA) names; empty uses OpenSSL's secure "
     "defaults."},
    {kSslClientAuth, string, "none", "required|requested|none", kPerBroker,
     "Whether SSL listeners request or require a client certificate. For a SASL_SSL listener it "
     "must be prefixed with listener.name.NAME."},
    {kSslCrlLocation, string, kUnset, "", kPerBroker,
     "The files with certificate revocation lists (PEM or DER), separated by commas. CRLs in a PEM "
     "trust store apply too. Kafka does not have this setting."},
    {kSslEnabledProtocols, list, "TLSv1.2,TLSv1.3", "", kPerBroker,
     "TLSv1.2, TLSv1.3 or both; older versions are not supported."},
    {kSslEndpointIdentificationAlgorithm, string, "https", "", kPerBroker,
     "https verifies that the certificate of another node matches the host name used to connect to "
     "it; empty accepts any trusted certificate."},
    {"ssl.engine.factory.class", class_name, kUnset, "", kPerBroker,
     "Only Kafka's built-in class is accepted, because Java plugins cannot be loaded."},
    {kSslKeyPassword, password, kUnset, "", kPerBroker,
     "The password of the private key, if it differs from the key store password."},
    {"ssl.keymanager.algorithm", string, "SunX509", "", kPerBroker, {}},
    {kSslKeystoreCertificateChain, password, kUnset, "", kPerBroker,
     "The certificate chain in PEM format, as an alternative to ssl.keystore.location."},
    {kSslKeystoreKey, password, kUnset, "", kPerBroker,
     "The private key in PEM format, used with ssl.keystore.certificate.chain."},
    {kSslKeystoreLocation, string, kUnset, "", kPerBroker,
     "The file with this node's private key and certificates. Its format (JKS, PKCS12 or PEM) is "
     "detected from the content."},
    {kSslKeystorePassword, password, kUnset, "", kPerBroker, "The password of the key store."},
    {"ssl.keystore.type",
     string,
     "JKS",
     "",
     kPerBroker,
     {},
     "The store format is detected from the content."},
    {kSslPrincipalMappingRules, string, "DEFAULT", "", kStatic,
     "The rules that map the subject of a client certificate to a principal: "
     "RULE:pattern/replacement/[LU] or DEFAULT."},
    {"ssl.protocol", string, "TLSv1.3", "", kPerBroker, {}},
    {"ssl.provider", string, kUnset, "", kPerBroker, {}},
    {"ssl.secure.random.implementation", string, kUnset, "", kPerBroker, {}},
    {"ssl.trustmanager.algorithm", string, "PKIX", "", kPerBroker, {}},
    {kSslTruststoreCertificates, password, kUnset, "", kPerBroker,
     "The trusted certificates in PEM format, as an alternative to ssl.truststore.location."},
    {kSslTruststoreLocation, string, kUnset, "", kPerBroker,
     "The file with the trusted certificates (JKS, PKCS12 or PEM); if unset, the system trust "
     "store is used."},
    {kSslTruststorePassword, password, kUnset, "", kPerBroker, "The password of the trust store."},
    {"ssl.truststore.type",
     string,
     "JKS",
     "",
     kPerBroker,
     {},
     "The store format is detected from the content."},
};

}  // namespace

std::span<const Setting> tls_rows() { return kTlsRows; }

}  // namespace ottla::setting
