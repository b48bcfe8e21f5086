// SPDX-License-Identifier: Apache-2.0
// The groups' offsets in a failover, which needs neither the source nor the memory of the syncing broker.
//
// Invariant: after a failover that succeeds, no mirrored offset lies below its log start. A consumer with such an offset
// would follow auto.offset.reset, and by default skip to the end.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "features/mirroring/destination.h"
#include "features/mirroring/findings/findings.h"

namespace ottla::mirroring {

/// Makes `sync` have the offsets that the coordinators here have, as far as those respond at once.
Task<> read_local_offsets(Destination& destination, std::string mirror, SyncState& sync);

struct RaisedGroups {
    std::set<std::string> raised;
    /// Those whose coordinator runs 0.5.0, and cannot do it.
    std::set<std::string> unsupported;
    /// It names a group whose coordinator has not responded by the deadline.
    Status status;
};

/// After the switch, which `survey` is of. Mirrored offsets below the log start of a failed-over topic move up to it, and
/// the groups that `findings` name as without an offset start there.
Task<RaisedGroups> raise_to_log_starts(Destination& destination,
                                       std::string mirror,
                                       const Topics& topics,
                                       const Survey& survey,
                                       const Findings& findings,
                                       Instant deadline);

}  // namespace ottla::mirroring
