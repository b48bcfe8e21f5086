// SPDX-License-Identifier: Apache-2.0
// CreateTopics, DeleteTopics, InitProducerId and DescribeConfigs, as a client sees them.
#include "base/resource_settings.h"
#include "features/administration/apis.h"
#include "protocol/init_producer_id.h"
#include "tests/unit/server/handler_fixture.h"

namespace ottla::server {
namespace {

using protocol::CreateTopicsRequest;
using protocol::DeleteTopicsRequest;
using protocol::DescribeConfigsRequest;
using protocol::DescribeConfigsResponse;
using protocol::InitProducerIdRequest;

class TopicsTest : public test::HandlerTest {};

TEST_F(TopicsTest, EveryVersionOfCreateReachesTheController) {
    for (int16_t version = 2; version <= 7; ++version) {
        CreateTopicsRequest request;
        request.topics.push_back({"t" + std::to_string(version), 1, 1, {}, {}});
        const auto response = ask(version, request);
        ASSERT_EQ(response.topics.size(), 1U);
        EXPECT_EQ(response.topics[0].error_code, 0);
    }
    EXPECT_EQ(controller_.created.size(), 6U);
}

TEST_F(TopicsTest, EveryVersionOfDeleteReachesTheController) {
    for (int16_t version = 1; version <= 6; ++version) {
        DeleteTopicsRequest request;
        if (version >= 6) {
            request.topics.push_back({"events", {}});
        } else {
            request.topic_names = {"events"};
        }
        const auto response = ask(version, request);
        ASSERT_EQ(response.responses.size(), 1U);
        EXPECT_EQ(response.responses[0].name, "events");
    }
}

TEST_F(TopicsTest, ADeletionIsLoggedWithTheTopicItsIdAndWhoAskedForIt) {
    DeleteTopicsRequest request;
    request.topics.push_back({"events", {}});
    ask(6, request);
    ASSERT_EQ(log_.lines.size(), 1U);
    EXPECT_EQ(log_.lines[0],
              "deleted topic \"events\" (id AQIDAAAAAAAAAAAAAAAAAA), requested by "
              "client.test:4711 (\"test-client\")");
}

TEST_F(TopicsTest, ADeletionOfThousandsIsOneLine) {
    DeleteTopicsRequest request;
    for (int i = 0; i < 3000; ++i) request.topic_names.push_back("t" + std::to_string(i));
    ask(3, request);
    ASSERT_EQ(log_.lines.size(), 1U);
    EXPECT_TRUE(log_.lines[0].contains("\"t9\" and 2990 more, ")) << log_.lines[0];
}

TEST_F(TopicsTest, DeletionCanBeSwitchedOff) {
    (void)facts_.settings.set("delete.topic.enable", "false", Settings::Source::file);
    DeleteTopicsRequest request;
    request.topic_names = {"events"};
    EXPECT_EQ(ask(3, request).responses[0].error_code, 73);
    EXPECT_EQ(ask(2, request).responses[0].error_code, 42);
}

class InitProducerIdTest : public test::HandlerTest {};

TEST_F(InitProducerIdTest, EveryVersionGetsAnIdOfItsOwnAcrossBlocks) {
    int64_t last = 0;
    for (int16_t version = 0; version <= 5; ++version) {
        const auto response = ask(version, InitProducerIdRequest{});
        EXPECT_EQ(response.error_code, 0);
        EXPECT_EQ(response.producer_epoch, 0);
        EXPECT_GT(response.producer_id, last);
        last = response.producer_id;
    }
    EXPECT_EQ(controller_.blocks, 3);
}

TEST_F(InitProducerIdTest, ATransactionalIdNeedsANameATimeoutAndACoordinator) {
    InitProducerIdRequest request;
    request.transactional_id = "";
    EXPECT_EQ(ask(4, request).error_code, 42);
    request.transactional_id = "tx";
    EXPECT_EQ(ask(4, request).error_code, 50);
    ASSERT_EQ(log_.lines.size(), 2U);
    EXPECT_NE(log_.lines[1].find("\"tx\", timeout 0 ms"), std::string::npos);
    request.transaction_timeout_ms = 900'001;
    EXPECT_EQ(ask(4, request).error_code, 50);
    request.transaction_timeout_ms = 900'000;
    EXPECT_EQ(ask(4, request).error_code, 16) << "there is no __transaction_state yet";
    request.producer_id = 5;
    EXPECT_EQ(ask(4, request).error_code, 42) << "an id without an epoch";
}

class DescribeConfigsTest : public test::HandlerTest {
protected:
    static DescribeConfigsRequest about(int8_t type, std::string name) {
        DescribeConfigsRequest request;
        request.resources.push_back({type, std::move(name), std::nullopt});
        request.include_synonyms = true;
        request.include_documentation = true;
        return request;
    }
    static const DescribeConfigsResponse::DescribeConfigsResourceResult& find(
        const DescribeConfigsResponse& response, std::string_view name) {
        for (const auto& config : response.results.at(0).configs) {
            if (config.name == name) return config;
        }
        ADD_FAILURE() << "no " << name;
        return response.results.at(0).configs.at(0);
    }
};

TEST_F(DescribeConfigsTest, EveryVersionListsAllSettingsOfATopic) {
    for (int16_t version = 1; version <= 4; ++version) {
        const auto response = ask(version, about(2, "events"));
        EXPECT_EQ(response.results.at(0).configs.size(), topic_settings().size());
        const auto& policy = find(response, "cleanup.policy");
        EXPECT_EQ(policy.value, "delete");
        EXPECT_EQ(policy.config_source, 5);
        EXPECT_FALSE(policy.read_only);
    }
}

TEST_F(DescribeConfigsTest, SynonymsGoFromTheStrongestToTheDefault) {
    configure("message.max.bytes", "2000");
    const auto response = ask(4, about(2, "events"));
    const auto& most = find(response, "max.message.bytes");
    EXPECT_EQ(most.value, "2000");
    EXPECT_EQ(most.config_source, 4);
    ASSERT_EQ(most.synonyms.size(), 2U);
    EXPECT_EQ(most.synonyms[0].name, "message.max.bytes");
    EXPECT_EQ(most.synonyms[0].source, 4);
    EXPECT_EQ(most.synonyms[1].source, 5);
    EXPECT_EQ(most.synonyms[1].value, "1048588");
}

/// As Apache Kafka 4.3 answers: a synonym is told in its own unit, weaker names follow, and nothing
/// is a synonym when the strongest name is neither set nor has a default.
TEST_F(DescribeConfigsTest, SynonymsInHoursAreKafkas) {
    using Told = std::vector<std::string>;
    configure("log.roll.ms", "100000");
    configure("log.roll.hours", "5");
    configure("log.retention.minutes", "600");
    const auto told = [](const auto& config) {
        Told words;
        for (const auto& each : config.synonyms) {
            words.push_back(fmt::format("{} {}={}", each.source, each.name, *each.value));
        }
        return words;
    };
    const Told rolling = {"4 log.roll.ms=100000", "4 log.roll.hours=5", "5 log.roll.hours=168"};
    const auto topic = ask(4, about(2, "events"));
    EXPECT_EQ(told(find(topic, "segment.ms")), rolling);
    EXPECT_EQ(find(topic, "segment.ms").value, "100000");
    EXPECT_EQ(told(find(topic, "retention.ms")), Told{});
    EXPECT_EQ(find(topic, "retention.ms").value, "36000000");
    EXPECT_EQ(find(topic, "retention.ms").config_source, 5);
    EXPECT_EQ(told(find(topic, "remote.storage.enable")), Told{});

    const auto broker = ask(4, about(4, "1"));
    EXPECT_EQ(told(find(broker, "log.roll.ms")), rolling);
    EXPECT_EQ(told(find(broker, "log.retention.minutes")),
              (Told{"4 log.retention.minutes=600", "5 log.retention.hours=168"}));
    EXPECT_EQ(told(find(broker, "log.retention.hours")), Told{"5 log.retention.hours=168"});
    EXPECT_EQ(find(broker, "log.retention.ms").value, std::nullopt);
}

TEST_F(DescribeConfigsTest, ABrokerDescribesItselfOnly) {
    const auto own = ask(4, about(4, "1"));
    EXPECT_EQ(own.results.at(0).error_code, 0);
    EXPECT_EQ(own.results.at(0).configs.size(), broker_settings().size() - 3);  // unset throttles
    EXPECT_TRUE(find(own, "node.id").read_only);
    EXPECT_EQ(ask(4, about(4, "2")).results.at(0).error_code, 42);
}

TEST_F(DescribeConfigsTest, OnlyTheKeysThatWereAskedFor) {
    auto request = about(2, "events");
    request.resources[0].configuration_keys = {{"retention.ms", "no.such.key"}};
    const auto response = ask(4, request);
    ASSERT_EQ(response.results.at(0).configs.size(), 1U);
    EXPECT_EQ(response.results.at(0).configs[0].name, "retention.ms");
}

TEST_F(DescribeConfigsTest, AGroupHasWhatItWasGivenAndElseWhatTheBrokerSays) {
    configure("group.consumer.heartbeat.interval.ms", "6000");
    metadata::MetadataImage image = shard_->services().metadata.image();
    image.configs = image.configs.with(
        metadata::ConfigResource{metadata::ResourceType::group, "readers"},
        std::make_shared<const metadata::ConfigValues>(
            metadata::ConfigValues{{"consumer.session.timeout.ms", "50000"}}));
    publish(image);
    const auto response = ask(4, about(32, "readers"));
    EXPECT_EQ(response.results.at(0).configs.size(), group_settings().size());
    const auto& given = find(response, "consumer.session.timeout.ms");
    EXPECT_EQ(given.value, "50000");
    EXPECT_EQ(given.config_source, 8);
    ASSERT_EQ(given.synonyms.size(), 2U);
    EXPECT_EQ(given.synonyms[1].name, "group.consumer.session.timeout.ms");
    const auto& configured = find(response, "consumer.heartbeat.interval.ms");
    EXPECT_EQ(configured.value, "6000");
    EXPECT_EQ(configured.config_source, 4);
    EXPECT_EQ(find(response, "share.isolation.level").config_source, 5);
    EXPECT_EQ(ask(4, about(32, "")).results.at(0).error_code, 42);
}

TEST_F(DescribeConfigsTest, ASubscriptionToClientMetricsHasDefaults) {
    const auto response = ask(4, about(16, "watch"));
    EXPECT_EQ(response.results.at(0).configs.size(), 3U);
    EXPECT_EQ(find(response, "interval.ms").value, "300000");
    EXPECT_EQ(find(response, "interval.ms").config_source, 5);
    EXPECT_EQ(ask(4, about(16, "")).results.at(0).error_code, 42);
}

class LoggersTest : public DescribeConfigsTest {
protected:
    int16_t change(const std::string& name, int8_t operation, std::optional<std::string> value, bool only = false) {
        protocol::IncrementalAlterConfigsRequest request;
        request.resources.push_back({8, "1", {{name, operation, std::move(value)}}});
        request.validate_only = only;
        return ask(1, request).responses.at(0).error_code;
    }
    std::string level() { return find(ask(4, about(8, "1")), "root").value.value_or(""); }
};

TEST_F(LoggersTest, TheLevelOfTheLogChangesWhileTheBrokerRuns) {
    EXPECT_EQ(level(), "INFO");
    EXPECT_EQ(change("root", 0, "DEBUG", true), 0);
    EXPECT_EQ(level(), "INFO") << "it was only asked whether it may";
    for (const std::string name : {"DEBUG", "ERROR", "WARN", "INFO"}) {
        EXPECT_EQ(change("root", 0, name), 0);
        EXPECT_EQ(level(), name);
    }
    EXPECT_EQ(change("root", 0, "TRACE"), 0);
    EXPECT_EQ(level(), "DEBUG") << "the nearest there is";
    EXPECT_EQ(log_.threshold(), LogLevel::debug);
}

TEST_F(LoggersTest, RefusesWhatIsNoLoggerOrNoLevel) {
    EXPECT_EQ(change("root", 0, "LOUD"), 40);
    EXPECT_EQ(change("kafka.server.KafkaApis", 0, "DEBUG"), 40);
    EXPECT_EQ(change("root", 1, std::nullopt), 42);
    EXPECT_EQ(change("root", 2, "DEBUG"), 42);
    EXPECT_EQ(ask(4, about(8, "2")).results.at(0).error_code, 42);
    EXPECT_EQ(ask(4, about(8, "")).results.at(0).error_code, 42);
}

TEST_F(DescribeConfigsTest, WhatIsNotThereIsAnErrorOfItsOwn) {
    EXPECT_EQ(ask(4, about(2, "nobody")).results.at(0).error_code, 3);
    EXPECT_EQ(ask(4, about(2, "a/b")).results.at(0).error_code, 17);
    EXPECT_EQ(ask(4, about(99, "x")).results.at(0).error_code, 42);
}

}  // namespace
}  // namespace ottla::server
