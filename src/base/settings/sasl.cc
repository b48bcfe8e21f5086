// SPDX-License-Identifier: Apache-2.0
// Broker settings: SASL.
#include "base/settings/sasl.h"

#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kSaslRows[] = {
    {kConnectionFailedAuthenticationDelayMs, int32, "100", "0..", kStatic,
     "The delay before the response to a failed authentication, which slows down password "
     "guessing."},
    {kConnectionsMaxReauthMs, int64, "0", "", kStatic,
     "The time after which a SASL client must re-authenticate on its connection; 0 means never. "
     "Can be prefixed with listener.name.NAME.MECHANISM."},
    {"delegation.token.expiry.check.interval.ms",
     int64,
     "3600000",
     "1..",
     kStatic,
     {},
     "Expired tokens are removed when the next token is created, renewed or expired."},
    {kDelegationTokenExpiryTimeMs, int64, "86400000", "1..", kStatic,
     "How long a delegation token is valid unless it is renewed."},
    {kDelegationTokenMaxLifetimeMs, int64, "604800000", "1..", kStatic,
     "The maximum lifetime of a delegation token, including renewals."},
    {kDelegationTokenSecretKey, password, kUnset, "", kStatic,
     "The secret from which delegation token HMACs are derived, identical on every node. If unset, "
     "delegation tokens are disabled."},
    {kOttlaFirstUsers, password, kUnset, "", kStatic,
     "SCRAM-SHA-256 and SCRAM-SHA-512 users to create in a new cluster, as "
     "NAME:PASSWORD;NAME:PASSWORD. An existing cluster keeps its users."},
    {kOttlaJaasConfig, password, kUnset, "", kStatic,
     "A JAAS configuration, KafkaServer { ... };, in the format of the file that "
     "java.security.auth.login.config names in KAFKA_OPTS."},
    {kOttlaSaslauthdSocket, string, kUnset, "", kStatic,
     "The socket of a saslauthd (/run/saslauthd/mux) that authenticates PLAIN users who are not in "
     "the login module, for example against LDAP. Can be prefixed with listener.name.NAME."},
    {"sasl.client.callback.handler.class", class_name, kUnset, "", kStatic, {}},
    {kSaslEnabledMechanisms, list, "GSSAPI", "", kPerBroker,
     "The mechanisms enabled on SASL listeners: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER, "
     "GSSAPI."},
    {"sasl.jaas.config", password, kUnset, "", kPerBroker,
     "The JAAS login module with the PLAIN users and this node's own credentials. As in Kafka, it "
     "must be prefixed with listener.name.NAME.MECHANISM."},
    {"sasl.kerberos.kinit.cmd",
     string,
     "/usr/bin/kinit",
     "",
     kPerBroker,
     {},
     "Tickets are obtained from the keytab without running kinit."},
    {"sasl.kerberos.min.time.before.relogin",
     int64,
     "60000",
     "",
     kPerBroker,
     {},
     "A login gets a new ticket after half the lifetime of the current one."},
    {kSaslKerberosPrincipalToLocalRules, list, "DEFAULT", "", kPerBroker,
     "The rules that map a Kerberos principal to a user name, RULE:... or DEFAULT. The first "
     "matching rule applies."},
    {kSaslKerberosServiceName, string, kUnset, "", kPerBroker,
     "The first component of the brokers' Kerberos principals, usually kafka."},
    {"sasl.kerberos.ticket.renew.jitter",
     float64,
     "0.05",
     "",
     kPerBroker,
     {},
     "A login gets a new ticket after half the lifetime of the current one."},
    {"sasl.kerberos.ticket.renew.window.factor",
     float64,
     "0.8",
     "",
     kPerBroker,
     {},
     "A login gets a new ticket after half the lifetime of the current one."},
    {"sasl.login.callback.handler.class", class_name, kUnset, "", kStatic, {}},
    {"sasl.login.class", class_name, kUnset, "", kStatic, {}},
    {"sasl.login.connect.timeout.ms", int32, kUnset, "", kStatic, {}},
    {"sasl.login.read.timeout.ms", int32, kUnset, "", kStatic, {}},
    {"sasl.login.refresh.buffer.seconds", int16, "300", "", kPerBroker, {}},
    {"sasl.login.refresh.min.period.seconds", int16, "60", "", kPerBroker, {}},
    {"sasl.login.refresh.window.factor", float64, "0.8", "", kPerBroker, {}},
    {"sasl.login.refresh.window.jitter", float64, "0.05", "", kPerBroker, {}},
    {"sasl.login.retry.backoff.max.ms", int64, "10000", "", kStatic, {}},
    {"sasl.login.retry.backoff.ms", int64, "100", "", kStatic, {}},
    {"sasl.mechanism.controller.protocol", string, "GSSAPI", "", kStatic,
     "The SASL mechanism with which this node authenticates to controllers."},
    {"sasl.mechanism.inter.broker.protocol", string, "GSSAPI", "", kPerBroker,
     "The SASL mechanism with which this node authenticates to other brokers."},
    {"sasl.server.callback.handler.class", class_name, kUnset, "", kStatic,
     "Only Kafka's built-in class is accepted, because Java plugins cannot be loaded."},
    {kSaslServerMaxReceiveSize, int32, "524288", "", kStatic,
     "The maximum size of a SASL token from an unauthenticated client."},
};

}  // namespace

std::span<const Setting> sasl_rows() { return kSaslRows; }

}  // namespace ottla::setting
