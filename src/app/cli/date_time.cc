// SPDX-License-Identifier: Apache-2.0
#include "app/cli/date_time.h"

#include <fmt/format.h>

#include <optional>

#include "base/numbers.h"

namespace ottla::app {

std::optional<int64_t> parse_span_ms(std::string_view text) {
    constexpr std::pair<std::string_view, int64_t> kUnits[] = {
        {"ms", 1}, {"s", 1000}, {"m", 60'000}, {"h", 3'600'000}, {"d", 86'400'000}};
    for (const auto& [unit, length] : kUnits) {
        if (!text.ends_with(unit)) continue;
        const auto count = whole_number<uint32_t>(text.substr(0, text.size() - unit.size()));
        if (count) return *count * length;
    }
    const auto span = parse_duration(text);
    if (span && span->count() >= 0) return span->count();
    return std::nullopt;
}

Result<int64_t> parse_time_bound(std::string_view option, std::string_view text, WallTime now) {
    if (text == "now") return now.value();
    if (const auto number = whole_number<int64_t>(text); number && *number >= 0) {
        if (text.size() != 10 && (text.size() != 8 || !text.starts_with("20"))) return *number;
        return fail(ErrorCode::invalid_argument,
                    fmt::format("{} {}: as milliseconds this is a time in 1970; append 000 to "
                                "seconds, or write a date as 2026-01-31",
                                option, text));
    }
    if (const auto span = parse_span_ms(text)) return std::max<int64_t>(now.value() - *span, 0);
    const auto time = parse_date_time(std::string(text) + (text.contains(':') ? "" : "T00:00"));
    if (time) return std::max<int64_t>(time->value(), 0);
    return fail(ErrorCode::invalid_argument,
                fmt::format("{} {}: must be a time (2026-01-31T12:00:00), milliseconds since 1970, "
                            "a span before now (30s, 15m, 2h, 7d) or now",
                            option, text));
}

}  // namespace ottla::app
