// SPDX-License-Identifier: Apache-2.0
// VerifiedRanges: the ranges of segment files that were lately read through the page cache and found sound. The next
// consumer of such a range gets it with sendfile, which neither copies nor verifies it.
//
// A range is what one read returned, so it starts and ends at batches. It counts for a minute, and only as long as its
// log's segments have the same generation. At most kMaxRanges are kept, the newest ones.
// pure
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>

#include "ottla/types.h"

namespace ottla::storage {

struct VerifiedRange {
    Offset from{0};
    Offset next{0};
    Offset segment_base{0};
    /// SegmentList::generation when it was read.
    uint64_t generation = 0;
    uint64_t position = 0;
    size_t bytes = 0;
    Instant verified_at{};
};

class VerifiedRanges {
public:
    static constexpr size_t kMaxRanges = 8192;
    static constexpr Duration kLifetime = std::chrono::minutes(1);

    void add(uint64_t instance, const VerifiedRange& range) {
        const Key key{instance, range.from};
        if (ranges_.insert_or_assign(key, range).second) by_age_.push_back(key);
        while (ranges_.size() > kMaxRanges ||
               is_expired(ranges_.at(by_age_.front()), range.verified_at)) {
            ranges_.erase(by_age_.front());
            by_age_.pop_front();
        }
    }

    /// The range of the log `instance` that starts at `offset`, or the last one before it if that contains it.
    [[nodiscard]] std::optional<VerifiedRange> find(uint64_t instance,
                                                    Offset offset,
                                                    Instant now) const {
        const auto behind = ranges_.upper_bound({instance, offset});
        if (behind == ranges_.begin()) return std::nullopt;
        const auto& [key, range] = *std::prev(behind);
        if (key.first != instance || offset >= range.next || is_expired(range, now))
            return std::nullopt;
        return range;
    }

private:
    using Key = std::pair<uint64_t, Offset>;

    static bool is_expired(const VerifiedRange& range, Instant now) {
        return now - range.verified_at >= kLifetime;
    }

    std::map<Key, VerifiedRange> ranges_;
    std::deque<Key> by_age_;
};

}  // namespace ottla::storage
