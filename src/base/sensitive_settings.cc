// SPDX-License-Identifier: Apache-2.0
#include "base/sensitive_settings.h"

#include <algorithm>

#include "base/java_text.h"
#include "base/listener_settings.h"
#include "base/settings/access.h"

namespace ottla {
namespace {

/// `url` begins behind its scheme. A secret key can contain '/' and '@', so a login reaches to the last '@'.
std::string without_login(std::string_view url) {
    constexpr std::string_view kSecretWords[] = {"credential", "key",       "pass", "secret",
                                                 "sig=",       "signature", "token"};
    std::string shown;
    const size_t login_end = url.rfind('@');
    const bool is_in_path = url.find_first_of("/?") < url.find_first_of(":@");
    if (login_end != std::string_view::npos && !is_in_path) {
        // The '@' may also belong to a secret in the query, which then continues behind it.
        if (url.substr(0, login_end).contains('?')) return std::string(kHiddenValue);
        shown = kHiddenValue;
        url.remove_prefix(login_end);
    }
    const size_t query_start = std::min(url.find('?'), url.size());
    const std::string query = ascii_lower(url.substr(query_start));
    const auto is_in_query = [&query](std::string_view word) { return query.contains(word); };
    if (std::ranges::none_of(kSecretWords, is_in_query)) return shown.append(url);
    return shown.append(url.substr(0, query_start + 1)).append(kHiddenValue);
}

std::string hide_url_logins(std::string_view text, std::string_view url_ends) {
    constexpr std::string_view kSchemeEnd = "://";
    std::string shown;
    for (size_t at = text.find(kSchemeEnd); at != std::string_view::npos;
         at = text.find(kSchemeEnd)) {
        shown += text.substr(0, at + kSchemeEnd.size());
        text.remove_prefix(at + kSchemeEnd.size());
        std::string_view url = text.substr(0, text.find(kSchemeEnd));
        url = url.substr(0, url.find_first_of(url_ends));
        shown += without_login(url);
        text.remove_prefix(url.size());
    }
    return shown.append(text);
}

/// Only these settings are searched for a login without a scheme, because voters and principals have '@' too.
constexpr std::string_view kEndsOfUrlSettings[] = {".url", ".listener", "ottla.remote.storage"};

std::string url_without_login(std::string_view url) {
    return url.contains("://") ? hide_url_logins(url, "") : without_login(url);
}

/// Replaces the value in each NAME=VALUE by what `shown` makes of it.
template <class Show>
void replace_values(std::string& text, std::string_view name, Show shown) {
    const std::string start = std::string(name) + '=';
    for (size_t at = text.find(start); at != std::string::npos; at = text.find(start, at)) {
        at += start.size();
        // A value can contain spaces, and the error for an invalid one continues with these words.
        size_t end = text.find(": must ", at);
        if (end == std::string::npos) end = std::min(text.find(' ', at), text.size());
        text.replace(at, end - at, shown(std::string_view(text).substr(at, end - at)));
    }
}

}  // namespace

std::string without_url_logins(std::string_view message) { return hide_url_logins(message, " \""); }

SensitiveSettings::SensitiveSettings(const Settings& settings)
    : listed_(settings.list(setting::kOttlaSensitiveSettings)) {}

bool SensitiveSettings::is_listed(std::string_view name) const {
    if (listed_.empty()) return false;
    const Setting* const general = find_listener_setting(name);
    return std::ranges::any_of(listed_, [&](const std::string& listed) {
        const std::string lower = ascii_lower(listed);
        return listed == name || lower == name || (general != nullptr && lower == general->name);
    });
}

bool SensitiveSettings::is_secret(std::string_view name) const {
    const Setting* row = find_broker_setting(name);
    if (row == nullptr) row = find_listener_setting(name);
    return row == nullptr || row->type == SettingType::password || is_listed(name);
}

std::string SensitiveSettings::shown(std::string_view name, std::string_view value) const {
    if (is_secret(name)) return std::string(kHiddenValue);
    const auto is_end = [name](std::string_view end) { return name.ends_with(end); };
    return std::ranges::any_of(kEndsOfUrlSettings, is_end) ? url_without_login(value)
                                                           : hide_url_logins(value, "");
}

std::string SensitiveSettings::scrubbed(std::string_view message) const {
    std::string text = without_url_logins(message);
    for (const std::string_view end : kEndsOfUrlSettings)
        replace_values(text, end, url_without_login);
    for (const std::string& listed : listed_) {
        const std::string name = ascii_lower(listed);
        // The error for a listener's setting has only the general name.
        const Setting* const general = find_listener_setting(name);
        const auto hidden = [](std::string_view /*value*/) { return kHiddenValue; };
        replace_values(text, general != nullptr ? general->name : name, hidden);
        if (name != listed) replace_values(text, listed, hidden);
    }
    return text;
}

}  // namespace ottla
