// SPDX-License-Identifier: Apache-2.0
#include "app/common/configuration.h"

#include <gtest/gtest.h>

#include "app/common/environment.h"
#include "base/settings/process.h"
#include "base/settings/requests.h"

namespace ottla::app {
namespace {

TEST(Yaml, DottedAndNestedNamesAndListsMeanTheSame) {
    auto values =
        parse_yaml("log.dirs: [/a, /b]\nlog:\n  retention:\n    ms: 5\nnum.partitions: 3\n");
    ASSERT_TRUE(values);
    EXPECT_EQ(
        *values,
        (KeyValues{{"log.dirs", "/a,/b"}, {"log.retention.ms", "5"}, {"num.partitions", "3"}}));
}

TEST(Yaml, BrokenTextNamesItsLineAndNeverThrows) {
    auto broken = parse_yaml("a: 1\nb: [1\nc: {");
    ASSERT_FALSE(broken);
    EXPECT_NE(broken.error().detail.find("line"), std::string::npos);
    EXPECT_FALSE(parse_yaml("- just\n- a list\n"));
    EXPECT_TRUE(parse_yaml("")->empty());
    std::string deep;
    for (int i = 0; i < 40; ++i) deep += std::string(static_cast<size_t>(i), ' ') + "a:\n";
    EXPECT_FALSE(parse_yaml(deep));
}

std::string yaml_error(const std::string& text) {
    const auto values = parse_yaml(text);
    return values ? "accepted" : values.error().detail;
}

TEST(Yaml, ItemsAreJoinedWithTheSeparatorOfTheirSetting) {
    EXPECT_EQ(parse_yaml("super.users: [User:a, 'User:CN=b,O=c']\n"
                         "ottla:\n  first.users: [u:one, 'v:t,wo']\n"
                         "listener.security.protocol.map: {PLAINTEXT: SSL, B: SASL_SSL}\n"
                         "broker.rack: [a]\n"),
              (KeyValues{{"super.users", "User:a;User:CN=b,O=c"},
                         {"ottla.first.users", "u:one;v:t,wo"},
                         {"listener.security.protocol.map", "PLAINTEXT:SSL,B:SASL_SSL"},
                         {"broker.rack", "a"}}));
}

TEST(Yaml, WhatWouldBeMisreadIsRefused) {
    EXPECT_EQ(yaml_error("ssl.key.password: [a, b]"),
              "line 1: ssl.key.password takes one value, not a list");
    EXPECT_EQ(yaml_error("listeners: {SSL: 9093}"), "line 1: listeners takes a value, not a map");
    EXPECT_TRUE(yaml_error("ottla.first.users: ['a:b;c:d', e:f]").contains("that contains ';'"));
    EXPECT_TRUE(yaml_error("ssl.key.password: !env KEY").contains("has a YAML tag"));
    EXPECT_TRUE(yaml_error("node.id: 1\n---\nbroker.rack: a\n").starts_with("line 3: a second"));
    EXPECT_EQ(yaml_error("---\nnode.id: 1\n...\n---\n# nothing\n"), "accepted");
    EXPECT_NE(yaml_error(","), "accepted");
    std::string aliases = "a0: &a0 {x: 1}\n";
    for (int i = 1; i < 12; ++i) {
        aliases += fmt::format("a{0}: &a{0} {{a: *a{1}, b: *a{1}, c: *a{1}, d: *a{1}}}\n", i, i - 1);
    }
    EXPECT_TRUE(yaml_error(aliases).contains("too large"));
}

TEST(Yaml, MergeKeysEncodingsAndLineEndsAreRead) {
    const auto configured =
        configure({.file_name = "BROKER.YAML",
                   .file_text = "base: &base {node.id: 2, num.partitions: 2}\rnum.partitions: 3\r"
                                "<<: *base\rbroker:\r  rack: gr\xFCn\r"});
    ASSERT_TRUE(configured) << configured.error().detail;
    EXPECT_EQ(configured->settings.number(setting::kNodeId), 2);
    EXPECT_EQ(configured->settings.number(setting::kNumPartitions), 3);
    EXPECT_EQ(configured->settings.text(setting::kBrokerRack), "grün");
}

TEST(Environment, NamesAreTheOfficialImagesAndJvmVariablesAreLeftOut) {
    const auto read = from_environment({{"KAFKA_LOG_DIRS", "/d"},
                                        {"KAFKA_A__B___C", "1"},
                                        {"KAFKA_HEAP_OPTS", "-Xmx1G"},
                                        {"PATH", "/bin"}});
    EXPECT_EQ(read->values, (KeyValues{{"a_b-c", "1"}, {"log.dirs", "/d"}}));
}

TEST(Environment, BitnamisNamesAreReadAndTheOfficialOnesWin) {
    const auto read = from_environment({{"CLUSTER_ID", "default"},
                                        {"KAFKA_CFG_CLUSTER_ID", "own"},
                                        {"KAFKA_KRAFT_CLUSTER_ID", ""},
                                        {"KAFKA_CFG_LISTENER_NAME_SASL_SSL_SSL_CLIENT_AUTH", "none"},
                                        {"KAFKA_TLS_INSIDE_CLIENT_AUTH", "required"},
                                        {"KAFKA_BROKER_RACK", "a"},
                                        {"KAFKA_CFG_BROKER_RACK", "b"}});
    EXPECT_EQ(read->values, (KeyValues{{"broker.rack", "a"},
                                       {"cluster.id", "own"},
                                       {"listener.name.inside.ssl.client.auth", "required"},
                                       {"listener.name.sasl_ssl.ssl.client.auth", "none"}}));
    ASSERT_EQ(read->warnings.size(), 1U);
    EXPECT_TRUE(read->warnings[0].contains("KAFKA_CFG_BROKER_RACK is ignored"));
}

TEST(Environment, BackslashesAreEscapesExceptInOurOwnSettings) {
    const auto read = from_environment(
        {{"KAFKA_BROKER_RACK", "\\\"gr\\u00fcn\\\" \\\n   a\\\\b\nc"}, {"KAFKA_OTTLA_X", "a\\b"}});
    EXPECT_EQ(read->values, (KeyValues{{"broker.rack", "\"grün\" a\\b\nc"}, {"ottla.x", "a\\b"}}));
    EXPECT_EQ(read->warnings.size(), 1U);
    EXPECT_FALSE(from_environment({{"KAFKA_BROKER_RACK", "\\user"}}));
}

TEST(Configure, OnlyTheValueThatWinsIsValidatedAndResolved) {
    const auto configured = configure(
        {.file_name = "server.properties",
         .file_text = "node.id=x\nnode.id=4\nnum.partitions=${env:UNSET}\nother=${env:UNSET}\n"
                      "config.providers=env\nconfig.providers.env.class=x.EnvVarConfigProvider \n",
         .environment = {{"KAFKA_NUM_PARTITIONS", "many"}},
         .overrides = {"num.partitions=3"}});
    ASSERT_TRUE(configured) << configured.error().detail;
    EXPECT_EQ(configured->settings.number(setting::kNodeId), 4);
    EXPECT_EQ(configured->settings.number(setting::kNumPartitions), 3);
}

TEST(Configure, AnInvisibleCharacterCannotSwitchProtectionOff) {
    const auto refused =
        configure({.file_name = "a", .file_text = "node.id=1\n\u00a0"
                                                  "authorizer.class.name=a.B\n"});
    ASSERT_FALSE(refused);
    EXPECT_TRUE(refused.error().detail.contains("authorizer.class.name contains an invisible"));
}

TEST(Configure, ValuesThatContradictEachOtherOrHaveNoEffectAreNamed) {
    const auto configured =
        configure({.overrides = {"group.consumer.session.timeout.ms=10000",
                                 "max.connections.per.ip.overrides=web : 5, [0:0::1]:7"}});
    ASSERT_TRUE(configured) << configured.error().detail;
    ASSERT_EQ(configured->warnings.size(), 2U);
    EXPECT_TRUE(configured->warnings[0].starts_with("group.consumer.min.session.timeout.ms=45000"));
    EXPECT_TRUE(configured->warnings[1].contains("web is ignored"));
    EXPECT_EQ(address_limits("[0:0::1] : 7")->at("::1"), 7);
}

TEST(Configure, LaterSourcesWinAndUnknownKeysNameTheNearest) {
    auto configured = configure({.file_name = "server.properties",
                                 .file_text = "num.partitions=1\nnode.id=5\nlog.segment.byte=7\n",
                                 .environment = {{"KAFKA_NUM_PARTITIONS", "2"}},
                                 .overrides = {"num.partitions=3"}});
    ASSERT_TRUE(configured) << configured.error().detail;
    EXPECT_EQ(configured->settings.number(setting::kNumPartitions), 3);
    EXPECT_EQ(configured->settings.number(setting::kNodeId), 5);
    ASSERT_EQ(configured->warnings.size(), 1U);
    EXPECT_EQ(configured->warnings[0],
              "server.properties: unknown setting log.segment.byte, ignored (did you mean "
              "log.segment.bytes?)");
}

TEST(Configure, AnInvalidValueSaysWhereItStands) {
    auto bad_file = configure({.file_name = "a.yaml", .file_text = "num.partitions: many\n"});
    ASSERT_FALSE(bad_file);
    EXPECT_EQ(bad_file.error().detail, "a.yaml: num.partitions=many: must be a 32-bit integer");
    EXPECT_FALSE(configure({.overrides = {"num.partitions"}}));
    EXPECT_FALSE(configure({.overrides = {"=3"}}));
}

TEST(Configure, AFileWithoutAKnownSettingIsNoConfiguration) {
    for (const char* text : {"# Ottla\n\nA distributed log broker: it speaks Kafka's protocol\n", "", "# all defaults\n"}) {
        const auto refused = configure({.file_name = "README.md", .file_text = text});
        ASSERT_FALSE(refused) << text;
        EXPECT_TRUE(refused.error().detail.starts_with("README.md: not a configuration"));
    }
}

TEST(Configure, ABrokerOfZooKeeperDoesNotBecomeANewCluster) {
    Sources sources;
    sources.file_name = "server.properties";
    sources.file_text = "broker.id=0\nzookeeper.connect=localhost:2181\n";
    const auto refused = configure(sources);
    ASSERT_FALSE(refused);
    EXPECT_NE(refused.error().detail.find("migrate the cluster to KRaft"), std::string::npos);
    sources.file_text += "process.roles=broker,controller\n";
    EXPECT_TRUE(configure(sources)) << "a leftover, as in Kafka 4";
}

TEST(Configure, SettingsThatOnlyTuneProtectionAreKeptApartFromUnknownOnes) {
    const auto configured = configure({.overrides = {"super.users=User:a", "ssl.keystore.location=/k"}});
    ASSERT_TRUE(configured);
    EXPECT_TRUE(configured->warnings.empty());
    EXPECT_EQ(configured->without_effect,
              (std::vector<std::string>{"ssl.keystore.location", "super.users"}));
}

TEST(ConfiguredProtection, ASettingOfNoListenerIsNamed) {
    for (const std::string listener : {"typo", "SSL"}) {
        const std::string key = "listener.name." + listener + ".ssl.client.auth";
        const auto configured =
            configure({.overrides = {key + "=required", "listener.name.ssl.ssl.client.auth=none",
                                     "listeners=SSL://:9093"}});
        ASSERT_TRUE(configured);
        ASSERT_EQ(configured->warnings.size(), 1U);
        EXPECT_TRUE(configured->warnings[0].starts_with(key + " is ignored, because it matches"));
    }
}

TEST(ConfiguredProtection, WhatIsOnIsNeverSaidToBeOff) {
    const auto configured =
        configure({.overrides = {"listeners=SSL://:9093", "ssl.keystore.type=PEM",
                                 "ssl.client.aut=required", "client.quota.callback.class=a.B"}});
    ASSERT_TRUE(configured);
    EXPECT_TRUE(configured->without_effect.empty());
    EXPECT_EQ(
        configured->warnings,
        (std::vector<std::string>{
            "--override: unknown setting ssl.client.aut, ignored (did you mean ssl.client.auth?)",
            "client.quota.callback.class has no effect in this version"}));
}

}  // namespace
}  // namespace ottla::app
