// SPDX-License-Identifier: Apache-2.0
#include "security/java_regex_classes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/java_text.h"

namespace ottla::security {

namespace {

constexpr std::string_view kUnicodeWord = R"([\p{Alphabetic}\p{M}\p{Nd}\p{Pc}\p{Join_Control}])";
constexpr std::string_view kUnicodeCased = R"([\p{Lowercase}\p{Uppercase}\p{Lt}])";

struct PosixClass {
    std::string_view name;
    std::string_view ascii;
    std::string_view unicode;
};
constexpr PosixClass kPosixClasses[] = {{"ASCII", "[[:ascii:]]", "[[:ascii:]]"},
                                        {"Alnum", "[[:alnum:]]", R"([\p{Alphabetic}\p{Nd}])"},
                                        {"Alpha", "[[:alpha:]]", R"(\p{Alphabetic})"},
                                        {"Blank", "[[:blank:]]", R"([\p{Zs}\t])"},
                                        {"Cntrl", "[[:cntrl:]]", R"(\p{Cc})"},
                                        {"Digit", "[0-9]", R"(\p{Nd})"},
                                        {"Graph", "[!-~]", R"([^\p{Z}\p{Cc}\p{Cn}])"},
                                        {"Lower", "[a-z]", R"(\p{Lowercase})"},
                                        {"Print", "[ -~]", R"([^\p{Zl}\p{Zp}\p{Cc}\p{Cn}])"},
                                        {"Punct", "[[:punct:]]", R"(\p{P})"},
                                        {"Space", R"([\t-\r ])", R"(\p{White_Space})"},
                                        {"Upper", "[A-Z]", R"(\p{Uppercase})"},
                                        {"XDigit", "[0-9A-Fa-f]", R"([\p{Nd}\p{Hex_Digit}])"}};

/// In lower case. Those that Java writes behind "Is" are here with it.
constexpr std::pair<std::string_view, std::string_view> kProperties[] = {
    {"all", "(?s:.)"},
    {"isalphabetic", R"(\p{Alphabetic})"},
    {"isassigned", R"(\P{Cn})"},
    {"iscontrol", R"(\p{Cc})"},
    {"ishex_digit", R"([\p{Nd}\p{Hex_Digit}])"},
    {"ishexdigit", R"([\p{Nd}\p{Hex_Digit}])"},
    {"isideographic", R"(\p{Ideographic})"},
    {"isletter", R"(\p{L})"},
    {"islowercase", R"(\p{Lowercase})"},
    {"ispunctuation", R"(\p{P})"},
    {"istitlecase", R"(\p{Lt})"},
    {"isuppercase", R"(\p{Uppercase})"},
    {"iswhite_space", R"(\p{White_Space})"},
    {"iswhitespace", R"(\p{White_Space})"},
    {"isword", kUnicodeWord},
    {"javaalphabetic", R"(\p{Alphabetic})"},
    {"javadigit", R"(\p{Nd})"},
    {"javaletter", R"(\p{L})"},
    {"javaletterordigit", R"([\p{L}\p{Nd}])"},
    {"javalowercase", R"(\p{Lowercase})"},
    {"javaspacechar", R"(\p{Z})"},
    {"javauppercase", R"(\p{Uppercase})"},
    {"javawhitespace", R"((?:(?![\xa0\x{2007}\x{202f}])[\p{Z}\t-\r\x1c-\x1f]))"},
    {"l1", R"([\x00-\xff])"},
    {"ld", R"([\p{L}\p{Nd}])"}};

/// Without regard to case, a class of one case stands for all.
std::string with_other_cases(std::string_view set, const RegexFlags& flags) {
    if (flags.ignores_case) {
        if (set == "[a-z]" || set == "[A-Z]") return "[A-Za-z]";
        if (set == R"(\p{Lowercase})" || set == R"(\p{Uppercase})") {
            return std::string(kUnicodeCased);
        }
        if (set == R"(\p{Ll})" || set == R"(\p{Lu})" || set == R"(\p{Lt})") return R"(\p{L&})";
    }
    return std::string(set);
}

/// A general category or a script. PCRE2 rejects a name that it does not know.
std::string category_or_script(std::string_view name) {
    if (name == "LC") return R"(\p{L&})";
    return fmt::format(R"(\p{{{}{}}})", name.size() <= 2 && name != "Yi" ? "" : "sc:", name);
}

Result<std::string> find_property(std::string_view name, const RegexFlags& flags) {
    const std::string lower = ascii_lower(name);
    for (const auto& [known, set] : kProperties) {
        if (known == lower) return std::string(set);
    }
    for (const PosixClass& posix : kPosixClasses) {
        if (name == posix.name)
            return std::string(flags.unicode_classes ? posix.unicode : posix.ascii);
        if (lower == "is" + ascii_lower(posix.name)) return std::string(posix.unicode);
    }
    for (const std::string_view prefix : {"sc=", "script=", "gc=", "general_category="}) {
        if (lower.starts_with(prefix)) return category_or_script(name.substr(prefix.size()));
    }
    if (name.starts_with("In") || name.starts_with("java") || name.contains('=')) {
        return fail(ErrorCode::invalid_config,
                    fmt::format(R"(the property \p{{{}}} is not supported)", name));
    }
    return category_or_script(name.starts_with("Is") ? name.substr(2) : name);
}

std::string range_text(char32_t first, char32_t last) {
    return fmt::format(R"(\x{{{:x}}}-\x{{{:x}}})", uint32_t{first}, uint32_t{last});
}

}  // namespace

std::string character_range(char32_t first, char32_t last, const RegexFlags& flags) {
    std::string ranges = range_text(first, last);
    if (flags.ignores_case && flags.unicode_case) {
        // Java takes the dotted capital I and the dotless small i for cases of i.
        const auto has = [=](char32_t c) { return first <= c && c <= last; };
        if (has('i') || has('I') || has(0x130) || has(0x131)) ranges += R"(i\x{130}\x{131})";
        return fmt::format("(?i:[{}])", ranges);
    }
    for (const char32_t a : {U'a', U'A'}) {
        const char32_t from = std::max(first, a);
        const char32_t to = std::min<char32_t>(last, a + 25);
        if (flags.ignores_case && from <= to) ranges += range_text(from ^ 0x20, to ^ 0x20);
    }
    return fmt::format("[{}]", ranges);
}

std::optional<std::string> predefined_class(char32_t letter, const RegexFlags& flags) {
    const bool is_capital = letter >= 'A' && letter <= 'Z';
    std::string_view set;
    switch (is_capital ? letter ^ 0x20 : letter) {
        case 'd': set = flags.unicode_classes ? R"(\p{Nd})" : "[0-9]"; break;
        case 'h': set = R"(\h)"; break;
        case 's': set = flags.unicode_classes ? R"(\p{White_Space})" : R"([\t-\r ])"; break;
        case 'v': set = R"(\v)"; break;
        case 'w': set = flags.unicode_classes ? kUnicodeWord : "[0-9A-Z_a-z]"; break;
        default: return std::nullopt;
    }
    return is_capital ? complement(set) : std::string(set);
}

Result<std::string> property_class(std::string_view name, const RegexFlags& flags) {
    TRY(const std::string set, find_property(name, flags));
    return with_other_cases(set, flags);
}

std::string any_of(std::span<const std::string> sets) {
    // Atomic, because sets that overlap would multiply the ways to backtrack.
    return sets.size() == 1 ? sets.front() : fmt::format("(?>{})", fmt::join(sets, "|"));
}

std::string all_of(std::span<const std::string> sets) {
    return sets.size() == 1 ? sets.front()
                            : fmt::format("(?:(?={})(?s:.))", fmt::join(sets, ")(?="));
}

std::string complement(std::string_view set) { return fmt::format("(?:(?!{})(?s:.))", set); }

}  // namespace ottla::security
