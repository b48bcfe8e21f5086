// SPDX-License-Identifier: Apache-2.0
// Witness: hears who leads and what a node takes for committed, as it happens, so that the simulator can
// compare it with what the other nodes say (DESIGN 5, invariants 1 and 2). In production there is none. pure
#pragma once

#include <span>

#include "ottla/buffer.h"
#include "ottla/types.h"

namespace ottla::storage {
class Log;
}  // namespace ottla::storage

namespace ottla {

/// One replica of a partition, and the leader epoch that it is in.
struct WitnessedReplica {
    BrokerId node;
    const Uuid& topic_id;
    const TopicPartition& name;
    LeaderEpoch epoch;
};

class Witness {
public:
    /// `node` leads the metadata quorum in `epoch`.
    virtual void leads_quorum(BrokerId node, LeaderEpoch epoch) = 0;
    /// `node` tells another one that it votes for `candidate`, perhaps itself, in `epoch`.
    virtual void votes(BrokerId node, LeaderEpoch epoch, BrokerId candidate) = 0;
    /// `node` applies these batches of the metadata log: they are committed. In the order of the log,
    /// and again from its snapshot on after each start.
    virtual void metadata_committed(BrokerId node, std::span<const Buffer> batches) = 0;
    /// The replica begins to lead its epoch with a log that ends at `log_end`.
    virtual void leads_partition(const WitnessedReplica& replica, Offset log_end) = 0;
    /// The replica's high watermark moved to `end`; the record before it was written in `last_epoch`.
    virtual void records_committed(const WitnessedReplica& replica,
                                   Offset end,
                                   LeaderEpoch last_epoch) = 0;
    /// The replica's log was opened, synced or truncated, and is durable up to `end`. `last_epoch` is that of the
    /// record before `end`, or kNoLeaderEpoch if the log has none.
    virtual void records_durable(const WitnessedReplica& replica,
                                 Offset end,
                                 LeaderEpoch last_epoch) = 0;
    /// The starts of a log on a node with tiered storage: after the local one has moved, and before decisions that rest on them.
    virtual void tiered_log(BrokerId /*node*/, const storage::Log& /*log*/) {}
    /// A node applies this value of `__remote_log_metadata`. In order, and again after each start.
    virtual void remote_metadata_committed(const Buffer& /*value*/) {}

protected:
    ~Witness() = default;
};

}  // namespace ottla
