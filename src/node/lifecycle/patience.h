// SPDX-License-Identifier: Apache-2.0
// Patience: how a node waits for other nodes. A moment between two attempts; what is waited for is said in the log
// once it takes long, and again from time to time, so that nobody has to guess why a node is not ready. Every wait
// ends when the node stops. Belongs to the control shard.
#pragma once

#include <string>

#include "ottla/log.h"
#include "ottla/sync.h"

namespace ottla::node {

class Patience {
public:
    Patience(Runtime& runtime, Logger& log) : runtime_(runtime), log_(log), news_(runtime) {}
    Patience(const Patience&) = delete;
    Patience& operator=(const Patience&) = delete;

    /// `what` fits behind "waiting for"; empty: nothing worth a line. False: there is nothing to wait for any more, the node stops.
    Task<bool> wait_for(std::string what);
    /// Whoever waits looks again at once.
    void stir() { news_.notify_all(); }
    void end();
    [[nodiscard]] bool is_over() const { return over_; }

private:
    Runtime& runtime_;
    Logger& log_;
    std::string what_;
    Instant since_;
    Instant said_;
    bool over_ = false;
    Event news_;
};

}  // namespace ottla::node
