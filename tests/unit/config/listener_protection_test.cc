// SPDX-License-Identifier: Apache-2.0
// covers config/tls_settings, base/listener_settings
#include "config/listener_protection.h"

#include <gtest/gtest.h>

#include "base/listener_settings.h"
#include "base/settings/sasl.h"
#include "base/settings/tls.h"
#include "config/tls_settings.h"
#include "tests/unit/broker/configured.h"
#include "tests/unit/security/stores.h"

namespace ottla::broker {
namespace {

using metadata::SecurityProtocol;
using test::configured;
using Values = std::map<std::string, std::string>;

constexpr const char* kPlainUsers =
    "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"admin\" "
    "password=\"admin-secret\" user_admin=\"admin-secret\" user_alice=\"a\";";

std::string why(const Values& values, std::string_view listener) {
    const auto made = protection_of(configured(values), listener);
    return made ? "fine" : made.error().detail;
}

TEST(ListenerSettings, AListenersOwnValueWinsOverThatOfAll) {
    const Settings settings =
        configured({{"ssl.client.auth", "none"},
                    {"listener.name.inside.ssl.client.auth", "required"},
                    {"listener.name.inside.plain.connections.max.reauth.ms", "5"}});
    EXPECT_EQ(listener_text(settings, "INSIDE", setting::kSslClientAuth), "required");
    EXPECT_EQ(listener_text(settings, "OUTSIDE", setting::kSslClientAuth), "none");
    EXPECT_EQ(mechanism_text(settings, "INSIDE", "PLAIN", setting::kConnectionsMaxReauthMs), "5");
    EXPECT_EQ(mechanism_text(settings, "INSIDE", "SCRAM-SHA-256", setting::kConnectionsMaxReauthMs),
              "0");
    Settings strict;
    EXPECT_FALSE(
        strict.set("listener.name.inside.ssl.client.auth", "perhaps", Settings::Source::file));
    EXPECT_EQ(find_listener_setting("listener.name.inside.num.partitions"), nullptr);
    EXPECT_EQ(find_listener_setting("listener.name.ssl.client.auth"), nullptr);
}

TEST(ListenerProtection, TheMapSaysWhichProtocolAListenerHas) {
    const Settings settings =
        configured({{"listener.security.protocol.map", "inside:sasl_ssl,OUT:SSL"}});
    EXPECT_EQ(protocol_of(settings, "INSIDE"), SecurityProtocol::sasl_ssl);
    EXPECT_EQ(protocol_of(settings, "out"), SecurityProtocol::ssl);
    EXPECT_EQ(protocol_of(settings, "PLAINTEXT"), SecurityProtocol::plaintext);
    EXPECT_FALSE(protocol_of(settings, "ELSEWHERE"));
}

TEST(ListenerProtection, PlainHasTheUsersOfItsListener) {
    const Values values = {{"sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-512"},
                           {"listener.name.sasl_ssl.plain.sasl.jaas.config", kPlainUsers}};
    const auto made = protection_of(configured(values), "SASL_SSL");
    ASSERT_TRUE(made) << made.error().detail;
    EXPECT_EQ(made->sasl.plain_users,
              (security::PlainUsers{{"admin", "admin-secret"}, {"alice", "a"}}));
    EXPECT_TRUE(why(values, "SASL_PLAINTEXT")
                    .starts_with("listener SASL_PLAINTEXT: no users are configured for PLAIN"));
    const auto own = own_identity(configured(values), "SASL_SSL", "PLAIN");
    ASSERT_TRUE(own);
    EXPECT_EQ(own->user, "admin");
    EXPECT_FALSE(own_identity(configured(values), "SASL_SSL", "SCRAM-SHA-512"));
}

TEST(ListenerProtection, AMountedFileServesAllListenersOrOne) {
    const std::string file =
        "KafkaServer { x.PlainLoginModule required user_a=\"1\"; };\n"
        "inside.KafkaServer { x.PlainLoginModule required user_b=\"2\"; };";
    const Settings settings =
        configured({{"sasl.enabled.mechanisms", "PLAIN"},
                    {"ottla.jaas.config", file},
                    {"listener.security.protocol.map", "INSIDE:SASL_SSL,OUT:SASL_SSL"}});
    EXPECT_TRUE(protection_of(settings, "OUT")->sasl.plain_users.contains("a"));
    EXPECT_TRUE(protection_of(settings, "INSIDE")->sasl.plain_users.contains("b"));
}

TEST(ListenerProtection, WhatIsNotServedIsNamed) {
    EXPECT_TRUE(why({}, "SASL_SSL").contains("mechanism GSSAPI requires a JAAS login"));
    EXPECT_TRUE(
        why({{"sasl.enabled.mechanisms", "NTLM"}}, "SASL_SSL").contains("NTLM is not supported"));
    EXPECT_TRUE(why({{"sasl.enabled.mechanisms", "OAUTHBEARER"}}, "SASL_SSL")
                    .contains("only with ottla.oauthbearer.allow.unsecured=true"));
    EXPECT_TRUE(why({{"sasl.enabled.mechanisms", ""}}, "SASL_SSL").contains("is empty"));
    EXPECT_TRUE(
        why({{"sasl.enabled.mechanisms", "PLAIN"},
             {"listener.name.sasl_ssl.plain.sasl.jaas.config", "x.ScramLoginModule required;"}},
            "SASL_SSL")
            .contains("PLAIN requires the login module PlainLoginModule"));
}

TEST(TlsSettings, StoresOfEveryFormatMakeAProfile) {
    const Values values = {{"listeners", "SSL://:9093"},
                           {"ssl.keystore.location", "/k.jks"},
                           {"ssl.keystore.password", test::kStorePassword},
                           {"ssl.key.password", test::kKeyPassword},
                           {"ssl.truststore.location", "/t.p12"},
                           {"ssl.truststore.password", test::kTrustPassword},
                           {"ssl.client.auth", "required"}};
    const KeyFiles files = {{"/k.jks", test::kOwnJks}, {"/t.p12", test::kTrustedPkcs12}};
    EXPECT_EQ(key_files(configured(values)), (std::vector<std::string>{"/k.jks", "/t.p12"}));
    const auto serving = serving_profile(configured(values), "SSL", SecurityProtocol::ssl, files);
    ASSERT_TRUE(serving) << serving.error().detail;
    EXPECT_EQ((*serving)->certificates, (*serving)->trusted);
    EXPECT_EQ((*serving)->client_certificate, ClientCertificate::required);
    const auto with_sasl =
        serving_profile(configured(values), "SASL_SSL", SecurityProtocol::sasl_ssl, files);
    EXPECT_EQ((*with_sasl)->client_certificate, ClientCertificate::none)
        << "only a setting of its own asks there";
    const auto gone = serving_profile(configured(values), "SSL", SecurityProtocol::ssl, {});
    ASSERT_FALSE(gone);
    EXPECT_EQ(gone.error().detail,
              "listener SSL: ssl.keystore.location=/k.jks: the file cannot be read");
    EXPECT_FALSE(serving_profile(configured({}), "SSL", SecurityProtocol::ssl, {}))
        << "without a key";
    EXPECT_TRUE(connecting_profile(configured({}), "SSL", {}));
}

TEST(TlsSettings, ProtocolsAndCiphersHoldInBothDirections) {
    const Settings settings =
        configured({{"ssl.keystore.location", "/k.jks"},
                    {"ssl.keystore.password", test::kStorePassword},
                    {"ssl.key.password", test::kKeyPassword},
                    {"ssl.cipher.suites", "TLS_AES_256_GCM_SHA384, TLS_AES_128_GCM_SHA256"},
                    {"ssl.enabled.protocols", "TLSv1.2"},
                    {"listener.name.inside.ssl.enabled.protocols", "TLSv1.3"}});
    const KeyFiles files = {{"/k.jks", test::kOwnJks}};
    for (const auto& [listener, version] : Values{{"SSL", "TLSv1.2"}, {"INSIDE", "TLSv1.3"}}) {
        for (const auto& profile :
             {serving_profile(settings, listener, SecurityProtocol::ssl, files),
              connecting_profile(settings, listener, files)}) {
            ASSERT_TRUE(profile) << profile.error().detail;
            EXPECT_EQ((*profile)->protocols, std::vector{version});
            EXPECT_EQ((*profile)->ciphers, (std::vector<std::string>{"TLS_AES_256_GCM_SHA384",
                                                                     "TLS_AES_128_GCM_SHA256"}));
        }
    }
}

TEST(TlsSettings, HostNamesAreCheckedUnlessThatIsTurnedOff) {
    const Settings settings =
        configured({{"listener.name.inside.ssl.endpoint.identification.algorithm", ""}});
    EXPECT_TRUE(connecting_profile(settings, "SSL", {}).value()->checks_host);
    EXPECT_FALSE(connecting_profile(settings, "INSIDE", {}).value()->checks_host);
}

}  // namespace
}  // namespace ottla::broker
