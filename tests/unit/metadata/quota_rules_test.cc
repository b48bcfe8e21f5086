// SPDX-License-Identifier: Apache-2.0
#include "metadata/quota_rules.h"

#include <gtest/gtest.h>

namespace ottla::metadata {
namespace {

constexpr std::string_view kRate = "producer_byte_rate";

class QuotaRulesTest : public testing::Test {
protected:
    void add(QuotaEntity entity, double limit, std::string_view key = kRate) {
        Quotas quotas;
        quotas.emplace(key, limit);
        image_.client_quotas = image_.client_quotas.with(
            std::move(entity), std::make_shared<const Quotas>(std::move(quotas)));
    }
    /// "user/client id: limit"; empty without one.
    std::string found(std::string_view user, std::string_view client_id) const {
        const auto share = QuotaRules(image_).find(QuotaType::produced_bytes, user, client_id);
        if (!share) return {};
        return share->user + "/" + share->client_id + ": " +
               std::to_string(static_cast<int>(share->limit));
    }

    MetadataImage image_;
};

TEST_F(QuotaRulesTest, TheMostExactRuleActsAndSaysWhoSharesIt) {
    EXPECT_EQ(found("ann", "app"), "");
    add({{"client-id", std::nullopt}}, 8);
    EXPECT_EQ(found("ann", "app"), "/app: 8");
    add({{"client-id", "app"}}, 7);
    EXPECT_EQ(found("ann", "app"), "/app: 7");
    add({{"user", std::nullopt}}, 6);
    EXPECT_EQ(found("ann", "app"), "ann/: 6");
    add({{"user", std::nullopt}, {"client-id", std::nullopt}}, 5);
    EXPECT_EQ(found("ann", "app"), "ann/app: 5");
    add({{"user", std::nullopt}, {"client-id", "app"}}, 4);
    EXPECT_EQ(found("ann", "app"), "ann/app: 4");
    add({{"user", "ann"}}, 3);
    EXPECT_EQ(found("ann", "app"), "ann/: 3");
    add({{"user", "ann"}, {"client-id", std::nullopt}}, 2);
    EXPECT_EQ(found("ann", "app"), "ann/app: 2");
    add({{"user", "ann"}, {"client-id", "app"}}, 1);
    EXPECT_EQ(found("ann", "app"), "ann/app: 1");
    EXPECT_EQ(found("ann", "other"), "ann/other: 2");
    EXPECT_EQ(found("bob", "app"), "bob/app: 4");
    EXPECT_EQ(found("bob", "other"), "bob/other: 5");
}

TEST_F(QuotaRulesTest, AClientWithoutAnIdHasOnlyItsUsersQuota) {
    add({{"client-id", std::nullopt}}, 8);
    EXPECT_EQ(found("ann", ""), "");
    add({{"user", "ann"}, {"client-id", std::nullopt}}, 2);
    EXPECT_EQ(found("ann", ""), "");
    add({{"user", "ann"}}, 3);
    EXPECT_EQ(found("ann", ""), "ann/: 3");
}

TEST_F(QuotaRulesTest, QuotasOfAddressesAndOfOtherKindsAreNotMeant) {
    add({{"ip", "10.0.0.1"}}, 9, "connection_creation_rate");
    add({{"user", "ann"}}, 9, "consumer_byte_rate");
    EXPECT_EQ(found("ann", "app"), "");
    const QuotaRules rules(image_);
    EXPECT_EQ(rules.find(QuotaType::consumed_bytes, "ann", "app")->limit, 9);
    EXPECT_FALSE(rules.find(QuotaType::mutations, "ann", "app"));
}

TEST_F(QuotaRulesTest, AnAddressHasItsOwnRateOfConnectionsOrThatOfAll) {
    EXPECT_FALSE(connection_rate(image_, "10.0.0.1"));
    add({{"ip", std::nullopt}}, 5, "connection_creation_rate");
    add({{"ip", "10.0.0.1"}}, 9, "connection_creation_rate");
    EXPECT_EQ(connection_rate(image_, "10.0.0.1"), 9);
    EXPECT_EQ(connection_rate(image_, "10.0.0.2"), 5);
}

TEST_F(QuotaRulesTest, AStoredQuotaThatIsNegativeOrNaNThrottlesNobody) {
    using Limits = std::numeric_limits<double>;
    add({{"user", std::nullopt}}, 5);
    for (const double stored : {Limits::quiet_NaN(), -1.0, -Limits::infinity()}) {
        add({{"user", "ann"}}, stored);
        add({{"ip", "10.0.0.1"}}, stored, "connection_creation_rate");
        EXPECT_EQ(QuotaRules(image_).find(QuotaType::produced_bytes, "ann", "app")->limit,
                  Limits::max());
        EXPECT_EQ(connection_rate(image_, "10.0.0.1"), Limits::max());
    }
}

}  // namespace
}  // namespace ottla::metadata
