// SPDX-License-Identifier: Apache-2.0
#include "controller/mutation_quotas.h"

#include <gtest/gtest.h>

namespace ottla::controller {
namespace {

using namespace std::chrono_literals;
using protocol::CreateTopicsResponse;
using protocol::DeleteTopicsResponse;

constexpr int16_t kExceeded = 89;

/// One partition a second for every client id; 11 may be saved up.
class MutationQuotasTest : public testing::Test {
protected:
    void SetUp() override {
        metadata::Quotas quotas;
        quotas.emplace("controller_mutation_rate", 1.0);
        image_.client_quotas =
            image_.client_quotas.with(metadata::QuotaEntity{{"client-id", std::nullopt}},
                                      std::make_shared<const metadata::Quotas>(std::move(quotas)));
        quotas_.follow(image_);
    }
    MutationQuotas::Budget budget(bool may_refuse, const std::string& client_id = "app") {
        Asker asker;
        asker.client_id = client_id;
        return quotas_.budget_of(asker, may_refuse, now_);
    }
    /// Topics 1, 2, ... with so many partitions each and a setting, as the controller would make them.
    static Decision<CreateTopicsResponse> creation(std::vector<int32_t> partitions) {
        Decision<CreateTopicsResponse> decision;
        uint8_t number = 0;
        for (const int32_t count : partitions) {
            const Uuid id{{++number}};
            const std::string name = "t" + std::to_string(number);
            decision.response.topics.push_back(
                {.name = name, .topic_id = id, .num_partitions = count, .replication_factor = 1});
            decision.records.emplace_back(protocol::TopicRecord{.name = name, .topic_id = id});
            decision.records.emplace_back(
                protocol::ConfigRecord{.resource_type = 2, .resource_name = name});
            for (int32_t i = 0; i < count; ++i) {
                decision.records.emplace_back(
                    protocol::PartitionRecord{.partition_id = i, .topic_id = id});
            }
        }
        return decision;
    }
    static std::vector<int16_t> errors(const Decision<CreateTopicsResponse>& decision) {
        std::vector<int16_t> codes;
        for (const auto& topic : decision.response.topics) codes.push_back(topic.error_code);
        return codes;
    }

    metadata::MetadataImage image_;
    MutationQuotas quotas_{{}};
    Instant now_{1h};
};

TEST_F(MutationQuotasTest, TopicsGoUntilTheQuotaIsOverdrawnAndTheRestIsRefusedByName) {
    auto decision = creation({10, 5, 1, 2});
    keep_to(budget(true), decision);
    EXPECT_EQ(errors(decision), (std::vector<int16_t>{0, 0, kExceeded, kExceeded}));
    EXPECT_EQ(decision.response.throttle_time_ms, 4000);
    EXPECT_EQ(decision.records.size(), 2U + 10 + 2 + 5);
    EXPECT_EQ(decision.response.topics[2].num_partitions, -1);
    EXPECT_TRUE(decision.response.topics[2].topic_id.is_zero());
    now_ = now_ + 4s;
    decision = creation({3});
    keep_to(budget(true), decision);
    EXPECT_EQ(errors(decision), std::vector<int16_t>{0});
    EXPECT_EQ(decision.response.throttle_time_ms, 0)
        << "who is told about the error need not be told before";
}

TEST_F(MutationQuotasTest, AnOlderClientGetsItsTopicsAndAPause) {
    auto decision = creation({10, 5, 1});
    keep_to(budget(false), decision);
    EXPECT_EQ(errors(decision), (std::vector<int16_t>{0, 0, 0}));
    EXPECT_EQ(decision.response.throttle_time_ms, 5000);
}

TEST_F(MutationQuotasTest, OthersAndErrorsAreNotCounted) {
    auto decision = creation({100});
    keep_to(budget(true), decision);
    decision = creation({100, 1});
    decision.response.topics[0].error_code = 36;
    keep_to(budget(true, "other"), decision);
    EXPECT_EQ(errors(decision), (std::vector<int16_t>{36, 0}));
    keep_to(budget(true, ""), decision);
    EXPECT_EQ(decision.response.throttle_time_ms, 0);
}

TEST_F(MutationQuotasTest, DeletionsCountTheirPartitions) {
    Decision<DeleteTopicsResponse> decision;
    for (const uint8_t number : {uint8_t{1}, uint8_t{2}}) {
        metadata::Topic topic;
        topic.id = Uuid{{number}};
        for (int32_t i = 0; i < 12; ++i) {
            topic.partitions = topic.partitions.with(PartitionIndex{i},
                                                     std::make_shared<const metadata::Partition>());
        }
        image_.topics_by_id =
            image_.topics_by_id.with(topic.id, std::make_shared<const metadata::Topic>(topic));
        decision.response.responses.push_back({.name = "t", .topic_id = topic.id});
        decision.records.emplace_back(protocol::RemoveTopicRecord{topic.id});
    }
    keep_to(budget(true), image_, decision);
    EXPECT_EQ(decision.response.responses[0].error_code, 0);
    EXPECT_EQ(decision.response.responses[1].error_code, kExceeded);
    EXPECT_EQ(decision.response.throttle_time_ms, 1000);
    ASSERT_EQ(decision.records.size(), 1U);
    EXPECT_EQ(std::get<protocol::RemoveTopicRecord>(decision.records[0]).topic_id, Uuid{{1}});
}

TEST_F(MutationQuotasTest, NewPartitionsOfATopicCountWithoutThoseThatItHas) {
    protocol::CreatePartitionsRequest request;
    Decision<protocol::CreatePartitionsResponse> decision;
    for (const uint8_t number : {uint8_t{1}, uint8_t{2}}) {
        metadata::Topic topic;
        topic.name = "t" + std::to_string(number);
        topic.id = Uuid{{number}};
        topic.partitions =
            topic.partitions.with(PartitionIndex{0}, std::make_shared<const metadata::Partition>());
        image_.topics =
            image_.topics.with(topic.name, std::make_shared<const metadata::Topic>(topic));
        request.topics.push_back({.name = topic.name, .count = 14});
        decision.response.results.push_back({.name = topic.name});
        decision.records.emplace_back(protocol::PartitionRecord{.topic_id = topic.id});
    }
    keep_to(budget(true), image_, request, decision);
    EXPECT_EQ(decision.response.results[0].error_code, 0);
    EXPECT_EQ(decision.response.results[1].error_code, kExceeded);
    EXPECT_EQ(decision.response.throttle_time_ms, 2000);
    EXPECT_EQ(decision.records.size(), 1U);
}

}  // namespace
}  // namespace ottla::controller
