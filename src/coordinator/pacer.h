// SPDX-License-Identifier: Apache-2.0
// Pacer: makes the coordinators of a shard pause after they have held its event loop for long. A machine cannot yield
// inside a decision, and hundreds of members of a large group may each need an expensive one.
// pure
#pragma once

#include <algorithm>
#include <utility>

#include "ottla/types.h"

namespace ottla::coordinator {

class Pacer {
public:
    /// `loop_time` is Runtime::now(), which stays the same until the event loop has looked at the network again.
    void charge(Instant loop_time, Instant began, Instant ended) {
        constexpr Duration kMaxWork = std::chrono::milliseconds(20);
        constexpr Duration kMaxPause = std::chrono::milliseconds(50);
        if (began < loop_time) return;  // It has waited, so others have run.
        if (std::exchange(loop_time_, loop_time) != loop_time) work_ = {};
        work_ += ended - began;
        if (work_ > kMaxWork) resume_at_ = ended + std::min(work_ / 8, kMaxPause);
    }
    [[nodiscard]] Instant resume_at() const { return resume_at_; }

private:
    Instant loop_time_;
    Duration work_{};
    Instant resume_at_;
};

}  // namespace ottla::coordinator
