// SPDX-License-Identifier: Apache-2.0
#include "health/mirrors.h"

#include <fmt/format.h>

namespace ottla::health {
namespace {

struct MirrorRule {
    std::string_view gauge;
    int64_t threshold;
    Verdict severity;
    std::string_view text;
};

// Only what needs a decision fails a check. An outage of the source must not hold up a rolling restart here.
constexpr MirrorRule kMirrorRules[] = {
    {"ottla_mirror_stopped_partitions", 1, Verdict::weak, "{} mirrored partition(s) are stopped"},
    {"ottla_mirror_paused_partitions", 1, Verdict::good, "{} mirrored partition(s) are paused"},
    {"ottla_mirror_lag_seconds", 60, Verdict::good, "a mirror is {} s behind its source"},
    {"ottla_mirror_missed_offsets", 1, Verdict::good,
     "the source of a mirror deleted {} offset(s) before they were copied"},
    {"ottla_mirror_offsets_after_promotion", 1, Verdict::good,
     "the source has {} offset(s) that promoted topics lack"},
    {"ottla_mirror_sync_problems", 1, Verdict::good,
     "{} problem(s) keep topics, settings, offsets, ACLs or schemas from being mirrored"},
    {"ottla_mirror_losses", 1, Verdict::good,
     "a switch to a mirror would lose records that its source has or had, in {} finding(s)"},
    {"ottla_mirror_diverged_groups", 1, Verdict::good,
     "{} mirrored group(s) would skip or repeat records after a failover"},
};

}  // namespace

void add_mirror_conditions(const Metrics& metrics, std::vector<Condition>& conditions) {
    for (const auto& gauge : metrics.gauges()) {
        for (const MirrorRule& rule : kMirrorRules) {
            if (gauge.name != rule.gauge || gauge.value.value() < rule.threshold) continue;
            conditions.push_back({"mirror", static_cast<int8_t>(rule.severity),
                                  fmt::format(fmt::runtime(rule.text), gauge.value.value()),
                                  "see `ottla mirror list` and `ottla mirror describe NAME`"});
        }
    }
}

}  // namespace ottla::health
