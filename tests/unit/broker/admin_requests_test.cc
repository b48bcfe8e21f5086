// SPDX-License-Identifier: Apache-2.0
// What administrators ask of a whole broker, over the wire and in every version: what a version does not have must not
// come back, what it has must be right. The rules behind the answers are told by tests/unit/controller.
#include <map>

#include "protocol/alter_client_quotas.h"
#include "protocol/alter_configs.h"
#include "protocol/alter_partition_reassignments.h"
#include "protocol/create_acls.h"
#include "protocol/create_partitions.h"
#include "protocol/delete_acls.h"
#include "protocol/describe_acls.h"
#include "protocol/describe_client_quotas.h"
#include "protocol/describe_configs.h"
#include "protocol/describe_quorum.h"
#include "protocol/describe_topic_partitions.h"
#include "protocol/describe_user_scram_credentials.h"
#include "protocol/elect_leaders.h"
#include "protocol/incremental_alter_configs.h"
#include "protocol/list_config_resources.h"
#include "protocol/list_partition_reassignments.h"
#include "protocol/metadata.h"
#include "protocol/offset_for_leader_epoch.h"
#include "protocol/unregister_broker.h"
#include "protocol/update_features.h"
#include "tests/unit/broker/admin_apis.h"
#include "tests/unit/broker/broker_world.h"
#include "tests/unit/server/served_apis.h"

namespace ottla {
namespace {

using protocol::ApiKey;

class AdminRequestsTest : public test::BrokerWorld {
public:
    void SetUp() override {
        ASSERT_TRUE(start());
        raw_ = client();
        id_ = create_topic(*raw_, "t", 3);
    }
    void TearDown() override { stop(); }

