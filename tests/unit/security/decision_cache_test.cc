// SPDX-License-Identifier: Apache-2.0
#include "security/decision_cache.h"

#include <gtest/gtest.h>

#include "security/authorizer.h"

namespace ottla::security {
namespace {

TEST(DecisionCache, DecidesOnceUntilItIsCleared) {
    DecisionCache cache;
    int32_t calls = 0;
    const auto decide = [&calls] { return ++calls; };
    const DecisionCache::Key key{"User:a", "10.0.0.1", ResourceType::topic, "t"};
    EXPECT_EQ(cache.find_or(key, decide), 1);
    EXPECT_EQ(cache.find_or(key, decide), 1);
    cache.clear();
    EXPECT_EQ(cache.find_or(key, decide), 2);
}

TEST(DecisionCache, KeysThatShareASlotDoNotShareTheAnswer) {
    using Key = DecisionCache::Key;
    for (const auto part : {&Key::principal, &Key::host, &Key::name}) {
        DecisionCache cache;
        for (int32_t i = 0; i < 5000; ++i) {
            const std::string text = std::to_string(i);
            Key key{"User:a", "10.0.0.1", ResourceType::topic, "t"};
            key.*part = text;
            ASSERT_EQ(cache.find_or(key, [i] { return i; }), i);
        }
    }
}

TEST(DecisionCache, AChangedRuleActsAtOnce) {
    Authorizer authorizer{{}};
    const Acl rule{ResourceType::topic, "t",          PatternType::literal, "User:a", "*",
                   Operation::read,     Effect::allow};
    const auto may_read = [&authorizer] {
        return authorizer.allows({"User:a", "10.0.0.1"}, Operation::read, ResourceType::topic, "t");
    };
    EXPECT_FALSE(may_read());
    authorizer.add(rule);
    EXPECT_TRUE(may_read());
    authorizer.remove(rule);
    EXPECT_FALSE(may_read());
}

}  // namespace
}  // namespace ottla::security
