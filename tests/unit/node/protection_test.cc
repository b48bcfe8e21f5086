// SPDX-License-Identifier: Apache-2.0
#include "node/listeners/protection.h"

#include <gtest/gtest.h>

#include <map>

#include "tests/unit/broker/configured.h"
#include "tests/unit/security/stores.h"

namespace ottla::node {
namespace {

using test::configured;

Status checked(const std::map<std::string, std::string>& values) {
    const Settings settings = configured(values);
    TRY_STATUS(check_own_protection(settings));
    return check_protection(settings, *broker::client_listeners(settings));
}

TEST(Protection, WhatCannotBeGivenIsRefusedByName) {
    const std::pair<std::map<std::string, std::string>, std::string_view> cases[] = {
        {{{"authorizer.class.name", "com.example.Authorizer"}},
         "authorizer.class.name=com.example"},
        {{{"listeners", "INSIDE://:9092"}}, "listener INSIDE has no security protocol"},
        {{{"listeners", "SASL_SSL://:9092"}}, "listener SASL_SSL: the SASL mechanism GSSAPI"},
        {{{"create.topic.policy.class.name", "com.example.Policy"}},
         "create.topic.policy.class.name="},
        {{{"ottla.first.users", "alice"}}, "ottla.first.users: entry 1"},
        {{{"super.users", "User:alice;bob"}}, "super.users: bob has no principal type"},
    };
    for (const auto& [values, named] : cases) {
        const Status refused = checked(values);
        ASSERT_FALSE(refused) << named;
        EXPECT_EQ(refused.error().code, ErrorCode::invalid_config);
        EXPECT_TRUE(refused.error().detail.starts_with(named)) << refused.error().detail;
    }
}

/// What a node finds out about its listeners and about itself at the others'.
Result<broker::NodeFacts> read(std::map<std::string, std::string> values) {
    broker::NodeFacts facts;
    values.emplace("controller.listener.names", "CONTROLLER");
    facts.settings = configured(values);
    const broker::KeyFiles files = {{"/own.jks", test::kOwnJks},
                                    {"/trusted.jks", test::kTrustedJks}};
    TRY_STATUS(read_protection(facts, files));
    return facts;
}

const std::map<std::string, std::string> kGuarded = {
    {"listeners", "SASL_SSL://:9092,CONTROLLER://:9093"},
    {"listener.security.protocol.map", "SASL_SSL:SASL_SSL,CONTROLLER:SASL_SSL"},
    {"inter.broker.listener.name", "SASL_SSL"},
    {"sasl.enabled.mechanisms", "PLAIN"},
    {"sasl.mechanism.inter.broker.protocol", "PLAIN"},
    {"sasl.mechanism.controller.protocol", "PLAIN"},
    {"ottla.jaas.config",
     "KafkaServer { x.PlainLoginModule required username=\"node\" password=\"p\" user_node=\"p\";"
     " x.ScramLoginModule required username=\"node\" password=\"p\"; };"},
    {"ssl.keystore.location", "/own.jks"},
    {"ssl.keystore.password", test::kStorePassword},
    {"ssl.key.password", test::kKeyPassword},
    {"ssl.truststore.location", "/trusted.jks"},
    {"controller.quorum.voters", "1@a:9093,2@b:9093,3@c:9093"}};

TEST(Protection, ANodeKnowsWhatItAsksOfOthersAndWhatItShowsThem) {
    const auto facts = read(kGuarded);
    ASSERT_TRUE(facts) << facts.error().detail;
    EXPECT_TRUE(facts->protections.at("SASL_SSL")->tls);
    EXPECT_TRUE(facts->protections.at("CONTROLLER")->sasl.plain_users.contains("node"));
    EXPECT_EQ(facts->to_brokers.sasl.user, "node");
    EXPECT_TRUE(facts->to_brokers.tls->checks_host);
    EXPECT_EQ(facts->to_controllers.sasl.mechanism, "PLAIN");
}

TEST(Protection, ControllersCannotElectALeaderWithUsersOfTheLog) {
    auto values = kGuarded;
    values["sasl.mechanism.controller.protocol"] = "SCRAM-SHA-512";
    const auto refused = read(values);
    ASSERT_FALSE(refused);
    EXPECT_TRUE(
        refused.error().detail.starts_with("sasl.mechanism.controller.protocol=SCRAM-SHA-512"));
    values["controller.quorum.voters"] = "1@a:9093";
    EXPECT_TRUE(read(values)) << "alone it has nobody to convince";
}

/// Kafka does not mind: "plaintext:SSL" protects the listener PLAINTEXT.
TEST(Protection, CapitalsMakeNoDifference) {
    EXPECT_FALSE(checked({{"listener.security.protocol.map", "plaintext:SASL_SSL"}}));
    EXPECT_TRUE(checked({{"listeners", "inside://:9092"},
                         {"inter.broker.listener.name", "Inside"},
                         {"listener.security.protocol.map", "INSIDE:plaintext"}}));
}

TEST(Protection, OnlyKafkasOwnClassesMayDecideWhoComesIn) {
    const std::map<std::string, std::string> stock = {
        {"principal.builder.class", "authenticator.DefaultKafkaPrincipalBuilder"},
        {"sasl.oauthbearer.jwt.validator.class", "oauthbearer.BrokerJwtValidator"},
        {"sasl.server.callback.handler.class", "oauthbearer.OAuthBearerValidatorCallbackHandler"},
        {"ssl.engine.factory.class", "ssl.DefaultSslEngineFactory"}};
    const auto starts = [](const std::string& name, const std::string& plugin) {
        return checked({{"controller.listener.names", "CONTROLLER"},
                        {name, "org.apache.kafka.common.security." + plugin}})
            .has_value();
    };
    for (const char* prefix : {"", "listener.name.plaintext.", "listener.name.controller.",
                               "listener.name.plaintext.scram-sha-512."}) {
        for (const auto& [name, plugin] : stock) {
            EXPECT_TRUE(starts(prefix + name, plugin)) << prefix << name;
            EXPECT_FALSE(starts(prefix + name, "Custom")) << prefix << name;
        }
    }
}

TEST(Protection, AJavaClassInTheClustersDynamicSettingsIsRefusedToo) {
    EXPECT_TRUE(check_found_protection({}, {}));
    EXPECT_FALSE(check_found_protection({}, configured({{"principal.builder.class", "a.B"}})));
}

TEST(Protection, KafkasOwnAuthorizerIsServed) {
    const std::map<std::string, std::string> values = {
        {"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
        {"super.users", "User:admin"}};
    EXPECT_TRUE(checked(values));
    EXPECT_TRUE(tuned_protection(configured(values)).empty());
    EXPECT_EQ(tuned_protection(configured({{"super.users", "User:admin"}})).size(), 1U);
}

TEST(Protection, WhatOnlyTunesItIsNamedAndLetsANodeStart) {
    const std::map<std::string, std::string> tuning = {{"ssl.client.auth", "none"},
                                                       {"sasl.enabled.mechanisms", "PLAIN"},
                                                       {"ssl.keystore.location", "/k"}};
    EXPECT_TRUE(checked(tuning));
    EXPECT_EQ(tuned_protection(configured(tuning)),
              (std::vector<std::string>{"sasl.enabled.mechanisms", "ssl.client.auth",
                                        "ssl.keystore.location"}));
    EXPECT_TRUE(tunes_protection("super.users"));
    EXPECT_FALSE(tunes_protection("num.partitions"));
    // The stock configuration maps them, and uses none.
    EXPECT_TRUE(checked(
        {{"listener.security.protocol.map", "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL"}}));
}

TEST(Protection, ABrokerNeedsALoginEvenForASingleController) {
    broker::NodeFacts facts;
    facts.is_controller = false;
    facts.settings = configured({{"controller.listener.names", "SASL_PLAINTEXT"},
                                 {"controller.quorum.voters", "1@a:9093"}});
    const Status refused = read_protection(facts, {});
    ASSERT_FALSE(refused);
    EXPECT_TRUE(refused.error().detail.contains("a JAAS login")) << refused.error().detail;
}

}  // namespace
}  // namespace ottla::node
