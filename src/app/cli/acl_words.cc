// SPDX-License-Identifier: Apache-2.0
#include "app/cli/acl_words.h"

#include <fmt/format.h>

#include <algorithm>

#include "ottla/settings.h"

#include "base/ip_address.h"

namespace ottla::app {

namespace {

std::unexpected<Error> bad_acl(std::string why) {
    return fail(ErrorCode::invalid_argument, std::move(why));
}

}  // namespace

Result<security::Acl> parse_resource(std::string_view text) {
    security::Acl rule;
    const size_t colon = std::min(text.find(':'), text.size());
    const auto type = security::resource_type_named(text.substr(0, colon));
    if (type == security::ResourceType::cluster && colon == text.size()) {
        rule.resource = *type;
        rule.name = security::kCluster;
        return rule;
    }
    std::string_view name = text.substr(std::min(colon + 1, text.size()));
    if (!type || *type == security::ResourceType::any || name.empty()) {
        return bad_acl(
            fmt::format("invalid resource {}: must be topic:NAME, group:NAME, "
                        "transactional-id:NAME or cluster; NAME* matches a prefix",
                        text));
    }
    rule.resource = *type;
    if (name.size() > 1 && name.ends_with('*')) {
        name.remove_suffix(1);
        rule.pattern = security::PatternType::prefixed;
    }
    rule.name = name;
    return rule;
}

std::string resource_text(const security::Acl& rule) {
    std::string type(security::name_of(rule.resource));
    for (char& c : type) c = c == '_' ? '-' : static_cast<char>(c >= 'A' && c <= 'Z' ? c + 32 : c);
    if (rule.resource == security::ResourceType::cluster) return type;
    return fmt::format("{}:{}{}", type, rule.name,
                       rule.pattern == security::PatternType::prefixed ? "*" : "");
}

Result<std::vector<security::Operation>> parse_operations(std::string_view text) {
    std::vector<security::Operation> operations;
    for (const std::string& word : split_list(text)) {
        const auto operation = security::operation_named(word);
        if (!operation || *operation == security::Operation::any) {
            return bad_acl(
                fmt::format("invalid operation {}: must be one of all, read, write, create, "
                            "delete, alter, describe, cluster-action, describe-configs, "
                            "alter-configs, idempotent-write",
                            word));
        }
        operations.push_back(*operation);
    }
    if (operations.empty()) return bad_acl("no operation was specified");
    return operations;
}

std::string principal_named(std::string_view text) {
    return text.contains(':') ? std::string(text) : fmt::format("User:{}", text);
}

Status check_can_match(const security::Acl& rule) {
    const auto never = [](std::string_view what, std::string_view why) {
        return fail(ErrorCode::invalid_argument,
                    fmt::format("an ACL for {} would never match: {}", what, why));
    };
    if (!rule.principal.starts_with("User:"))
        return never(rule.principal, "a principal must be NAME or User:NAME");
    if (rule.host != security::kEverything && !security::is_range(rule.host) &&
        !parse_ip_address(rule.host)) {
        return never(rule.host, "--host must be an IP address or a CIDR range, not a host name");
    }
    if (rule.resource == security::ResourceType::topic && rule.name != security::kEverything &&
        rule.name.contains('*')) {
        return never(rule.name, "* is allowed only alone or at the end of a name");
    }
    return {};
}

std::string kafka_pattern(const security::Acl& rule) {
    return fmt::format("ResourcePattern(resourceType={}, name={}, patternType={})",
                       security::name_of(rule.resource), rule.name, security::name_of(rule.pattern));
}

std::string kafka_entry(const security::Acl& rule) {
    return fmt::format("(principal={}, host={}, operation={}, permissionType={})", rule.principal,
                       rule.host, security::name_of(rule.operation), security::name_of(rule.effect));
}

std::string explain(const security::Verdict& verdict) {
    const std::string_view answer = verdict.allowed ? "allowed" : "denied";
    switch (verdict.ground) {
        case security::Verdict::Ground::super_user:
            return fmt::format("{}: a super user may do everything", answer);
        case security::Verdict::Ground::rule:
            return fmt::format("{} by the rule: {}", answer, to_string(*verdict.rule));
        case security::Verdict::Ground::nothing_ruled:
            return fmt::format("{}: no rule covers this resource, and "
                               "allow.everyone.if.no.acl.found is true",
                               answer);
        case security::Verdict::Ground::no_rule_allows: break;
    }
    return fmt::format("{}: no ACL allows it", answer);
}

}  // namespace ottla::app
