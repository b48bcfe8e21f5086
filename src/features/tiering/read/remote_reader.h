// SPDX-License-Identifier: Apache-2.0
// RemoteReader: reads the remote part of a partition by offset and by time, and finds its aborted transactions. Each call is
// one attempt, and holds no partition while it waits for the store.
//
// Invariant: it returns only batches of the replica's lineage that piece_check found valid.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "base/recent.h"
#include "features/tiering/read/range_cache.h"

namespace ottla::tiering {

/// Verified batches, still in the cache.
struct RemoteBatches {
    RemoteSourcePtr source;
    RangeCache::Bytes held;
    /// Where `held` begins in the segment, and the batches within it.
    uint64_t position = 0;
    size_t begin = 0;
    size_t end = 0;
    /// Behind the last of them. Without any, where to go on.
    Offset next;
    bool has_transactions = false;

    [[nodiscard]] Buffer bytes() const { return held.bytes.flatten().slice(begin, end - begin); }
};

class RemoteReader {
public:
    explicit RemoteReader(const TieringContext& context);

    /// At least the first batch in [from, upper), from one segment.
    Task<Result<RemoteBatches>> read(PartitionKey key, storage::Wanted wanted);
    /// The reader at `from` has taken the first `bytes` of them, which end at `next`. A sequential one is read ahead for.
    void consume(
        const PartitionKey& key, Offset from, RemoteBatches batches, size_t bytes, Offset next);
    /// Those that overlap [from, to), by first offset.
    Task<Result<std::vector<storage::AbortedTransaction>>> aborted_transactions(PartitionKey key,
                                                                                Offset from,
                                                                                Offset to);
    Task<Result<std::optional<storage::TimestampedOffset>>> find_timestamp(PartitionKey key,
                                                                           WallTime at);

    RemoteSourcePtr source_of(const replication::Partition& partition,
                              const RemoteSegment& segment);
    [[nodiscard]] Instant full_since() const { return cache_.full_since(); }
    void drop_idle() { cache_.drop_idle(); }

private:
    /// Where a read has ended, so that the next one needs no index.
    struct Cursor {
        Uuid segment;
        uint64_t position = 0;
        size_t sequential_bytes = 0;
    };
    struct Place {
        uint64_t position = 0;
        /// The batches before it end here. Unknown where an index led.
        std::optional<Offset> floor;
    };

    [[nodiscard]] Result<const RemoteSegment*> segment_at(replication::Partition& partition,
                                                          Offset offset) const;
    Task<Result<storage::IndexPin>> indexes_of(RemoteSourcePtr source);
    Task<Result<Place>> find_place(PartitionKey key, RemoteSourcePtr source, Offset from);
    Task<Result<RemoteBatches>> read_piece(RemoteSourcePtr source, Place place, size_t max_bytes);
    Task<Result<RemoteBatches>> scan(RemoteSourcePtr source, Place place, storage::Wanted wanted);
    void read_ahead(const PartitionKey& key, RemoteSourcePtr source, const Cursor& cursor);
    Task<> load_layout(RemoteSourcePtr source);
    Task<Result<std::optional<storage::TimestampedOffset>>> search_segment(RemoteSourcePtr source,
                                                                           storage::Wanted wanted,
                                                                           WallTime at);

    const TieringContext& context_;
    RangeCache cache_;
    storage::IndexCache indexes_;
    Budget index_memory_;
    Recent<Uuid, RemoteSourcePtr> sources_;
    Recent<std::pair<PartitionKey, Offset>, Cursor> cursors_;
    std::set<Uuid> loading_layouts_;
};

}  // namespace ottla::tiering
