// SPDX-License-Identifier: Apache-2.0
// How a log is asked to move to another directory, and how the move reports back.
#pragma once

#include <string>
#include <vector>

#include "ottla/result.h"
#include "ottla/task.h"
#include "ottla/types.h"

namespace ottla::storage {

class Log;

/// Told, on the log's shard, how a move comes along. It may call back into the LogStore.
class MoveObserver {
public:
    /// The move has copied `bytes` more. Returns how long it has to wait before it calls again with 0;
    /// zero lets it go on.
    virtual Task<Duration> throttle(size_t /*bytes*/) { co_return Duration(); }
    /// The copy has all that the log has. Nothing changes places before permit_swap.
    virtual void move_caught_up(Log& log, const std::string& log_dir) = 0;
    /// Good: the log is in `log_dir` now. `cancelled`: somebody wanted it so. Else what went wrong; the log
    /// is where it was. Not told at a clean stop, nor when the log is deleted.
    virtual void move_ended(Log& log, const std::string& log_dir, const Status& how) = 0;

protected:
    ~MoveObserver() = default;
};

struct NewMove {
    std::string log_dir;
    /// Null: the swap comes as soon as it can.
    MoveObserver* observer = nullptr;
    /// Folders that an earlier run began to copy to; removed when the new copy is known to the journal.
    std::vector<std::string> old_copies;
};

}  // namespace ottla::storage
