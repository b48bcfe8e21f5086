// SPDX-License-Identifier: Apache-2.0
// What `ottla storage close --accept-loss` does to a log directory whose journals cannot be replayed.
//
// Each log keeps the valid batches of its segments, and gets those batches of the journals that continue them without a
// gap. It also keeps its log start offset. Then the journals are set aside (stale_state.h), and the next replay finds a
// catalogue that has every log scanned.
//
// Invariants: no valid batch at the front of a segment is changed. After a crash it can be run again.
#pragma once

#include <string>
#include <vector>

#include "ottla/ports.h"
#include "storage/directory/guard.h"

namespace ottla::storage {

/// The directory must be locked. Returns a line for the operator about each thing that was given up.
Task<Result<std::vector<std::string>>> salvage_directory(
    Ports ports, DirectorySync& syncs, std::string directory, Uuid directory_id, Guard guard);

}  // namespace ottla::storage
