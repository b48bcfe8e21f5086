// SPDX-License-Identifier: Apache-2.0
// When a Produce request may be acknowledged for one partition.
//
//   acks=all   the high watermark covers the records
//   acks=1     they are durable on the leader, and the leader's metadata is current (raft/quorum_contact.h). A leader
//              that was paused or is out of contact may have been replaced. It acknowledges only what the high
//              watermark covers, which needs no controller, until its metadata is current again. So does a leader that
//              is handing the partition over (replication/handover_holds.h)
//
// Such a leader reports no gap in a producer's sequence either, because its successor may have the missing batches.
// A leader that hears neither controllers nor followers sends producers away (replication/isolation.h).
#pragma once

#include "ottla/task.h"
#include "replication/handover_holds.h"
#include "replication/isolation.h"
#include "replication/partition.h"
#include "shard/placement.h"
#include "shard/services.h"

namespace ottla::broker {

class Acknowledgements {
public:
    Acknowledgements(const Services& services,
                     replication::Isolation& isolation,
                     replication::HandoverHolds& handovers)
        : runtime_(services.ports.runtime),
          partitions_(services.partitions),
          controller_(services.controller),
          isolation_(isolation),
          handovers_(handovers) {}

    /// not_leader_or_follower if this broker is isolated and the partition needs its followers.
    [[nodiscard]] Status check_not_isolated(const replication::Partition& partition) const;
    /// With acks=all, `wait` would succeed at once. That holds for most partitions of a request after the first.
    [[nodiscard]] bool is_committed(const PartitionKey& key,
                                    const replication::Appended& records) const;
    /// Nothing waits for such records, but a handover does.
    void appended_with_acks_0(const PartitionKey& key, Offset end) {
        handovers_.appended_with_acks_0({key.topic_id, key.index}, end, runtime_.now());
    }
    /// On the shard that owns `key`; `acks` is 1 or -1.
    Task<Status> wait(PartitionKey key,
                      replication::Appended records,
                      int16_t acks,
                      Instant deadline);
    /// not_leader_or_follower if another broker may have led the partition since that epoch.
    Task<Status> confirm_leadership(PartitionKey key, LeaderEpoch epoch);

private:
    Runtime& runtime_;
    const PartitionTable& partitions_;
    ControllerClient& controller_;
    replication::Isolation& isolation_;
    replication::HandoverHolds& handovers_;
};

}  // namespace ottla::broker
