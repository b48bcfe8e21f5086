// SPDX-License-Identifier: Apache-2.0
#include "schemas/avro/logical_types.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "schemas/avro/decimal.h"
#include "schemas/conversion.h"

namespace ottla::schemas::avro {
namespace {

bool is_uuid(std::string_view text) {
    constexpr std::string_view kForm = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
    return std::ranges::equal(text, kForm, [](char c, char form) {
        return std::string_view(form == '-' ? "-" : "0123456789abcdefABCDEF").contains(c);
    });
}

/// The unscaled value as Avro bytes, and then the scale as an int.
bool is_big_decimal(std::string_view bytes) {
    const int64_t size = take_zigzag(bytes).value_or(0);
    if (size <= 0 || size > std::ssize(bytes)) return false;
    bytes.remove_prefix(static_cast<size_t>(size));
    return std::in_range<int32_t>(take_zigzag(bytes).value_or(INT64_MAX)) && bytes.empty();
}

/// Such as "$12.50" or "12,5 EUR".
bool is_text_with_fraction(std::string_view bytes) {
    constexpr std::string_view kDigits = "0123456789";
    if (std::ranges::any_of(bytes, [](char c) { return c < ' ' || c > '~'; })) return false;
    for (size_t i = 1; i + 1 < bytes.size(); ++i) {
        if ((bytes[i] == '.' || bytes[i] == ',') && kDigits.contains(bytes[i - 1]) &&
            kDigits.contains(bytes[i + 1]))
            return true;
    }
    return false;
}

bool fits_precision(const Type& type, std::string_view bytes) {
    if (is_short_decimal(type)) {
        const std::optional<std::string> number = decimal_to_number(type, bytes);
        return number && number_to_decimal(type, *number);
    }
    // Only the length of a longer decimal is checked. A digit takes less than 5/12 of a byte.
    return !bytes.empty() && bytes.size() <= std::max(type.size, type.precision * 5 / 12 + 2);
}

}  // namespace

std::optional<std::string> expected_instead(const Type& type, int64_t number) {
    const bool is_int = type.kind == Kind::int32;
    if (type.logical_type != (is_int ? "time-millis" : "time-micros")) return std::nullopt;
    const int64_t day = is_int ? 86'400'000 : 86'400'000'000;
    if (number >= 0 && number < day) return std::nullopt;
    return fmt::format("a time of day from 0 to {}", day - 1);
}

std::optional<std::string> expected_instead(const Type& type, std::string_view bytes) {
    if (type.kind == Kind::string && type.logical_type == "uuid" && !is_uuid(bytes))
        return "a UUID";
    if (type.kind == Kind::bytes && type.logical_type == "big-decimal" && !is_big_decimal(bytes))
        return "the bytes of a big-decimal";
    if (type.precision == 0) return std::nullopt;
    // A fixed type has no other spelling of its bytes, and few texts have its size.
    const bool is_text =
        type.kind == Kind::fixed ? is_text_with_fraction(bytes) : looks_like_amount(bytes);
    if (!is_text && fits_precision(type, bytes)) return std::nullopt;
    return fmt::format("a decimal of precision {} and scale {}, as {}its bytes", type.precision,
                       type.scale, is_short_decimal(type) ? "a number without quotes or as " : "");
}

bool looks_like_amount(std::string_view bytes) {
    if (bytes.size() < 3) return false;
    if (is_text_with_fraction(bytes) || bytes == "NaN" || bytes == "null") return true;
    if (std::string_view("-+$ ").contains(bytes[0])) bytes.remove_prefix(1);
    const std::string_view allowed = bytes.size() < 4 ? "0123456789.eE" : "0123456789.,eE+-";
    return bytes.find_first_not_of(allowed) == std::string_view::npos &&
           bytes.find_first_of("0123456789") <= 1 && bytes.back() >= '0' && bytes.back() <= '9';
}

}  // namespace ottla::schemas::avro
