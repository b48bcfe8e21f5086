// SPDX-License-Identifier: Apache-2.0
// StateLog: the partition of an internal topic as its coordinator needs it. The broker gives it
// (features/groups/group_coordinators.cc) over the replicated partition of the same shard; tests give a vector.
//
// Errors are the partition's own: not_leader_or_follower, kafka_storage_error, not_enough_replicas ...
// After an error nothing of that batch is in the log.
#pragma once

#include "ottla/buffer.h"
#include "ottla/result.h"
#include "ottla/task.h"
#include "ottla/types.h"
#include "records/control.h"

namespace ottla::coordinator {

class StateLog {
public:
    [[nodiscard]] virtual Offset log_start() const = 0;
    [[nodiscard]] virtual Offset log_end() const = 0;
    /// Nothing, 0, unless this broker has led without a break since `epoch`: others may have written what is
    /// committed now.
    [[nodiscard]] virtual Offset committed_end(LeaderEpoch epoch) const = 0;
    /// What a batch may take at most.
    [[nodiscard]] virtual size_t max_batch_bytes() const = 0;

    /// Whole committed batches, the first of which holds `from` or follows it; at least one, whatever
    /// its size, or nothing when there is none.
    virtual Task<Result<Buffer>> read(Offset from, size_t max_bytes) = 0;
    /// Where the first record stands now. fenced_leader_epoch unless this broker leads in `epoch`;
    /// would_block when the journal has no room: nothing happened, wait and ask again.
    virtual Result<Offset> append(LeaderEpoch epoch, Buffer batch) = 0;
    /// The same for the end of a transaction whose records are here.
    virtual Result<Offset> append_marker(LeaderEpoch epoch, const TransactionMarker& marker) = 0;
    virtual Task<> wait_for_room() = 0;
    /// For what was written in `epoch`. Fails when the leadership goes, also while it waits.
    virtual Task<Status> wait_committed(LeaderEpoch epoch, Offset end, Instant deadline) = 0;

protected:
    ~StateLog() = default;
};

}  // namespace ottla::coordinator
