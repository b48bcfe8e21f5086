// SPDX-License-Identifier: Apache-2.0
// Access rules from CreateAcls to the client that they let through or not, at a whole broker. Nobody has to prove who he
// is here, so rules tell clients apart by their addresses: covers controller/permits, controller/refusal.
#include "controller/access_rules.h"
#include "protocol/create_acls.h"
#include "protocol/describe_cluster.h"
#include "protocol/describe_configs.h"
#include "protocol/find_coordinator.h"
#include "protocol/incremental_alter_configs.h"
#include "protocol/init_producer_id.h"
#include "protocol/list_groups.h"
#include "protocol/metadata.h"
#include "protocol/update_features.h"
#include "tests/unit/broker/broker_world.h"

namespace ottla {
namespace {

using security::Effect;
using security::Operation;
using security::ResourceType;

class AccessRequestsTest : public test::BrokerWorld {
protected:
    void SetUp() override {
        configure("authorizer.class.name", std::string(controller::kStandardAuthorizer));
        configure("allow.everyone.if.no.acl.found", "true");
        ASSERT_TRUE(start());
        raw_ = client();
        events_ = create_topic(*raw_, "events", 1);
        (void)create_topic(*raw_, "secret", 1);
    }
    void TearDown() override { stop(); }
    void configure(const std::string& name, const std::string& value) {
        ASSERT_TRUE(settings_.set(name, value, Settings::Source::file));
    }

    int16_t rule(Effect effect, Operation what, ResourceType type, const std::string& name) {
        protocol::CreateAclsRequest request;
        auto& one = request.creations.emplace_back();
        one.resource_type = static_cast<int8_t>(type);
        one.resource_name = name;
        one.principal = "User:ANONYMOUS";
        one.host = "*";
        one.operation = static_cast<int8_t>(what);
        one.permission_type = static_cast<int8_t>(effect);
        return ask(*raw_, 3, request).results.at(0).error_code;
    }
    protocol::MetadataResponse metadata(std::optional<std::vector<std::string>> names) {
        protocol::MetadataRequest request;
        request.allow_auto_topic_creation = true;
        if (!names) request.topics.reset();
        for (const std::string& name : names.value_or(std::vector<std::string>())) {
            if (!request.topics) request.topics.emplace();
            request.topics->emplace_back().name = name;
        }
        return ask(*raw_, 12, request);
    }

