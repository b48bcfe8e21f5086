// SPDX-License-Identifier: Apache-2.0
// When a Produce request may be acknowledged for one partition.
//
//   acks=all   the high watermark covers the records
//   acks=1     they are durable on the leader, and the leader's metadata is current (raft/quorum_contact.h). A leader
//              that was paused or is out of contact may have been replaced. It acknowledges only what the high
//              watermark covers, which needs no controller, until its metadata is current again
//
// A leader that hears neither controllers nor followers sends producers away (replication/isolation.h).
#pragma once

#include "ottla/task.h"
#include "replication/partition.h"
#include "shard/placement.h"

namespace ottla::broker {

class Shard;

/// not_leader_or_follower if this broker is isolated and the partition needs its followers.
[[nodiscard]] Status check_not_isolated(Shard& shard, const replication::Partition& partition);

/// On the shard that owns `key`; `acks` is 1 or -1.
Task<Status> wait_for_acks(
    Shard& shard, PartitionKey key, replication::Appended records, int16_t acks, Instant deadline);

}  // namespace ottla::broker
