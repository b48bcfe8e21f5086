// SPDX-License-Identifier: Apache-2.0
// Quotas as people write them, for `ottla quota`, `ottla apply` and kafka-configs. Names are checked
// here, because brokers accept the removal of a quota that does not exist. pure
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "ottla/result.h"

namespace ottla::app {

/// Nothing unless it is a positive number. 500.000 is refused too, because it may mean 500000.
std::optional<double> parse_quota_value(std::string_view text);

/// No value removes the quota. It fails for an unknown or repeated name, or a bad value.
Status add_quota_change(std::map<std::string, std::optional<double>>& changes,
                        const std::string& name,
                        const std::optional<std::string>& value);

}  // namespace ottla::app
