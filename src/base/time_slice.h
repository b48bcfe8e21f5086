// SPDX-License-Identifier: Apache-2.0
// TimeSlice: lets other work run during a loop that grows with the cluster or a request.
//
//     if (slice.is_over()) co_await slice.yield();
//
// A slice ends after a fraction of a millisecond. Simulated work takes no time, so there a slice ends after
// a few iterations, and the simulator tries what can happen between two slices.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>

#include "ottla/precise_clock.h"

namespace ottla {

class TimeSlice {
public:
    explicit TimeSlice(Runtime& runtime) : runtime_(runtime) {}

    /// Once in each iteration. A short loop never reads the clock.
    bool is_over() {
        if (++iterations_ % kIterationsPerCheck != 0) return false;
        const auto* const clock = dynamic_cast<const PreciseClock*>(&runtime_);
        if (clock == nullptr) return true;
        const Instant now = clock->precise_now();
        if (!began_) began_ = now;
        return now - *began_ >= kLength;
    }
    YieldOp yield() {
        began_.reset();
        return runtime_.yield();
    }

private:
    static constexpr size_t kIterationsPerCheck = 8;
    static constexpr Duration kLength = std::chrono::microseconds(250);

    Runtime& runtime_;
    size_t iterations_ = 0;
    std::optional<Instant> began_;
};

}  // namespace ottla
