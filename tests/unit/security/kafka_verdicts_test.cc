// SPDX-License-Identifier: Apache-2.0
// What Apache Kafka's own authorizer decided about random rules (Judge.java wrote it down), and we.
#include <gtest/gtest.h>

#include <fstream>
#include <sstream>

#include "security/authorizer.h"

namespace ottla::security {
namespace {

/// "ALLOW User:alice * READ TOPIC LITERAL orders"
Acl parse_rule(std::istream& in) {
    Acl acl;
    std::string effect;
    std::string operation;
    std::string type;
    std::string pattern;
    in >> effect >> acl.principal >> acl.host >> operation >> type >> pattern >> acl.name;
    acl.effect = effect == "DENY" ? Effect::deny : Effect::allow;
    acl.operation = operation_named(operation).value();
    acl.resource = resource_type_named(type).value();
    acl.pattern = pattern == "PREFIXED" ? PatternType::prefixed : PatternType::literal;
    return acl;
}

/// "User:alice 10.0.0.7 READ TOPIC orders ALLOWED"; a question about all topics has no name.
bool agrees(const Authorizer& rules, std::istream& in, bool somewhere) {
    std::string user;
    std::string host;
    std::string operation;
    std::string type;
    std::string name;
    std::string expected;
    in >> user >> host >> operation >> type;
    if (!somewhere) in >> name;
    in >> expected;
    const Actor actor{user, host};
    const Operation asked = operation_named(operation).value();
    const ResourceType of = resource_type_named(type).value();
    const bool allowed =
        somewhere ? rules.allows_somewhere(actor, asked, of) : rules.allows(actor, asked, of, name);
    return allowed == (expected == "ALLOWED");
}

TEST(KafkaVerdicts, AreOurs) {
    std::ifstream file(OTTLA_KAFKA_VERDICTS);
    Authorizer rules{{}};
    std::string line;
    int questions = 0;
    for (int number = 1; std::getline(file, line); ++number) {
        std::istringstream in(line);
        std::string kind;
        in >> kind;
        if (kind == "world") {
            rules = Authorizer(
                {.super_users = {"User:root"}, .allow_without_rules = line == "world open"});
        } else if (kind == "rule") {
            rules.add(parse_rule(in));
        } else {
            EXPECT_TRUE(agrees(rules, in, kind == "somewhere"))
                << "line " << number << ": " << line;
            ++questions;
        }
    }
    EXPECT_EQ(questions, 1200);
}

}  // namespace
}  // namespace ottla::security
