// SPDX-License-Identifier: Apache-2.0
#include "base/resource_settings.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/settings/resources.h"
#include "ottla/check.h"

namespace ottla {

namespace {

constexpr std::string_view kClientProperties[] = {
    "client_instance_id",    "client_id",         "client_software_name", "client_software_version",
    "client_source_address", "client_source_port"};

constexpr std::string_view kMatch{"match"};

std::unexpected<Error> bad_config(std::string detail) {
    return fail(ErrorCode::invalid_config, std::move(detail));
}

int64_t number_of(std::string_view text) {
    int64_t value = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
    CHECK(error == std::errc{} && end == text.data() + text.size(), "checked when it was set");
    return value;
}

/// ISO 8601, as Java reads a duration: P1DT2H, PT10S, not negative.
bool is_duration(std::string_view text) {
    if (!text.starts_with('P') || text.size() < 3) return false;
    std::string_view units = "D";
    bool in_time = false;
    bool in_number = false;
    bool any = false;
    for (const char c : text.substr(1)) {
        if (c == 'T' && !in_time && !in_number) {
            in_time = true;
            units = "HMS";
            any = false;
        } else if ((c >= '0' && c <= '9') || (c == '.' && in_number)) {
            in_number = true;
        } else if (in_number && units.contains(c)) {
            units.remove_prefix(units.find(c) + 1);
            in_number = false;
            any = true;
        } else {
            return false;
        }
    }
    return any && !in_number;
}

Status check_offset_reset(std::string_view value) {
    constexpr std::string_view kByDuration = "by_duration:";
    const bool known =
        value == "earliest" || value == "latest" ||
        (value.starts_with(kByDuration) && is_duration(value.substr(kByDuration.size())));
    if (known) return {};
    return bad_config(fmt::format(
        "share.auto.offset.reset={}: must be earliest, latest or by_duration:PT1H", value));
}

Status check_bounds(const Settings& settings, const GroupSetting& setting, std::string_view value) {
    const std::string_view name = setting.row.name;
    if (!setting.least.empty() && number_of(value) < settings.number(NumberKey(setting.least))) {
        return bad_config(fmt::format("{} must be greater than or equal to {}, which is {}", name,
                                      setting.least, settings.text(TextKey(setting.least))));
    }
    if (!setting.most.empty() && number_of(value) > settings.number(NumberKey(setting.most))) {
        return bad_config(fmt::format("{} must be less than or equal to {}, which is {}", name,
                                      setting.most, settings.text(TextKey(setting.most))));
    }
    return {};
}

Status check_one(const Settings& settings, std::string_view name, std::string_view given) {
    const GroupSetting* const setting = find_group_setting(name);
    if (setting == nullptr) return bad_config(fmt::format("Unknown group config name: {}", name));
    TRY_STATUS(check_value(setting->row, given));
    const std::string value = plain_value(setting->row, given);
    if (name == group_setting::kShareAutoOffsetReset.name) return check_offset_reset(value);
    if (name == group_setting::kErrorsDeadletterqueueTopicName.name && value.starts_with("__")) {
        return bad_config(
            fmt::format("{} must not begin with \"__\", as internal topics do", name));
    }
    return check_bounds(settings, *setting, value);
}

Status check_pattern(std::string_view pattern) {
    const size_t sign = pattern.find('=');
    const bool is_pair = sign != std::string_view::npos && sign + 1 < pattern.size() &&
                         pattern.find('=', sign + 1) == std::string_view::npos;
    const std::vector<std::string> property = split_list(pattern.substr(0, is_pair ? sign : 0));
    if (property.size() == 1 &&
        std::ranges::find(kClientProperties, property.front()) != std::end(kClientProperties)) {
        return {};
    }
    return bad_config(fmt::format("Illegal client matching pattern: {}", pattern));
}

}  // namespace

const GroupSetting* find_group_setting(std::string_view name) {
    const auto rows = group_settings();
    const auto found =
        std::ranges::find(rows, name, [](const GroupSetting& one) { return one.row.name; });
    return found == rows.end() ? nullptr : &*found;
}

std::optional<std::string> group_default(const Settings& settings, const GroupSetting& setting) {
    if (!setting.broker_setting.empty()) return settings.find(setting.broker_setting);
    if (!setting.row.default_value) return std::nullopt;
    return std::string(*setting.row.default_value);
}

int64_t group_number(const Settings& settings, const TopicOverrides& own, GroupNumberKey key) {
    const GroupSetting* const setting = find_group_setting(key);
    CHECK(setting != nullptr, "only settings of the table are read");
    const auto given = own.find(key.name);
    // One that Kafka let in, or that no longer fits, counts as not given.
    if (given == own.end() || !check_value(setting->row, given->second)) {
        return number_of(group_default(settings, *setting).value_or("0"));
    }
    int64_t value = number_of(plain_value(setting->row, given->second));
    if (!setting->least.empty())
        value = std::max(value, settings.number(NumberKey(setting->least)));
    if (!setting->most.empty()) value = std::min(value, settings.number(NumberKey(setting->most)));
    return value;
}

Status check_group_settings(const Settings& settings, const TopicOverrides& own) {
    for (const auto& [name, value] : own) TRY_STATUS(check_one(settings, name, value));
    for (const std::string protocol : {"consumer", "share", "streams"}) {
        const std::string session = protocol + ".session.timeout.ms";
        const std::string heartbeat = protocol + ".heartbeat.interval.ms";
        if (!own.contains(session) && !own.contains(heartbeat)) continue;
        const int64_t timeout = group_number(settings, own, GroupNumberKey(session));
        if (timeout > group_number(settings, own, GroupNumberKey(heartbeat))) continue;
        return bad_config(fmt::format("{} must be greater than {}", session, heartbeat));
    }
    return {};
}

Status check_client_metrics(const TopicOverrides& own) {
    const auto rows = client_metrics_settings();
    for (const auto& [name, value] : own) {
        const auto row = std::ranges::find(rows, name, &Setting::name);
        if (row == rows.end()) {
            return fail(ErrorCode::invalid_request,
                        fmt::format("Unknown client metrics configuration: {}", name));
        }
        if (const Status fits = check_value(*row, value); !fits) {
            // As in Kafka, a number out of range has another code than what is no number.
            Setting unbounded = *row;
            unbounded.bounds = {};
            const bool is_out_of_range =
                row->type == SettingType::int32 && check_value(unbounded, value);
            return fail(is_out_of_range ? ErrorCode::invalid_request : ErrorCode::invalid_config,
                        fits.error().detail);
        }
        if (name != kMatch) continue;
        for (const std::string& pattern : split_list(value)) TRY_STATUS(check_pattern(pattern));
    }
    return {};
}

}  // namespace ottla
