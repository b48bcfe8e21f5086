// SPDX-License-Identifier: Apache-2.0
// The work of a small request beside much other state. bench/growth.py finds such costs in a whole node.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/uuid.h"
#include "controller/acls.h"
#include "features/groups/offsets/group_offsets.h"
#include "node/metadata/relaxed_topics.h"
#include "server/client_quotas.h"
#include "tests/unit/io/instruction_count.h"

namespace ottla::test {
namespace {

class RequestCost : public testing::Test {
protected:
    void SetUp() override {
        if (!count_instructions([] {}, 1)) GTEST_SKIP() << "instructions cannot be counted here";
    }
    /// Whether `work` takes less than `factor` times the instructions of `reference`.
    static bool is_below(const auto& work, size_t factor, const auto& reference) {
        constexpr size_t kMaxInstructions = 10'000'000;
        const size_t limit = factor * count_instructions(reference, kMaxInstructions).value();
        return count_instructions(work, limit).value() < limit;
    }
};

void open_transactions(coordinator::GroupOffsets& offsets, int32_t count) {
    for (int32_t i = 0; i < count; ++i) offsets.put({Offset{i}, ProducerId{i}}, {"g", "t", i}, {});
}

TEST_F(RequestCost, AStableOffsetIsFoundWithoutVisitingEveryOpenTransaction) {
    coordinator::GroupOffsets few;
    coordinator::GroupOffsets many;
    open_transactions(few, 10);
    open_transactions(many, 1000);
    EXPECT_TRUE(is_below([&] { (void)many.has_open("g", "t", 1000); }, 4,
                         [&] { (void)few.has_open("g", "t", 1000); }));
}

TEST(OpenOffsets, LastUntilTheLastOfTheirTransactionsOrATombstone) {
    coordinator::GroupOffsets offsets;
    open_transactions(offsets, 2);
    for (int i = 0; i < 2; ++i) offsets.put({Offset{2 + i}, ProducerId{1}}, {"g", "t", 0}, {});
    offsets.put({Offset{4}, ProducerId{1}}, {"h", "t", 5}, {});
    offsets.end_transaction({Offset{5}, ProducerId{0}}, /*committed=*/true);
    using Partitions = std::set<std::pair<std::string, int32_t>>;
    EXPECT_EQ(offsets.open_partitions("g"), (Partitions{{"t", 0}, {"t", 1}}));
    offsets.remove({Offset{6}}, {"g", "t", 1});
    EXPECT_EQ(offsets.open_partitions("g"), (Partitions{{"t", 0}}));
    offsets.end_transaction({Offset{7}, ProducerId{1}}, /*committed=*/false);
    EXPECT_FALSE(offsets.has_open("g", "t", 0) || offsets.has_open("h", "t", 5));
}

TEST(OpenOffsets, CountAsMemoryUntilTheirTransactionEnds) {
    const std::string group(10'000, 'g');
    protocol::OffsetCommitValue value;
    value.metadata = std::string(1000, 'm');
    coordinator::GroupOffsets open;
    coordinator::GroupOffsets plain;
    for (int32_t i = 0; i < 200; ++i) {
        open.put({Offset{i}, ProducerId{1}}, {group, "t", i % 100}, value);
        open.put({Offset{i}, ProducerId{2}}, {group, "t", i % 100}, value);
        plain.put({Offset{i}, kNoProducer}, {group, "t", i % 100}, value);
    }
    EXPECT_GT(open.memory_bytes(), 2 * plain.memory_bytes());
    EXPECT_LT(open.memory_bytes(), 3 * plain.memory_bytes());
    for (auto* offsets : {&open, &plain}) offsets->remove({Offset{200}}, {group, "t", 0});
    open.end_transaction({Offset{201}, ProducerId{1}}, /*committed=*/true);
    open.end_transaction({Offset{202}, ProducerId{2}}, /*committed=*/false);
    EXPECT_EQ(open.memory_bytes(), plain.memory_bytes());
}

metadata::MetadataImage with_configs(int count) {
    const auto values = std::make_shared<const metadata::ConfigValues>(
        metadata::ConfigValues{{"retention.ms", "-1"}});
    metadata::MetadataImage image;
    for (int i = 0; i < count; ++i)
        image.configs =
            image.configs.with({metadata::ResourceType::topic, std::to_string(i)}, values);
    return image;
}

TEST_F(RequestCost, OnlyChangedConfigsAreSearchedForRelaxedDurability) {
    const metadata::MetadataImage few = with_configs(10);
    const metadata::MetadataImage many = with_configs(1000);
    metadata::MetadataChanges changes;
    changes.configs.insert({metadata::ResourceType::topic, "5"});
    EXPECT_TRUE(is_below([&] { (void)node::has_relaxed_topic(many, changes); }, 4,
                         [&] { (void)node::has_relaxed_topic(few, changes); }));
}

void set_user_quota(metadata::MetadataImage& image, int user, const std::string& key, double rate) {
    image.client_quotas = image.client_quotas.with(
        {{"user", std::to_string(user)}},
        std::make_shared<const metadata::Quotas>(metadata::Quotas{{key, rate}}));
}

TEST_F(RequestCost, AChangedQuotaDoesNotMakeTheRulesOfOthersAgain) {
    metadata::MetadataImage many;
    for (int user = 0; user < 30; ++user) set_user_quota(many, user, "producer_byte_rate", 1);
    broker::ClientQuotas fresh({});
    broker::ClientQuotas following({});
    following.follow(many);
    set_user_quota(many, 15, "producer_byte_rate", 2);
    EXPECT_FALSE(is_below([&] { fresh.follow(many); }, 2, [&] { following.follow(many); }));
}

constexpr int kUsers = 7;

std::map<int, double> limits_of(const metadata::QuotaRules& rules) {
    std::map<int, double> limits;
    for (int user = 0; user < kUsers; ++user) {
        const auto share =
            rules.find(metadata::QuotaType::produced_bytes, std::to_string(user), "");
        if (share) limits[user] = share->limit;
    }
    return limits;
}

TEST(FollowedQuotas, AreThoseOfTheLastImage) {
    metadata::MetadataImage image;
    broker::ClientQuotas following({});
    for (int step = 1; step < 200; ++step) {
        const char* const key = step % 4 == 0 ? "consumer_byte_rate" : "producer_byte_rate";
        set_user_quota(image, step * 3 % kUsers, key, step);
        image.client_quotas = image.client_quotas.without(
            metadata::QuotaEntity{{"user", std::to_string(step / 3 % kUsers)}});
        if (step % 5 < 2) continue;
        following.follow(image);
        EXPECT_EQ(limits_of(following.rules()), limits_of(metadata::QuotaRules(image))) << step;
    }
}

TEST_F(RequestCost, OneFilterOfDeleteAclsBuildsNoIndex) {
    metadata::MetadataImage image;
    for (uint64_t i = 0; i < 30; ++i) {
        protocol::AccessControlEntryRecord acl;
        acl.resource_name = std::to_string(i);
        acl.principal = fmt::format("User:{}", i);
        image.acls = image.acls.with(
            make_uuid(1, i), std::make_shared<const protocol::AccessControlEntryRecord>(acl));
    }
    const protocol::DescribeAclsRequest describing{.resource_type_filter = 1,
                                                   .resource_name_filter = "x",
                                                   .operation = 1,
                                                   .permission_type = 1};
    protocol::DeleteAclsRequest deleting;
    deleting.filters.push_back({.resource_type_filter = 1,
                                .resource_name_filter = "x",
                                .operation = 1,
                                .permission_type = 1});
    EXPECT_TRUE(is_below([&] { (void)controller::delete_acls(image, deleting); }, 2,
                         [&] { (void)controller::describe_acls(image, describing); }));
}

}  // namespace
}  // namespace ottla::test
