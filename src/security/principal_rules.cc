// SPDX-License-Identifier: Apache-2.0
#include "security/principal_rules.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>

namespace ottla::security {

namespace {

constexpr std::string_view kDefault = "DEFAULT";
constexpr std::string_view kRule = "RULE:";
constexpr std::string_view kBlanks = " \t\r\n";

std::unexpected<Error> bad(std::string_view text, std::string_view why) {
    return fail(ErrorCode::invalid_config,
                fmt::format("ssl.principal.mapping.rules: '{}': {}", text, why));
}

std::string_view trimmed(std::string_view text) {
    const size_t first = text.find_first_not_of(kBlanks);
    if (first == std::string_view::npos) return {};
    return text.substr(first, text.find_last_not_of(kBlanks) - first + 1);
}

/// Patterns have commas too: the next rule begins behind one that "RULE:" or "DEFAULT" follows.
std::string_view take_rule(std::string_view& text) {
    for (size_t comma = text.find(','); comma != std::string_view::npos;
         comma = text.find(',', comma + 1)) {
        const std::string_view next = trimmed(text.substr(comma + 1));
        if (!next.starts_with(kRule) && !next.starts_with(kDefault)) continue;
        const std::string_view rule = trimmed(text.substr(0, comma));
        text = next;
        return rule;
    }
    return trimmed(std::exchange(text, {}));
}

/// Up to the next '/' that is not escaped, without the escapes of such.
std::string take_part(std::string_view& text) {
    std::string part;
    size_t at = 0;
    for (; at < text.size() && text[at] != '/'; ++at) {
        const bool escapes = text[at] == '\\' && at + 1 < text.size();
        if (escapes && text[at + 1] != '/') part += text[at];
        part += text[escapes ? ++at : at];
    }
    text.remove_prefix(std::min(at + 1, text.size()));
    return part;
}

/// Java's "$1" is RE2's "\1".
std::string rewrite_of(std::string_view replacement) {
    std::string text;
    for (const char c : replacement) {
        if (c == '\\') text += '\\';
        text += c == '$' ? '\\' : c;
    }
    return text;
}

void change_case(std::string& name, bool to_upper) {
    for (char& c : name) {
        if (to_upper && c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
        if (!to_upper && c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
    }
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
    for (size_t at = 0; at < format.size(); ++at) {
        if (format[at] != '$') {
            text += format[at];
            continue;
        }
        const size_t index =
            ++at < format.size() ? static_cast<size_t>(format[at] - '0') : parts.size();
        if (index >= parts.size()) return std::nullopt;
        text += parts[index];
    }
    return text;
}

}  // namespace

struct PrincipalRules::Pattern {
    explicit Pattern(const std::string& text) : regex(text, RE2::Quiet) {}
    RE2 regex;
};

Result<PrincipalRules::Rule> PrincipalRules::parse_rule(std::string_view text) {
    if (text == kDefault) return Rule{};
    if (!text.starts_with(kRule))
        return bad(text, "a rule is RULE:pattern/replacement/[LU] or DEFAULT");
    const size_t slashes = static_cast<size_t>(std::ranges::count(text, '/'));
    if (slashes < 2)
        return bad(text, "a rule has a pattern and a replacement, each with '/' behind it");
    std::string_view rest = text.substr(kRule.size());
    Rule rule;
    rule.pattern = std::make_shared<const Pattern>(take_part(rest));
    rule.replacement = rewrite_of(take_part(rest));
    const std::string_view letters = trimmed(rest);
    if (letters == "L") {
        rule.letters = Letters::small;
    } else if (letters == "U") {
        rule.letters = Letters::capital;
    } else if (!letters.empty()) {
        return bad(text, "behind the last '/' stands L, U or nothing");
    }
    if (!rule.pattern->regex.ok()) return bad(text, rule.pattern->regex.error());
    std::string why;
    if (!rule.pattern->regex.CheckRewriteString(rule.replacement, &why)) return bad(text, why);
    return rule;
}

Result<PrincipalRules> PrincipalRules::parse(std::string_view text) {
    PrincipalRules rules;
    text = trimmed(text);
    while (!text.empty()) {
        TRY(Rule rule, parse_rule(take_rule(text)));
        rules.rules_.push_back(std::move(rule));
    }
    return rules;
}

Result<std::string> PrincipalRules::apply(const std::string& distinguished_name) const {
    if (rules_.empty()) return distinguished_name;
    for (const Rule& rule : rules_) {
        if (!rule.pattern) return distinguished_name;
        if (!RE2::FullMatch(distinguished_name, rule.pattern->regex)) continue;
        std::string name = distinguished_name;
        RE2::GlobalReplace(&name, rule.pattern->regex, rule.replacement);
        if (rule.letters != Letters::kept) change_case(name, rule.letters == Letters::capital);
        return name;
    }
    return fail(ErrorCode::sasl_authentication_failed,
                "no rule of ssl.principal.mapping.rules applies to the client's certificate");
}

struct KerberosRules::Rule {
    size_t components = 0;
    std::string format;
    std::optional<RE2> filter;
    std::optional<RE2> from;
    std::string to;
    std::string global;   // "g" or empty
    std::string letters;  // "L", "U" or empty

    /// What is wrong with the text; empty: nothing.
    std::string read(const std::string& text) {
        static const RE2 kSyntax(
            R"(RULE:\[(\d):([^\]]*)\](\(.*?\))?(s/([^/]*)/([^/]*)/(g?))?/?([LU]?))");
        std::string pattern;
        std::string substitution;
        std::string searched;
        if (!RE2::FullMatch(text, kSyntax, &components, &format, &pattern, &substitution, &searched,
                            &to, &global, &letters)) {
            return "a rule is RULE:[n:format](pattern)s/from/to/[g][L|U] or DEFAULT";
        }
        if (!expand(format, std::vector<std::string>(components + 1)))
            return "a '$' of its format names no component";
        if (!pattern.empty() && !filter.emplace(pattern, RE2::Quiet).ok()) return filter->error();
        if (substitution.empty()) return {};
        if (!from.emplace(searched, RE2::Quiet).ok()) return from->error();
        to = rewrite_of(to);
        std::string why;
        from->CheckRewriteString(to, &why);
        return why;
    }

    [[nodiscard]] std::optional<std::string> apply(std::span<const std::string> parts) const {
        if (parts.size() != components + 1) return std::nullopt;
        std::string name = *expand(format, parts);
        if (filter && !RE2::FullMatch(name, *filter)) return std::nullopt;
        if (from && global.empty()) RE2::Replace(&name, *from, to);
        if (from && !global.empty()) RE2::GlobalReplace(&name, *from, to);
        if (!letters.empty()) change_case(name, letters == "U");
        return name;
    }
};

Result<KerberosRules> KerberosRules::parse(std::span<const std::string> rules) {
    KerberosRules parsed;
    for (const std::string& text : rules) {
        auto rule = text == kDefault ? nullptr : std::make_shared<Rule>();
        const std::string why = rule ? rule->read(text) : "";
        if (!why.empty()) {
            return fail(ErrorCode::invalid_config,
                        fmt::format("sasl.kerberos.principal.to.local.rules: '{}': {}", text, why));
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
        const auto name = rule ? rule->apply(parts) : std::nullopt;
        if (!name) continue;
        if (name->empty() || name->find_first_of("/@") != std::string::npos) break;
        return *name;
    }
    return fail(ErrorCode::sasl_authentication_failed,
                fmt::format("sasl.kerberos.principal.to.local.rules gives no simple name for {}",
                            principal));
}

}  // namespace ottla::security
