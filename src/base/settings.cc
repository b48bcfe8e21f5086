// SPDX-License-Identifier: Apache-2.0
#include "ottla/settings.h"
#include "base/record_position.h"
#include "base/settings/groups.h"
#include "base/settings/object_store.h"
#include "base/settings/remote_storage.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <limits>

#include "base/ip_address.h"
#include "base/java_text.h"
#include "base/listener_settings.h"
#include "base/mirror_settings.h"
#include "base/resource_settings.h"
#include "base/setting_values.h"
#include "base/settings/tables.h"
#include "base/settings/topic.h"
#include "ottla/check.h"

namespace ottla {

namespace {

std::vector<Setting> all_broker_rows() {
    std::vector<Setting> rows;
    for (const setting::Subject& subject : setting::kSubjects) {
        for (const Setting& row : subject.rows()) rows.push_back(row);
    }
    std::ranges::sort(rows, {}, &Setting::name);
    return rows;
}

template <class Rows>
const Setting* find_row(const Rows& rows, std::string_view name) {
    const auto found = std::ranges::lower_bound(rows, name, {}, &Setting::name);
    return found != std::end(rows) && found->name == name ? &*found : nullptr;
}

template <class T>
std::optional<T> parse_number(std::string_view text) {
    T value{};
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
    if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
    return value;
}

std::string_view trimmed(std::string_view text, std::string_view blanks = " \t\r\n") {
    const size_t first = text.find_first_not_of(blanks);
    if (first == std::string_view::npos) return {};
    return text.substr(first, text.find_last_not_of(blanks) - first + 1);
}

constexpr std::string_view kAddressLimits = "max.connections.per.ip.overrides";

/// Whether `value` fits one alternative of the bounds: a word, or a range "min..max" for numbers.
bool fits_alternative(std::string_view alternative, std::string_view value) {
    const size_t dots = alternative.find("..");
    if (dots == std::string_view::npos) return alternative == value;
    const auto number = parse_number<double>(value);
    const auto low = parse_number<double>(alternative.substr(0, dots));
    const auto high = parse_number<double>(alternative.substr(dots + 2));
    return number && (!low || *number >= *low) && (!high || *number <= *high);
}

bool fits_any(std::string_view bounds, std::string_view value) {
    if (bounds.empty()) return true;
    while (true) {
        const size_t bar = bounds.find('|');
        if (fits_alternative(bounds.substr(0, bar), value)) return true;
        if (bar == std::string_view::npos) return false;
        bounds.remove_prefix(bar + 1);
    }
}

/// The words of Ottla's own settings are written in lower case, and accepted in any.
std::string documented_spelling(const Setting& setting, std::string_view text) {
    if (setting.name.starts_with("ottla.") && !setting.bounds.empty()) {
        std::string lower = ascii_lower(text);
        if (fits_any(setting.bounds, lower)) return lower;
    }
    return std::string(text);
}

/// "1.." is "at least 1", and "a|b" is "a or b".
std::string bounds_text(std::string_view bounds) {
    const size_t bar = bounds.find('|');
    if (bar != std::string_view::npos) {
        const std::string_view rest = bounds.substr(bar + 1);
        return fmt::format("{}{} {}", bounds_text(bounds.substr(0, bar)),
                           rest.contains('|') ? "," : " or", bounds_text(rest));
    }
    const size_t dots = bounds.find("..");
    if (dots == std::string_view::npos) return bounds.empty() ? "empty" : std::string(bounds);
    const std::string_view min = bounds.substr(0, dots);
    const std::string_view max = bounds.substr(dots + 2);
    if (max.empty()) return fmt::format("at least {}", min);
    return min.empty() ? fmt::format("at most {}", max)
                       : fmt::format("between {} and {}", min, max);
}

bool has_type(SettingType type, std::string_view value) {
    switch (type) {
        case SettingType::boolean: return value == "true" || value == "false";
        case SettingType::int16: return parse_number<int16_t>(value).has_value();
        case SettingType::int32: return parse_number<int32_t>(value).has_value();
        case SettingType::int64: return parse_number<int64_t>(value).has_value();
        case SettingType::float64: {
            // NaN would pass every bound that is not given. Infinity is how some users say "no limit".
            const std::optional<double> number = parse_number<double>(value);
            return number && !std::isnan(*number);
        }
        default: return true;
    }
}

std::string_view name_of_type(SettingType type) {
    switch (type) {
        case SettingType::boolean: return "true or false";
        case SettingType::int16: return "a 16-bit integer";
        case SettingType::int32: return "a 32-bit integer";
        case SettingType::int64: return "a 64-bit integer";
        case SettingType::float64: return "a number";
        default: return "text";
    }
}

/// Edit distance, for naming the setting that was probably meant.
size_t distance(std::string_view a, std::string_view b) {
    std::vector<size_t> row(b.size() + 1);
    for (size_t j = 0; j <= b.size(); ++j) row[j] = j;
    for (size_t i = 1; i <= a.size(); ++i) {
        size_t diagonal = std::exchange(row[0], i);
        for (size_t j = 1; j <= b.size(); ++j) {
            const size_t replaced = diagonal + (a[i - 1] == b[j - 1] ? 0 : 1);
            diagonal = row[j];
            row[j] = std::min({row[j] + 1, row[j - 1] + 1, replaced});
        }
    }
    return row.back();
}

/// Milliseconds in one unit of a broker setting that stands behind a `.ms` topic setting.
int64_t milliseconds_per_unit(std::string_view broker_setting) {
    if (broker_setting.ends_with(".hours")) return 3'600'000;
    if (broker_setting.ends_with(".minutes")) return 60'000;
    return 1;
}

}  // namespace

const std::vector<Setting>& broker_settings() {
    static const std::vector<Setting> rows = all_broker_rows();
    return rows;
}

std::span<const Setting> topic_settings() { return setting::topic(); }

const Setting* find_broker_setting(std::string_view name) {
    return find_row(broker_settings(), name);
}

const Setting* find_topic_setting(std::string_view name) {
    return find_row(topic_settings(), name);
}

std::span<const std::string_view> broker_synonyms(std::string_view topic_setting) {
    for (const TopicSynonyms& row : setting::synonyms()) {
        if (row.topic_setting == topic_setting) return row.broker_settings;
    }
    return {};
}

std::string plain_value(const Setting& setting, std::string_view value) {
    // The key may be binary, and existing audit logs were signed with its control bytes.
    if (setting.name == "ottla.audit.key") return std::string(trimmed(value));
    const std::string_view text = java_trim(value);
    switch (setting.type) {
        case SettingType::boolean: return ascii_lower(text);
        case SettingType::int16:
        case SettingType::int32:
        case SettingType::int64: return canonical_integer(text);
        case SettingType::float64: return canonical_double(text);
        case SettingType::list:
            // Listeners are known by their names in upper case.
            if (setting.name == "controller.listener.names") return canonical_list(ascii_upper(text));
            return canonical_list(text);
        default: return documented_spelling(setting, text);
    }
}

Status check_value(const Setting& setting, std::string_view given) {
    const std::string value = plain_value(setting, given);
    if (setting.name == kAddressLimits) {
        TRY_STATUS(address_limits(value));
        return {};
    }
    if (setting.name == setting::kOttlaCoordinatorSkipRecords.name) {
        for (const std::string& item : split_list(value)) {
            if (parse_record_position(item)) continue;
            return fail(ErrorCode::invalid_config,
                        fmt::format("{}={}: must look like __consumer_offsets-7:1234, with the "
                                    "partition and offset that `ottla cluster health` names",
                                    setting.name, item));
        }
    }
    if (!has_type(setting.type, value)) {
        return fail(ErrorCode::invalid_config, fmt::format("{}={}: must be {}", setting.name, value,
                                                           name_of_type(setting.type)));
    }
    const auto bad = [&setting](std::string_view item) {
        return fail(ErrorCode::invalid_config, fmt::format("{}={}: must be {}", setting.name, item,
                                                           bounds_text(setting.bounds)));
    };
    const bool is_list = setting.type == SettingType::list;
    for (const std::string& item : is_list ? split_list(value) : std::vector{value}) {
        if (!fits_any(setting.bounds, canonical_word(setting.name, item))) return bad(item);
    }
    return {};
}

namespace {

/// "*", or partition:broker for each replica whose copying is held back.
bool is_replica(std::string_view text) {
    const size_t colon = text.find(':');
    return colon != std::string_view::npos && parse_number<uint32_t>(text.substr(0, colon)) &&
           parse_number<uint32_t>(text.substr(colon + 1));
}

/// What is asked of values that are given now and not of those that are found.
Status check_topic_list(const Setting& setting, std::string_view value) {
    if (!setting.name.ends_with(".throttled.replicas")) return {};
    const std::vector<std::string> items = split_list(value);
    const bool all = items.size() == 1 && items.front() == "*";
    if (all || std::ranges::all_of(items, is_replica)) return {};
    return fail(
        ErrorCode::invalid_config,
        fmt::format("{}={}: must be '*' or a list of replicas, partition:broker,partition:broker",
                    setting.name, value));
}

}  // namespace

Status check_topic_setting(std::string_view name, std::string_view value) {
    const Setting* setting = find_topic_setting(name);
    if (setting == nullptr) {
        return fail(ErrorCode::invalid_config, fmt::format("Unknown topic config name: {}", name));
    }
    TRY_STATUS(check_value(*setting, value));
    if (setting->type == SettingType::list) TRY_STATUS(check_topic_list(*setting, value));
    return {};
}

Result<std::map<std::string, int64_t>> address_limits(std::string_view text) {
    std::map<std::string, int64_t> limits;
    for (const std::string& item : split_list(text)) {
        // An IPv6 address has colons of its own.
        const size_t colon = item.rfind(':');
        const auto limit = colon == std::string::npos
                               ? std::nullopt
                               : parse_number<int64_t>(
                                     canonical_integer(java_trim(item.substr(colon + 1))));
        if (colon == 0 || !limit || *limit < 0) {
            return fail(ErrorCode::invalid_config,
                        fmt::format("{}={}: must look like 127.0.0.1:10", kAddressLimits, item));
        }
        const std::string host(java_trim(item.substr(0, colon)));
        const bool has_brackets = host.starts_with('[') && host.ends_with(']');
        const auto address = parse_ip_address(has_brackets ? host.substr(1, host.size() - 2) : host);
        limits[address ? ip_address_text(address->span()) : host] = *limit;
    }
    return limits;
}

std::string_view nearest_broker_setting(std::string_view name) {
    if (name.size() > 200) return {};
    std::string_view best;
    size_t best_distance = std::max<size_t>(2, name.size() / 3) + 1;
    for (const Setting& row : broker_settings()) {
        // The distance is at least the difference in length, which costs nothing to find.
        const size_t longer = std::max(name.size(), row.name.size());
        if (longer - std::min(name.size(), row.name.size()) >= best_distance) continue;
        const size_t d = distance(name, row.name);
        if (d < best_distance) {
            best_distance = d;
            best = row.name;
        }
    }
    return best;
}

std::vector<std::string> split_list(std::string_view text) {
    std::vector<std::string> items;
    while (!text.empty()) {
        const size_t comma = text.find(',');
        const std::string_view item = trimmed(text.substr(0, comma), " \t\r\n\f\v");
        if (!item.empty()) items.emplace_back(item);
        if (comma == std::string_view::npos) break;
        text.remove_prefix(comma + 1);
    }
    return items;
}

namespace {

/// Of a broker setting, also for one listener or mirror alone.
const Setting* row_of(std::string_view name) {
    static constexpr Setting kOfMirror{
        mirror_setting::kPrefix, SettingType::password, "", "", Update::read_only, ""};
    if (name.starts_with(mirror_setting::kPrefix)) return &kOfMirror;
    const Setting* const row = find_broker_setting(name);
    return row == nullptr ? find_listener_setting(name) : row;
}

}  // namespace

Status Settings::set(std::string_view name, std::string_view value, Source source) {
    const Setting* setting = row_of(name);
    if (setting == nullptr)
        return fail(ErrorCode::not_found, fmt::format("unknown setting {}", name));
    // Kafka validates the case of this value only where it is set for all listeners.
    const bool ignores_case = setting->name == "ssl.client.auth" && name != setting->name;
    const std::string given = ignores_case ? ascii_lower(value) : std::string(value);
    TRY_STATUS(check_value(*setting, given));
    const auto found = values_.find(name);
    if (found != values_.end() && found->second.source > source) return {};
    values_.insert_or_assign(std::string(name), Value{plain_value(*setting, given), source});
    // An implied value has the weakest source, so that an explicit one replaces it.
    if (name == setting::kOttlaRemoteStorage.name && !java_trim(given).empty())
        values_.try_emplace(std::string(setting::kRemoteLogStorageSystemEnable.name), "true",
                            Source::default_value);
    return {};
}

std::optional<std::string_view> Settings::view(std::string_view name) const {
    const auto found = values_.find(name);
    if (found != values_.end()) return found->second.text;
    const Setting* setting = row_of(name);
    CHECK(setting != nullptr, "only settings of the table are read");
    return setting->default_value;
}

std::optional<std::string> Settings::find(std::string_view name) const {
    return std::optional<std::string>(view(name));
}

Settings::Source Settings::source(std::string_view name) const {
    const auto found = values_.find(name);
    return found == values_.end() ? Source::default_value : found->second.source;
}

std::string Settings::text(TextKey key) const {
    const auto value = view(key);
    CHECK(value.has_value(), "the setting has a value");
    return std::string(*value);
}

int64_t Settings::number(NumberKey key) const {
    const auto value = parse_number<int64_t>(view(key).value_or(""));
    CHECK(value.has_value(), "the setting has a value, which was checked when it was set");
    return *value;
}

bool Settings::flag(FlagKey key) const { return view(key) == "true"; }

std::vector<std::string> Settings::list(ListKey key) const {
    return split_list(view(key).value_or(""));
}

std::optional<std::string_view> Settings::topic_default_source(
    std::string_view topic_setting) const {
    for (const std::string_view synonym : broker_synonyms(topic_setting)) {
        if (is_set(synonym)) return synonym;
    }
    return std::nullopt;
}

std::optional<std::string> Settings::topic_default(std::string_view topic_setting) const {
    const Setting* setting = find_topic_setting(topic_setting);
    CHECK(setting != nullptr, "only settings of the table are read");
    if (const auto synonym = topic_default_source(topic_setting)) {
        const std::string value = text(TextKey(*synonym));
        const int64_t unit = milliseconds_per_unit(*synonym);
        if (unit == 1) return value;
        const int64_t count = parse_number<int64_t>(value).value_or(0);
        if (count > std::numeric_limits<int64_t>::max() / unit) {
            return std::to_string(std::numeric_limits<int64_t>::max());
        }
        return std::to_string(count < 0 ? -1 : count * unit);
    }
    if (!setting->default_value) return std::nullopt;
    return std::string(*setting->default_value);
}

std::optional<std::string> topic_override(const TopicOverrides& overrides, TopicTextKey key) {
    const auto found = overrides.find(key.name);
    if (found == overrides.end()) return std::nullopt;
    const Setting* setting = find_topic_setting(key);
    CHECK(setting != nullptr, "only settings of the table are read");
    if (!check_value(*setting, found->second)) return std::nullopt;
    return plain_value(*setting, found->second);
}

std::string topic_text(const Settings& settings,
                       const TopicOverrides& overrides,
                       TopicTextKey key) {
    if (auto own = topic_override(overrides, key)) return *std::move(own);
    return settings.topic_default(key).value_or("");
}

int64_t topic_number(const Settings& settings,
                     const TopicOverrides& overrides,
                     TopicNumberKey key) {
    const auto value = parse_number<int64_t>(topic_text(settings, overrides, key));
    CHECK(value.has_value(), "checked when it was set");
    return *value;
}

bool topic_flag(const Settings& settings, const TopicOverrides& overrides, TopicFlagKey key) {
    return topic_text(settings, overrides, key) == "true";
}

Status check_topic_overrides(const Settings& settings, const TopicOverrides& overrides) {
    const int64_t least = topic_number(settings, overrides, topic_setting::kMinCompactionLagMs);
    const int64_t most = topic_number(settings, overrides, topic_setting::kMaxCompactionLagMs);
    if (least <= most) return {};
    return fail(ErrorCode::invalid_config,
                fmt::format("conflict topic config setting min.compaction.lag.ms ({}) > "
                            "max.compaction.lag.ms ({})",
                            least, most));
}

}  // namespace ottla
