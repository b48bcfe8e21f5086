// SPDX-License-Identifier: Apache-2.0
#include "base/properties.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>

#include "base/java_text.h"
#include "base/numbers.h"
#include "base/printable.h"

namespace ottla {
namespace {

constexpr std::string_view kBlanks = " \t\f";
/// The escapes `\t`, `\n`, `\r` and `\f`, and what they stand for.
constexpr std::string_view kEscapeLetters = "tnrf";
constexpr std::string_view kEscapedControls = "\t\n\r\f";
constexpr size_t kUnicodeEscapeSize = 6;

std::string_view skip_blanks(std::string_view text) {
    return text.substr(std::min(text.find_first_not_of(kBlanks), text.size()));
}

/// Removes a line and its end (LF, CR or CRLF) from `text`, and returns the line.
std::string_view take_line(std::string_view& text) {
    const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
    text.remove_prefix(line.size());
    if (!text.empty()) text.remove_prefix(text.starts_with("\r\n") ? 2 : 1);
    return line;
}

bool is_continued(std::string_view line) {
    const size_t other = line.find_last_not_of('\\');
    return (line.size() - (other == std::string_view::npos ? 0 : other + 1)) % 2 == 1;
}

/// Joins continuation lines, and counts all lines in `number`. Empty for a comment or a blank line.
std::string take_logical_line(std::string_view& text, size_t& number) {
    std::string joined;
    while (!text.empty()) {
        const std::string_view line = skip_blanks(take_line(text));
        ++number;
        if (joined.empty() && (line.starts_with('#') || line.starts_with('!'))) break;
        joined += line;
        if (!is_continued(line)) break;
        joined.pop_back();
    }
    return joined;
}

/// The key and the value, both still escaped.
std::pair<std::string_view, std::string_view> split_line(std::string_view line) {
    size_t end = 0;
    while (end < line.size() && !std::string_view("=: \t\f").contains(line[end])) {
        end += line[end] == '\\' ? 2U : 1U;
    }
    end = std::min(end, line.size());
    std::string_view value = skip_blanks(line.substr(end));
    if (value.starts_with('=') || value.starts_with(':')) value = skip_blanks(value.substr(1));
    return {line.substr(0, end), value};
}

/// The UTF-16 code unit of the `\uXXXX` that `text` starts with.
std::optional<uint16_t> leading_code_unit(std::string_view text) {
    if (!text.starts_with("\\u") || text.size() < kUnicodeEscapeSize) return std::nullopt;
    return whole_number<uint16_t>(text.substr(2, 4), 16);
}

/// Removes a `\uXXXX` from `text`, or two if they are a surrogate pair.
Result<char32_t> take_code_point(std::string_view& text) {
    const auto first = leading_code_unit(text);
    if (!first) {
        return fail(ErrorCode::invalid_config,
                    R"(\u must be followed by four hexadecimal digits; write \\ for a backslash)");
    }
    text.remove_prefix(kUnicodeEscapeSize);
    const uint16_t second = leading_code_unit(text).value_or(0);
    if ((*first & 0xFC00U) != 0xD800U || (second & 0xFC00U) != 0xDC00U) return *first;
    text.remove_prefix(kUnicodeEscapeSize);
    return 0x10000U + ((*first & 0x3FFU) << 10U) + (second & 0x3FFU);
}

/// Removes one character from `text`. A byte that is not UTF-8 counts as Latin-1.
char32_t take_character(std::string_view& text) {
    const size_t length = std::max<size_t>(utf8_length(text), 1);
    char32_t code_point = static_cast<unsigned char>(text.front());
    if (length > 1) code_point &= 0x7FU >> length;
    for (const char c : text.substr(1, length - 1)) {
        code_point = (code_point << 6U) | (static_cast<unsigned char>(c) & 0x3FU);
    }
    text.remove_prefix(length);
    return code_point;
}

}  // namespace

Result<std::string> unescape_property(std::string_view text) {
    std::string plain;
    while (true) {
        const size_t backslash = std::min(text.find('\\'), text.size());
        plain += text.substr(0, backslash);
        text.remove_prefix(backslash);
        if (text.size() < 2) return plain;
        const char escaped = text[1];
        if (escaped == 'u') {
            TRY(const char32_t code_point, take_code_point(text));
            append_utf8(plain, code_point);
        } else if (escaped == '\r' || escaped == '\n') {
            take_line(text);
            text = skip_blanks(text);
        } else {
            const size_t control = kEscapeLetters.find(escaped);
            plain += control == std::string_view::npos ? escaped : kEscapedControls[control];
            text.remove_prefix(2);
        }
    }
}

std::string escape_property(std::string_view text) {
    std::string escaped;
    while (!text.empty()) {
        const char32_t c = take_character(text);
        if (c > 0xFFFF) {
            escaped += fmt::format("\\u{:04X}\\u{:04X}", 0xD800U + ((c - 0x10000U) >> 10U),
                                   0xDC00U + (c & 0x3FFU));
        } else if (c < ' ' || c > '~') {
            escaped += fmt::format("\\u{:04X}", static_cast<uint32_t>(c));
        } else {
            const char ascii = static_cast<char>(c);
            const bool is_leading_space = escaped.empty() && ascii == ' ';
            if (is_leading_space || std::string_view("\\:=#!").contains(ascii)) escaped += '\\';
            escaped += ascii;
        }
    }
    return escaped;
}

Result<KeyValues> parse_properties(std::string_view bytes, std::vector<size_t>* entry_lines) {
    TRY(const std::string decoded, decode_text_file(bytes));
    KeyValues values;
    std::map<std::string, size_t> positions;
    size_t lines = 0;
    for (std::string_view text = decoded; !text.empty();) {
        const size_t first_line = lines + 1;
        const std::string line = take_logical_line(text, lines);
        if (line.empty()) continue;
        const auto [escaped_key, escaped_value] = split_line(line);
        auto key = unescape_property(escaped_key);
        auto value = unescape_property(escaped_value);
        if (!key || !value) {
            return fail(ErrorCode::invalid_config,
                        fmt::format("line {}: {}", first_line, (key ? value : key).error().detail));
        }
        const auto [at, is_new] = positions.try_emplace(*key, values.size());
        if (is_new) values.emplace_back(*std::move(key), "");
        values[at->second].second = *std::move(value);
        if (entry_lines == nullptr) continue;
        entry_lines->resize(values.size());
        (*entry_lines)[at->second] = first_line;
    }
    return values;
}

const std::string* find_property(const KeyValues& values, std::string_view key) {
    const auto found = std::find_if(values.rbegin(), values.rend(),
                                    [key](const auto& entry) { return entry.first == key; });
    return found == values.rend() ? nullptr : &found->second;
}

std::string trimmed_property(const KeyValues& values, std::string_view key) {
    const std::string* const value = find_property(values, key);
    return value == nullptr ? "" : std::string(java_trim(*value));
}

}  // namespace ottla
