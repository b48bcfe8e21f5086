// SPDX-License-Identifier: Apache-2.0
// RecentReads: what the last verified reads of segment files have returned. That shows how a log is being read.
//
//   sequential   A read starts where an earlier one ended. It needs no index, and the next piece is read early.
//   shared       Records are read from the disk again. A single scan bypasses the page cache, but a shared log is read
//                through it for some seconds. So several consumers that replay a log do not each read the disk.
//
// A read counts for a minute. At most kMaxReads are kept, the newest ones.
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

struct RecentRead {
    Offset next{0};
    Offset segment_base{0};
    /// The position of `next` in that segment, while SegmentList::generation is `generation`.
    uint64_t next_position = 0;
    uint64_t generation = 0;
    Instant at{};
    bool came_from_disk = false;
};

class RecentReads {
public:
    static constexpr size_t kMaxReads = 8192;
    static constexpr Duration kLifetime = std::chrono::minutes(1);
    static constexpr Duration kSharedTime = std::chrono::seconds(5);

    void add(uint64_t instance, Offset from, const RecentRead& read) {
        const Key key{instance, from};
        if (reads_.insert_or_assign(key, read).second) by_age_.push_back(key);
        while (reads_.size() > kMaxReads || read.at - reads_.at(by_age_.front()).at >= kLifetime) {
            reads_.erase(by_age_.front());
            by_age_.pop_front();
        }
    }

    [[nodiscard]] std::optional<RecentRead> ending_at(uint64_t instance,
                                                      Offset offset,
                                                      Instant now) const {
        const std::optional<RecentRead> read = last_before(instance, offset, now);
        return read && read->next == offset ? read : std::nullopt;
    }

    /// A fetch is about to read at `offset`. The log is shared if that was lately read from the disk.
    void note_fetch(uint64_t instance, Offset offset, Instant now) {
        const std::optional<RecentRead> read = last_before(instance, offset + 1, now);
        if (read && read->next > offset && read->came_from_disk) note_shared(instance, now);
    }
    void note_shared(uint64_t instance, Instant now) {
        if (!shared_until_.insert_or_assign(instance, now + kSharedTime).second) return;
        std::erase_if(shared_until_, [now](const auto& entry) { return entry.second <= now; });
    }
    [[nodiscard]] bool is_shared(uint64_t instance, Instant now) const {
        const auto found = shared_until_.find(instance);
        return found != shared_until_.end() && now < found->second;
    }

private:
    using Key = std::pair<uint64_t, Offset>;

    /// The read with the highest start below `offset`.
    [[nodiscard]] std::optional<RecentRead> last_before(uint64_t instance,
                                                        Offset offset,
                                                        Instant now) const {
        const auto next = reads_.lower_bound({instance, offset});
        if (next == reads_.begin()) return std::nullopt;
        const auto& [key, read] = *std::prev(next);
        if (key.first != instance || now - read.at >= kLifetime) return std::nullopt;
        return read;
    }

    std::map<Key, RecentRead> reads_;
    std::deque<Key> by_age_;
    /// By log instance. Entries that have expired are removed when one is added.
    std::map<uint64_t, Instant> shared_until_;
};

}  // namespace ottla::storage
