// SPDX-License-Identifier: Apache-2.0
// A segment in the remote store, as `__remote_log_metadata` describes it.
// pure
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "ottla/types.h"
#include "storage/segment/leader_epochs.h"

namespace ottla::remote {

struct RemotePartition {
    std::string topic;
    Uuid topic_id;
    PartitionIndex index;
    auto operator<=>(const RemotePartition&) const = default;
};

/// Kafka's values. Only a segment whose copy has finished is readable.
enum class SegmentState : int8_t { copy_started, copy_finished, delete_started, delete_finished };

struct RemoteSegment {
    Uuid id;  ///< random, new for each attempt to copy
    Offset start;
    Offset end;  ///< exclusive, unlike Kafka's field
    WallTime max_timestamp = kNoTimestamp;
    WallTime event_time = kNoTimestamp;
    BrokerId broker = kNoBroker;
    uint32_t size = 0;
    SegmentState state = SegmentState::copy_started;
    bool is_txn_index_empty = false;
    std::vector<storage::EpochStart>
        epochs;                   ///< rising; from `start` or, if that was higher, the log start
    std::string custom_metadata;  ///< of the plugin that wrote it
    /// The topic's name in the keys of its objects, which an undelete may have changed since.
    /// Empty: the name that its partition has.
    std::string topic;
    bool operator==(const RemoteSegment&) const = default;
};

}  // namespace ottla::remote
