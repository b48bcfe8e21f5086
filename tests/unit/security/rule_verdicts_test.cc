// SPDX-License-Identifier: Apache-2.0
// Principal rules against the results of Kafka's own classes, which RuleJudge.java has recorded.
// covers security/java_regex, security/java_regex_syntax, security/java_regex_classes
#include <gtest/gtest.h>

#include <fstream>

#include "base/numbers.h"
#include "security/principal_rules.h"

namespace ottla::security {
namespace {

std::vector<std::string> fields_of(const std::string& line) {
    std::vector<std::string> fields(1);
    for (size_t at = 0; at < line.size(); ++at) {
        if (line[at] == '\t') {
            fields.emplace_back();
        } else if (line[at] == '%') {
            fields.back() +=
                static_cast<char>(whole_number<int>(line.substr(at + 1, 2), 16).value());
            at += 2;
        } else {
            fields.back() += line[at];
        }
    }
    return fields;
}

Result<std::string> mapped(const std::string& kind,
                           const std::string& text,
                           const std::string& name) {
    if (kind == "ssl") {
        TRY(const PrincipalRules rules, PrincipalRules::parse(text));
        return rules.apply(name);
    }
    TRY(const KerberosRules rules, KerberosRules::parse({&text, 1}));
    return rules.apply(name, "HOME.TEST");
}

TEST(RuleVerdicts, EveryRuleGivesThePrincipalThatKafkaGives) {
    std::ifstream file(OTTLA_RULE_VERDICTS);
    size_t count = 0;
    for (std::string line; std::getline(file, line); ++count) {
        const std::vector<std::string> fields = fields_of(line);
        const Result<std::string> principal = mapped(fields.at(0), fields.at(1), fields.at(2));
        EXPECT_TRUE(fields.at(3) == (principal ? "'" + *principal + "'" : "!"))
            << line << "\tours: " << (principal ? *principal : principal.error().detail);
    }
    EXPECT_GT(count, 500U);
}

}  // namespace
}  // namespace ottla::security
