// SPDX-License-Identifier: Apache-2.0
// RangeCache: downloaded byte ranges of remote segments, on one shard. Readers of the same bytes share one download.
//
// Invariants: a range is charged from before its download until it is freed, and the charges stay within the capacity, except
// for a single batch that is larger. A reader holds no range while it waits for memory. Read-ahead never waits, and
// leaves a quarter of the memory to readers that do. Ranges that are held for a later read never make a reader wait.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "features/tiering/read/remote_source.h"

namespace ottla::tiering {

class RangeCache {
    struct Range;

public:
    struct Bytes {
        Chain bytes;
        /// They stay charged for as long as this lives.
        std::vector<std::shared_ptr<Range>> ranges;
    };

    RangeCache(const TieringContext& context, size_t capacity);

    /// At least `min_bytes`, which the segment has, and up to `max_bytes` if that takes no longer.
    Task<Result<Bytes>> read(RemoteSourcePtr source,
                             uint64_t position,
                             size_t min_bytes,
                             size_t max_bytes);
    /// Starts to download [position, end) in ranges of `range_bytes`. False: the memory did not suffice.
    bool read_ahead(const RemoteSourcePtr& source,
                    uint64_t position,
                    uint64_t end,
                    size_t range_bytes);
    /// The reader continues at `position`, and needs nothing before it.
    void release(Bytes bytes, uint64_t position);
    /// The next read downloads these ranges again.
    void discard(const Bytes& bytes);
    void drop_idle();
    /// The partitions that are being read share the memory, so that none evicts what another needs next.
    void note_reader(const PartitionKey& key) { readers_[key] = context_.runtime.now(); }
    [[nodiscard]] size_t share_bytes() const;
    /// Since when the first reader that waits for memory does so, or kNever.
    [[nodiscard]] Instant full_since() const { return full_since_; }
    [[nodiscard]] size_t max_range_bytes() const { return max_range_bytes_; }

private:
    using Key = std::pair<Uuid, uint64_t>;

    [[nodiscard]] std::shared_ptr<Range> find(const Uuid& segment, uint64_t position) const;
    std::shared_ptr<Range> try_download(const RemoteSourcePtr& source,
                                        uint64_t position,
                                        size_t length,
                                        size_t spare_bytes);
    /// What `collect` finds, and a download of only the rest. Nothing without the memory.
    std::optional<Bytes> try_complete(const RemoteSourcePtr& source,
                                      uint64_t position,
                                      size_t min_bytes,
                                      size_t max_bytes);
    Task<Result<Bytes>> download(RemoteSourcePtr source,
                                 uint64_t position,
                                 size_t min_bytes,
                                 size_t max_bytes);
    Task<> fill(RemoteSourcePtr source, std::shared_ptr<Range> range);
    /// The ranges from `position` on that a read can use, and their end.
    [[nodiscard]] std::pair<Bytes, uint64_t> collect(const Uuid& segment,
                                                     uint64_t position,
                                                     size_t min_bytes,
                                                     size_t max_bytes) const;
    bool evict_for(size_t bytes, size_t max_held_bytes = SIZE_MAX);
    void remove(Range& range);

    const TieringContext& context_;
    const size_t capacity_;
    const size_t max_range_bytes_;
    std::map<Key, std::shared_ptr<Range>> ranges_;
    /// All ranges, also those that only a reader has. The least recently used is first.
    std::list<std::shared_ptr<Range>> by_use_;
    size_t used_ = 0;
    std::map<PartitionKey, Instant> readers_;
    Instant full_since_ = kNever;
    /// Held by the first reader that waits for memory.
    Budget waiting_;
    Event released_;
};

}  // namespace ottla::tiering
