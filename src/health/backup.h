// SPDX-License-Identifier: Apache-2.0
// What a broker says about the backup in its remote store, besides failures.
// pure
#pragma once

#include <string_view>
#include <vector>

#include "health/node.h"
#include "ottla/metrics.h"

namespace ottla::health {

/// A condition of this kind is no fault. An assessment shows it as a check.
inline constexpr std::string_view kBackupCheck = "backup";

/// `metrics`: those of the first shard.
std::vector<Condition> backup_conditions(const Metrics& metrics, bool is_rehearsal);

}  // namespace ottla::health
