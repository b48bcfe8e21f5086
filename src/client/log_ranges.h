// SPDX-License-Identifier: Apache-2.0
// The log starts and high watermarks of partitions. A partition whose leader is missing or does not respond
// costs a few seconds at most, and does not hide the others.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>

#include "base/log_range.h"
#include "client/client.h"

namespace ottla::client {

inline constexpr Duration kLeaderTimeout = std::chrono::seconds(5);

/// Nothing for a partition that is offline. One that does not exist has no entry.
using LogRanges = std::map<TopicPartition, std::optional<LogRange>>;

Task<Result<LogRanges>> request_log_ranges(Client& client,
                                           std::set<TopicPartition> partitions,
                                           Instant deadline);

}  // namespace ottla::client
