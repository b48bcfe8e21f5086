// SPDX-License-Identifier: Apache-2.0
#include "security/principal_rules.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>

#include "base/java_text.h"
#include "base/numbers.h"
#include "security/java_regex.h"

namespace ottla::security {

namespace {

constexpr std::string_view kDefault = "DEFAULT";
constexpr std::string_view kRule = "RULE:";
constexpr std::string_view kDigits = "0123456789";

std::unexpected<Error> bad_rule(std::string_view why) {
    return fail(ErrorCode::invalid_config, std::string(why));
}

std::unexpected<Error> rejected(std::string why) {
    return fail(ErrorCode::sasl_authentication_failed, std::move(why));
}

/// The first '/' from `from` on that is not escaped; the size of `text` without one.
size_t find_slash(std::string_view text, size_t from) {
    while (from < text.size() && text[from] != '/') from += text[from] == '\\' ? 2U : 1U;
    return std::min(from, text.size());
}

/// Patterns and replacements have commas too: a rule ends at the first one behind its second '/'.
std::string_view take_rule(std::string_view& text) {
    text = java_trim(text);
    const size_t tail = text.starts_with(kRule) ? find_slash(text, find_slash(text, 0) + 1) : 0;
    const std::string_view rule = text.substr(0, text.find(',', tail));
    text.remove_prefix(std::min(rule.size() + 1, text.size()));
    return java_trim(rule);
}

/// If the pattern has groups, Kafka reads a reference beyond them as text. It quotes a second such
/// reference at the wrong place, which then fails here as it does there.
std::string quote_missing_groups(std::string_view replacement, size_t group_count) {
    std::string quoted(replacement);
    for (size_t at = 0; group_count != 0 && at + 1 < replacement.size(); ++at) {
        const char digit = replacement[at + 1];
        if (replacement[at] == '$' && kDigits.contains(digit) &&
            static_cast<size_t>(digit - '0') > group_count) {
            quoted.insert(at, 1, '\\');
        }
    }
    return quoted;
}

std::string with_case(std::string name, std::string_view letter) {
    if (letter.empty()) return name;
    return letter == "L" ? unicode_lower(name) : unicode_upper(name);
}

/// The realm, then one or two components. Empty for anonymous tickets (RFC 8062), and for names with escapes, which
/// could be split in two ways.
std::vector<std::string> kerberos_parts(const std::string& principal) {
    static const RE2 kName(R"(([^/@\\]+)(?:/([^/@\\]+))?@([^/@\\]+))");
    std::vector<std::string> parts(3);
    if (!RE2::FullMatch(principal, kName, &parts[1], &parts[2], &parts[0]) ||
        parts[1] == "WELLKNOWN")
        return {};
    if (parts[2].empty()) parts.pop_back();
    return parts;
}

/// Nothing when a '$' names no part.
std::optional<std::string> expand(std::string_view format, std::span<const std::string> parts) {
    std::string text;
    for (size_t dollar = 0; (dollar = format.find('$')) != std::string_view::npos;) {
        text += format.substr(0, dollar);
        format.remove_prefix(dollar + 1);
        const std::string_view digits = format.substr(0, format.find_first_not_of(kDigits));
        format.remove_prefix(digits.size());
        const auto index = whole_number<size_t>(digits);
        if (!index || *index >= parts.size()) return std::nullopt;
        text += parts[*index];
    }
    return text.append(format);
}

}  // namespace

struct PrincipalRules::Rule {
    JavaRegex pattern;
    JavaRegex::Replacement replacement;
    std::string letter;  // "L", "U" or empty

    /// Null for DEFAULT.
    static Result<std::shared_ptr<const Rule>> parse(std::string_view text) {
        if (text == kDefault) return nullptr;
        if (!text.starts_with(kRule))
            return bad_rule("a rule must be RULE:pattern/replacement/[LU] or DEFAULT");
        text.remove_prefix(kRule.size());
        const size_t first = find_slash(text, 0);
        const size_t second = find_slash(text, first + 1);
        if (second == text.size()) {
            return bad_rule("a rule needs a pattern and a replacement, each followed by '/'");
        }
        const std::string letter(java_trim(text.substr(second + 1)));
        if (!letter.empty() && letter != "L" && letter != "U") {
            return bad_rule("only L or U may follow the last '/'");
        }
        TRY(const JavaRegex regex, JavaRegex::compile(text.substr(0, first)));
        const std::string_view written = text.substr(first + 1, second - first - 1);
        TRY(JavaRegex::Replacement pieces,
            regex.parse_replacement(quote_missing_groups(written, regex.group_count())));
        return std::make_shared<const Rule>(Rule{regex, std::move(pieces), letter});
    }

