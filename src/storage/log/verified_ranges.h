// SPDX-License-Identifier: Apache-2.0
// VerifiedRanges: the ranges of segment files that were lately read and found sound. The next consumer of a range in
// the page cache gets it with sendfile, which neither copies nor verifies it. The read that follows a range starts at its end.
//
// A single scan bypasses the page cache. When a range is read again, its log counts as shared for some seconds, and is
// read through the page cache. So several consumers that replay a log read the disk once.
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
    /// The bytes that were verified are those of the page cache.
    bool is_cached = false;
};

class VerifiedRanges {
public:
    static constexpr size_t kMaxRanges = 8192;
    static constexpr Duration kLifetime = std::chrono::minutes(1);
    static constexpr Duration kSharedTime = std::chrono::seconds(5);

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

    /// A consumer reads a range that `find` has returned.
    void note_reread(uint64_t instance, Instant now) {
        if (!shared_until_.insert_or_assign(instance, now + kSharedTime).second) return;
        std::erase_if(shared_until_, [now](const auto& entry) { return entry.second <= now; });
    }

    [[nodiscard]] bool is_shared(uint64_t instance, Instant now) const {
        const auto found = shared_until_.find(instance);
        return found != shared_until_.end() && now < found->second;
    }

private:
    using Key = std::pair<uint64_t, Offset>;

    static bool is_expired(const VerifiedRange& range, Instant now) {
        return now - range.verified_at >= kLifetime;
    }

    std::map<Key, VerifiedRange> ranges_;
    std::deque<Key> by_age_;
    /// By log instance. Entries that have expired are removed when one is added.
    std::map<uint64_t, Instant> shared_until_;
};

}  // namespace ottla::storage
