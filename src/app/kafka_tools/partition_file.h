// SPDX-License-Identifier: Apache-2.0
// The JSON files of kafka-reassign-partitions, kafka-leader-election and kafka-delete-records:
//
//   {"version": 1, "partitions": [{"topic": "t", "partition": 0, ...}]}
//   {"version": 1, "topics": [{"topic": "t"}]}
//
// pure
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "ottla/result.h"
#include "ottla/types.h"

namespace ottla::app {

struct PartitionEntry {
    std::vector<int32_t> replicas;
    /// One for each replica; "any" where the file leaves the choice to the broker.
    std::vector<std::string> log_dirs;
    std::optional<int64_t> offset;
    int64_t line = 0;
};
using PartitionFile = std::map<TopicPartition, PartitionEntry>;

/// It fails with the line if the file is malformed or empty, has an unknown field, or repeats a partition or a replica.
Result<PartitionFile> parse_partition_file(std::string_view text);
Result<std::set<std::string>> parse_topics_file(std::string_view text);
/// With replicas and log_dirs, in one line.
std::string partition_file_text(const PartitionFile& file);

}  // namespace ottla::app