    std::unique_ptr<test::RawClient> raw_;
    Uuid events_;
};

TEST_F(AccessRequestsTest, WhatIsDeniedIsRefusedAndHidden) {
    ASSERT_EQ(rule(Effect::deny, Operation::all, ResourceType::topic, "secret"), 0);
    const auto all = metadata({});
    ASSERT_EQ(all.topics.size(), 1U);
    EXPECT_EQ(all.topics.at(0).name, "events");
    const auto named = metadata(std::vector<std::string>{"secret"}).topics.at(0);
    EXPECT_EQ(named.error_code, 29);
    EXPECT_TRUE(named.topic_id.is_zero());
    EXPECT_TRUE(named.partitions.empty());

    const auto written = ask(*raw_, 12, produce_request(12, "secret", {}, 0, batch_of({"x"})));
    EXPECT_EQ(written.responses.at(0).partition_responses.at(0).error_code, 29);
    const auto read = ask(*raw_, 12, fetch_request(12, "secret", {}, {{0, 0}}));
    EXPECT_EQ(read.responses.at(0).partitions.at(0).error_code, 29);
    EXPECT_EQ(ask(*raw_, 12, produce_request(12, "events", {}, 0, batch_of({"x"})))
                  .responses.at(0).partition_responses.at(0).error_code, 0);
    EXPECT_EQ(values_of(ask(*raw_, 13, fetch_request(13, "", events_, {{0, 0}}))
                            .responses.at(0).partitions.at(0).records),
              std::vector<std::string>{"x"});
}

TEST_F(AccessRequestsTest, ReadersMayNotWriteNorChange) {
    ASSERT_EQ(rule(Effect::allow, Operation::read, ResourceType::topic, "events"), 0);
    EXPECT_EQ(ask(*raw_, 12, produce_request(12, "events", {}, 0, batch_of({"x"})))
                  .responses.at(0).partition_responses.at(0).error_code, 29);
    EXPECT_EQ(ask(*raw_, 12, fetch_request(12, "events", {}, {{0, 0}}))
                  .responses.at(0).partitions.at(0).error_code, 0);
    EXPECT_EQ(metadata(std::vector<std::string>{"events"}).topics.at(0).error_code, 0) << "reading shows it";

    protocol::IncrementalAlterConfigsRequest alter;
    for (const char* const topic : {"events", "secret"}) {
        alter.resources.push_back({2, topic, {{"retention.ms", 0, "1000"}}});
    }
    const auto altered = ask(*raw_, 1, alter);
    ASSERT_EQ(altered.responses.size(), 2U);
    for (const auto& one : altered.responses) {
        EXPECT_EQ(one.error_code, one.resource_name == "events" ? 29 : 0) << one.resource_name;
    }
}

TEST_F(AccessRequestsTest, OnlyBrokersFetchAsFollowers) {
    ASSERT_EQ(ask(*raw_, 12, produce_request(12, "events", {}, 0, batch_of({"x"})))
                  .responses.at(0).partition_responses.at(0).error_code, 0);
    protocol::FetchRequest fetch = fetch_request(15, "", events_, {{0, 0}});
    fetch.replica_state.replica_id = 2;
    fetch.session_epoch = 0;
    EXPECT_NE(ask(*raw_, 15, fetch).responses.at(0).partitions.at(0).error_code, 29) << "nothing is ruled";
    ASSERT_EQ(rule(Effect::deny, Operation::cluster_action, ResourceType::cluster, "kafka-cluster"), 0);
    const auto refused = ask(*raw_, 15, fetch).responses.at(0).partitions.at(0);
    EXPECT_EQ(refused.error_code, 29);
    EXPECT_TRUE(!refused.records || refused.records->empty());
}

TEST_F(AccessRequestsTest, TheClusterIsAResourceOfItsOwn) {
    ASSERT_EQ(rule(Effect::allow, Operation::create, ResourceType::cluster, "kafka-cluster"), 0);
    EXPECT_EQ(rule(Effect::allow, Operation::all, ResourceType::cluster, "kafka-cluster"), 31)
        << "now it takes ALTER";
    (void)create_topic(*raw_, "third", 1);
    protocol::UpdateFeaturesRequest features;
    EXPECT_EQ(ask(*raw_, 1, features).error_code, 31);
    protocol::DescribeClusterRequest cluster;
    cluster.include_cluster_authorized_operations = true;
    EXPECT_EQ(ask(*raw_, 1, cluster).cluster_authorized_operations, 0) << "who may not describe it";
}

TEST_F(AccessRequestsTest, GroupsAndTransactionsHaveTheirOwnRules) {
    ASSERT_EQ(rule(Effect::deny, Operation::describe, ResourceType::group, "g"), 0);
    ASSERT_EQ(rule(Effect::deny, Operation::write, ResourceType::transactional_id, "tx"), 0);
    protocol::FindCoordinatorRequest find;
    find.coordinator_keys = {"g", "h"};
    const auto found = ask(*raw_, 4, find);
    EXPECT_EQ(found.coordinators.at(0).error_code, 30);
    EXPECT_NE(found.coordinators.at(1).error_code, 30);
    protocol::InitProducerIdRequest init;
    init.transactional_id = "tx";
    init.transaction_timeout_ms = 1000;
    EXPECT_EQ(ask(*raw_, 4, init).error_code, 53);
    EXPECT_EQ(ask(*raw_, 4, protocol::InitProducerIdRequest{}).error_code, 0);
}

}  // namespace
}  // namespace ottla
