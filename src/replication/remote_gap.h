// SPDX-License-Identifier: Apache-2.0
// The remote gap: the offsets between the log start and the local start of a log whose tiering was turned off
// (docs/adr/0300). Their remote segments are deleted, but another replica may still have the records on its disk.
//
// Invariant: only a leader closes the gap by moving the log start. A follower learns that start, and copies what it
// lacks above it like the records of a missing segment (repair.h). Nobody can read a gap.
#pragma once

#include <cstdint>

#include "replication/replica_set.h"
#include "storage/log/log.h"

namespace ottla::replication {

inline bool has_remote_gap(const storage::Log& log) {
    return log.has_remote_part() && !log.config().tiering.is_enabled;
}

enum class GapStep : uint8_t {
    wait,        ///< A replica that may have more has not reported yet, or is not in sync yet.
    give_way,    ///< An in-sync replica has earlier records.
    move_start,  ///< No replica has any of the gap.
};

/// What a replica does that was elected with a gap. Followers report their first local record as their log start.
GapStep next_gap_step(const ReplicaSet& replicas, Offset local_start);

}  // namespace ottla::replication
