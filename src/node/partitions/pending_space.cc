// SPDX-License-Identifier: Apache-2.0
#include "node/partitions/pending_space.h"

#include <algorithm>
#include <utility>

namespace ottla::node {

int64_t PendingSpace::observe(int64_t free_bytes, Instant now) {
    const int64_t change = free_bytes - std::exchange(free_bytes_, free_bytes);
    int64_t freed = std::max<int64_t>(change, 0);
    for (Removal& removal : removals_) {
        const int64_t own = std::min(freed, removal.pending);
        freed -= own;
        removal.pending -= own;
        removal.unused += std::min<int64_t>(change, 0);
    }
    std::erase_if(removals_, [now](const Removal& removal) {
        return removal.pending == 0 || removal.unused <= 0 || removal.deadline <= now;
    });
    int64_t pending = 0;
    for (const Removal& removal : removals_) pending += removal.pending;
    return pending;
}

void PendingSpace::expect(int64_t bytes, Instant now) {
    if (!std::exchange(is_removing_, true) || removals_.empty()) removals_.emplace_back();
    Removal& removal = removals_.back();
    removal.pending += bytes;
    removal.unused += bytes;
    removal.deadline = now + kTimeout;
}

}  // namespace ottla::node
