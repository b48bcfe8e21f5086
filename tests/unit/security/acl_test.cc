// SPDX-License-Identifier: Apache-2.0
#include "security/acl.h"

#include <gtest/gtest.h>

#include "security/host_pattern.h"

namespace ottla::security {
namespace {

Acl rule(std::string name, PatternType pattern) {
    return {ResourceType::topic, std::move(name), pattern, "User:alice", "*",
            Operation::read,     Effect::allow};
}

TEST(Acl, AFilterByNameAndPatternChoosesExactlyThat) {
    AclFilter filter{
        .resource = ResourceType::topic, .name = "orders", .pattern = PatternType::literal};
    EXPECT_TRUE(filter.matches(rule("orders", PatternType::literal)));
    EXPECT_FALSE(filter.matches(rule("orders", PatternType::prefixed)));
    EXPECT_FALSE(filter.matches(rule("*", PatternType::literal)));
    filter.pattern = PatternType::any;
    EXPECT_TRUE(filter.matches(rule("orders", PatternType::prefixed)));
    EXPECT_FALSE(filter.matches(rule("ord", PatternType::prefixed)));
}

TEST(Acl, MatchChoosesEveryRuleThatCoversTheName) {
    const AclFilter filter{.name = "orders", .pattern = PatternType::match};
    EXPECT_TRUE(filter.matches(rule("orders", PatternType::literal)));
    EXPECT_TRUE(filter.matches(rule("*", PatternType::literal)));
    EXPECT_TRUE(filter.matches(rule("ord", PatternType::prefixed)));
    EXPECT_FALSE(filter.matches(rule("ord", PatternType::literal)));
    EXPECT_FALSE(filter.matches(rule("orders.eu", PatternType::prefixed)));
}

TEST(Acl, NonsenseIsRefusedInKafkasWords) {
    EXPECT_TRUE(check_new(rule("orders", PatternType::literal)));
    const auto why = [](Acl acl) { return check_new(acl).error().detail; };
    EXPECT_EQ(why(rule("orders", PatternType::match)), "Invalid patternType MATCH");
    EXPECT_EQ(why(rule("", PatternType::literal)), "Resource name should not be empty");
    Acl acl = rule("orders", PatternType::literal);
    acl.principal = "alice";
    EXPECT_TRUE(why(acl).starts_with("Could not parse principal from `alice`"));
    acl = rule("orders", PatternType::literal);
    acl.operation = static_cast<Operation>(77);
    EXPECT_EQ(why(acl), "Invalid operation UNKNOWN");
    EXPECT_FALSE(check(AclFilter{.effect = static_cast<Effect>(-3)}));
    EXPECT_TRUE(check(AclFilter{}));
}

TEST(Acl, NamesAreReadHoweverTheyAreWritten) {
    EXPECT_EQ(operation_named("DescribeConfigs"), Operation::describe_configs);
    EXPECT_EQ(operation_named("describe_configs"), Operation::describe_configs);
    EXPECT_EQ(operation_named("delete"), Operation::remove);
    EXPECT_EQ(resource_type_named("transactional-id"), ResourceType::transactional_id);
    EXPECT_EQ(operation_named("fly"), std::nullopt);
}

TEST(HostPattern, CoversAnAddressHoweverItIsWritten) {
    EXPECT_TRUE(HostPattern("0:0:0:0:0:0:0:1", Ranges::read).covers("::1"));
    EXPECT_FALSE(HostPattern("10.0.0.1", Ranges::read).covers("10.0.0.10"));
    EXPECT_TRUE(HostPattern("*", Ranges::read).covers("anything"));
}

TEST(HostPattern, ARangeCoversItsAddressesOnceRangesAreRead) {
    const HostPattern range("10.16.0.0/12", Ranges::read);
    EXPECT_TRUE(range.covers("10.31.255.255"));
    EXPECT_FALSE(range.covers("10.32.0.0"));
    EXPECT_FALSE(range.covers("::1"));
    EXPECT_TRUE(HostPattern("2001:db8::/33", Ranges::read).covers("2001:db8:7fff::1"));
    EXPECT_FALSE(HostPattern("2001:db8::/33", Ranges::read).covers("2001:db8:8000::1"));
    EXPECT_TRUE(HostPattern("0.0.0.0/0", Ranges::read).covers("203.0.113.9"));
    EXPECT_FALSE(HostPattern("10.16.0.0/12", Ranges::unread).covers("10.16.0.1"));
    EXPECT_FALSE(is_range("10.0.0.0/33"));
    EXPECT_FALSE(is_range("10.0.0.0"));
}

}  // namespace
}  // namespace ottla::security
