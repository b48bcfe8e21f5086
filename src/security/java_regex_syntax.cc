// SPDX-License-Identifier: Apache-2.0
#include "security/java_regex_syntax.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "base/java_text.h"
#include "base/numbers.h"
#include "base/printable.h"
#include "security/java_regex_classes.h"

namespace ottla::security {

namespace {

constexpr size_t kMaxNesting = 50;

std::unexpected<Error> bad_syntax(std::string why) {
    return fail(ErrorCode::invalid_config, std::move(why));
}

bool is_digit(char32_t c) { return c >= '0' && c <= '9'; }
bool is_letter(char32_t c) { return (c | 0x20) >= 'a' && (c | 0x20) <= 'z'; }

/// Takes the first character of valid UTF-8.
char32_t take_character(std::string_view& text) {
    const size_t length = utf8_length(text);
    char32_t character = static_cast<uint8_t>(text.front());
    if (length > 1) character &= 0x7FU >> length;
    for (const char c : text.substr(1, length - 1)) {
        character = character << 6 | (static_cast<uint8_t>(c) & 0x3FU);
    }
    text.remove_prefix(length);
    return character;
}

/// Writes what stands between \Q and \E as escapes. Java does that before it parses, too.
std::string without_quotations(std::string_view pattern) {
    std::string result;
    while (!pattern.empty()) {
        if (!pattern.starts_with("\\Q")) {
            const std::string_view piece = pattern.substr(0, pattern.front() == '\\' ? 2 : 1);
            result += piece;
            pattern.remove_prefix(piece.size());
            continue;
        }
        pattern.remove_prefix(2);
        while (!pattern.empty() && !pattern.starts_with("\\E")) {
            result += fmt::format("\\x{{{:x}}}", uint32_t{take_character(pattern)});
        }
        if (!pattern.empty()) pattern.remove_prefix(2);
    }
    return result;
}

class Translator {
public:
    explicit Translator(std::string_view pattern) : rest_(pattern) {}

    Result<TranslatedRegex> run() {
        for (skip_comments(); !rest_.empty(); skip_comments()) TRY_STATUS(next_item());
        if (!outer_flags_.empty()) return bad_syntax("a '(' is not closed");
        return std::move(result_);
    }

private:
    bool take(std::string_view text) {
        if (!rest_.starts_with(text)) return false;
        rest_.remove_prefix(text.size());
        return true;
    }

    /// The text before `end`, which is taken too.
    Result<std::string_view> take_until(char end) {
        const size_t size = rest_.find(end);
        if (size == std::string_view::npos)
            return bad_syntax(fmt::format("a '{}' is missing", end));
        const std::string_view text = rest_.substr(0, size);
        rest_.remove_prefix(size + 1);
        return text;
    }

    void skip_comments() {
        while (flags_.comments && !rest_.empty()) {
            if (rest_.front() == '#') {
                rest_.remove_prefix(std::min(rest_.find_first_of("\r\n"), rest_.size()));
            } else if (std::string_view(" \t\n\v\f\r").contains(rest_.front())) {
                rest_.remove_prefix(1);
            } else {
                return;
            }
        }
    }

    Status next_item() {
        if (take("(")) return open_group();
        if (std::string_view("*+?{").contains(rest_.front())) return quantifier();
        if (take("|")) {
            result_.pattern += '|';
            can_repeat_ = false;
            return {};
        }
        TRY(const std::string text, atom());
        result_.pattern += text;
        can_repeat_ = true;
        return {};
    }

    Result<std::string> atom() {
        if (take(")")) {
            if (outer_flags_.empty()) return bad_syntax("unmatched ')'");
            flags_ = outer_flags_.back();
            outer_flags_.pop_back();
            return ")";
        }
        if (take("[")) return character_class(0);
        if (take(".")) return flags_.dot_all ? "(?s:.)" : fmt::format("[^{}]", line_ends());
        if (take("^")) return start_of_line();
        if (take("$")) return end_of_line(flags_.multiline);
        if (take("\\")) return escape();
        const char32_t character = take_character(rest_);
        return character_range(character, character, flags_);
    }

    [[nodiscard]] std::string_view line_ends() const {
        return flags_.unix_lines ? R"(\n)" : R"(\n\r\x85\x{2028}\x{2029})";
    }
    [[nodiscard]] std::string_view not_within_crlf() const {
        return flags_.unix_lines ? "" : R"((?!(?<=\r)\n))";
    }
    [[nodiscard]] std::string start_of_line() const {
        if (!flags_.multiline) return R"((?:\A))";
        return fmt::format(R"((?:(?<![^{}])(?!\z){}))", line_ends(), not_within_crlf());
    }
    [[nodiscard]] std::string end_of_line(bool of_any_line) const {
        if (of_any_line) return fmt::format("(?:(?![^{}]){})", line_ends(), not_within_crlf());
        return fmt::format(R"((?:(?=(?:{}[{}])?\z){}))", flags_.unix_lines ? "" : R"(\r\n|)",
                           line_ends(), not_within_crlf());
    }
    [[nodiscard]] std::string word_boundary() const {
        const std::string word =
            flags_.unicode_classes ? *predefined_class('w', flags_) : R"([\p{L}\p{Nd}\p{Mn}_])";
        return fmt::format("(?:(?<={0})(?!{0})|(?<!{0})(?={0}))", word);
    }