    [[nodiscard]] Result<std::optional<std::string>> apply(const std::string& name) const {
        TRY(const bool is_covered, pattern.matches(name));
        if (!is_covered) return std::nullopt;
        TRY(std::string replaced, pattern.replace(name, replacement, JavaRegex::Scope::all));
        return with_case(std::move(replaced), letter);
    }
};

Result<PrincipalRules> PrincipalRules::parse(std::string_view text) {
    PrincipalRules rules;
    while (!text.empty()) {
        const std::string_view written = take_rule(text);
        if (written.empty()) continue;
        auto rule = Rule::parse(written);
        if (!rule) {
            return bad_rule(
                fmt::format("ssl.principal.mapping.rules: '{}': {}", written, rule.error().detail));
        }
        rules.rules_.push_back(*std::move(rule));
    }
    return rules;
}

Result<std::string> PrincipalRules::apply(const std::string& distinguished_name) const {
    if (rules_.empty()) return distinguished_name;
    for (const auto& rule : rules_) {
        if (!rule) return distinguished_name;
        const auto name = rule->apply(distinguished_name);
        if (!name) return rejected("ssl.principal.mapping.rules failed: " + name.error().detail);
        if (*name) return **name;
    }
    return rejected("no rule of ssl.principal.mapping.rules applies to the client's certificate");
}

struct KerberosRules::Rule {
    size_t components = 0;
    std::string format;
    std::optional<JavaRegex> filter;
    std::optional<JavaRegex> from;
    JavaRegex::Replacement to;
    std::string global;  // "g" or empty
    std::string letter;  // "L", "U" or empty

    Status read(const std::string& text) {
        static const RE2 kSyntax(
            R"((?s)RULE:\[(\d{1,3}):([^\]]*)\](\(.*?\))?(s/([^/]*)/([^/]*)/(g?))?/?([LU]?))");
        std::string pattern;
        std::string substitution;
        std::string searched;
        std::string replacement;
        if (!RE2::FullMatch(text, kSyntax, &components, &format, &pattern, &substitution, &searched,
                            &replacement, &global, &letter)) {
            return bad_rule("a rule must be RULE:[n:format](pattern)s/from/to/[g][L|U] or DEFAULT");
        }
        if (!expand(format, std::vector<std::string>(components + 1)))
            return bad_rule("a '$' in the format does not refer to a valid component");
        if (!pattern.empty()) {
            TRY(filter, JavaRegex::compile(pattern.substr(1, pattern.size() - 2)));
        }
        if (substitution.empty()) return {};
        TRY(from, JavaRegex::compile(searched));
        TRY(to, from->parse_replacement(replacement));
        return {};
    }

    [[nodiscard]] Result<std::optional<std::string>> apply(
        std::span<const std::string> parts) const {
        if (parts.size() != components + 1) return std::nullopt;
        std::string name = *expand(format, parts);
        TRY(const bool is_covered, filter ? filter->matches(name) : true);
        if (!is_covered) return std::nullopt;
        if (from) {
            using enum JavaRegex::Scope;
            TRY(name, from->replace(name, to, global.empty() ? first : all));
        }
        return with_case(std::move(name), letter);
    }
};

Result<KerberosRules> KerberosRules::parse(std::span<const std::string> rules) {
    KerberosRules parsed;
    for (const std::string& text : rules) {
        auto rule = text == kDefault ? nullptr : std::make_shared<Rule>();
        if (const Status read = rule ? rule->read(text) : Status(); !read) {
            return bad_rule(fmt::format("sasl.kerberos.principal.to.local.rules: '{}': {}", text,
                                        read.error().detail));
        }
        parsed.rules_.push_back(std::move(rule));
    }
    return parsed;
}

Result<std::string> KerberosRules::apply(const std::string& principal,
                                         std::string_view default_realm) const {
    const std::vector<std::string> parts = kerberos_parts(principal);
    for (const auto& rule : rules_) {
        if (!rule && !parts.empty() && parts[0] == default_realm) return parts[1];
        if (!rule) continue;
        const auto name = rule->apply(parts);
        if (!name) {
            return rejected("sasl.kerberos.principal.to.local.rules failed: " +
                            name.error().detail);
        }
        if (!*name) continue;
        if ((*name)->empty() || (*name)->find_first_of("/@") != std::string::npos) break;
        return **name;
    }
    return rejected(fmt::format(
        "sasl.kerberos.principal.to.local.rules gives no simple name for {}", principal));
}

}  // namespace ottla::security
