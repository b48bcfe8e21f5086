// SPDX-License-Identifier: Apache-2.0
// Broker settings: TLS.
#include "base/settings/tls.h"

#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kTlsRows[] = {
    {"security.providers", string, kUnset, "", kStatic, {}},
    {kSslAllowDnChanges, boolean, "false", "", kStatic,
     "May kafka-configs give a listener a certificate with another subject?"},
    {kSslAllowSanChanges, boolean, "false", "", kStatic,
     "May kafka-configs give a listener a certificate that lacks alternative names of the old "
     "one?"},
    {kSslCipherSuites, list, "", "", kPerBroker,
     "The ciphers that may be used, by the names of the standards; empty: what OpenSSL holds "
     "for "
     "safe."},
    {"ssl.client.auth", string, "none", "required|requested|none", kPerBroker,
     "Whether clients of SSL listeners are asked for a certificate, and may have none. For "
     "SASL_SSL only "
     "with listener.name.NAME. in front."},
    {kSslEnabledProtocols, list, "TLSv1.2,TLSv1.3", "", kPerBroker,
     "TLSv1.2, TLSv1.3 or both; older ones are not spoken."},
    {kSslEndpointIdentificationAlgorithm, string, "https", "", kPerBroker,
     "https: a node that this one connects to shows a certificate for the name that was "
     "dialled; "
     "empty: "
     "any that is trusted will do."},
    {"ssl.engine.factory.class", class_name, kUnset, "", kPerBroker,
     "Refused unless it names Kafka's own class: Java classes cannot run here."},
    {kSslKeyPassword, password, kUnset, "", kPerBroker,
     "Of the private key, where it is another one than that of its store."},
    {"ssl.keymanager.algorithm", string, "SunX509", "", kPerBroker, {}},
    {kSslKeystoreCertificateChain, password, kUnset, "", kPerBroker,
     "Certificates as PEM in the setting itself, instead of ssl.keystore.location."},
    {kSslKeystoreKey, password, kUnset, "", kPerBroker,
     "The private key as PEM, beside ssl.keystore.certificate.chain."},
    {"ssl.keystore.location", string, kUnset, "", kPerBroker,
     "File with this node's key and certificates: JKS, PKCS12 or PEM, told apart by its "
     "content."},
    {kSslKeystorePassword, password, kUnset, "", kPerBroker, "Of the key store."},
    {"ssl.keystore.type",
     string,
     "JKS",
     "",
     kPerBroker,
     {},
     "Stores are told apart by what is in them."},
    {"ssl.principal.mapping.rules", string, "DEFAULT", "", kStatic,
     "From the name in a client's certificate to its principal: RULE:pattern/replacement/[LU], "
     "DEFAULT."},
    {"ssl.protocol", string, "TLSv1.3", "", kPerBroker, {}},
    {"ssl.provider", string, kUnset, "", kPerBroker, {}},
    {"ssl.secure.random.implementation", string, kUnset, "", kPerBroker, {}},
    {"ssl.trustmanager.algorithm", string, "PKIX", "", kPerBroker, {}},
    {kSslTruststoreCertificates, password, kUnset, "", kPerBroker,
     "Trusted certificates as PEM in the setting itself, instead of ssl.truststore.location."},
    {"ssl.truststore.location", string, kUnset, "", kPerBroker,
     "File with the certificates that may vouch for others: JKS, PKCS12 or PEM; unset: whom "
     "the "
     "system "
     "trusts."},
    {kSslTruststorePassword, password, kUnset, "", kPerBroker, "Of the trust store."},
    {"ssl.truststore.type",
     string,
     "JKS",
     "",
     kPerBroker,
     {},
     "Stores are told apart by what is in them."},
};

}  // namespace

std::span<const Setting> tls_rows() { return kTlsRows; }

}  // namespace ottla::setting
