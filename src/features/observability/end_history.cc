// SPDX-License-Identifier: Apache-2.0
#include "features/observability/end_history.h"

#include <algorithm>

namespace ottla::admin {

void EndHistory::see(Instant now, Offset end, Offset needed, size_t groups) {
    groups_ = groups;
    // The log was cut: what was behind is another log's.
    while (!samples_.empty() && samples_.back().end > end) samples_.pop_back();
    observed_from_ = samples_.empty() ? end : std::min(observed_from_, end);
    samples_.push_back({now, end});
    // The last sample at or below `needed` begins the interval in which it lies.
    while (samples_.size() > 1 && samples_[1].end <= needed) samples_.erase(samples_.begin());
    observed_from_ = std::max(observed_from_, samples_.front().end);
    if (is_observed(needed)) {
        timestamps_ = 0;
        has_invalid_timestamp_ = false;
    }
    while (samples_.size() > kMost + groups_) thin_out(now);
}

bool EndHistory::needs_timestamp(Offset offset) const {
    if (samples_.empty() || is_observed(offset) || has_invalid_timestamp_) return false;
    if (offset < samples_.front().end) return true;
    return timestamps_ < kMaxTimestamps + groups_ &&
           !std::ranges::binary_search(samples_, offset, {}, &Sample::end);
}

void EndHistory::add_older(std::optional<Instant> written, Offset offset) {
    if (!needs_timestamp(offset)) return;
    has_invalid_timestamp_ = !written;
    if (!written) return;
    ++timestamps_;
    // Producers choose the timestamps, so those need not be in the order of the offsets.
    const auto after = std::ranges::upper_bound(samples_, offset, {}, &Sample::end);
    Instant at = std::min(*written, after->at);
    if (after != samples_.begin()) at = std::max(at, std::prev(after)->at);
    samples_.insert(after, {at, offset});
    if (samples_.size() > kMost + groups_) thin_out(samples_.back().at);
}

/// Without the sample whose neighbours are nearest to each other, as seen from now.
void EndHistory::thin_out(Instant now) {
    size_t least = 1;
    double smallest = 0;
    for (size_t i = 1; i + 1 < samples_.size(); ++i) {
        const auto gap = static_cast<double>((samples_[i + 1].at - samples_[i - 1].at).count());
        const auto distance = static_cast<double>((now - samples_[i - 1].at).count()) + 1;
        const double loss = gap / distance;
        if (i > 1 && loss >= smallest) continue;
        least = i;
        smallest = loss;
    }
    samples_.erase(samples_.begin() + static_cast<std::ptrdiff_t>(least));
}

Duration EndHistory::age(Instant now, Offset offset) const {
    const auto after = std::ranges::upper_bound(samples_, offset, {}, &Sample::end);
    if (after == samples_.end()) return {};
    if (after == samples_.begin()) return now - after->at;
    const Sample& before = *std::prev(after);
    const auto part =
        static_cast<double>(offset - before.end) / static_cast<double>(after->end - before.end);
    const auto span = static_cast<double>((after->at - before.at).count());
    return now - (before.at + Duration(static_cast<int64_t>(part * span)));
}

}  // namespace ottla::admin
