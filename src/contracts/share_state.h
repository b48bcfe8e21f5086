// SPDX-License-Identifier: Apache-2.0
// What other features need of the delivery state of share groups. Implemented by features/share, on
// every shard.
#pragma once

#include <string>
#include <vector>

#include "ottla/result.h"
#include "ottla/task.h"
#include "shard/placement.h"

namespace ottla::broker {

struct ShareStateInit {
    PartitionKey partition;
    int32_t state_epoch = 0;
    /// With -1, the first fetch applies share.auto.offset.reset.
    Offset start_offset{-1};
};

struct ShareStateResult {
    PartitionKey partition;
    ErrorCode error = ErrorCode::none;
    std::string message;
    /// The rest is set by `read_summary`. A partition without state has a start offset of -1.
    int32_t state_epoch = 0;
    LeaderEpoch leader_epoch{0};
    Offset start_offset{-1};
    /// Finished records at or above the start offset, or -1 if unknown.
    int32_t delivery_complete_count = -1;
    /// The partition's leader epoch at the last write, or -1. No record of a later epoch is finished.
    LeaderEpoch log_epoch = kNoLeaderEpoch;
};

/// Calls the share coordinator of each partition, which may be this node, another one, or a Kafka
/// broker. It creates __share_group_state if necessary, and retries while a coordinator moves or
/// loads. After 15 seconds, or when the broker stops, the error is coordinator_not_available.
/// There is one result for each partition, in the order given.
class ShareStateClient {
public:
    using Results = std::vector<ShareStateResult>;

    virtual Task<Results> initialize(std::string group, std::vector<ShareStateInit> partitions) = 0;
    virtual Task<Results> remove(std::string group, std::vector<PartitionKey> partitions) = 0;
    virtual Task<Results> read_summary(std::string group, std::vector<PartitionKey> partitions) = 0;

protected:
    ~ShareStateClient() = default;
};

/// One group in one partition that this shard leads. Counters start when the leader loads it.
struct ShareDelivery {
    std::string group;
    std::string topic;
    PartitionIndex partition;
    Offset start_offset;
    /// Unfinished records below the high watermark.
    int64_t lag = 0;
    /// Records that consumers hold now.
    int64_t in_flight = 0;
    /// Deliveries with a delivery count above 1.
    int64_t redeliveries = 0;
    int64_t accepted = 0;
    int64_t released = 0;
    int64_t rejected = 0;
    int64_t expired_locks = 0;
    int64_t dead_letters = 0;
    int64_t expired = 0;
    /// Unfinished records of a queue that left the log.
    int64_t deleted = 0;
    /// Records that wait for their back-off, their delivery time or their key. -1 unless a queue is loaded.
    int64_t waiting_retry = -1;
    int64_t waiting_delay = -1;
    int64_t waiting_key = -1;
    /// For how long a record has been due that the queue has no capacity to read. -1 unless a queue is loaded.
    int64_t late_seconds = -1;
    /// How far a loaded queue has read the log, and how many of those records a consumer could get now.
    Offset read_end = kNoOffset;
    int64_t ready = 0;
};

/// A queue that is so late is logged, and shown by health.
inline constexpr int64_t kLateQueueSeconds = 5;

class ShareReporter {
public:
    /// Appends the share partitions that this shard has in memory: those that were fetched from
    /// since it became their leader, until some minutes after their last consumer has left.
    virtual void report(std::vector<ShareDelivery>& deliveries) const = 0;

protected:
    ~ShareReporter() = default;
};

}  // namespace ottla::broker
