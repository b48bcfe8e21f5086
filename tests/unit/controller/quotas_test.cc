// SPDX-License-Identifier: Apache-2.0
#include "controller/quotas.h"

#include "tests/unit/controller/controller_fixture.h"

namespace ottla::controller {
namespace {

using protocol::AlterClientQuotasRequest;
using Entity = std::vector<std::pair<std::string, std::optional<std::string>>>;

class AlterQuotasTest : public ControllerTest {
protected:
    static AlterClientQuotasRequest request_for(const Entity& entity,
                                                std::string key,
                                                std::optional<double> value) {
        AlterClientQuotasRequest request;
        auto& entry = request.entries.emplace_back();
        for (const auto& [type, name] : entity) entry.entity.push_back({type, name});
        entry.ops.push_back({std::move(key), value.value_or(0), !value});
        return request;
    }
    ErrorCode set(const Entity& entity, std::string key, std::optional<double> value) {
        const auto decision =
            alter_client_quotas(controller.image(), request_for(entity, std::move(key), value));
        apply(decision.records);
        return ErrorCode{decision.response.entries.at(0).error_code};
    }
    metadata::Quotas quotas(const metadata::QuotaEntity& entity) const {
        const auto* const found = controller.image().client_quotas.find(entity);
        return found == nullptr ? metadata::Quotas{} : **found;
    }
};

TEST_F(AlterQuotasTest, AreSetAndRemovedForUsersClientsAddressesAndTheirDefaults) {
    EXPECT_EQ(set({{"user", "alice"}, {"client-id", std::nullopt}}, "producer_byte_rate", 1000),
              ErrorCode::none);
    EXPECT_EQ(set({{"user", std::nullopt}}, "request_percentage", 50.5), ErrorCode::none);
    EXPECT_EQ(set({{"ip", "10.0.0.1"}}, "connection_creation_rate", 7), ErrorCode::none);
    EXPECT_EQ(set({{"ip", std::nullopt}}, "connection_creation_rate", 9), ErrorCode::none);
    EXPECT_EQ(quotas({{"client-id", std::nullopt}, {"user", "alice"}}),
              (metadata::Quotas{{"producer_byte_rate", 1000}}));
    EXPECT_EQ(controller.image().client_quotas.size(), 4U);
    const auto same = alter_client_quotas(
        controller.image(), request_for({{"user", std::nullopt}}, "request_percentage", 50.5));
    EXPECT_TRUE(same.records.empty()) << "what is so already is not written";
    EXPECT_EQ(set({{"user", std::nullopt}}, "request_percentage", std::nullopt), ErrorCode::none);
    EXPECT_EQ(set({{"user", std::nullopt}}, "request_percentage", std::nullopt), ErrorCode::none)
        << "again";
    EXPECT_EQ(controller.image().client_quotas.size(), 3U);
}

TEST_F(AlterQuotasTest, RefusesWhatIsNoEntityOrNoQuota) {
    const auto bad = ErrorCode::invalid_request;
    EXPECT_EQ(set({}, "producer_byte_rate", 1), bad);
    EXPECT_EQ(set({{"user", ""}}, "producer_byte_rate", 1), bad);
    EXPECT_EQ(set({{"planet", "x"}}, "producer_byte_rate", 1), bad);
    EXPECT_EQ(set({{"user", "a"}, {"user", "b"}}, "producer_byte_rate", 1), bad);
    EXPECT_EQ(set({{"user", "a"}, {"ip", "10.0.0.1"}}, "producer_byte_rate", 1), bad);
    EXPECT_EQ(set({{"ip", "no address"}}, "connection_creation_rate", 1), bad);
    EXPECT_EQ(set({{"ip", "10.0.0.1"}}, "producer_byte_rate", 1), bad);
    EXPECT_EQ(set({{"user", "a"}}, "connection_creation_rate", 1), bad);
    EXPECT_EQ(set({{"user", "a"}}, "producer_byte_rate", 0), bad);
    EXPECT_EQ(set({{"user", "a"}}, "producer_byte_rate", std::numeric_limits<double>::quiet_NaN()),
              bad);
    EXPECT_EQ(set({{"user", "a"}}, "producer_byte_rate", 1.5), bad);
    EXPECT_EQ(set({{"user", "a"}}, "producer_byte_rate", 1e30), bad);
    EXPECT_EQ(controller.image().client_quotas.size(), 0U);
    auto request = request_for({{"user", "a"}}, "producer_byte_rate", 1);
    request.entries.push_back(request.entries.front());
    const auto twice = alter_client_quotas(controller.image(), request);
    EXPECT_EQ(ErrorCode{twice.response.entries.at(0).error_code}, bad);
    EXPECT_EQ(ErrorCode{twice.response.entries.at(1).error_code}, bad);
    EXPECT_TRUE(twice.records.empty());
    request.entries.pop_back();
    request.validate_only = true;
    EXPECT_TRUE(alter_client_quotas(controller.image(), request).records.empty());
}

}  // namespace
}  // namespace ottla::controller
