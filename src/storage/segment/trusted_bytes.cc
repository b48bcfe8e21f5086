// SPDX-License-Identifier: Apache-2.0
#include "storage/segment/trusted_bytes.h"

#include <algorithm>

#include "ottla/check.h"

namespace ottla::storage {

void TrustedBytes::add(uint64_t begin, uint64_t end, Instant now) {
    CHECK(begin < end, "a trusted range has a batch");
    for (Range& range : ranges_) {
        if (begin < range.begin || begin > range.end || now - range.since >= kGrowthTime) continue;
        range.end = std::max(range.end, end);
        return;
    }
    std::erase_if(ranges_, [now](const Range& range) { return range.is_expired(now); });
    if (ranges_.size() == kMaxRanges) ranges_.erase(ranges_.begin());
    ranges_.push_back({begin, end, now});
}

void TrustedBytes::forget_from(uint64_t position) {
    std::erase_if(ranges_, [position](const Range& range) { return range.begin >= position; });
    for (Range& range : ranges_) range.end = std::min(range.end, position);
}

uint64_t TrustedBytes::end_from(uint64_t position, Instant now) const {
    const auto continues = [&position, now](const Range& range) {
        return range.begin <= position && position < range.end && !range.is_expired(now);
    };
    while (true) {
        const auto next = std::ranges::find_if(ranges_, continues);
        if (next == ranges_.end()) return position;
        position = next->end;
    }
}

}  // namespace ottla::storage
