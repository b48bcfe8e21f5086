// SPDX-License-Identifier: Apache-2.0
#include "security/acl_removal.h"

#include <gtest/gtest.h>

#include <array>
#include <set>

#include "security/authorizer.h"
#include "tests/sim/random.h"

namespace ottla::security {
namespace {

constexpr std::array kUsers{"User:alice", "User:bob", "User:*"};
constexpr std::array kNames{"*", "a", "ab", "abc", "b"};
constexpr std::array kTypes{ResourceType::topic, ResourceType::group};
constexpr std::array kOperations{Operation::read, Operation::write, Operation::describe};

Acl random_acl(sim::Random& random) {
    const auto pick = [&random](const auto& from) { return from[random.below(from.size())]; };
    return {pick(kTypes),
            pick(kNames),
            pick(std::array{PatternType::literal, PatternType::prefixed}),
            pick(kUsers),
            "*",
            pick(kOperations),
            pick(std::array{Effect::allow, Effect::allow, Effect::allow, Effect::deny})};
}

/// Returns the allowed operations of a few users on a few resources.
std::vector<int32_t> access_under(const Authorizer& authorizer) {
    std::vector<int32_t> access;
    for (const char* const user : {"User:alice", "User:bob", "User:eve"}) {
        for (const char* const name :
             {"*", "*x", "a", "ax", "ab", "abx", "abc", "abcx", "b", "bx", "x"}) {
            for (const ResourceType type : kTypes)
                access.push_back(authorizer.operations({user, "192.0.2.1"}, type, name));
        }
    }
    return access;
}

bool is_wider(const std::vector<int32_t>& after, const std::vector<int32_t>& before) {
    return !std::ranges::equal(after, before, [](int32_t a, int32_t b) { return (a & ~b) == 0; });
}

TEST(AclRemoval, NobodyGainsAccessAndAnAllowStaysOnlyToPreventThat) {
    size_t removed = 0;
    size_t kept_last = 0;
    for (uint32_t seed = 1; seed <= 400; ++seed) {
        SCOPED_TRACE(seed);
        sim::Random random(seed);
        const bool allows_without_acls = seed % 4 != 0;
        Authorizer authorizer({{}, allows_without_acls});
        std::set<Acl> acls;
        while (acls.size() < 1 + (seed % 7)) acls.insert(random_acl(random));
        std::vector<Acl> unwanted;
        std::vector<Acl> staying;
        for (const Acl& acl : acls) {
            authorizer.add(acl);
            (random.below(3) == 0 ? staying : unwanted).push_back(acl);
        }
        const std::vector<int32_t> before = access_under(authorizer);
        const AclRemoval plan = plan_removal(unwanted, staying, allows_without_acls);
        ASSERT_EQ(plan.removed.size() + plan.kept_denials.size() + plan.kept_last.size(),
                  unwanted.size());
        for (const Acl& acl : plan.removed) authorizer.remove(acl);
        ASSERT_FALSE(is_wider(access_under(authorizer), before));
        for (const Acl& acl : plan.kept_last) authorizer.remove(acl);
        ASSERT_EQ(is_wider(access_under(authorizer), before), !plan.kept_last.empty());
        removed += plan.removed.size();
        kept_last += plan.kept_last.size();
    }
    EXPECT_GT(removed, 100U);
    EXPECT_GT(kept_last, 100U);
}

}  // namespace
}  // namespace ottla::security
