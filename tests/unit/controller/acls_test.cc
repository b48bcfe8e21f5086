// SPDX-License-Identifier: Apache-2.0
#include "controller/acls.h"

#include "controller/access_rules.h"
#include "controller/permits.h"
#include "protocol/create_acls.h"
#include "tests/unit/broker/configured.h"
#include "tests/unit/controller/controller_fixture.h"

namespace ottla::controller {
namespace {

using protocol::CreateAclsRequest;
using security::Operation;
using security::ResourceType;

class AclsTest : public ControllerTest {
protected:
    static CreateAclsRequest::AclCreation allow(std::string who, std::string topic) {
        CreateAclsRequest::AclCreation one;
        one.resource_type = static_cast<int8_t>(ResourceType::topic);
        one.resource_name = std::move(topic);
        one.principal = std::move(who);
        one.host = "*";
        one.operation = static_cast<int8_t>(Operation::read);
        one.permission_type = static_cast<int8_t>(security::Effect::allow);
        return one;
    }
    protocol::CreateAclsResponse create(std::vector<CreateAclsRequest::AclCreation> rules) {
        std::vector<Uuid> ids;
        for (size_t i = 0; i < rules.size(); ++i) ids.push_back(make_uuid(9, ++next_id_));
        const auto decision = create_acls(controller.image(), {std::move(rules)}, ids);
        written_ = decision.records.size();
        apply(decision.records);
        return decision.response;
    }
    protocol::DeleteAclsResponse remove(std::optional<std::string> who) {
        protocol::DeleteAclsRequest request;
        auto& filter = request.filters.emplace_back();
        filter.resource_type_filter = filter.operation = filter.permission_type = 1;
        filter.pattern_type_filter = 1;
        filter.principal_filter = std::move(who);
        const auto decision = delete_acls(controller.image(), request);
        apply(decision.records);
        return decision.response;
    }
    size_t written_ = 0;
    uint64_t next_id_ = 0;
};

TEST_F(AclsTest, ARuleIsWrittenOnceHoweverOftenItIsAskedFor) {
    EXPECT_EQ(create({allow("User:a", "t"), allow("User:a", "t")}).results.size(), 2U);
    EXPECT_EQ(written_, 1U);
    EXPECT_EQ(create({allow("User:a", "t"), allow("User:b", "t")}).results.at(0).error_code, 0);
    EXPECT_EQ(written_, 1U);
    EXPECT_EQ(controller.image().acls.size(), 2U);
}

TEST_F(AclsTest, NonsenseIsRefusedBesideWhatIsRight) {
    auto range = allow("User:a", "t");
    range.host = "10.0.0.0/8";
    auto cluster = allow("User:a", "mine");
    cluster.resource_type = static_cast<int8_t>(ResourceType::cluster);
    const auto response = create({allow("nobody", "t"), allow("User:a", "t"), range, cluster});
    EXPECT_EQ(response.results.at(0).error_code, 42);
    EXPECT_EQ(response.results.at(1).error_code, 0);
    EXPECT_EQ(response.results.at(2).error_code, 35) << "ranges need a newer metadata.version";
    EXPECT_EQ(response.results.at(3).error_code, 42);
    EXPECT_EQ(written_, 1U);
}

TEST_F(AclsTest, FiltersChooseWhatIsDeletedAndShown) {
    (void)create({allow("User:a", "t"), allow("User:a", "u"), allow("User:b", "t")});
    protocol::DescribeAclsRequest all;
    all.resource_type_filter = all.operation = all.permission_type = all.pattern_type_filter = 1;
    const auto described = describe_acls(controller.image(), all);
    ASSERT_EQ(described.resources.size(), 2U);
    EXPECT_EQ(described.resources.at(0).resource_name, "t");
    EXPECT_EQ(described.resources.at(0).acls.size(), 2U);
    EXPECT_EQ(remove("User:a").filter_results.at(0).matching_acls.size(), 2U);
    EXPECT_EQ(controller.image().acls.size(), 1U);
    EXPECT_TRUE(remove("User:a").filter_results.at(0).matching_acls.empty());
}

TEST_F(AclsTest, RulesActAsTheImageChanges) {
    AccessRules rules(test::configured(
        {{"authorizer.class.name", std::string(kStandardAuthorizer)}, {"super.users", " User:root ;User:CN=x,O=y"}}));
    const auto may = [&rules](std::string_view who, std::string_view topic) {
        return rules.allow({who, "10.0.0.1"}, Operation::read, ResourceType::topic, topic);
    };
    EXPECT_TRUE(may("User:root", "t"));
    EXPECT_TRUE(may("User:CN=x,O=y", "t"));
    EXPECT_FALSE(may("User:a", "t"));
    (void)create({allow("User:a", "t"), allow("User:a", "u"), allow("User:b", "t")});
    rules.follow(controller.image());
    EXPECT_TRUE(may("User:a", "t"));
    (void)remove("User:a");
    (void)create({allow("User:c", "t")});
    rules.follow(controller.image());
    EXPECT_FALSE(may("User:a", "t"));
    EXPECT_TRUE(may("User:b", "t"));
    EXPECT_TRUE(may("User:c", "t"));
    EXPECT_TRUE(AccessRules(test::configured({})).allow({"User:a", ""}, Operation::read, ResourceType::topic, "t"));
}

TEST_F(AclsTest, BeforeTheRulesAreReadOnlySuperUsersMay) {
    AccessRules rules(test::configured({{"authorizer.class.name", std::string(kStandardAuthorizer)},
                                        {"allow.everyone.if.no.acl.found", "true"},
                                        {"super.users", "User:root"}}));
    const auto may = [&rules](std::string_view who, ResourceType type, std::string_view name) {
        return rules.allow({who, "10.0.0.1"}, Operation::cluster_action, type, name);
    };
    EXPECT_FALSE(may("User:a", ResourceType::cluster, security::kCluster));
    EXPECT_FALSE(may("User:a", ResourceType::topic, "t"));
    EXPECT_TRUE(may("User:root", ResourceType::cluster, security::kCluster));
    rules.follow(controller.image());
    EXPECT_TRUE(may("User:a", ResourceType::cluster, security::kCluster)) << "now it is known that there are none";
    EXPECT_TRUE(may("User:a", ResourceType::topic, "t"));
}

TEST_F(AclsTest, OnlyTheNodeItselfIsNotJudgedAndNotWhoeverHasNoAddress) {
    AccessRules rules(test::configured({{"authorizer.class.name", std::string(kStandardAuthorizer)}}));
    rules.follow(controller.image());
    Asker asker;
    const auto is_refused = [&] {
        const auto permitted = permit(rules, controller.image(), make_ask(CreateAclsRequest{}, asker));
        return permitted && permitted->refusal.has_value();
    };
    EXPECT_TRUE(is_refused());
    asker.is_this_process = true;
    EXPECT_FALSE(is_refused());
}

}  // namespace
}  // namespace ottla::controller
