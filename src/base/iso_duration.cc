// SPDX-License-Identifier: Apache-2.0
#include "base/iso_duration.h"

#include <fmt/format.h>

#include <charconv>
#include <optional>

namespace ottla {

namespace {

constexpr int64_t ms_of(char unit) {
    switch (unit) {
        case 'D': return 86'400'000;
        case 'H': return 3'600'000;
        case 'M': return 60'000;
        default: return 1'000;
    }
}

/// One "12H" of a duration, in milliseconds, its unit one of those that may still come; nothing when it is
/// none or too long. Only seconds have a fraction.
std::optional<int64_t> take_part(std::string_view& rest, std::string_view& units) {
    const size_t end = rest.find_first_not_of("+-0123456789.");
    const size_t unit = end == std::string_view::npos ? end : units.find(rest[end]);
    if (unit == std::string_view::npos) return std::nullopt;
    std::string_view number = rest.substr(0, end);
    const bool may_have_fraction = units[unit] == 'S';
    if (number.starts_with('+')) number.remove_prefix(1);
    double value = 0;
    const auto [stop, error] = std::from_chars(number.data(), number.data() + number.size(), value);
    const bool is_number = error == std::errc{} && stop == number.data() + number.size();
    if (!is_number || (number.contains('.') && !may_have_fraction)) return std::nullopt;
    constexpr double kMaxPart = 2e18;  // The sum of four fits into 64 bits.
    const double span = value * static_cast<double>(ms_of(units[unit]));
    if (span > kMaxPart || span < -kMaxPart) return std::nullopt;
    rest.remove_prefix(end + 1);
    units.remove_prefix(unit + 1);
    return static_cast<int64_t>(span);
}

}  // namespace

Result<std::chrono::milliseconds> parse_duration(std::string_view text) {
    const auto wrong = fail(ErrorCode::invalid_argument,
                            fmt::format("{}: must be a duration such as PT1H30M or P7D", text));
    if (!text.starts_with('P') || text.size() < 3) return wrong;
    std::string_view rest = text.substr(1);
    std::string_view units = "D";
    bool is_time = false;
    int64_t sum = 0;
    while (!rest.empty()) {
        if (!is_time && rest.starts_with('T')) {
            is_time = true;
            units = "HMS";
            rest.remove_prefix(1);
        }
        const auto part = take_part(rest, units);
        if (!part) return wrong;
        sum += *part;
    }
    return std::chrono::milliseconds{sum};
}

}  // namespace ottla
