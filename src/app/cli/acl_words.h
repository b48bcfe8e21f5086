// SPDX-License-Identifier: Apache-2.0
// Access rules as people write and read them: "topic:orders", "topic:orders*" (all that begins so), "topic:*", "group:g",
// "transactional-id:t", "cluster"; users without "User:" in front.
// pure
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "security/authorizer.h"

namespace ottla::app {

/// Resource, name and pattern of a rule; the rest is empty. invalid_argument says how it is written.
Result<security::Acl> parse_resource(std::string_view text);
std::string resource_text(const security::Acl& rule);
/// "read,write"
Result<std::vector<security::Operation>> parse_operations(std::string_view text);
/// "alice" is "User:alice".
std::string principal_named(std::string_view text);
/// invalid_argument for a rule that no request can match. Brokers store such rules, as Kafka does, and
/// then a denial protects nothing.
Status check_can_match(const security::Acl& rule);
/// The part of that which is about the resource.
Status check_resource_name(const security::Acl& rule);
/// invalid_argument for a name that is possible, but looks like a list, a pattern or a misspelled subject.
Status check_single_names(const security::Acl& rule);
/// "User:cn=a,ou=b"
bool has_lower_case_subject(std::string_view principal);
/// `shared`, which has a principal, host and effect, for each operation on `resource`, with all checks.
Result<std::vector<security::Acl>> make_acls(security::Acl shared,
                                             const std::vector<security::Operation>& operations,
                                             std::string_view resource);

/// As Kafka's tools print them: ResourcePattern(resourceType=TOPIC, name=t, patternType=LITERAL) and
/// (principal=User:a, host=*, operation=READ, permissionType=ALLOW).
std::string kafka_pattern(const security::Acl& rule);
std::string kafka_entry(const security::Acl& rule);

/// A sentence that a person understands.
std::string explain(const security::Verdict& verdict);

}  // namespace ottla::app
