// SPDX-License-Identifier: Apache-2.0
// TrustedBytes: the parts of one segment file whose copy in the page cache may be sent without being verified
// (read/mapped_read.h). This process has lately written or verified them, and they hold no batch without records,
// which a consumer must not get.
//
// The kernel can evict a page, and another program can read it from the disk again, without our knowledge. So trust
// ends after kLifetime. It also ends as soon as one of our own reads finds that pages are missing.
//
// Invariants: no byte is trusted for longer than kLifetime after it was last added. There are at most kMaxRanges
// ranges; forgetting one only costs a verification.
// pure
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "ottla/types.h"

namespace ottla::storage {

class TrustedBytes {
public:
    /// The default of max.poll.interval.ms: a consumer can be away for this long in a rebalance.
    static constexpr Duration kLifetime = std::chrono::minutes(5);
    /// A range grows for this long, and all its bytes expire together.
    static constexpr Duration kGrowthTime = kLifetime / 5;
    /// Enough for the writer and for a few readers at different places.
    static constexpr size_t kMaxRanges = 16;

    void add(uint64_t begin, uint64_t end, Instant now);
    void forget_from(uint64_t position);

    /// The end of the trusted bytes that start at `position`, which is `position` itself if there are none.
    [[nodiscard]] uint64_t end_from(uint64_t position, Instant now) const;
    /// A range that may have expired, but was not forgotten, has the byte at `position`.
    [[nodiscard]] bool was_added(uint64_t position) const {
        return std::ranges::any_of(ranges_, [position](const Range& range) {
            return range.begin <= position && position < range.end;
        });
    }
    [[nodiscard]] bool has_any(Instant now) const {
        return !ranges_.empty() && !ranges_.back().is_expired(now);
    }

private:
    struct Range {
        uint64_t begin = 0;
        uint64_t end = 0;
        Instant since{};
        [[nodiscard]] bool is_expired(Instant now) const { return now - since >= kLifetime; }
    };

    /// The oldest comes first. They may overlap.
    std::vector<Range> ranges_;
};

}  // namespace ottla::storage
