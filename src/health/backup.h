// SPDX-License-Identifier: Apache-2.0
// What a broker says about the backup in its remote store, besides failures.
// pure
#pragma once

#include <map>
#include <string_view>
#include <vector>

#include "health/node.h"
#include "health/survey.h"
#include "ottla/metrics.h"

namespace ottla::health {

/// An assessment shows a condition of this kind as a check. Only `missing_store` is a fault.
inline constexpr std::string_view kBackupCheck = "backup";
/// A broker's problem from its start until it has checked that the store is this cluster's.
inline constexpr std::string_view kStoreNotAccepted = "has not accepted the remote store yet";

/// The topics that the backup lacks by choice or after an upgrade, by the reason.
using ExcludedTopics = std::map<std::string_view, Tally>;

/// `metrics`: those of the first shard.
std::vector<Condition> backup_conditions(const Metrics& metrics,
                                         bool is_rehearsal,
                                         const ExcludedTopics& excluded);
/// Of a broker without a store that leads partitions which a backup would have. It counts only if
/// another broker has a store.
Condition missing_store(const Tally& partitions);
/// All brokers run, and some are still checking the store. That ends within seconds, so it is worth waiting for.
bool is_checking_store(const Survey& survey);

}  // namespace ottla::health
