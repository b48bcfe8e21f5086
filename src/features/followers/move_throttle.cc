// SPDX-License-Identifier: Apache-2.0
#include "features/followers/move_throttle.h"

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

namespace ottla::broker {

void MoveThrottle::follow(const metadata::MetadataImage& image,
                          BrokerId self,
                          int64_t bytes_per_second,
                          Instant now) {
    const std::vector<metadata::BalancerMove> running = metadata::running_moves(image);
    const int64_t incoming = std::ranges::count(running, self, &metadata::BalancerMove::to);
    std::map<BrokerId, int64_t> outgoing;
    for (const metadata::BalancerMove& move : running) ++outgoing[move.partition_in(image)->leader];
    std::map<PartitionKey, Pace> before = std::exchange(moves_, {});
    for (const metadata::BalancerMove& move : running) {
        const metadata::Partition& partition = *move.partition_in(image);
        if (move.to != self || partition.in_isr(self)) continue;
        const PartitionKey key{move.topic, move.partition};
        Pace& pace = moves_[key] = {.debt = before[key].debt_at(now), .updated = now};
        pace.bytes_per_second = std::ldexp(static_cast<double>(bytes_per_second), move.doublings) /
                                static_cast<double>(std::max(incoming, outgoing[partition.leader]));
    }
}

Duration MoveThrottle::pause(const PartitionKey& key, Instant now) const {
    constexpr double kMaxSeconds = 3600;
    const auto found = moves_.find(key);
    if (found == moves_.end()) return {};
    const Pace& pace = found->second;
    const std::chrono::duration<double> wait(
        std::clamp(pace.debt_at(now) / pace.bytes_per_second, 0.0, kMaxSeconds));
    return std::chrono::duration_cast<Duration>(wait);
}

void MoveThrottle::record(const PartitionKey& key, size_t bytes, Instant now) {
    const auto found = moves_.find(key);
    if (found == moves_.end()) return;
    found->second.debt = found->second.debt_at(now) + static_cast<double>(bytes);
    found->second.updated = now;
}

/// A second of credit makes up for the time that the fetcher spends in a long poll.
double MoveThrottle::Pace::debt_at(Instant now) const {
    return std::max(debt - bytes_per_second * std::chrono::duration<double>(now - updated).count(),
                    -bytes_per_second);
}

}  // namespace ottla::broker
