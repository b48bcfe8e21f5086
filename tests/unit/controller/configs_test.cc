// SPDX-License-Identifier: Apache-2.0
#include "controller/configs.h"

#include "tests/unit/controller/controller_fixture.h"

namespace ottla::controller {
namespace {

using metadata::ResourceType;
using protocol::AlterConfigsRequest;
using protocol::IncrementalAlterConfigsRequest;

enum Operation : int8_t { kSet = 0, kDelete = 1, kAppend = 2, kSubtract = 3 };

class ConfigsTest : public ControllerTest {
protected:
    using Config = IncrementalAlterConfigsRequest::AlterableConfig;

    void SetUp() override {
        ControllerTest::SetUp();
        join(1);
        create(topic("t"));
    }
    static Config config(std::string name,
                         Operation operation,
                         std::optional<std::string> value = {}) {
        Config one;
        one.name = std::move(name);
        one.config_operation = operation;
        one.value = std::move(value);
        return one;
    }
    static IncrementalAlterConfigsRequest request_for(ResourceType type,
                                                      std::string name,
                                                      std::vector<Config> configs) {
        IncrementalAlterConfigsRequest request;
        request.resources.push_back(
            {static_cast<int8_t>(type), std::move(name), std::move(configs)});
        return request;
    }
    auto decide_configs(const IncrementalAlterConfigsRequest& request) const {
        return incremental_alter_configs(controller.image(), controller.settings(), request);
    }
    /// Carries it out, unless it is refused.
    ErrorCode alter(ResourceType type, const std::string& name, std::vector<Config> configs) {
        const auto decision = decide_configs(request_for(type, name, std::move(configs)));
        const auto& told = decision.response.responses.at(0);
        EXPECT_EQ(told.resource_name, name);
        EXPECT_EQ(told.error_code != 0, told.error_message.has_value());
        apply(decision.records);
        return ErrorCode{told.error_code};
    }
    ErrorCode set(ResourceType type, const std::string& name, std::string key, std::string value) {
        return alter(type, name, {config(std::move(key), kSet, std::move(value))});
    }
    metadata::ConfigValues values(ResourceType type, const std::string& name) const {
        return controller.image().config(type, name);
    }
};

TEST_F(ConfigsTest, ATopicsSettingsAreSetAndRemoved) {
    using Values = metadata::ConfigValues;
    EXPECT_EQ(set(ResourceType::topic, "t", "retention.ms", "1000"), ErrorCode::none);
    EXPECT_EQ(set(ResourceType::topic, "t", "segment.ms", "7"), ErrorCode::none);
    EXPECT_EQ(values(ResourceType::topic, "t"),
              (Values{{"retention.ms", "1000"}, {"segment.ms", "7"}}));
    const auto again = decide_configs(
        request_for(ResourceType::topic, "t",
                    {config("retention.ms", kSet, "1000"), config("flush.ms", kDelete)}));
    EXPECT_TRUE(again.records.empty()) << "what is so already is not written";
    EXPECT_EQ(alter(ResourceType::topic, "t", {config("retention.ms", kDelete)}), ErrorCode::none);
    EXPECT_EQ(values(ResourceType::topic, "t"), (Values{{"segment.ms", "7"}}));
}

TEST_F(ConfigsTest, AListGrowsAndShrinksFromItsDefaultOn) {
    EXPECT_EQ(alter(ResourceType::topic, "t", {config("cleanup.policy", kAppend, "compact")}),
              ErrorCode::none);
    EXPECT_EQ(values(ResourceType::topic, "t").at("cleanup.policy"), "delete,compact");
    EXPECT_EQ(alter(ResourceType::topic, "t", {config("cleanup.policy", kAppend, "compact")}),
              ErrorCode::none);
    EXPECT_EQ(values(ResourceType::topic, "t").at("cleanup.policy"), "delete,compact");
    EXPECT_EQ(alter(ResourceType::topic, "t", {config("cleanup.policy", kSubtract, "delete")}),
              ErrorCode::none);
    EXPECT_EQ(values(ResourceType::topic, "t").at("cleanup.policy"), "compact");
    EXPECT_EQ(alter(ResourceType::topic, "t", {config("retention.ms", kAppend, "1")}),
              ErrorCode::invalid_config);
    EXPECT_EQ(alter(ResourceType::topic, "t", {config("no.such", kSubtract, "1")}),
              ErrorCode::invalid_config);
}

TEST_F(ConfigsTest, RefusesWhatATopicCannotHave) {
    const auto code = [this](std::string name, std::string value) {
        return set(ResourceType::topic, "t", std::move(name), std::move(value));
    };
    EXPECT_EQ(code("no.such.setting", "1"), ErrorCode::invalid_config);
    EXPECT_EQ(code("retention.ms", "soon"), ErrorCode::invalid_config);
    EXPECT_EQ(code("remote.storage.enable", "true"), ErrorCode::invalid_config);
    EXPECT_EQ(code("cleanup.policy", "delete,delete"), ErrorCode::none) << "as Kafka 4.3";
    EXPECT_EQ(code("leader.replication.throttled.replicas", "all"), ErrorCode::invalid_config);
    EXPECT_EQ(code("leader.replication.throttled.replicas", "0:1,1:1"), ErrorCode::none);
    EXPECT_EQ(code("follower.replication.throttled.replicas", "*"), ErrorCode::none);
    EXPECT_EQ(code("min.compaction.lag.ms", "100"), ErrorCode::none);
    EXPECT_EQ(code("max.compaction.lag.ms", "99"), ErrorCode::invalid_config)
        << "against what it has";
    EXPECT_EQ(code("leader.replication.throttled.replicas", std::string(40'000, '1')),
              ErrorCode::invalid_config);
    EXPECT_EQ(set(ResourceType::topic, "nobody", "retention.ms", "1"),
              ErrorCode::unknown_topic_or_partition);
    EXPECT_EQ(set(ResourceType::topic, "a/b", "retention.ms", "1"),
              ErrorCode::invalid_topic_exception);
    EXPECT_EQ(set(ResourceType::topic, "", "retention.ms", "1"), ErrorCode::invalid_request);
}

TEST_F(ConfigsTest, OneBadChangeLeavesItsResourceAsItWasAndTheOthersGoOn) {
    create(topic("u"));
    auto request =
        request_for(ResourceType::topic, "t",
                    {config("retention.ms", kSet, "5"), config("segment.ms", kSet, "never")});
    request.resources.push_back({2, "u", {config("retention.ms", kSet, "6")}});
    const auto decision = decide_configs(request);
    EXPECT_EQ(ErrorCode{decision.response.responses.at(0).error_code}, ErrorCode::invalid_config);
    EXPECT_EQ(decision.response.responses.at(1).error_code, 0);
    ASSERT_EQ(decision.records.size(), 1U);
    EXPECT_EQ(std::get<protocol::ConfigRecord>(decision.records[0]).resource_name, "u");
    request.validate_only = true;
    EXPECT_TRUE(decide_configs(request).records.empty());
    EXPECT_EQ(decide_configs(request).response, decision.response);
}

TEST_F(ConfigsTest, RefusesRequestsThatContradictThemselves) {
    EXPECT_EQ(alter(ResourceType::topic, "t",
                    {config("retention.ms", kSet, "1"), config("retention.ms", kDelete)}),
              ErrorCode::invalid_request);
    EXPECT_EQ(alter(ResourceType::topic, "t", {config("retention.ms", kSet)}),
              ErrorCode::invalid_request);
    EXPECT_EQ(alter(ResourceType::topic, "t", {config("retention.ms", Operation{9}, "1")}),
              ErrorCode::invalid_request);
    EXPECT_EQ(set(ResourceType{99}, "t", "retention.ms", "1"), ErrorCode::invalid_request);
    auto twice = request_for(ResourceType::topic, "t", {config("retention.ms", kSet, "1")});
    twice.resources.push_back(twice.resources.front());
    const auto decision = decide_configs(twice);
    EXPECT_TRUE(decision.records.empty());
    for (const auto& told : decision.response.responses) {
        EXPECT_EQ(ErrorCode{told.error_code}, ErrorCode::invalid_request);
    }
}

TEST_F(ConfigsTest, BrokersChangeWhatMayChangeWhileTheyRun) {
    EXPECT_EQ(set(ResourceType::broker, "", "message.max.bytes", "2000"), ErrorCode::none);
    EXPECT_EQ(controller.settings().number(NumberKey("message.max.bytes")), 2000)
        << "the controller itself obeys it";
    EXPECT_EQ(set(ResourceType::broker, "1", "message.max.bytes", "3000"), ErrorCode::none);
    EXPECT_EQ(set(ResourceType::broker, "1", "leader.replication.throttled.rate", "1000"),
              ErrorCode::none);
    const auto again = decide_configs(
        request_for(ResourceType::broker, "1", {config("message.max.bytes", kSet, "3000")}));
    EXPECT_EQ(again.records.size(), 1U) << "Kafka's brokers look again at files then (KAFKA-14136)";
    const auto bad = ErrorCode::invalid_request;
    EXPECT_EQ(set(ResourceType::broker, "1", "node.id", "2"), bad);
    EXPECT_EQ(set(ResourceType::broker, "", "num.partitions", "2"), bad);
    EXPECT_EQ(set(ResourceType::broker, "", "message.max.bytes", "many"), bad);
    EXPECT_EQ(set(ResourceType::broker, "", "mesage.max.bytes", "1"), bad);
    EXPECT_EQ(set(ResourceType::broker, "one", "message.max.bytes", "1"), bad);
    EXPECT_EQ(set(ResourceType::broker, "-1", "message.max.bytes", "1"), bad);
    EXPECT_EQ(set(ResourceType::broker, "2", "message.max.bytes", "1"),
              ErrorCode::broker_id_not_registered);
    protocol::FeatureLevelRecord older;
    older.name = metadata::kMetadataVersion;
    older.feature_level = 29;
    apply({older});
    EXPECT_EQ(set(ResourceType::broker, "1", "cordoned.log.dirs", "/d"), ErrorCode::invalid_config)
        << "needs metadata.version 30";
}

TEST_F(ConfigsTest, WithEligibleReplicasTheClusterHasOneNumberOfReplicasInSync) {
    protocol::FeatureLevelRecord level;
    level.name = metadata::kEligibleReplicasVersion;
    level.feature_level = 1;
    apply({level});
    const std::string name = "min.insync.replicas";
    EXPECT_EQ(set(ResourceType::broker, "1", name, "2"), ErrorCode::invalid_config);
    EXPECT_EQ(alter(ResourceType::broker, "", {config(name, kDelete)}), ErrorCode::invalid_config);
    const auto all =
        decide_configs(request_for(ResourceType::broker, "", {config(name, kSet, "2")}));
    ASSERT_EQ(all.records.size(), 2U);
    EXPECT_EQ(std::get<protocol::ClearElrRecord>(all.records[1]).topic_name, "");
    const auto one =
        decide_configs(request_for(ResourceType::topic, "t", {config(name, kSet, "2")}));
    ASSERT_EQ(one.records.size(), 2U);
    EXPECT_EQ(std::get<protocol::ClearElrRecord>(one.records[1]).topic_name, "t");
}

TEST_F(ConfigsTest, GroupsAndClientMetricsHaveSettingsOfTheirOwn) {
    EXPECT_EQ(set(ResourceType::group, "g", "consumer.session.timeout.ms", "50000"),
              ErrorCode::none);
    EXPECT_EQ(values(ResourceType::group, "g").at("consumer.session.timeout.ms"), "50000");
    EXPECT_EQ(set(ResourceType::group, "g", "session.timeout.ms", "50000"),
              ErrorCode::invalid_config);
    EXPECT_EQ(set(ResourceType::group, "", "consumer.session.timeout.ms", "50000"),
              ErrorCode::invalid_request);
    EXPECT_EQ(alter(ResourceType::client_metrics, "m",
                    {config("interval.ms", kSet, "60000"), config("metrics", kSet, "org.apache"),
                     config("match", kSet, "client_id=a.*,client_software_name=java")}),
              ErrorCode::none);
    EXPECT_EQ(values(ResourceType::client_metrics, "m").size(), 3U);
    EXPECT_EQ(set(ResourceType::client_metrics, "", "interval.ms", "60000"),
              ErrorCode::invalid_request);
}

TEST_F(ConfigsTest, TheOlderRequestReplacesEverything) {
    EXPECT_EQ(set(ResourceType::topic, "t", "retention.ms", "1000"), ErrorCode::none);
    AlterConfigsRequest request;
    request.resources.push_back({2, "t", {{"segment.ms", "7"}}});
    auto decision = alter_configs(controller.image(), controller.settings(), request);
    EXPECT_EQ(decision.response.responses.at(0).error_code, 0);
    apply(decision.records);
    EXPECT_EQ(values(ResourceType::topic, "t"), (metadata::ConfigValues{{"segment.ms", "7"}}));
    request.resources[0].configs[0].value.reset();
    decision = alter_configs(controller.image(), controller.settings(), request);
    EXPECT_EQ(ErrorCode{decision.response.responses.at(0).error_code}, ErrorCode::invalid_request);
    EXPECT_TRUE(decision.records.empty());
}

}  // namespace
}  // namespace ottla::controller
