// SPDX-License-Identifier: Apache-2.0
// What the replicas of each partition took for committed, and whether another one ever contradicted it (DESIGN 5,
// invariant 2). Clients see only leaders; this sees followers too, at the event in which they go wrong.
//
//   a leader epoch has one leader, once: so an offset and an epoch name one record and all before it
//   logs agree below the high watermark: the same offset has the same epoch, and epochs never fall
//   a new leader has everything that was committed in earlier epochs
// pure
#pragma once

#include <map>
#include <string>
#include <utility>

#include "ottla/witness.h"

namespace ottla::sim {

class ReplicaHistory {
public:
    /// As ottla/witness.h has them. Each gives what is wrong with it; empty when nothing is.
    std::string led(const WitnessedReplica& replica, Offset log_end);
    std::string committed(const WitnessedReplica& replica, Offset end, LeaderEpoch last_epoch);
    /// An unclean election began `epoch`: what was committed before it may be contradicted.
    void forget_before(const WitnessedReplica& replica, LeaderEpoch epoch);

private:
    struct Facts {
        std::map<LeaderEpoch, BrokerId> leaders;
        std::map<LeaderEpoch, Offset> high_watermarks;  ///< the highest of each epoch
        std::map<Offset, LeaderEpoch> written_in;       ///< of committed records
        LeaderEpoch first_valid_epoch{0};
    };
    std::map<std::pair<Uuid, PartitionIndex>, Facts> partitions_;
};

}  // namespace ottla::sim
