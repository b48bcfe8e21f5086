// SPDX-License-Identifier: Apache-2.0
// The active controller's part in taking slow disks out of the way of producers (docs/adr/0240).
//
//   mark       a broker reports a disk as slow, while half of the other brokers commit much faster
//   hand over  the partitions that are led from a marked disk get another leader (handovers.h). The leaders then take
//              the slow replicas out of their ISRs, and back in when they are needed (replication/replica_set.h)
//   unmark     the broker no longer reports the disk. It waits with that, longer after each relapse
//
// Invariant: a mark changes only on what its own broker has reported to this controller, so it outlasts an election.
// pure
#pragma once

#include <vector>

#include "controller/elections.h"
#include "protocol/metadata_records.h"

namespace ottla::controller {

/// The records that bring the marks in line with the brokers' reports. `view` has sessions.
std::vector<protocol::MetadataRecord> update_slow_disks(const ElectionView& view);
/// A replica on a slow disk has to take the place of `stopping` in this ISR. It judges by this controller's
/// min.insync.replicas, which can differ from the leader's.
bool needs_slow_replica(const ElectionView& view,
                        const metadata::Topic& topic,
                        const metadata::Partition& partition,
                        BrokerId stopping);
/// Meanwhile other changes of this partition leave `member` in the ISR. Only its own handover or fence removes it.
bool stays_for_slow_replica(const ElectionView& view,
                            const metadata::Topic& topic,
                            const metadata::Partition& partition,
                            BrokerId member);

}  // namespace ottla::controller
