// SPDX-License-Identifier: Apache-2.0
#include "io/step_monitor.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "ottla/activity.h"

namespace ottla::io {

namespace {

/// A step that used little CPU time was blocked or preempted, which is normal for shorter times.
constexpr Duration kLoggedBlockedStep = std::chrono::seconds(1);

std::string_view without_source_root(std::string_view name) {
    constexpr std::string_view kRoot = "src/";
    const size_t root = name.rfind(kRoot);
    return root == std::string_view::npos ? name : name.substr(root + kRoot.size());
}

}  // namespace

void StepMonitor::measure(Duration now, bool has_slept) {
    using namespace std::chrono_literals;
    const Duration elapsed = now - std::exchange(last_tick_, now);
    const Duration total_cpu = read_clock(CLOCK_THREAD_CPUTIME_ID);
    const std::optional<Duration> before = std::exchange(cpu_at_tick_, total_cpu);
    if (!before) return;
    const Duration cpu = total_cpu - *before;
    const bool was_blocked = !has_slept && elapsed >= kLoggedBlockedStep;
    if (cpu <= LongStepCount::kThreshold && !was_blocked) return;

    const std::string_view activity = without_source_root(thread_activity.of_step);
    if (activity == kStartAndStop) return;
    if (cpu > LongStepCount::kThreshold) {
        LongStepCount& steps = long_steps_[activity];
        ++steps.count;
        steps.longest = std::max(steps.longest, cpu);
    }
    if (!warn_ || (cpu < LoopStats::kStall && !was_blocked)) return;
    warn_(fmt::format("a long step held {} for {} ms, with {} ms of CPU time: {}", thread_,
                      (has_slept ? cpu : std::max(cpu, elapsed)) / 1ms, cpu / 1ms, activity));
}

}  // namespace ottla::io
