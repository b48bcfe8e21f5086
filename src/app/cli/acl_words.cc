// SPDX-License-Identifier: Apache-2.0
#include "app/cli/acl_words.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "ottla/settings.h"

#include "app/common/output.h"
#include "base/ip_address.h"
#include "base/java_text.h"
#include "base/printable.h"

namespace ottla::app {

namespace {

std::unexpected<Error> bad_acl(std::string why) {
    return fail(ErrorCode::invalid_argument, std::move(why));
}

/// As keytool and openssl print one: "CN=a, OU=b", "CN = a" or "/OU=b/CN=a".
bool is_printed_subject(std::string_view name) {
    if (!name.contains('=')) return false;
    for (size_t at = 0; at < name.size(); ++at) {
        const std::string_view pair = name.substr(at, 2);
        if (pair == ", " || pair == " ," || pair == "= " || pair == " =") return true;
        if (name[at] == '\\') ++at;
    }
    return name.starts_with('/');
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
    if (rule.principal == "User:") return never(rule.principal, "the name is empty");
    return check_resource_name(rule);
}

Status check_resource_name(const security::Acl& rule) {
    constexpr size_t kMaxTopicName = 249;
    const auto never = [&rule](std::string_view why) {
        return bad_acl(fmt::format("an ACL for {} would never match: {}", rule.name, why));
    };
    if (rule.name.empty()) return bad_acl("the name of a resource is empty");
    const bool is_literal = rule.pattern == security::PatternType::literal;
    if (rule.name == security::kEverything && is_literal) return {};
    if (rule.resource == security::ResourceType::cluster && rule.name != security::kCluster)
        return never("write the resource as cluster, without a name");
    if (rule.resource != security::ResourceType::topic) return {};
    if (rule.name.contains(','))
        return never("a topic name has no comma; give each resource separately");
    if (rule.name.contains('*'))
        return never(
            "* is allowed only alone or at the end of a name; kafka-acls takes a prefix without "
            "it, with --resource-pattern-type prefixed");
    const auto is_allowed = [](unsigned char c) {
        return std::isalnum(c) != 0 || c == '.' || c == '_' || c == '-';
    };
    if (rule.name.size() <= kMaxTopicName && std::ranges::all_of(rule.name, is_allowed)) return {};
    return never("a topic name has up to 249 letters, digits, '.', '_' or '-'");
}

Status check_single_names(const security::Acl& rule) {
    const std::string_view user =
        std::string_view(rule.principal).substr(rule.principal.find(':') + 1);
    if (is_printed_subject(user)) {
        return bad_acl(
            fmt::format("{} matches no certificate: write a subject like CN=a,OU=b, as `openssl "
                        "x509 -noout -subject -nameopt RFC2253` prints it",
                        ottla::in_quotes(user)));
    }
    for (const std::string_view name : {user, std::string_view(rule.name)}) {
        // The subject of a certificate can have commas and stars.
        const bool is_several = !name.contains('=') && name != security::kEverything &&
                                name.find_first_of(",;*") != std::string_view::npos;
        const bool has_second_type = name.contains(",User:") || name.contains(";User:") ||
                                     name.contains(" User:") || name.contains(" topic:") ||
                                     name.contains(" group:");
        if (!is_several && !has_second_type && java_trim(name) == name) continue;
        return bad_acl(
            fmt::format("{} is one name, not a list or a pattern; give each name separately, "
                        "without spaces around it",
                        ottla::in_quotes(name)));
    }
    return {};
}

bool has_lower_case_subject(std::string_view principal) {
    return principal.starts_with("User:cn=") || principal.contains(",cn=") ||
           principal.contains(",ou=") || principal.contains(",o=");
}

Result<std::vector<security::Acl>> make_acls(security::Acl shared,
                                             const std::vector<security::Operation>& operations,
                                             std::string_view resource) {
    TRY(const security::Acl pattern, parse_resource(resource));
    shared.resource = pattern.resource;
    shared.name = pattern.name;
    shared.pattern = pattern.pattern;
    TRY_STATUS(check_can_match(shared));
    if (const Status single = check_single_names(shared); !single)
        return bad_acl(single.error().detail + " (kafka-acls takes such a name as it is)");
    std::vector<security::Acl> acls;
    bool applies = false;
    for (const security::Operation operation : operations) {
        shared.operation = operation;
        acls.push_back(shared);
        applies = applies || operation == security::Operation::all ||
                  (security::operations_on(shared.resource) & security::bits_of({operation})) != 0;
    }
    if (applies) return acls;
    return bad_acl(fmt::format("an ACL for {} would never match: it has no operation {}", resource,
                               security::name_of(shared.operation)));
}

std::string kafka_pattern(const security::Acl& rule) {
    return fmt::format("ResourcePattern(resourceType={}, name={}, patternType={})",
                       security::name_of(rule.resource), escaped(rule.name),
                       security::name_of(rule.pattern));
}

std::string kafka_entry(const security::Acl& rule) {
    return fmt::format("(principal={}, host={}, operation={}, permissionType={})",
                       escaped(rule.principal), escaped(rule.host),
                       security::name_of(rule.operation), security::name_of(rule.effect));
}

std::string explain(const security::Verdict& verdict) {
    const std::string_view answer = verdict.allowed ? "allowed" : "denied";
    switch (verdict.ground) {
        case security::Verdict::Ground::super_user:
            return fmt::format("{}: a super user may do everything", answer);
        case security::Verdict::Ground::rule:
            return fmt::format("{} by the rule: {}", answer, escaped(to_string(*verdict.rule)));
        case security::Verdict::Ground::nothing_ruled:
            return fmt::format("{}: no rule covers this resource, and "
                               "allow.everyone.if.no.acl.found is true",
                               answer);
        case security::Verdict::Ground::no_rule_allows: break;
    }
    return fmt::format("{}: no ACL allows it", answer);
}

}  // namespace ottla::app
