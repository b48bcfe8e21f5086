// SPDX-License-Identifier: Apache-2.0
#include "schemas/json_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <utility>

#include "base/json_string.h"
#include "base/numbers.h"
#include "base/printable.h"

namespace ottla::schemas {

namespace {

/// "1234" becomes "1.234".
std::string with_point(std::string digits) {
    if (digits.size() > 1) digits.insert(1, ".");
    return digits;
}

std::string without_exponent(std::string digits, int64_t exponent) {
    if (exponent >= 0) return digits.append(static_cast<size_t>(exponent), '0');
    const auto fraction = static_cast<size_t>(-exponent);
    if (digits.size() <= fraction) digits.insert(0, fraction + 1 - digits.size(), '0');
    return digits.insert(digits.size() - fraction, ".");
}

template <class Float>
std::string java_floating(Float value) {
    if (std::isnan(value)) return "\"NaN\"";
    if (std::isinf(value)) return value < 0 ? "\"-Infinity\"" : "\"Infinity\"";
    std::array<char, 32> buffer{};
    std::to_chars(buffer.begin(), buffer.end(), value, std::chars_format::scientific);
    const DecimalNumber number(buffer.data());
    const std::string sign = number.is_negative ? "-" : "";
    if (number.digits.empty()) return sign + "0.0";
    const int64_t power = number.exponent + std::ssize(number.digits) - 1;
    if (power >= -3 && power < 7) {
        return sign + without_exponent(number.digits, number.exponent) +
               (number.exponent >= 0 ? ".0" : "");
    }
    return fmt::format("{}{:0<3}E{}", sign, std::string(number.digits).insert(1, "."), power);
}

std::string number_text(const Json& value, JsonStyle::Numbers style) {
    if (style == JsonStyle::Numbers::floating &&
        value.value().find_first_of(".eE") != std::string::npos) {
        return java_number(value.as_double());
    }
    DecimalNumber number(value.value());
    if (style == JsonStyle::Numbers::by_value) {
        if (number.digits.empty()) return "0";
        for (; number.digits.back() == '0'; number.digits.pop_back()) ++number.exponent;
    }
    const std::string sign = number.is_negative && !number.digits.empty() ? "-" : "";
    if (number.digits.empty()) number.digits = "0";
    const int64_t power = number.exponent + std::ssize(number.digits) - 1;
    const int64_t max_plain_exponent = style == JsonStyle::Numbers::by_value ? 20 : 0;
    if (number.exponent <= max_plain_exponent && power >= -6)
        return sign + without_exponent(number.digits, number.exponent);
    return fmt::format("{}{}E{:+}", sign, with_point(number.digits), power);
}

void append_json(std::string& out, const Json& value, JsonStyle style) {
    switch (value.kind()) {
        case Json::Kind::null: out += "null"; return;
        case Json::Kind::boolean: out += value.is_true() ? "true" : "false"; return;
        case Json::Kind::number: out += number_text(value, style.numbers); return;
        case Json::Kind::text: out += jackson_string(value.value()); return;
        default: break;
    }
    const bool is_object = value.kind() == Json::Kind::object;
    out += is_object ? '{' : '[';
    const char* separator = "";
    for (const size_t i : member_order(value, is_object && style.sorts_keys)) {
        out += std::exchange(separator, ",");
        if (is_object) out += jackson_string(value.keys()[i]) + ':';
        append_json(out, value.items()[i], style);
    }
    out += is_object ? '}' : ']';
}

/// An unpaired surrogate that the parser has kept becomes its escape again.
void append_record_string(std::string& out, std::string_view text) {
    if (!text.contains('\xED')) return append_json_string(out, text, JsonEscapes::for_terminals);
    const auto append_part = [&](std::string_view part) {
        const std::string quoted = json_string(part);
        out.append(quoted, 1, quoted.size() - 2);
    };
    out += '"';
    size_t copied = 0;
    for (size_t at = 0; at + 2 < text.size(); ++at) {
        if (text[at] != '\xED' || (text[at + 1] & 0xE0) != 0xA0) continue;
        append_part(text.substr(copied, at - copied));
        out += fmt::format("\\ud{:03x}", (text[at + 1] & 0x3F) << 6 | (text[at + 2] & 0x3F));
        copied = at + 3;
    }
    append_part(text.substr(copied));
    out += '"';
}

void append_record_value(std::string& out, const Json& value) {
    switch (value.kind()) {
        case Json::Kind::null:
        case Json::Kind::boolean: return append_json(out, value, {});
        case Json::Kind::number: out += value.value(); return;
        case Json::Kind::text: return append_record_string(out, value.value());
        default: break;
    }
    const bool is_object = value.kind() == Json::Kind::object;
    out += is_object ? '{' : '[';
    for (size_t i = 0; i < value.items().size(); ++i) {
        if (i > 0) out += ',';
        if (is_object) {
            append_record_string(out, value.keys()[i]);
            out += ':';
        }
        append_record_value(out, value.items()[i]);
    }
    out += is_object ? '}' : ']';
}

/// The length of the string at the front of `text`, or 1 for any other character.
size_t token_length(std::string_view text) {
    if (text[0] != '"') return 1;
    size_t end = 1;
    while (end < text.size() && text[end] != '"') end += text[end] == '\\' ? 2U : 1U;
    return std::min(end + 1, text.size());
}

/// The position of the bracket that closes the first one, or 0 if `text` ends before it.
size_t closing_bracket(std::string_view text) {
    size_t depth = 0;
    for (size_t at = 0; at < text.size(); at += token_length(text.substr(at))) {
        if (text[at] == '{' || text[at] == '[') ++depth;
        if ((text[at] == '}' || text[at] == ']') && --depth == 0) return at;
    }
    return 0;
}

}  // namespace

DecimalNumber::DecimalNumber(std::string_view number) : is_negative(number.starts_with('-')) {
    const size_t mark = number.find_first_of("eE");
    if (mark != std::string_view::npos) {
        std::string_view power = number.substr(mark + 1);
        if (power.starts_with('+')) power.remove_prefix(1);
        exponent =
            whole_number<int32_t>(power).value_or(power.starts_with('-') ? INT32_MIN : INT32_MAX);
    }
    bool is_fraction = false;
    for (const char c : number.substr(0, mark)) {
        if (is_fraction) --exponent;
        is_fraction = is_fraction || c == '.';
        if (c > '0' || (c == '0' && !digits.empty())) digits += c;
    }
}

std::optional<std::string> DecimalNumber::scaled(int64_t scale, size_t max_digits) const {
    if (digits.empty()) return "0";
    const int64_t length = std::ssize(digits) + exponent + scale;
    if (std::cmp_less_equal(length, digits.find_last_not_of('0')) ||
        std::cmp_greater(length, max_digits))
        return std::nullopt;
    std::string result = digits;
    result.resize(static_cast<size_t>(length), '0');
    return result;
}

bool DecimalNumber::is_integer() const {
    return digits.empty() ||
           std::cmp_greater(std::ssize(digits) + exponent, digits.find_last_not_of('0'));
}

bool DecimalNumber::operator<(const DecimalNumber& other) const {
    const auto magnitude = [](const DecimalNumber& number) {
        const std::string_view all = number.digits;
        return std::pair(all.empty() ? INT64_MIN : int64_t{std::ssize(all)} + number.exponent,
                         all.substr(0, all.find_last_not_of('0') + 1));
    };
    if (is_negative != other.is_negative)
        return is_negative && !(digits.empty() && other.digits.empty());
    return is_negative ? magnitude(other) < magnitude(*this) : magnitude(*this) < magnitude(other);
}

std::optional<double> parse_double(std::string_view text) {
    double value = 0;
    const auto [end, error] = std::from_chars(text.begin(), text.end(), value);
    if (error != std::errc{} || end != text.end()) return std::nullopt;
    return value;
}

std::string java_number(double value) { return java_floating(value); }
std::string java_number(float value) { return java_floating(value); }

std::string jackson_string(std::string_view text) {
    constexpr std::string_view kEscaped = "\"\\\b\f\n\r\t";
    std::string out = "\"";
    for (const char c : text) {
        if (static_cast<uint8_t>(c) >= ' ' && c != '"' && c != '\\') {
            out += c;
        } else if (const size_t at = kEscaped.find(c); at != std::string_view::npos) {
            out += {'\\', "\"\\bfnrt"[at]};
        } else {
            out += fmt::format("\\u{:04X}", static_cast<uint8_t>(c));
        }
    }
    return out += '"';
}

std::string print_json(const Json& value, JsonStyle style) {
    std::string out;
    append_json(out, value, style);
    return out;
}

std::vector<size_t> member_order(const Json& object, bool sorts_keys) {
    std::vector<size_t> order(object.items().size());
    for (size_t i = 0; i < order.size(); ++i) order[i] = i;
    if (sorts_keys)
        std::ranges::sort(order,
                          [&](size_t a, size_t b) { return object.keys()[a] < object.keys()[b]; });
    return order;
}

std::string write_json(const Json& value) {
    std::string out;
    append_record_value(out, value);
    return out;
}

std::string describe_json(const Json& value) {
    switch (value.kind()) {
        case Json::Kind::object: return "an object";
        case Json::Kind::list: return "an array";
        case Json::Kind::text: return in_quotes(value.value(), 40);
        case Json::Kind::number: return printable(value.value(), 40);
        default: return print_json(value);
    }
}

std::string indent_json(std::string_view compact) {
    constexpr size_t kMaxInline = 72;
    constexpr size_t kMaxIndent = 40;
    std::string out;
    size_t depth = 0;
    size_t inline_end = 0;
    const auto new_line = [&] { out.append("\n").append(std::min(2 * depth, kMaxIndent), ' '); };
    for (size_t at = 0, length = 0; at < compact.size(); at += length) {
        const char c = compact[at];
        const bool opens = c == '{' || c == '[';
        // The root and its lists are always split, so that a new field is a new line.
        if (opens && at >= inline_end) {
            const size_t end = closing_bracket(compact.substr(at, depth < 2 ? 2 : kMaxInline));
            if (end > 0) inline_end = at + end + 1;
        }
        const bool is_inline = at < inline_end;
        if (!is_inline && (c == '}' || c == ']')) {
            --depth;
            new_line();
        }
        length = token_length(compact.substr(at));
        out += compact.substr(at, length);
        if (c == ':' || (c == ',' && is_inline)) out += ' ';
        if (!is_inline && opens) ++depth;
        if (!is_inline && (opens || c == ',')) new_line();
    }
    return out;
}

}  // namespace ottla::schemas
