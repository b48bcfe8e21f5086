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

    /// What is known around an offset of a log.
    struct Found {
        std::optional<VerifiedRange> containing;
        std::optional<VerifiedRange> preceding;  ///< it ends right before the offset
    };

    /// Looks at the range of the log `instance` that starts at `offset`, and at the last one that starts before it.
    [[nodiscard]] Found find(uint64_t instance, Offset offset, Instant now) const {
        Found found;
        const auto next = ranges_.lower_bound({instance, offset});
        if (next != ranges_.begin()) {
            const auto& [key, before] = *std::prev(next);
            const bool is_valid = key.first == instance && !is_expired(before, now);
            if (is_valid && before.next == offset) found.preceding = before;
            if (is_valid && before.next > offset) found.containing = before;
        }
        if (next != ranges_.end() && next->first == Key{instance, offset}) {
            const bool is_valid = next->second.next > offset && !is_expired(next->second, now);
            found.containing = is_valid ? std::optional(next->second) : std::nullopt;
        }
        return found;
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
