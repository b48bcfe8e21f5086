// SPDX-License-Identifier: Apache-2.0
// What a broker says about the backup in its remote store, besides failures.
// pure
#pragma once

#include <map>
#include <string_view>
#include <vector>

#include "health/node.h"
#include "ottla/metrics.h"

namespace ottla::health {

/// An assessment shows a condition of this kind as a check. Only `missing_store` is a fault.
inline constexpr std::string_view kBackupCheck = "backup";

/// The topics that the backup lacks by choice or after an upgrade, by the reason.
using ExcludedTopics = std::map<std::string_view, Tally>;

/// `metrics`: those of the first shard.
std::vector<Condition> backup_conditions(const Metrics& metrics,
                                         bool is_rehearsal,
                                         const ExcludedTopics& excluded);
/// Of a broker without a store that leads partitions which a backup would have. It counts only if
/// another broker has a store.
Condition missing_store(const Tally& partitions);

}  // namespace ottla::health
