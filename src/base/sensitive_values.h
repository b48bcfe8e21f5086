// SPDX-License-Identifier: Apache-2.0
// Errors quote values in many forms, so a hidden value is also recognized by its text.
// pure
#pragma once

#include <string>

#include "ottla/settings.h"

namespace ottla {

/// An error about `settings`, without the values of those in ottla.sensitive.settings, the items of such values, and
/// logins in URLs. An item of one or two characters stays, because it cannot be told from the error's own words.
std::string without_sensitive_values(std::string error, const Settings& settings);

}  // namespace ottla
