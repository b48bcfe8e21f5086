// SPDX-License-Identifier: Apache-2.0
// Where the logs of partitions begin and end, and where they were at a time (ListOffsets), for partitions
// of any topics at once: one request to each leader.
#pragma once

#include <map>
#include <vector>

#include "client/client.h"
#include "client/record_types.h"

namespace ottla::client {

/// What ListOffsets may be asked for besides a time in milliseconds.
inline constexpr int64_t kLogEnd = -1;
inline constexpr int64_t kLogStart = -2;

/// The offset of each partition at `timestamp`: of the first record that is not older. kNoOffset where there
/// is none. Leaders that have moved are looked up again until `deadline`; any other error of a partition
/// fails the whole, by name.
Task<Result<std::map<TopicPartition, Offset>>> offsets_at(
    Client& client,
    std::vector<TopicPartition> partitions,
    int64_t timestamp,
    Instant deadline,
    Isolation isolation = Isolation::read_uncommitted);

}  // namespace ottla::client