    Status quantifier() {
        const char sign = rest_.front();
        rest_.remove_prefix(1);
        if (!std::exchange(can_repeat_, false)) {
            return bad_syntax(fmt::format("'{}' has nothing to repeat", sign));
        }
        result_.pattern += sign;
        if (sign == '{') {
            TRY(const std::string_view counts, take_until('}'));
            const size_t comma = std::min(counts.find(','), counts.size());
            const std::string_view max = counts.substr(std::min(comma + 1, counts.size()));
            if (!whole_number<uint32_t>(counts.substr(0, comma)) ||
                !(max.empty() || whole_number<uint32_t>(max))) {
                return bad_syntax("a repetition must be {n}, {n,} or {n,m}");
            }
            result_.pattern += fmt::format("{}}}", counts);
        }
        skip_comments();
        if (take("?")) {
            result_.pattern += '?';
        } else if (take("+")) {
            result_.pattern += '+';
        }
        return {};
    }

    Status open_group() {
        outer_flags_.push_back(flags_);
        can_repeat_ = false;
        skip_comments();
        for (const std::string_view kind : {"?:", "?=", "?!", "?>", "?<=", "?<!"}) {
            if (!take(kind)) continue;
            result_.pattern += fmt::format("({}", kind);
            return {};
        }
        if (take("?<")) {
            TRY(const std::string_view name, take_until('>'));
            if (name.empty() ||
                !result_.group_names.emplace(name, result_.group_count + 1).second) {
                return bad_syntax(fmt::format("the group name '{}' is empty or used twice", name));
            }
        } else if (take("?")) {
            return embedded_flags();
        }
        ++result_.group_count;
        result_.pattern += '(';
        return {};
    }

    Status embedded_flags() {
        for (bool is_on = true; !rest_.empty();) {
            switch (take_character(rest_)) {
                case '-': is_on = false; break;
                case 'i': flags_.ignores_case = is_on; break;
                case 'd': flags_.unix_lines = is_on; break;
                case 'm': flags_.multiline = is_on; break;
                case 's': flags_.dot_all = is_on; break;
                case 'u': flags_.unicode_case = is_on; break;
                case 'x': flags_.comments = is_on; break;
                case 'U': flags_.unicode_classes = flags_.unicode_case = is_on; break;
                case ':': result_.pattern += "(?:"; return {};
                case ')': outer_flags_.pop_back(); return {};
                default:
                    return bad_syntax(
                        "'(?' must be followed by a group type or by flags from "
                        "idmsuxU");
            }
        }
        return bad_syntax("a '(' is not closed");
    }

    /// Behind a backslash, outside of a class.
    Result<std::string> escape() {
        if (rest_.starts_with("b{g}")) return bad_syntax(R"(\b{g} is not supported)");
        if (take("b")) return word_boundary();
        if (take("B")) return fmt::format("(?:(?!{}))", word_boundary());
        if (take("Z")) return end_of_line(false);
        if (take("R")) return R"((?:\r\n|\v))";
        for (const std::string_view same : {"A", "G", "X", "z"}) {
            if (take(same)) return fmt::format("(?:\\{})", same);
        }
        if (take("k<")) {
            TRY(const std::string_view name, take_until('>'));
            const auto group = result_.group_names.find(name);
            if (group == result_.group_names.end()) {
                return bad_syntax(fmt::format("no earlier group has the name '{}'", name));
            }
            return back_reference(group->second);
        }
        if (!rest_.empty() && rest_.front() >= '1' && rest_.front() <= '9') {
            size_t group = take_character(rest_) - '0';
            while (!rest_.empty() && is_digit(static_cast<uint8_t>(rest_.front())) &&
                   group * 10 + static_cast<size_t>(rest_.front() - '0') <= result_.group_count) {
                group = group * 10 + (take_character(rest_) - '0');
            }
            return back_reference(group);
        }
        TRY(const std::optional<std::string> set, escaped_class());
        if (set) return *set;
        TRY(const char32_t character, escaped_character());
        return character_range(character, character, flags_);
    }

    [[nodiscard]] std::string back_reference(size_t group) const {
        return fmt::format("(?{}:\\g{{{}}})", flags_.ignores_case ? "i" : "", group);
    }

