// SPDX-License-Identifier: Apache-2.0
#include "security/principal_rules.h"

#include <gtest/gtest.h>

namespace ottla::security {
namespace {

std::string principal(std::string_view rules, const std::string& name) {
    const auto parsed = PrincipalRules::parse(rules);
    if (!parsed) return parsed.error().detail;
    return parsed->apply(name).value_or("nobody");
}

/// The examples of KIP-371.
TEST(PrincipalRules, TheFirstThatCoversTheNameApplies) {
    constexpr std::string_view kRules =
        "RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/, "
        "RULE:^CN=(.*?),OU=(.*?),O=(.*?),L=(.*?),ST=(.*?),C=(.*?)$/$1@$2/L,"
        "RULE:^.*[Cc][Nn]=([a-zA-Z0-9.]*).*$/$1/U,DEFAULT";
    EXPECT_EQ(principal(kRules, "CN=Duke,OU=ServiceUsers,O=Org,C=US"), "Duke");
    EXPECT_EQ(principal(kRules, "CN=Duke,OU=SME,O=mycp,L=Fulton,ST=MD,C=US"), "duke@sme");
    EXPECT_EQ(principal(kRules, "cn=Duke,OU=JavaSoft"), "DUKE");
    EXPECT_EQ(principal(kRules, "OU=JavaSoft,O=Sun"), "OU=JavaSoft,O=Sun");
}

TEST(PrincipalRules, WithoutADefaultOthersAreNobody) {
    EXPECT_EQ(principal("RULE:CN=(.*)/$1/", "CN=a"), "a");
    EXPECT_EQ(principal("RULE:CN=(.*)/$1/", "OU=a"), "nobody");
    EXPECT_EQ(principal("", "OU=a"), "OU=a");
    EXPECT_EQ(principal("RULE:CN=a\\/(.*)/x\\/$1/", "CN=a/b"), "x/b");
}

TEST(PrincipalRules, WhatCannotBeReadIsNamed) {
    for (const char* const rules : {"CN=(.*)", "RULE:x", "RULE:x/y", "RULE:(/y/", "RULE:x/$2/",
                                    "RULE:x/y/Q", "RULE:(?P<user>x)/y/"}) {
        EXPECT_FALSE(PrincipalRules::parse(rules)) << rules;
    }
}

TEST(PrincipalRules, WhatIsNotSupportedIsRefusedWithItsCause) {
    EXPECT_TRUE(principal(R"(RULE:\p{InGreek}/x/)", "").contains("InGreek} is not supported"));
    EXPECT_TRUE(principal("RULE:.*(?<=a{1,2})/x/", "").contains("lookbehind"));
}

TEST(PrincipalRules, ARuleThatBacktracksWithoutEndRejectsTheClient) {
    EXPECT_EQ(principal(R"(RULE:(a+)+\d/x/,DEFAULT)", std::string(60, 'a')), "nobody");
}

std::string user_of(const std::string& principal, const std::vector<std::string>& rules) {
    const auto parsed = KerberosRules::parse(rules);
    return parsed ? parsed->apply(principal, "HOME.TEST").value_or("(refused)") : "(invalid)";
}

TEST(KerberosRules, DefaultIsTheFirstComponentInTheDefaultRealmOnly) {
    EXPECT_EQ(user_of("alice@HOME.TEST", {"DEFAULT"}), "alice");
    EXPECT_EQ(user_of("kafka/host@HOME.TEST", {"DEFAULT"}), "kafka");
    for (const char* const other :
         {"alice@AWAY.TEST", "alice", "@HOME.TEST", "a/b/c@HOME.TEST", "a\\/b@HOME.TEST",
          "a@b@HOME.TEST", "WELLKNOWN/ANONYMOUS@HOME.TEST"}) {
        EXPECT_EQ(user_of(other, {"DEFAULT"}), "(refused)") << other;
    }
}

TEST(KerberosRules, TheFirstRuleThatAppliesRewritesTheName) {
    const std::vector<std::string> rules = {
        R"(RULE:[1:$1@$0](.*@AWAY\.TEST)s/@.*//L)", R"(RULE:[2:$1-$2](app-.*)s/\./_/g/U)",
        R"(RULE:[2:$2](db.*)s/(\d)/<$1>/)", "RULE:[1:$1](Bob)/L", "DEFAULT"};
    EXPECT_EQ(user_of("Alice@AWAY.TEST", rules), "alice");
    EXPECT_EQ(user_of("app/a.b.c@X", rules), "APP-A_B_C");
    EXPECT_EQ(user_of("x/db12@X", rules), "db<1>2");
    EXPECT_EQ(user_of("Bob@X", rules), "bob");
    EXPECT_EQ(user_of("Bobby@HOME.TEST", rules), "Bobby");
    EXPECT_EQ(user_of("Alice@AWAY.TEST.EVIL", rules), "(refused)");
}

TEST(KerberosRules, AResultThatIsNoSimpleNameIsRefused) {
    EXPECT_EQ(user_of("a@HOME.TEST", {"RULE:[1:$1@$0]", "DEFAULT"}), "(refused)");
    EXPECT_EQ(user_of("a@HOME.TEST", {"RULE:[1:$1]s/.*//", "DEFAULT"}), "(refused)");
}

TEST(KerberosRules, MalformedRulesAreRefusedAtTheStart) {
    for (const char* const rule :
         {"", "default", "RULE:[1:$2]", "RULE:[1:$]", "RULE:[:$1]", "RULE:[1:$1]([)",
          "RULE:[1:$1]s/a/$1/", "RULE:[1:$1]s/a/b", "RULE:[1:$1]/X"}) {
        EXPECT_EQ(user_of("a@HOME.TEST", {rule}), "(invalid)") << rule;
    }
}

}  // namespace
}  // namespace ottla::security
