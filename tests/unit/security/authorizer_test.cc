// SPDX-License-Identifier: Apache-2.0
#include "security/authorizer.h"

#include <gtest/gtest.h>

namespace ottla::security {
namespace {

using enum Operation;
constexpr Actor kAlice{"User:alice", "10.0.0.7"};
constexpr Actor kBob{"User:bob", "10.0.0.8"};

struct Words {
    Effect effect = Effect::allow;
    std::string who = "User:alice";
    Operation what = read;
    std::string name;
    PatternType pattern = PatternType::literal;
    std::string host = "*";
    ResourceType type = ResourceType::topic;
};
Acl rule(Words words) {
    return {words.type, words.name, words.pattern, words.who, words.host, words.what, words.effect};
}

class AuthorizerTest : public testing::Test {
protected:
    bool may(const Actor& who, Operation what, std::string_view topic) {
        return rules_.allows(who, what, ResourceType::topic, topic);
    }
    Authorizer rules_{{}};
};

TEST_F(AuthorizerTest, WithoutARuleNobodyMay) { EXPECT_FALSE(may(kAlice, read, "orders")); }

TEST_F(AuthorizerTest, ARuleIsForItsPrincipalItsNameAndItsOperation) {
    rules_.add(rule({.name = "orders"}));
    EXPECT_TRUE(may(kAlice, read, "orders"));
    EXPECT_FALSE(may(kBob, read, "orders"));
    EXPECT_FALSE(may(kAlice, write, "orders"));
    EXPECT_FALSE(may(kAlice, read, "orders.eu"));
    EXPECT_FALSE(rules_.allows(kAlice, read, ResourceType::group, "orders"));
    rules_.remove(rule({.name = "orders"}));
    EXPECT_FALSE(may(kAlice, read, "orders"));
}

TEST_F(AuthorizerTest, PrefixesWildcardsAndEverybodyCoverMore) {
    rules_.add(rule({.name = "orders.", .pattern = PatternType::prefixed}));
    rules_.add(rule({.who = "User:*", .what = describe, .name = "*"}));
    EXPECT_TRUE(may(kAlice, read, "orders.eu"));
    EXPECT_FALSE(may(kAlice, read, "orders"));
    EXPECT_TRUE(may(kBob, describe, "anything"));
}

TEST_F(AuthorizerTest, EveryPrefixOfANameIsFoundAmongItsNeighbours) {
    for (const char* const name : {"foob", "fooa", "foobaz", "fb", "g", "f"}) {
        rules_.add(rule({.name = name, .pattern = PatternType::prefixed}));
    }
    rules_.add(rule({.what = write, .name = "fo", .pattern = PatternType::prefixed}));
    EXPECT_TRUE(may(kAlice, write, "foobar"));
    EXPECT_TRUE(may(kAlice, read, "foobar"));
    EXPECT_FALSE(may(kAlice, write, "fx"));
}

TEST_F(AuthorizerTest, OneDenialWinsOverAllThatAllow) {
    rules_.add(rule({.what = all, .name = "*"}));
    rules_.add(rule({.effect = Effect::deny,
                     .who = "User:*",
                     .name = "secret",
                     .pattern = PatternType::prefixed}));
    EXPECT_FALSE(may(kAlice, read, "secret.plans"));
    EXPECT_TRUE(may(kAlice, write, "secret.plans"));
    EXPECT_TRUE(may(kAlice, describe, "secret.plans")) << "a denial includes nothing else";
}

TEST_F(AuthorizerTest, AllowedOperationsIncludeDescribing) {
    for (const Operation what : {read, write, remove, alter}) {
        Authorizer one{{}};
        one.add(rule({.what = what, .name = "t"}));
        EXPECT_TRUE(one.allows(kAlice, describe, ResourceType::topic, "t")) << name_of(what);
        EXPECT_FALSE(one.allows(kAlice, describe_configs, ResourceType::topic, "t"));
    }
    rules_.add(rule({.what = alter_configs, .name = "t"}));
    EXPECT_TRUE(may(kAlice, describe_configs, "t"));
    EXPECT_FALSE(may(kAlice, describe, "t"));
}

TEST_F(AuthorizerTest, HostsCount) {
    rules_.add(rule({.name = "t", .host = "10.0.0.0/24"}));
    rules_.add(rule({.effect = Effect::deny, .name = "t", .host = "10.0.0.9"}));
    EXPECT_TRUE(may(kAlice, read, "t"));
    EXPECT_FALSE(may({"User:alice", "10.0.0.9"}, read, "t"));
    EXPECT_FALSE(may({"User:alice", "10.0.1.7"}, read, "t"));
}

TEST_F(AuthorizerTest, SuperUsersMayDoWhatIsDenied) {
    Authorizer rules{{.super_users = {"User:alice"}}};
    rules.add(rule({.effect = Effect::deny, .what = all, .name = "*"}));
    EXPECT_TRUE(rules.allows(kAlice, read, ResourceType::topic, "t"));
    EXPECT_EQ(rules.operations(kAlice, ResourceType::topic, "t"),
              operations_on(ResourceType::topic));
}

TEST_F(AuthorizerTest, WithoutRulesForAResourceEverybodyMayIfThatIsWanted) {
    Authorizer rules{{.allow_without_rules = true}};
    EXPECT_TRUE(rules.allows(kBob, write, ResourceType::topic, "t"));
    rules.add(rule({.name = "t"}));
    EXPECT_FALSE(rules.allows(kBob, write, ResourceType::topic, "t")) << "it has a rule now";
    EXPECT_FALSE(rules.allows(kAlice, write, ResourceType::topic, "t"));
    EXPECT_TRUE(rules.allows(kBob, write, ResourceType::topic, "other"));
    rules.remove(rule({.name = "t"}));
    EXPECT_TRUE(rules.allows(kBob, write, ResourceType::topic, "t"));
}

TEST_F(AuthorizerTest, SomewhereMeansAnythingThatIsNotDeniedAsAWhole) {
    EXPECT_FALSE(rules_.allows_somewhere(kAlice, write, ResourceType::topic));
    rules_.add(rule({.what = write, .name = "orders", .pattern = PatternType::prefixed}));
    EXPECT_TRUE(rules_.allows_somewhere(kAlice, write, ResourceType::topic));
    rules_.add(rule({.effect = Effect::deny, .what = write, .name = "orders"}));
    EXPECT_TRUE(rules_.allows_somewhere(kAlice, write, ResourceType::topic)) << "orders.eu is left";
    rules_.add(rule(
        {.effect = Effect::deny, .what = all, .name = "ord", .pattern = PatternType::prefixed}));
    EXPECT_FALSE(rules_.allows_somewhere(kAlice, write, ResourceType::topic));
}

TEST_F(AuthorizerTest, ADecisionIsExplainedByItsRule) {
    EXPECT_EQ(rules_.explain(kAlice, read, ResourceType::topic, "t").ground,
              Verdict::Ground::no_rule_allows);
    rules_.add(rule({.what = all, .name = "*"}));
    rules_.add(rule({.effect = Effect::deny,
                     .who = "User:*",
                     .name = "secret",
                     .pattern = PatternType::prefixed}));
    const Verdict denied = rules_.explain(kAlice, read, ResourceType::topic, "secret.x");
    ASSERT_TRUE(denied.rule);
    EXPECT_FALSE(denied.allowed);
    EXPECT_EQ(to_string(*denied.rule), "deny User:* from * to READ TOPIC secret (PREFIXED)");
    EXPECT_EQ(to_string(*rules_.explain(kAlice, read, ResourceType::topic, "t").rule),
              "allow User:alice from * to ALL TOPIC * (LITERAL)");
}

/// The plain reading of the rules, one by one.
bool judged_slowly(const std::vector<Acl>& rules,
                   const Actor& who,
                   Operation what,
                   std::string_view name) {
    bool allowed = false;
    for (const Acl& acl : rules) {
        const bool covers = acl.pattern == PatternType::prefixed
                                ? name.starts_with(acl.name)
                                : acl.name == name || acl.name == "*";
        const bool is_his = acl.principal == who.principal || acl.principal == "User:*";
        if (!covers || !is_his || (acl.host != "*" && acl.host != who.host)) continue;
        const bool denies = acl.effect == Effect::deny;
        const bool includes =
            !denies && what == describe && (acl.operation == read || acl.operation == write);
        if (acl.operation != what && acl.operation != all && !includes) continue;
        if (denies) return false;
        allowed = true;
    }
    return allowed;
}

TEST_F(AuthorizerTest, DecidesAsThePlainReadingOfAThousandRules) {
    uint64_t seed = 7;
    const auto draw = [&seed](uint64_t below) {
        seed = seed * 6364136223846793005U + 1442695040888963407U;
        return (seed >> 33) % below;
    };
    const auto name = [&draw] {
        std::string text;
        const uint64_t length = 1 + draw(4);
        while (text.size() < length) text += static_cast<char>('a' + draw(3));
        return text;
    };
    const Operation operations[] = {read, write, describe, all};
    const std::string users[] = {"User:alice", "User:bob", "User:*"};
    const std::string hosts[] = {"*", "10.0.0.7", "10.0.0.8"};
    std::vector<Acl> rules;
    for (int i = 0; i < 1000; ++i) {
        Words words{.effect = draw(40) == 0 ? Effect::deny : Effect::allow, .who = users[draw(3)]};
        words.what = operations[draw(4)];
        words.name = draw(200) == 0 ? "*" : name();
        words.pattern =
            words.name != "*" && draw(4) == 0 ? PatternType::prefixed : PatternType::literal;
        words.host = hosts[draw(3)];
        const bool removes = !rules.empty() && draw(2) == 0;
        if (removes) {
            const auto which = rules.begin() + static_cast<std::ptrdiff_t>(draw(rules.size()));
            rules_.remove(*which);
            rules.erase(which);
        }
        rules.push_back(rule(words));
        rules_.add(rules.back());
        const std::string topic = name();
        for (const Actor& who : {kAlice, kBob}) {
            for (const Operation what : {read, write, describe}) {
                ASSERT_EQ(may(who, what, topic), judged_slowly(rules, who, what, topic))
                    << who.principal << " " << name_of(what) << " " << topic << " after " << i;
            }
        }
    }
}

}  // namespace
}  // namespace ottla::security
