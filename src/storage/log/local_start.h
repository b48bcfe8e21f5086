// SPDX-License-Identifier: Apache-2.0
// The two ways in which the local start of a tiered log moves ahead of its log start.
//
// Invariant: before the journal says that records are remote only, what cannot be rebuilt without them is in synced files:
// their leader epochs, and the producer snapshot at the local start. Kafka relies on the same two files.
//
// Errors: would_block if the log is busy or the disk has no space for those files. Nothing has changed then.
#pragma once

#include "storage/log/log.h"

namespace ottla::storage {

/// What a log knows of its remote part, [log_start, local_start).
struct RemoteState {
    Offset log_start;
    Offset local_start;
    LeaderEpochs epochs;
    Buffer producer_snapshot;
};

Task<Result<RemoteState>> remote_state_of(LogInstance& log);

/// Deletes the local segments below `offset`, the base of a segment. Their records are committed and in the remote store.
Task<Status> delete_local_before(Log& log, Offset offset);

/// Deletes all local segments of a log that ends before `base.local_start`, and continues there. A crash leaves the old log
/// or the new one. No append meanwhile. `corrupt` if the snapshot is.
Task<Status> restart_behind_remote(Log& log, RemoteState base);

}  // namespace ottla::storage