    /// Behind a backslash. Takes nothing unless a class follows.
    Result<std::optional<std::string>> escaped_class() {
        if (rest_.empty()) return bad_syntax("the pattern ends with a backslash");
        const char letter = rest_.front();
        if (auto set = predefined_class(static_cast<uint8_t>(letter), flags_)) {
            rest_.remove_prefix(1);
            return set;
        }
        if (!take("p") && !take("P")) return std::nullopt;
        std::string_view name = rest_.substr(0, 1);
        if (take("{")) {
            TRY(name, take_until('}'));
        } else if (name.empty() || !is_letter(take_character(rest_))) {
            return bad_syntax(R"(\p needs the name of a property)");
        }
        TRY(const std::string set, property_class(name, flags_));
        return letter == 'P' ? complement(set) : set;
    }

    Result<char32_t> hexadecimal(std::string_view digits, size_t count) {
        const auto value = whole_number<uint32_t>(digits, 16);
        if (!value || digits.size() != count)
            return bad_syntax("a hexadecimal escape is malformed");
        return char32_t{*value};
    }

    Result<char32_t> take_hexadecimal(size_t count) {
        TRY(const char32_t value, hexadecimal(rest_.substr(0, count), count));
        rest_.remove_prefix(count);
        return value;
    }

    Result<char32_t> octal() {
        const size_t max_digits = !rest_.empty() && rest_.front() <= '3' ? 3 : 2;
        const std::string_view digits =
            rest_.substr(0, std::min(rest_.find_first_not_of("01234567"), max_digits));
        if (digits.empty()) return bad_syntax("an octal escape is malformed");
        rest_.remove_prefix(digits.size());
        return char32_t{*whole_number<uint32_t>(digits, 8)};
    }

    /// Behind a backslash.
    Result<char32_t> escaped_character() {
        constexpr std::u32string_view kLetters = U"aefnrt";
        constexpr std::u32string_view kControls = U"\a\x1b\f\n\r\t";
        if (rest_.empty()) return bad_syntax("the pattern ends with a backslash");
        if (take("x{")) {
            TRY(const std::string_view digits, take_until('}'));
            return hexadecimal(digits, digits.size());
        }
        const char32_t letter = take_character(rest_);
        if (kLetters.contains(letter)) return kControls[kLetters.find(letter)];
        if (letter == '0') return octal();
        if (letter == 'x') return take_hexadecimal(2);
        if (letter == 'c' && !rest_.empty()) return take_character(rest_) ^ 0x40;
        if (letter == 'u') {
            TRY(const char32_t unit, take_hexadecimal(4));
            if (unit < 0xD800 || unit > 0xDBFF || !take("\\u")) return unit;
            TRY(const char32_t low, take_hexadecimal(4));
            if (low < 0xDC00 || low > 0xDFFF) return bad_syntax("unpaired surrogate");
            return 0x10000 + ((unit - 0xD800) << 10) + (low - 0xDC00);
        }
        if (!is_letter(letter) && !is_digit(letter)) return letter;
        return bad_syntax(
            fmt::format("the escape \\{} is not supported here", static_cast<char>(letter)));
    }

    /// Behind the '['.
    Result<std::string> character_class(size_t nesting) {
        if (nesting == kMaxNesting) return bad_syntax("character classes are nested too deeply");
        const bool is_negated = take("^");
        std::vector<std::string> operands;  // of &&
        std::vector<std::string> members;
        while (true) {
            skip_comments();
            if (rest_.empty()) return bad_syntax("a '[' is not closed");
            const bool is_first = operands.empty() && members.empty();
            const bool is_end = !is_first && take("]");
            if (is_end || take("&&")) {
                if (members.empty()) return bad_syntax("'&&' needs a class on both sides");
                operands.push_back(any_of(std::exchange(members, {})));
                if (is_end) return is_negated ? complement(all_of(operands)) : all_of(operands);
                continue;
            }
            TRY(std::string member, take("[") ? character_class(nesting + 1) : class_member());
            members.push_back(std::move(member));
        }
    }

    /// A character, a range, or a predefined class.
    Result<std::string> class_member() {
        const bool is_escaped = take("\\");
        if (is_escaped) {
            TRY(const std::optional<std::string> set, escaped_class());
            if (set) return *set;
        }
        TRY(const char32_t first, is_escaped ? escaped_character() : take_character(rest_));
        skip_comments();
        if (rest_.starts_with("-]") || rest_.starts_with("-[") || !take("-")) {
            return character_range(first, first, flags_);
        }
        skip_comments();
        if (rest_.empty()) return bad_syntax("a '[' is not closed");
        TRY(const char32_t last, take("\\") ? escaped_character() : take_character(rest_));
        if (last < first) return bad_syntax("a range of characters ends before it begins");
        return character_range(first, last, flags_);
    }

    std::string_view rest_;
    RegexFlags flags_;
    std::vector<RegexFlags> outer_flags_;  // one for each open group
    bool can_repeat_ = false;
    TranslatedRegex result_;
};

}  // namespace

Result<TranslatedRegex> translate_java_regex(std::string_view pattern) {
    if (!is_utf8(pattern)) return bad_syntax("the pattern is not UTF-8");
    const std::string unquoted = without_quotations(pattern);
    return Translator(unquoted).run();
}

}  // namespace ottla::security
