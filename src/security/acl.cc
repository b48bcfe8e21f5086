// SPDX-License-Identifier: Apache-2.0
#include "security/acl.h"

#include <fmt/format.h>

#include <algorithm>

namespace ottla::security {

namespace {

template <class Value>
struct Named {
    Value value;
    std::string_view name;
};

constexpr Named<Operation> kOperations[] = {
    {Operation::any, "ANY"},
    {Operation::all, "ALL"},
    {Operation::read, "READ"},
    {Operation::write, "WRITE"},
    {Operation::create, "CREATE"},
    {Operation::remove, "DELETE"},
    {Operation::alter, "ALTER"},
    {Operation::describe, "DESCRIBE"},
    {Operation::cluster_action, "CLUSTER_ACTION"},
    {Operation::describe_configs, "DESCRIBE_CONFIGS"},
    {Operation::alter_configs, "ALTER_CONFIGS"},
    {Operation::idempotent_write, "IDEMPOTENT_WRITE"},
    {Operation::create_tokens, "CREATE_TOKENS"},
    {Operation::describe_tokens, "DESCRIBE_TOKENS"},
    {Operation::two_phase_commit, "TWO_PHASE_COMMIT"},
};
constexpr Named<ResourceType> kResourceTypes[] = {
    {ResourceType::any, "ANY"},
    {ResourceType::topic, "TOPIC"},
    {ResourceType::group, "GROUP"},
    {ResourceType::cluster, "CLUSTER"},
    {ResourceType::transactional_id, "TRANSACTIONAL_ID"},
    {ResourceType::delegation_token, "DELEGATION_TOKEN"},
    {ResourceType::user, "USER"},
};
constexpr Named<PatternType> kPatternTypes[] = {
    {PatternType::any, "ANY"},
    {PatternType::match, "MATCH"},
    {PatternType::literal, "LITERAL"},
    {PatternType::prefixed, "PREFIXED"},
};
constexpr Named<Effect> kEffects[] = {
    {Effect::any, "ANY"}, {Effect::deny, "DENY"}, {Effect::allow, "ALLOW"}};

template <class Value, size_t N>
std::string_view find_name(const Named<Value> (&names)[N], Value value) {
    const auto* const found = std::ranges::find(names, value, &Named<Value>::value);
    return found == std::end(names) ? "UNKNOWN" : found->name;
}

/// "DescribeConfigs" and "describe_configs" are one.
std::string folded(std::string_view name) {
    std::string text;
    for (const char c : name) {
        if (c != '_' && c != '-') {
            text += static_cast<char>(c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c);
        }
    }
    return text;
}

template <class Value, size_t N>
std::optional<Value> find_value(const Named<Value> (&names)[N], std::string_view name) {
    const std::string wanted = folded(name);
    for (const Named<Value>& one : names) {
        if (folded(one.name) == wanted) return one.value;
    }
    return std::nullopt;
}

std::unexpected<Error> bad_acl(std::string detail) {
    return fail(ErrorCode::invalid_request, std::move(detail));
}

bool is_known(std::string_view name) { return name != "UNKNOWN"; }

/// Does the filter's pattern choose a rule with this name and pattern?
bool chooses(PatternType type, const std::string& name, const Acl& acl) {
    if (type != PatternType::match) return name == acl.name;
    if (acl.pattern == PatternType::prefixed) return name.starts_with(acl.name);
    return acl.name == name || acl.name == kEverything;
}

}  // namespace

std::string_view name_of(Operation operation) { return find_name(kOperations, operation); }
std::string_view name_of(ResourceType type) { return find_name(kResourceTypes, type); }
std::string_view name_of(PatternType type) { return find_name(kPatternTypes, type); }
std::string_view name_of(Effect effect) { return find_name(kEffects, effect); }
std::optional<Operation> operation_named(std::string_view name) {
    return find_value(kOperations, name);
}
std::optional<ResourceType> resource_type_named(std::string_view name) {
    return find_value(kResourceTypes, name);
}

std::optional<std::pair<std::string_view, std::string_view>> split_principal(
    std::string_view text) {
    const size_t colon = text.find(':');
    if (colon == std::string_view::npos) return std::nullopt;
    return std::pair{text.substr(0, colon), text.substr(colon + 1)};
}

bool AclFilter::matches(const Acl& acl) const {
    if (resource != ResourceType::any && resource != acl.resource) return false;
    const bool any_pattern = pattern == PatternType::any || pattern == PatternType::match;
    if (!any_pattern && pattern != acl.pattern) return false;
    if (name && !chooses(pattern, *name, acl)) return false;
    if (principal && *principal != acl.principal) return false;
    if (host && *host != acl.host) return false;
    if (operation != Operation::any && operation != acl.operation) return false;
    return effect == Effect::any || effect == acl.effect;
}

Status check_new(const Acl& acl) {
    if (acl.resource == ResourceType::any || !is_known(name_of(acl.resource))) {
        return bad_acl(fmt::format("Invalid resourceType {}", name_of(acl.resource)));
    }
    if (acl.pattern != PatternType::literal && acl.pattern != PatternType::prefixed) {
        return bad_acl(fmt::format("Invalid patternType {}", name_of(acl.pattern)));
    }
    if (acl.operation == Operation::any || !is_known(name_of(acl.operation))) {
        return bad_acl(fmt::format("Invalid operation {}", name_of(acl.operation)));
    }
    if (acl.effect != Effect::allow && acl.effect != Effect::deny) {
        return bad_acl(fmt::format("Invalid permissionType {}", name_of(acl.effect)));
    }
    if (acl.name.empty()) return bad_acl("Resource name should not be empty");
    if (!split_principal(acl.principal)) {
        return bad_acl(
            fmt::format("Could not parse principal from `{}` (no colon is present "
                        "separating the principal type from the principal name)",
                        acl.principal));
    }
    return {};
}

Status check(const AclFilter& filter) {
    if (!is_known(name_of(filter.resource)) || !is_known(name_of(filter.pattern))) {
        return bad_acl("Unknown patternFilter.");
    }
    if (!is_known(name_of(filter.operation)) || !is_known(name_of(filter.effect))) {
        return bad_acl("Unknown entryFilter.");
    }
    return {};
}

std::string to_string(const Acl& acl) {
    return fmt::format("{} {} from {} to {} {} {} ({})",
                       acl.effect == Effect::deny ? "deny" : "allow", acl.principal, acl.host,
                       name_of(acl.operation), name_of(acl.resource), acl.name,
                       name_of(acl.pattern));
}

}  // namespace ottla::security
