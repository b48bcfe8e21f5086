// SPDX-License-Identifier: Apache-2.0
#include "app/cli/quota_words.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <cmath>

namespace ottla::app {

std::optional<double> parse_quota_value(std::string_view text) {
    double value = 0;
    const char* const end = text.data() + text.size();
    const auto [stop, error] = std::from_chars(text.data(), text.data() + text.size(), value);
    if (error != std::errc{} || stop != end || !std::isfinite(value) || value <= 0)
        return std::nullopt;
    if (text.ends_with(".000") && value < 1000) return std::nullopt;
    return value;
}

Status add_quota_change(std::map<std::string, std::optional<double>>& changes,
                        const std::string& name,
                        const std::optional<std::string>& value) {
    constexpr std::string_view kQuotaNames[] = {"producer_byte_rate", "consumer_byte_rate",
                                                "request_percentage", "controller_mutation_rate",
                                                "connection_creation_rate"};
    if (std::ranges::count(kQuotaNames, name) == 0) {
        return fail(ErrorCode::invalid_config, fmt::format("unknown quota {}; the quotas are {}",
                                                           name, fmt::join(kQuotaNames, ", ")));
    }
    const auto number = parse_quota_value(value.value_or(""));
    if (value && !number) {
        return fail(
            ErrorCode::invalid_argument,
            fmt::format("{0}={1}: must be a positive number without separators, such as {0}=1000",
                        name, *value));
    }
    if (changes.emplace(name, number).first->second == number) return {};
    return fail(ErrorCode::invalid_argument, name + " is given twice");
}

}  // namespace ottla::app
