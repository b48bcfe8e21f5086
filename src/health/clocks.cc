// SPDX-License-Identifier: Apache-2.0
#include "health/clocks.h"

#include <fmt/format.h>

#include <cstdint>
#include <cstdlib>
#include <utility>

namespace ottla::health {

void add_clock_conditions(const Metrics& metrics, std::vector<Condition>& found) {
    // By default, a broker rejects records that are further ahead of its clock.
    constexpr int64_t kHarmfulSkewSeconds = 3600;
    int64_t seconds = 0;
    int64_t node = -1;
    for (const auto& gauge : metrics.gauges()) {
        if (gauge.name == "ottla_clock_skew_seconds") seconds = gauge.value.value();
        if (gauge.name == "ottla_clock_skew_node") node = gauge.value.value();
    }
    if (seconds == 0 || node < 0) return;
    const bool is_harmful = std::abs(seconds) >= kHarmfulSkewSeconds;
    found.push_back({.kind = "clock",
                     .severity = std::to_underlying(is_harmful ? Verdict::weak : Verdict::good),
                     .text = fmt::format("the clock of node {} is {} s {} the others", node,
                                         std::abs(seconds), seconds > 0 ? "ahead of" : "behind"),
                     .advice = "synchronize the clocks with NTP: each leader applies retention by "
                               "its own, and the trash and restore points expire by the earliest"});
}

}  // namespace ottla::health
