// SPDX-License-Identifier: Apache-2.0
// Broker settings: SASL.
#include "base/settings/sasl.h"

#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kSaslRows[] = {
    {kConnectionFailedAuthenticationDelayMs, int32, "100", "0..", kStatic,
     "How long a wrong credential waits for its answer, so that guessing takes time."},
    {"connections.max.reauth.ms", int64, "0", "", kStatic,
     "After so long a client of a SASL listener proves itself again, on the same connection; "
     "0: "
     "never. "
     "Also with listener.name.NAME.MECHANISM. in front."},
    {"delegation.token.expiry.check.interval.ms",
     int64,
     "3600000",
     "1..",
     kStatic,
     {},
     "What has run out is removed when the next token is made, renewed or ended."},
    {kDelegationTokenExpiryTimeMs, int64, "86400000", "1..", kStatic,
     "How long a delegation token is good unless it is renewed."},
    {kDelegationTokenMaxLifetimeMs, int64, "604800000", "1..", kStatic,
     "How long it is good however often it is renewed."},
    {kDelegationTokenSecretKey, password, kUnset, "", kStatic,
     "Of what the secrets of delegation tokens are made, the same on every node; unset: there "
     "are "
     "none."},
    {kOttlaFirstUsers, password, kUnset, "", kStatic,
     "NAME:PASSWORD;NAME:PASSWORD: users that a new cluster begins with, for SCRAM-SHA-256 and "
     "-512. An existing "
     "cluster keeps those that it has."},
    {kOttlaJaasConfig, password, kUnset, "", kStatic,
     "A login configuration of Java, KafkaServer { ... }; as the file that "
     "java.security.auth.login.config names "
     "in KAFKA_OPTS has it."},
    {"ottla.saslauthd.socket", string, kUnset, "", kStatic,
     "The socket of a saslauthd (/run/saslauthd/mux) that checks PLAIN users who are not in "
     "the "
     "login module, against LDAP for instance. Also with listener.name.NAME. in front."},
    {"sasl.client.callback.handler.class", class_name, kUnset, "", kStatic, {}},
    {"sasl.enabled.mechanisms", list, "GSSAPI", "", kPerBroker,
     "What SASL listeners offer: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER, GSSAPI."},
    {"sasl.jaas.config", password, kUnset, "", kPerBroker,
     "With listener.name.NAME.MECHANISM. in front, as Kafka reads it: the users of PLAIN, and "
     "this "
     "node's "
     "own credentials."},
    {"sasl.kerberos.kinit.cmd",
     string,
     "/usr/bin/kinit",
     "",
     kPerBroker,
     {},
     "Tickets come from the keytab without another program."},
    {"sasl.kerberos.min.time.before.relogin",
     int64,
     "60000",
     "",
     kPerBroker,
     {},
     "A login gets a new ticket when half the lifetime of the old one is over."},
    {"sasl.kerberos.principal.to.local.rules", list, "DEFAULT", "", kPerBroker,
     "How a Kerberos principal becomes a user: RULE:... or DEFAULT; the "
     "first that applies."},
    {"sasl.kerberos.service.name", string, kUnset, "", kPerBroker,
     "The first component of the brokers' Kerberos principals, usually kafka."},
    {"sasl.kerberos.ticket.renew.jitter",
     float64,
     "0.05",
     "",
     kPerBroker,
     {},
     "A login gets a new ticket when half the lifetime of the old one is over."},
    {"sasl.kerberos.ticket.renew.window.factor",
     float64,
     "0.8",
     "",
     kPerBroker,
     {},
     "A login gets a new ticket when half the lifetime of the old one is over."},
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
     "How this node proves who it is to controllers."},
    {"sasl.mechanism.inter.broker.protocol", string, "GSSAPI", "", kPerBroker,
     "How this node proves who it is to other brokers."},
    {"sasl.server.callback.handler.class", class_name, kUnset, "", kStatic,
     "Refused unless it names Kafka's own class: Java classes cannot run here."},
    {kSaslServerMaxReceiveSize, int32, "524288", "", kStatic,
     "Largest SASL token that a stranger may send."},
};

}  // namespace

std::span<const Setting> sasl_rows() { return kSaslRows; }

}  // namespace ottla::setting
