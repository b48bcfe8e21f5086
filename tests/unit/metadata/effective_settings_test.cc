// SPDX-License-Identifier: Apache-2.0
#include "base/settings/network.h"
#include "base/settings/topic.h"
#include "metadata/effective_settings.h"

#include <gtest/gtest.h>

namespace ottla::metadata {
namespace {

constexpr BrokerId kSelf{3};

class EffectiveSettingsTest : public testing::Test {
protected:
    void configure(const std::string& name, const std::string& value) {
        ASSERT_TRUE(configured_.set(name, value, Settings::Source::file));
        effective_ = EffectiveSettings(configured_, kSelf);
    }
    void change(const std::string& broker, ConfigValues values) {
        image_.configs = image_.configs.with({ResourceType::broker, broker},
                                             std::make_shared<const ConfigValues>(values));
        effective_ = effective_.at(image_);
    }
    std::string retention() {
        return topic_text(effective_.settings(), {}, topic_setting::kRetentionMs);
    }

    Settings configured_;
    MetadataImage image_;
    EffectiveSettings effective_{configured_, kSelf};
};

TEST_F(EffectiveSettingsTest, LayersGoFromTheFileToAllBrokersToThisOneToTheTopic) {
    configure("log.retention.hours", "24");
    EXPECT_EQ(retention(), "86400000");
    change("", {{"log.retention.ms", "-1"}});
    EXPECT_EQ(retention(), "-1") << "a dynamic value in milliseconds wins over hours of the file";
    change("4", {{"log.retention.ms", "4"}});
    EXPECT_EQ(retention(), "-1") << "another broker's";
    change("3", {{"log.retention.ms", " 3000 "}});
    EXPECT_EQ(retention(), "3000");
    EXPECT_EQ(
        topic_text(effective_.settings(), {{"retention.ms", "7"}}, topic_setting::kRetentionMs),
        "7");
    change("3", {});
    EXPECT_EQ(retention(), "-1");
    change("", {});
    EXPECT_EQ(retention(), "86400000");
    EXPECT_TRUE(effective_.ignored().empty());
}

TEST_F(EffectiveSettingsTest, WhatIsNoValueIsNamedAndTheOneBeforeStaysInForce) {
    change("", {{"log.retention.ms", "-1"}});
    change("", {{"log.retention.ms", "soon"}});
    EXPECT_EQ(retention(), "-1");
    ASSERT_EQ(effective_.ignored().size(), 1U);
    EXPECT_EQ(effective_.ignored()[0],
              "log.retention.ms=soon: must be a 64-bit integer; the previous value -1 remains "
              "in effect");
    // A start has no value before.
    EXPECT_EQ(topic_text(EffectiveSettings(configured_, kSelf).at(image_).settings(), {},
                         topic_setting::kRetentionMs),
              "604800000");
}

TEST_F(EffectiveSettingsTest, WhatKafkaWouldNotChangeWhileABrokerRunsIsIgnored) {
    change("", {{"log.retention.hours", "1"}, {"listeners", "A://:1"}, {"ssl.protocol", "x"}});
    EXPECT_EQ(effective_.ignored().size(), 3U);
    EXPECT_TRUE(effective_.dynamic(Scope::all_brokers).empty());
    change("", {});
    change("3", {{"listener.name.plaintext.ssl.client.auth", "required"},
                 {"listener.name.added.ssl.client.auth", "required"},
                 {"listeners", "PLAINTEXT://:9092,ADDED://:1"},
                 {"ssl.protocol", "TLSv1.3"}});
    ASSERT_EQ(effective_.ignored().size(), 1U);
    EXPECT_NE(effective_.ignored()[0].find("listener.name.plaintext."), std::string::npos);
    EXPECT_EQ(effective_.settings().text(setting::kListeners), "PLAINTEXT://:9092,ADDED://:1");
    EXPECT_TRUE(effective_.settings().is_set("listener.name.added.ssl.client.auth"));
}

TEST_F(EffectiveSettingsTest, WhatChangesNothingHereIsNamedOnce) {
    change("", {{"background.threads", "3"}, {"of.a.plugin", "1"}, {"log.retention.ms", "5"}});
    change("3", {{"background.threads", "4"}});
    EXPECT_EQ(effective_.without_effect(),
              (std::vector<std::string>{"background.threads", "of.a.plugin"}));
}

TEST_F(EffectiveSettingsTest, OnlyTheBrokersOwnEntitiesAskForAnotherLook) {
    EXPECT_TRUE(effective_.are_touched_by({{ResourceType::broker, ""}}));
    EXPECT_TRUE(effective_.are_touched_by({{ResourceType::broker, "3"}}));
    EXPECT_FALSE(effective_.are_touched_by({{ResourceType::broker, "4"}}));
    EXPECT_FALSE(effective_.are_touched_by({{ResourceType::topic, "3"}}));
}

}  // namespace
}  // namespace ottla::metadata
