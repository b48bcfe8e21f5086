// SPDX-License-Identifier: Apache-2.0
#include "features/observability/due_times.h"

#include <algorithm>
#include <ranges>
#include <utility>

namespace ottla::admin {

void DueTimes::insert(const Bucket& added) {
    const auto slot = [this](const Bucket& one) { return one.last_due.value() / width_ms_; };
    const auto at = std::ranges::lower_bound(buckets_, slot(added), {}, slot);
    if (at == buckets_.end() || slot(*at) != slot(added)) {
        buckets_.insert(at, added);
    } else {
        *at = {std::max(at->last_due, added.last_due), std::max(at->end, added.end),
               at->count + added.count};
    }
}

void DueTimes::add(Offset end, WallTime due) {
    if (end <= end_) return;
    last_due_ = std::max(due, WallTime{0});
    insert({last_due_, end, end - std::exchange(end_, end)});
    while (buckets_.size() >= kMaxBuckets) {
        width_ms_ *= 2;
        for (const Bucket& bucket : std::exchange(buckets_, {})) insert(bucket);
    }
}

void DueTimes::set_start(Offset start) {
    if (start < start_ || start >= end_) *this = {};
    start_ = start;
    end_ = std::max(end_, start);
    std::erase_if(buckets_, [start](const Bucket& one) { return one.end <= start; });
    for (Bucket& bucket : buckets_) bucket.count = std::min(bucket.count, bucket.end - start);
    if (buckets_.size() < kMaxBuckets / 4 && width_ms_ > 1000) width_ms_ /= 2;
}

int64_t DueTimes::not_due(WallTime now) const {
    int64_t count = 0;
    for (const Bucket& bucket : buckets_) count += bucket.last_due > now ? bucket.count : 0;
    return count;
}

int64_t DueTimes::lateness(int64_t count, WallTime now) const {
    WallTime first = now;
    for (const Bucket& bucket : std::views::reverse(buckets_)) {
        if (count <= 0 || bucket.last_due > now) continue;
        first = bucket.last_due;
        count -= bucket.count;
    }
    return now.value() - first.value();
}

}  // namespace ottla::admin
