// SPDX-License-Identifier: Apache-2.0
// StepMonitor: finds the steps that hold an event loop for long, and names them (ottla/activity.h).
//
// After each step it reads the kernel's coarse clock, which costs a few nanoseconds. It reads the thread's CPU
// time only when that clock has ticked. So a step is overestimated by up to one tick, 1 to 10 ms by the
// kernel's configuration, in which shorter steps ran. It belongs to the thread of its loop.
#pragma once

#include <ctime>
#include <functional>
#include <optional>
#include <string>

#include "base/process_stats.h"

namespace ottla::io {

class StepMonitor {
public:
    using Warn = std::function<void(const std::string&)>;
    /// The steps of this activity delay no client, and are not reported.
    static constexpr const char* kStartAndStop = "start and stop";

    /// Steps that are long enough for a stall are logged as steps of `thread`.
    void log_to(Warn warn, std::string thread) {
        warn_ = std::move(warn);
        thread_ = std::move(thread);
    }
    /// `has_slept`: the step waited for events, so only its CPU time counts.
    void end_step(bool has_slept = false) {
        const Duration now = read_clock(CLOCK_MONOTONIC_COARSE);
        if (now != last_tick_) measure(now, has_slept);
    }
    [[nodiscard]] const LongSteps& long_steps() const { return long_steps_; }

private:
    static Duration read_clock(clockid_t clock) {
        timespec time{};
        ::clock_gettime(clock, &time);
        return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
    }
    void measure(Duration now, bool has_slept);

    Warn warn_;
    std::string thread_;
    Duration last_tick_{};
    std::optional<Duration> cpu_at_tick_;
    LongSteps long_steps_;
};

}  // namespace ottla::io
