// SPDX-License-Identifier: Apache-2.0
#include "app/common/configuration.h"

#include <gtest/gtest.h>

namespace ottla::app {
namespace {

TEST(Properties, FollowsJavasRules) {
    auto values = parse_properties(
        "# a comment\n! another\n\nlisteners=PLAINTEXT://:9092\r\n  num.partitions : 3\nlog.dirs "
        "/a,\\\n"
        "    /b\nwith\\=sign=x\\ty\nempty=\n");
    ASSERT_TRUE(values);
    EXPECT_EQ(*values, (KeyValues{{"listeners", "PLAINTEXT://:9092"},
                                  {"num.partitions", "3"},
                                  {"log.dirs", "/a,/b"},
                                  {"with=sign", "x\ty"},
                                  {"empty", ""}}));
}

TEST(Properties, ALineWithoutAKeyIsAnError) { EXPECT_FALSE(parse_properties("=value\n")); }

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

TEST(Environment, NamesAreTheOfficialImagesAndJvmVariablesAreLeftOut) {
    const KeyValues values = from_environment({{"KAFKA_LOG_DIRS", "/d"},
                                               {"KAFKA_A__B___C", "1"},
                                               {"KAFKA_HEAP_OPTS", "-Xmx1G"},
                                               {"PATH", "/bin"}});
    EXPECT_EQ(values, (KeyValues{{"a_b-c", "1"}, {"log.dirs", "/d"}}));
}

TEST(Configure, LaterSourcesWinAndUnknownKeysNameTheNearest) {
    auto configured = configure({.file_name = "server.properties",
                                 .file_text = "num.partitions=1\nnode.id=5\nlog.segment.byte=7\n",
                                 .environment = {{"KAFKA_NUM_PARTITIONS", "2"}},
                                 .overrides = {"num.partitions=3"}});
    ASSERT_TRUE(configured) << configured.error().detail;
    EXPECT_EQ(configured->settings.number("num.partitions"), 3);
    EXPECT_EQ(configured->settings.number("node.id"), 5);
    ASSERT_EQ(configured->warnings.size(), 1U);
    EXPECT_EQ(configured->warnings[0],
              "server.properties: unknown setting log.segment.byte, ignored (did you mean "
              "log.segment.bytes?)");
}

TEST(Configure, AnInvalidValueSaysWhereItStands) {
    auto bad_file = configure({.file_name = "a.yaml", .file_text = "num.partitions: many\n"});
    ASSERT_FALSE(bad_file);
    EXPECT_EQ(bad_file.error().detail, "a.yaml: num.partitions=many: must be a 32-bit number");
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
        EXPECT_TRUE(configured->warnings[0].starts_with(key + " names no listener"));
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
            "client.quota.callback.class is without effect in this version"}));
}

}  // namespace
}  // namespace ottla::app
