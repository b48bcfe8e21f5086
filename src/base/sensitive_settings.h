// SPDX-License-Identifier: Apache-2.0
// What must not be shown of a broker's settings: passwords, the settings in ottla.sensitive.settings, and logins in
// URLs. Every view of a value asks here, wherever that value was set.
// pure
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "ottla/settings.h"

namespace ottla {

inline constexpr std::string_view kHiddenValue = "(hidden)";

/// For a message, in which a URL ends at a space or a quote: "s3://KEY:SECRET@bucket" becomes "s3://(hidden)@bucket".
std::string without_url_logins(std::string_view message);

class SensitiveSettings {
public:
    explicit SensitiveSettings(const Settings& settings);
    explicit SensitiveSettings(std::vector<std::string> listed) : listed_(std::move(listed)) {}

    /// Whether the operator has listed the setting, for its listener or for all listeners.
    [[nodiscard]] bool is_listed(std::string_view name) const;
    /// Whether all of the value is secret. That includes an unknown setting, which may be a mistyped password.
    [[nodiscard]] bool is_secret(std::string_view name) const;
    /// The value without its secret parts.
    [[nodiscard]] std::string shown(std::string_view name, std::string_view value) const;
    /// A log line or an error, without logins in URLs and without the value in NAME=VALUE of a listed setting.
    [[nodiscard]] std::string scrubbed(std::string_view message) const;

private:
    std::vector<std::string> listed_;
};

}  // namespace ottla
