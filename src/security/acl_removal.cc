// SPDX-License-Identifier: Apache-2.0
#include "security/acl_removal.h"

#include <algorithm>
#include <set>
#include <tuple>

namespace ottla::security {
namespace {

/// The wildcard is the empty prefix.
using CoveredNames = std::tuple<ResourceType, std::string, bool /*is_literal*/>;

CoveredNames names_covered_by(const Acl& acl) {
    const bool is_literal = acl.pattern == PatternType::literal;
    if (is_literal && acl.name == kEverything) return {acl.resource, "", false};
    return {acl.resource, acl.name, is_literal};
}

bool is_covered(const CoveredNames& names, const std::set<CoveredNames>& patterns) {
    const auto& [type, name, is_literal] = names;
    for (size_t length = 0; length <= name.size(); ++length) {
        if (patterns.contains({type, name.substr(0, length), false})) return true;
    }
    return patterns.contains(names);
}

}  // namespace

AclRemoval plan_removal(std::vector<Acl> unwanted,
                        const std::vector<Acl>& staying,
                        bool allows_without_acls) {
    AclRemoval plan;
    std::set<CoveredNames> covering;
    for (const Acl& acl : staying) covering.insert(names_covered_by(acl));
    for (const Acl& acl : unwanted) {
        if (acl.effect == Effect::deny) covering.insert(names_covered_by(acl));
    }
    // A pattern comes before those that it covers, so that they can go if it is kept.
    std::ranges::sort(unwanted, {},
                      [](const Acl& acl) { return std::pair(names_covered_by(acl), acl); });
    for (Acl& acl : unwanted) {
        const CoveredNames names = names_covered_by(acl);
        // No ACL of a resource is more its last one than another.
        const bool is_with_last =
            !plan.kept_last.empty() && names_covered_by(plan.kept_last.back()) == names;
        if (acl.effect == Effect::deny) {
            plan.kept_denials.push_back(std::move(acl));
        } else if (allows_without_acls && (is_with_last || !is_covered(names, covering))) {
            covering.insert(names);
            plan.kept_last.push_back(std::move(acl));
        } else {
            plan.removed.push_back(std::move(acl));
        }
    }
    return plan;
}

}  // namespace ottla::security
