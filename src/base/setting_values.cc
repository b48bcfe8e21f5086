// SPDX-License-Identifier: Apache-2.0
#include "base/setting_values.h"

#include <fmt/format.h>

#include <charconv>
#include <optional>
#include <set>

#include "base/java_text.h"
#include "base/numbers.h"
#include "ottla/settings.h"

namespace ottla {
namespace {

bool has_sign(std::string_view text) { return text.starts_with('+') || text.starts_with('-'); }

std::optional<double> whole_double(std::string_view text, std::chars_format format) {
    double value = 0;
    const char* const end = text.data() + text.size();
    const auto [stop, error] = std::from_chars(text.begin(), end, value, format);
    if (has_sign(text) || error != std::errc{} || stop != end) return std::nullopt;
    return value;
}

}  // namespace

std::string canonical_integer(std::string_view text) {
    const bool has_plus = text.starts_with('+') && !has_sign(text.substr(1));
    const auto number = whole_number<int64_t>(text.substr(has_plus ? 1 : 0));
    return number ? fmt::to_string(*number) : std::string(text);
}

std::string canonical_double(std::string_view text) {
    const std::string sign = text.starts_with('-') ? "-" : "";
    std::string_view digits = text.substr(has_sign(text) ? 1 : 0);
    if (whole_double(digits, std::chars_format::general)) return sign + std::string(digits);
    if (!digits.empty() && std::string_view("dDfF").contains(digits.back())) {
        digits.remove_suffix(1);
    }
    const std::string lower = ascii_lower(digits);
    if (lower.contains('n')) return std::string(text);  // NaN and Infinity take no suffix.
    if (whole_double(digits, std::chars_format::general)) return sign + std::string(digits);
    if (!lower.starts_with("0x") || !lower.contains('p')) return std::string(text);
    const auto value = whole_double(digits.substr(2), std::chars_format::hex);
    return value ? sign + fmt::to_string(*value) : std::string(text);
}

std::string canonical_list(std::string_view text) {
    std::set<std::string> seen;
    std::string list;
    for (const std::string& item : split_list(text)) {
        if (seen.insert(item).second) list += (list.empty() ? "" : ",") + item;
    }
    return list;
}

std::string canonical_word(std::string_view setting, std::string_view word) {
    if (setting == "group.consumer.migration.policy") return ascii_lower(word);
    if (setting == "group.consumer.assignors") {
        if (word == "org.apache.kafka.coordinator.group.assignor.UniformAssignor") return "uniform";
        if (word == "org.apache.kafka.coordinator.group.assignor.RangeAssignor") return "range";
    }
    return std::string(word);
}

std::string stored_value(const Setting* setting, std::string given) {
    if (setting == nullptr || !setting->name.starts_with("ottla.")) return given;
    const bool is_word = setting->type == SettingType::boolean ||
                         (setting->type == SettingType::string && !setting->bounds.empty());
    return is_word ? plain_value(*setting, given) : given;
}

}  // namespace ottla