    void offset_for_leader_epoch(int16_t version);
    void describe_acls(int16_t version);
    void create_acls(int16_t version);
    void delete_acls(int16_t version);
    void alter_configs(int16_t version);
    void create_partitions(int16_t version);
    void elect_leaders(int16_t version);
    void incremental_alter_configs(int16_t version);
    void alter_partition_reassignments(int16_t version);
    void list_partition_reassignments(int16_t version);
    void describe_client_quotas(int16_t version);
    void alter_client_quotas(int16_t version);
    void describe_user_scram_credentials(int16_t version);
    void describe_quorum(int16_t version);
    void update_features(int16_t version);
    void unregister_broker(int16_t version);
    void list_config_resources(int16_t version);
    void describe_topic_partitions(int16_t version);

protected:
    /// What DescribeConfigs says about it now.
    std::optional<std::string> setting(int8_t type,
                                       const std::string& resource,
                                       const std::string& name) {
        protocol::DescribeConfigsRequest request;
        request.resources.push_back({type, resource, std::vector<std::string>{name}});
        const auto response = ask(*raw_, 4, request);
        return response.results.at(0).configs.at(0).value;
    }
    std::unique_ptr<test::RawClient> raw_;
    Uuid id_;
};

/// Partition 0 has two records of its first epoch.
void AdminRequestsTest::offset_for_leader_epoch(int16_t version) {
    if (version == 2) (void)ask(*raw_, 13, produce_request(13, "t", id_, 0, batch_of({"a", "b"})));
    const int32_t epoch =
        ask(*raw_, 12, protocol::MetadataRequest{}).topics.at(0).partitions.at(0).leader_epoch;
    protocol::OffsetForLeaderEpochRequest request;
    request.topics.push_back(
        {"t", {{0, epoch, epoch}, {0, -1, epoch + 5}, {0, epoch + 1, epoch}, {9, -1, 0}}});
    request.topics.push_back({"nobody", {{0, -1, 0}}});
    const auto response = ask(*raw_, version, request);
    const auto& answers = response.topics.at(0).partitions;
    EXPECT_EQ(answers.at(0).error_code, 0);
    EXPECT_EQ(answers.at(0).leader_epoch, epoch);
    EXPECT_EQ(answers.at(0).end_offset, 2);
    EXPECT_EQ(answers.at(1).error_code, 0) << "an epoch that is not known yet";
    EXPECT_EQ(answers.at(1).end_offset, -1);
    EXPECT_EQ(answers.at(2).error_code, 75);
    EXPECT_EQ(answers.at(3).error_code, 3);
    EXPECT_EQ(response.topics.at(1).partitions.at(0).error_code, 3);
}

void AdminRequestsTest::describe_acls(int16_t version) {
    const auto response = ask(*raw_, version, protocol::DescribeAclsRequest{});
    EXPECT_EQ(response.error_code, 54);
    EXPECT_TRUE(response.resources.empty());
}

void AdminRequestsTest::create_acls(int16_t version) {
    protocol::CreateAclsRequest request;
    request.creations.resize(2);
    const auto response = ask(*raw_, version, request);
    ASSERT_EQ(response.results.size(), 2U);
    EXPECT_EQ(response.results[1].error_code, 54);
}

void AdminRequestsTest::delete_acls(int16_t version) {
    protocol::DeleteAclsRequest request;
    request.filters.resize(2);
    const auto response = ask(*raw_, version, request);
    ASSERT_EQ(response.filter_results.size(), 2U);
    EXPECT_EQ(response.filter_results[1].error_code, 54);
}

void AdminRequestsTest::alter_configs(int16_t version) {
    const std::string value = std::to_string(1000 + version);
    protocol::AlterConfigsRequest request;
    request.resources.push_back({2, "t", {{"retention.ms", value}}});
    request.resources.push_back({2, "nobody", {{"retention.ms", value}}});
    const auto response = ask(*raw_, version, request);
    ASSERT_EQ(response.responses.size(), 2U);
    EXPECT_EQ(response.responses[0].error_code, 0);
    EXPECT_EQ(response.responses[1].error_code, 3);
    EXPECT_EQ(response.responses[1].resource_name, "nobody");
    EXPECT_EQ(setting(2, "t", "retention.ms"), value);
}

void AdminRequestsTest::incremental_alter_configs(int16_t version) {
    const std::string value = std::to_string(2000 + version);
    protocol::IncrementalAlterConfigsRequest request;
    request.resources.push_back({2, "t", {{"retention.ms", 0, value}}});
    request.resources.push_back({4, "2", {{"message.max.bytes", 0, value}}});
    request.resources.push_back({4, "1", {{"message.max.bytes", 0, value}}});
    request.resources.push_back({8, "1", {{"root", 0, "WARN"}}});
    request.resources.push_back({8, "1", {{"kafka.server", 0, "WARN"}}});
    request.resources.push_back({32, "g", {{"consumer.session.timeout.ms", 0, "50000"}}});
    for (const bool only : {true, false}) {
        request.validate_only = only;
        const auto response = ask(*raw_, version, request);
        std::vector<int16_t> codes;
        for (const auto& one : response.responses) codes.push_back(one.error_code);
        EXPECT_EQ(codes, (std::vector<int16_t>{0, 42, 0, 0, 40, 0}));
        EXPECT_EQ(setting(2, "t", "retention.ms") == value, !only);
        EXPECT_EQ(setting(4, "1", "message.max.bytes") == value, !only)
            << "it acts as soon as it is answered";
        if (!only) EXPECT_EQ(setting(32, "g", "consumer.session.timeout.ms"), "50000");
    }
}

void AdminRequestsTest::create_partitions(int16_t version) {
    const int32_t count = 4 + version;
    protocol::CreatePartitionsRequest request;
    request.topics.push_back({"t", count, std::nullopt});
    request.topics.push_back({"nobody", 2, std::nullopt});
    const auto response = ask(*raw_, version, request);
    EXPECT_EQ(response.results.at(0).error_code, 0);
    EXPECT_EQ(response.results.at(1).error_code, 3);
    // It takes records at once.
    const auto written =
        ask(*raw_, 13, produce_request(13, "t", id_, count - 1, batch_of({"new"})));
    EXPECT_EQ(written.responses.at(0).partition_responses.at(0).error_code, 0);
    EXPECT_EQ(ask(*raw_, version, request).results.at(0).error_code, 37) << "no increase any more";
}

void AdminRequestsTest::elect_leaders(int16_t version) {
    protocol::ElectLeadersRequest request;
    request.topic_partitions.emplace();
    request.topic_partitions->push_back({"t", {0, 9}});
    const auto response = ask(*raw_, version, request);
    EXPECT_EQ(response.error_code, 0);
    const auto& results = response.replica_election_results.at(0).partition_result;
    EXPECT_EQ(results.at(0).error_code, 84) << "ELECTION_NOT_NEEDED";
    EXPECT_EQ(results.at(1).error_code, 3);
    request.topic_partitions.reset();
    EXPECT_TRUE(
        ask(*raw_, version, request).replica_election_results.at(0).partition_result.empty());
}

void AdminRequestsTest::alter_partition_reassignments(int16_t version) {
    protocol::AlterPartitionReassignmentsRequest request;
    request.topics.push_back({"t", {{0, {{1}}}, {1, std::nullopt}, {2, {{2}}}, {9, {{1}}}}});
    const auto response = ask(*raw_, version, request);
    EXPECT_EQ(response.error_code, 0);
    std::vector<int16_t> codes;
    for (const auto& one : response.responses.at(0).partitions) codes.push_back(one.error_code);
    EXPECT_EQ(codes, (std::vector<int16_t>{0, 85, 39, 3}));
}

void AdminRequestsTest::list_partition_reassignments(int16_t version) {
    const auto response = ask(*raw_, version, protocol::ListPartitionReassignmentsRequest{});
    EXPECT_EQ(response.error_code, 0);
    EXPECT_TRUE(response.topics.empty());
}

void AdminRequestsTest::alter_client_quotas(int16_t version) {
    protocol::AlterClientQuotasRequest request;
    request.entries.push_back(
        {{{"user", std::nullopt}}, {{"producer_byte_rate", 1000.0 + version, false}}});
    request.entries.push_back({{{"planet", "x"}}, {{"producer_byte_rate", 1, false}}});
    const auto response = ask(*raw_, version, request);
    ASSERT_EQ(response.entries.size(), 2U);
    EXPECT_EQ(response.entries[0].error_code, 0);
    EXPECT_EQ(response.entries[0].entity.at(0).entity_name, std::nullopt);
    EXPECT_EQ(response.entries[1].error_code, 42);
}

void AdminRequestsTest::describe_client_quotas(int16_t version) {
    alter_client_quotas(1);
    protocol::DescribeClientQuotasRequest request;
    request.components.push_back({"user", 1, std::nullopt});
    auto response = ask(*raw_, version, request);
    ASSERT_EQ(response.entries.value().size(), 1U);
    EXPECT_EQ(response.entries->at(0).values.at(0).value, 1001);
    request.components[0] = {"user", 0, "alice"};
    response = ask(*raw_, version, request);
    EXPECT_EQ(response.error_code, 0);
    EXPECT_TRUE(response.entries.value().empty());
    request.components[0] = {"planet", 0, "x"};
    EXPECT_EQ(ask(*raw_, version, request).error_code, 35);
}

void AdminRequestsTest::describe_user_scram_credentials(int16_t version) {
    EXPECT_TRUE(
        ask(*raw_, version, protocol::DescribeUserScramCredentialsRequest{}).results.empty());
    protocol::DescribeUserScramCredentialsRequest request;
    request.users = {{{"alice"}, {"bob"}, {"bob"}}};
    const auto response = ask(*raw_, version, request);
    ASSERT_EQ(response.results.size(), 2U);
    EXPECT_EQ(response.results[0].error_code, 91) << "RESOURCE_NOT_FOUND";
    EXPECT_EQ(response.results[1].error_code, 92) << "DUPLICATE_RESOURCE";
}

void AdminRequestsTest::describe_quorum(int16_t version) {
    protocol::DescribeQuorumRequest request;
    request.topics.push_back({"__cluster_metadata", {{0}}});
    const auto response = ask(*raw_, version, request);
    EXPECT_EQ(response.error_code, 0);
    const auto& quorum = response.topics.at(0).partitions.at(0);
    EXPECT_EQ(quorum.leader_id, 1);
    EXPECT_GT(quorum.high_watermark, 0);
    ASSERT_EQ(quorum.current_voters.size(), 1U);
    EXPECT_GE(quorum.current_voters[0].log_end_offset, quorum.high_watermark);
    EXPECT_EQ(quorum.current_voters[0].last_fetch_timestamp > 0, version >= 1);
    EXPECT_EQ(quorum.current_voters[0].replica_directory_id.is_zero(), version < 2);
    EXPECT_EQ(response.nodes.size(), version < 2 ? 0U : 1U);
}

void AdminRequestsTest::update_features(int16_t version) {
    protocol::UpdateFeaturesRequest request;
    auto& update = request.feature_updates.emplace_back();
    update.feature = "metadata.version";
    update.max_version_level = static_cast<int16_t>(31 + version);
    const auto response = ask(*raw_, version, request);
    EXPECT_EQ(response.error_code, 0) << response.error_message.value_or("");
    EXPECT_EQ(response.results.size(), version < 2 ? 1U : 0U);
    update.feature = "flying.version";
    const auto refused = ask(*raw_, version, request);
    EXPECT_EQ(refused.error_code, 95);
    EXPECT_TRUE(refused.error_message.value_or("").contains("flying.version"));
}

void AdminRequestsTest::unregister_broker(int16_t version) {
    protocol::UnregisterBrokerRequest request;
    request.broker_id = 9;
    EXPECT_EQ(ask(*raw_, version, request).error_code, 102);
    request.broker_id = 1;
    EXPECT_EQ(ask(*raw_, version, request).error_code, 42) << "it is live";
}

void AdminRequestsTest::list_config_resources(int16_t version) {
    protocol::IncrementalAlterConfigsRequest some;
    some.resources.push_back({16, "watch", {{"interval.ms", 0, "1000"}}});
    some.resources.push_back({32, "readers", {{"consumer.session.timeout.ms", 0, "50000"}}});
    (void)ask(*raw_, 1, some);
    const auto listed = [&](std::vector<int8_t> types) {
        protocol::ListConfigResourcesRequest request;
        request.resource_types = std::move(types);
        std::map<std::string, int8_t> found;
        const auto response = ask(*raw_, version, request);
        for (const auto& one : response.config_resources)
            found[one.resource_name] = one.resource_type;
        return std::pair(response.error_code, found);
    };
    using Found = std::map<std::string, int8_t>;
    if (version == 0) {
        EXPECT_EQ(listed({}).second, (Found{{"watch", 16}}));
        return;
    }
    EXPECT_EQ(listed({}).second, (Found{{"1", 4}, {"readers", 32}, {"t", 2}, {"watch", 16}}));
    EXPECT_EQ(listed({16, 32}).second, (Found{{"readers", 32}, {"watch", 16}}));
    EXPECT_EQ(listed({8}).second, (Found{{"1", 8}}));
    EXPECT_EQ(listed({99}).first, 35);
}

void AdminRequestsTest::describe_topic_partitions(int16_t version) {
    (void)create_topic(*raw_, "u", 2);
    protocol::DescribeTopicPartitionsRequest request;
    request.response_partition_limit = 2;
    std::vector<std::string> found;
    size_t pages = 0;
    do {
        const auto page = ask(*raw_, version, request);
        for (const auto& topic : page.topics) {
            EXPECT_EQ(topic.error_code, 0);
            for (const auto& partition : topic.partitions) {
                found.push_back(fmt::format("{}-{}", *topic.name, partition.partition_index));
                EXPECT_EQ(partition.leader_id, 1);
            }
        }
        request.cursor.reset();
        if (page.next_cursor) {
            request.cursor.emplace();
            request.cursor->topic_name = page.next_cursor->topic_name;
            request.cursor->partition_index = page.next_cursor->partition_index;
        }
        ++pages;
    } while (request.cursor && pages < 10);
    EXPECT_EQ(found, (std::vector<std::string>{"t-0", "t-1", "t-2", "u-0", "u-1"}));
    EXPECT_EQ(pages, 3U);
    request = {};
    request.topics = {{"u"}, {"nobody"}, {"a/b"}};
    const auto named = ask(*raw_, version, request);
    std::vector<int16_t> codes;
    for (const auto& topic : named.topics) codes.push_back(topic.error_code);
    EXPECT_EQ(codes, (std::vector<int16_t>{17, 3, 0})) << "in the order of their names";
}

TEST_F(AdminRequestsTest, AreAnsweredInEveryVersionWithWhatItHas) {
    using Check = void (AdminRequestsTest::*)(int16_t);
    const std::map<ApiKey, Check> checks = {
        {ApiKey::offset_for_leader_epoch, &AdminRequestsTest::offset_for_leader_epoch},
        {ApiKey::describe_acls, &AdminRequestsTest::describe_acls},
        {ApiKey::create_acls, &AdminRequestsTest::create_acls},
        {ApiKey::delete_acls, &AdminRequestsTest::delete_acls},
        {ApiKey::alter_configs, &AdminRequestsTest::alter_configs},
        {ApiKey::create_partitions, &AdminRequestsTest::create_partitions},
        {ApiKey::elect_leaders, &AdminRequestsTest::elect_leaders},
        {ApiKey::incremental_alter_configs, &AdminRequestsTest::incremental_alter_configs},
        {ApiKey::alter_partition_reassignments, &AdminRequestsTest::alter_partition_reassignments},
        {ApiKey::list_partition_reassignments, &AdminRequestsTest::list_partition_reassignments},
        {ApiKey::describe_client_quotas, &AdminRequestsTest::describe_client_quotas},
        {ApiKey::alter_client_quotas, &AdminRequestsTest::alter_client_quotas},
        {ApiKey::describe_user_scram_credentials,
         &AdminRequestsTest::describe_user_scram_credentials},
        {ApiKey::describe_quorum, &AdminRequestsTest::describe_quorum},
        {ApiKey::update_features, &AdminRequestsTest::update_features},
        {ApiKey::unregister_broker, &AdminRequestsTest::unregister_broker},
        {ApiKey::list_config_resources, &AdminRequestsTest::list_config_resources},
        {ApiKey::describe_topic_partitions, &AdminRequestsTest::describe_topic_partitions},
    };
    // DescribeTopicPartitions and ListConfigResources count what is there: before more partitions are made.
    ASSERT_EQ(checks.size(), test::kAdminApis.size());
    std::vector<ApiKey> order = {ApiKey::list_config_resources, ApiKey::describe_topic_partitions};
    for (const ApiKey key : test::kAdminApis) {
        if (std::ranges::find(order, key) == order.end()) order.push_back(key);
    }
    for (const ApiKey key : order) {
        const server::ApiHandler row = test::broker_api(key);
        for (int16_t version = row.min_version; version <= row.max_version; ++version) {
            SCOPED_TRACE(fmt::format("api {} version {}", static_cast<int>(key), version));
            (this->*checks.at(key))(version);
            if (HasFailure()) return;
        }
    }
}

TEST_F(AdminRequestsTest, WhatWasChangedOutlivesARestart) {
    incremental_alter_configs(1);
    alter_client_quotas(1);
    update_features(2);
    stop();
    ASSERT_TRUE(start());
    raw_ = client();
    EXPECT_EQ(setting(2, "t", "retention.ms"), "2001");
    EXPECT_EQ(setting(4, "1", "message.max.bytes"), "2001");
    protocol::DescribeClientQuotasRequest quotas;
    EXPECT_EQ(ask(*raw_, 1, quotas).entries.value().size(), 1U);
}

}  // namespace
}  // namespace ottla
