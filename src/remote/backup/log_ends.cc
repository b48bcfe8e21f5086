// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/log_ends.h"

#include <algorithm>
#include <cstddef>

namespace ottla::remote {

void LogEnds::note(Offset end, WallTime now) {
    constexpr size_t kMaxEnds = 16;
    while (!seen_.empty() && seen_.back().first >= end) seen_.pop_back();
    seen_.emplace_back(end, now);
    if (seen_.size() <= kMaxEnds) return;
    const auto span = [](auto at) { return (at + 1)->second.value() - (at - 1)->second.value(); };
    auto closest = seen_.begin() + 1;
    for (auto at = closest; at + 1 != seen_.end(); ++at) {
        if (span(at) < span(closest)) closest = at;
    }
    seen_.erase(closest);
}

std::optional<WallTime> LogEnds::complete_at(Offset end) {
    const auto later =
        std::ranges::upper_bound(seen_, end, {}, &std::pair<Offset, WallTime>::first);
    if (later == seen_.begin()) return std::nullopt;
    seen_.erase(seen_.begin(), later - 1);
    return seen_.front().second;
}

}  // namespace ottla::remote
