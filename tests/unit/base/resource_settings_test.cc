// SPDX-License-Identifier: Apache-2.0
#include "base/resource_settings.h"

#include "base/settings/resources.h"

#include <gtest/gtest.h>

namespace ottla {
namespace {

ErrorCode group_code(const TopicOverrides& own) {
    const Status checked = check_group_settings(Settings{}, own);
    return checked ? ErrorCode::none : checked.error().code;
}

ErrorCode metrics_code(const TopicOverrides& own) {
    const Status checked = check_client_metrics(own);
    return checked ? ErrorCode::none : checked.error().code;
}

TEST(ResourceSettings, RowsAreSortedFitTheirDefaultsAndNameSettingsOfBrokers) {
    std::string_view last;
    for (const GroupSetting& setting : group_settings()) {
        EXPECT_LT(last, setting.row.name);
        last = setting.row.name;
        for (const std::string_view name : {setting.broker_setting, setting.least, setting.most}) {
            EXPECT_TRUE(name.empty() || find_broker_setting(name) != nullptr) << name;
        }
        const auto value = group_default(Settings{}, setting);
        if (!value) continue;
        EXPECT_EQ(group_code({{std::string(setting.row.name), *value}}), ErrorCode::none)
            << setting.row.name;
        EXPECT_EQ(value, setting.row.default_value) << setting.row.name;
    }
    for (const Setting& row : client_metrics_settings()) {
        EXPECT_EQ(metrics_code({{std::string(row.name), std::string(*row.default_value)}}),
                  ErrorCode::none);
    }
}

TEST(ResourceSettings, AGroupStaysWithinTheBoundsOfTheBroker) {
    EXPECT_EQ(group_code({{"consumer.session.timeout.ms", "44999"}}), ErrorCode::invalid_config);
    EXPECT_EQ(group_code({{"consumer.session.timeout.ms", "60001"}}), ErrorCode::invalid_config);
    EXPECT_EQ(group_code({{"consumer.session.timeout.ms", "long"}}), ErrorCode::invalid_config);
    EXPECT_EQ(group_code({{"consumer.session.timeout", "45000"}}), ErrorCode::invalid_config);
    EXPECT_EQ(group_code({{"streams.num.standby.replicas", "3"}}), ErrorCode::invalid_config);
    Settings settings;
    ASSERT_TRUE(
        settings.set("group.consumer.max.heartbeat.interval.ms", "50000", Settings::Source::file));
    const TopicOverrides late{{"consumer.heartbeat.interval.ms", "46000"}};
    EXPECT_FALSE(check_group_settings(settings, late)) << "later than the session of the broker";
    EXPECT_TRUE(check_group_settings(settings, {{"consumer.heartbeat.interval.ms", "40000"}}));
}

TEST(ResourceSettings, WhatActsForAGroupFollowsTheBrokerWhenItsBoundsMove) {
    constexpr GroupNumberKey kKey = group_setting::kConsumerSessionTimeoutMs;
    const std::string name(kKey.name);
    Settings settings;
    EXPECT_EQ(group_number(settings, {}, kKey), 45'000);
    EXPECT_EQ(group_number(settings, {{name, "50000"}}, kKey), 50'000);
    EXPECT_EQ(group_number(settings, {{name, "?"}}, kKey), 45'000);
    ASSERT_TRUE(
        settings.set("group.consumer.max.session.timeout.ms", "48000", Settings::Source::file));
    EXPECT_EQ(group_number(settings, {{name, "50000"}}, kKey), 48'000);
}

TEST(ResourceSettings, WhereAShareGroupBegins) {
    const auto code = [](std::string value) {
        return group_code({{"share.auto.offset.reset", std::move(value)}});
    };
    for (const char* good : {"earliest", "latest", "by_duration:PT1H", "by_duration:P2DT3H4.5S"}) {
        EXPECT_EQ(code(good), ErrorCode::none) << good;
    }
    for (const char* bad :
         {"", "none", "by_duration:", "by_duration:P", "by_duration:PT", "by_duration:-PT1H",
          "by_duration:PT1", "by_duration:PT1S2H", "by_duration:P1DT"}) {
        EXPECT_EQ(code(bad), ErrorCode::invalid_config) << bad;
    }
}

TEST(ResourceSettings, ASubscriptionNamesPropertiesOfClients) {
    EXPECT_EQ(metrics_code({{"match", "client_id=app.*, client_source_port=90.."}}),
              ErrorCode::none);
    for (const char* bad : {"client_id", "client_id=", "=x", "name=x", "client_id=a=b"}) {
        EXPECT_EQ(metrics_code({{"match", bad}}), ErrorCode::invalid_config) << bad;
    }
    EXPECT_EQ(metrics_code({{"interval.ms", "99"}}), ErrorCode::invalid_request);
    EXPECT_EQ(metrics_code({{"interval", "1000"}}), ErrorCode::invalid_request);
}

}  // namespace
}  // namespace ottla
