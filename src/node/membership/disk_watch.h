// SPDX-License-Identifier: Apache-2.0
// DiskWatch: do this node's disks answer? Told once a turn when the oldest write began that is still pending.
//
// They hang when one write has been seen for the whole limit. Time is counted in turns: a pause of this process says
// nothing about its disks. Once others have taken over, one answer is not enough: the next write may hang as well.
// pure
#pragma once

#include "ottla/types.h"

namespace ottla::node {

class DiskWatch {
public:
    static constexpr Duration kTurn = std::chrono::milliseconds(500);

    explicit DiskWatch(Duration limit) : limit_(limit) {}

    /// `oldest`: kNever without a pending write.
    void look(Instant oldest, bool is_replaced) {
        const bool is_same = oldest != kNever && oldest == oldest_;
        oldest_ = oldest;
        waited_ = is_same ? waited_ + kTurn : Duration{};
        calm_turns_ = is_same ? 0 : std::min(calm_turns_ + 1, kCalmTurns);
        if (waited_ >= limit_) hangs_ = true;
        if (calm_turns_ >= (is_replaced ? kCalmTurns : 1)) hangs_ = false;
    }
    [[nodiscard]] bool hangs() const { return hangs_; }

private:
    static constexpr int kCalmTurns = 3;

    const Duration limit_;
    Instant oldest_ = kNever;
    Duration waited_{};
    int calm_turns_ = 0;
    bool hangs_ = false;
};

}  // namespace ottla::node
