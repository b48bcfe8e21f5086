// SPDX-License-Identifier: Apache-2.0
// LogObserver: what a log tells its partition.
#pragma once

#include "ottla/result.h"
#include "ottla/types.h"

namespace ottla::storage {

class Log;

/// Told, on the log's shard and in the middle of nothing else, what it may act on. Must not call
/// back into append or truncate_to of the same log from inside; it may wake waiters (Event, Op).
class LogObserver {
public:
    /// durable_end moved forward to `durable_end`.
    virtual void durable_end_moved(Log& log, Offset durable_end) = 0;
    /// The directory is offline: nothing that is still in doubt will ever become durable here.
    virtual void log_failed(Log& log, const Error& why) = 0;
    /// The disk is full: what is in doubt waits for space, nobody can say how long. It may become
    /// durable later; said again and again until it does.
    virtual void log_stalled(Log& /*log*/, const Error& /*why*/) {}
    /// Whether the cleaner may now remove tombstones and transaction markers that have expired.
    [[nodiscard]] virtual bool may_purge() const { return true; }
    /// It has removed some below `end`.
    virtual void purged(Offset /*end*/) {}

protected:
    ~LogObserver() = default;
};

}  // namespace ottla::storage
