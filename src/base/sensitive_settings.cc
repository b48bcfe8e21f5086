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

}  // namespace

std::string without_url_logins(std::string_view message) { return hide_url_logins(message, " \""); }

SensitiveSettings::SensitiveSettings(const Settings& settings)
    : listed_(settings.list(setting::kOttlaSensitiveSettings)) {}

bool SensitiveSettings::is_listed(std::string_view name) const {
    if (listed_.empty()) return false;
    const Setting* const general = find_listener_setting(name);
    return std::ranges::count(listed_, name) > 0 ||
           (general != nullptr && std::ranges::count(listed_, general->name) > 0);
}

bool SensitiveSettings::is_secret(std::string_view name) const {
    const Setting* row = find_broker_setting(name);
    if (row == nullptr) row = find_listener_setting(name);
    return row == nullptr || row->type == SettingType::password || is_listed(name);
}

std::string SensitiveSettings::shown(std::string_view name, std::string_view value) const {
    return is_secret(name) ? std::string(kHiddenValue) : hide_url_logins(value, "");
}

std::string SensitiveSettings::scrubbed(std::string_view message) const {
    std::string text = without_url_logins(message);
    for (const std::string& listed : listed_) {
        // The error for a listener's setting has only the general name.
        const Setting* const general = find_listener_setting(listed);
        const std::string start = std::string(general != nullptr ? general->name : listed) + '=';
        for (size_t at = text.find(start); at != std::string::npos; at = text.find(start, at)) {
            at += start.size();
            // A value can contain spaces, and the error for an invalid one continues with these words.
            size_t end = text.find(": must ", at);
            if (end == std::string::npos) end = std::min(text.find(' ', at), text.size());
            text.replace(at, end - at, kHiddenValue);
        }
    }
    return text;
}

}  // namespace ottla
