// SPDX-License-Identifier: Apache-2.0
#include "app/cli/copy_meter.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "app/common/output.h"

namespace ottla::app {

namespace {

/// A throttle averages over 11 s, and copies in bursts within that time.
constexpr Duration kCopyRateWindow = std::chrono::seconds(30);

std::string rough_time(double seconds) {
    if (seconds < 120) return fmt::format("{:.0f} s", std::max(seconds, 1.0));
    return seconds < 7200 ? fmt::format("{:.0f} min", seconds / 60)
                          : fmt::format("{:.1f} h", seconds / 3600);
}

}  // namespace

std::string CopyMeter::describe(const CopyProgress& progress, Instant now) {
    if (!progress.waiting_for.empty()) {
        samples_.clear();  // The sizes on those brokers are missing.
        return fmt::format("stalled: waiting for broker {}, which is down or has a failed disk",
                           fmt::join(progress.waiting_for, ", "));
    }
    const Sample latest{now, progress.copied_bytes, progress.total_bytes - progress.copied_bytes};
    if (!samples_.empty() && latest.copied < samples_.back().copied) samples_.clear();
    if (samples_.empty() || latest.copied > samples_.back().copied) last_growth_ = now;
    samples_.push_back(latest);
    while (samples_.size() > 1 && now - samples_[1].time >= kCopyRateWindow) samples_.pop_front();

    const auto seconds_since = [now](Instant then) {
        return std::chrono::duration<double>(now - then).count();
    };
    std::string text =
        fmt::format("{} of {} copied", byte_size(latest.copied), byte_size(progress.total_bytes));
    const Sample& first = samples_.front();
    if (latest.left <= 0 || first.time == now) return text;
    if (last_growth_ != now)
        return fmt::format("{}, no progress for {}", text, rough_time(seconds_since(last_growth_)));
    const double elapsed = seconds_since(first.time);
    text +=
        fmt::format(", {}/s", byte_size(static_cast<int64_t>(
                                  static_cast<double>(latest.copied - first.copied) / elapsed)));
    if (latest.left >= first.left) return text + ", not catching up with the producers";
    return fmt::format("{}, about {} left", text,
                       rough_time(elapsed * static_cast<double>(latest.left) /
                                  static_cast<double>(first.left - latest.left)));
}

}  // namespace ottla::app
