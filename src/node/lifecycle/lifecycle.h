// SPDX-License-Identifier: Apache-2.0
// Lifecycle: whether a node is running, has failed or is stopping, and the background tasks that have to end with it.
// It belongs to the control shard. Neither a failure nor a stop is ever undone.
#pragma once

#include <optional>

#include "node/lifecycle/patience.h"
#include "ottla/log.h"
#include "ottla/ports.h"
#include "ottla/sync.h"

namespace ottla::node {

class Lifecycle {
public:
    Lifecycle(Ports ports, Logger& log)
        : ports_(ports),
          log_(log),
          retries_(ports.runtime, log),
          interrupted_(ports.runtime),
          background_(ports.runtime) {}

    [[nodiscard]] const Ports& ports() const { return ports_; }
    [[nodiscard]] Runtime& runtime() const { return ports_.runtime; }
    [[nodiscard]] Logger& log() const { return log_; }

    /// The node cannot continue. Only the first failure counts.
    void fail_with(Error why);
    [[nodiscard]] const std::optional<Error>& failure() const { return failure_; }
    void begin_stopping();
    [[nodiscard]] bool is_stopping() const { return is_stopping_; }
    /// Returns the failure, or `cancelled` once the node is stopping.
    Task<Error> failed();

    /// Notified at the failure and at the stop.
    [[nodiscard]] Event& interrupted() { return interrupted_; }
    /// Ends early when interrupted.
    Task<> sleep_for(Duration span);
    /// How a start waits for other nodes.
    [[nodiscard]] Patience& retries() { return retries_; }
    /// Every background task holds a pass.
    [[nodiscard]] Gate& background() { return background_; }

private:
    const Ports ports_;
    Logger& log_;
    Patience retries_;
    std::optional<Error> failure_;
    bool is_stopping_ = false;
    Event interrupted_;
    Gate background_;
};

}  // namespace ottla::node
