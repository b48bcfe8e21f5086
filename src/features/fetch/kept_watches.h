// SPDX-License-Identifier: Apache-2.0
// KeptWatches: the watches that a consumer's fetch leaves on the shards where nothing has happened. The connection's next
// fetch takes the state of those partitions from here, and waits with the same watches. So a fetch costs messages for
// the shards that have records, not for all that have its partitions. A watch still ends at its first deadline.
//
// Invariant: the state is reused only for the same caller, metadata and positions, and only if the watch is quiet after
// `catch_up`. So a response misses no record that was acknowledged before its fetch arrived.
// One for a connection; call `end` before it is destroyed.
#pragma once

#include <span>
#include <vector>

#include "features/fetch/shard_watches.h"
#include "features/fetch/sharded_fetch.h"

namespace ottla::server {

class KeptWatches final : public SessionState {
public:
    explicit KeptWatches(broker::PartitionReader& reader)
        : reader_(reader), unheard_(reader.runtime()) {}
    /// Null until a fetch of the connection has waited.
    static KeptWatches* of(const Session& session) {
        return static_cast<KeptWatches*>(session.kept_watches.get());
    }

    /// Before a fetch: receives what other shards have sent so far.
    Task<> catch_up();
    /// Makes the items of quiet shards current, and abandons the other watches.
    void reuse(const broker::FetchCaller& caller,
               Offset image_end,
               std::span<ShardedFetch::Item> items);
    /// Before a wait of the same fetch: gives `watches` those that suit it, and abandons the others.
    void hand_over(ShardWatches& watches, const broker::WatchOptions& options);
    /// After a wait: keeps or abandons each of `shards`.
    void keep(const broker::FetchCaller& caller,
              Offset image_end,
              std::vector<ShardWatches::Shard> shards,
              std::span<const ShardedFetch::Item> items);
    Task<> end() override;

private:
    struct Seen {
        broker::FetchPartition partition;
        Offset high_watermark;
        Offset last_stable_offset;
        Offset log_start;
    };
    struct Kept {
        ShardWatches::Shard shard;
        /// In the order of the shard's places.
        std::vector<Seen> partitions;
    };

    /// `own`: the indexes of the items on its shard. False unless they ask for just what is watched.
    static bool find_places(Kept& kept,
                            std::vector<size_t> own,
                            std::span<const ShardedFetch::Item> items);

    broker::PartitionReader& reader_;
    /// For reports between two waits.
    Event unheard_;
    broker::FetchCaller caller_;
    Offset image_end_;
    std::vector<Kept> kept_;
};

}  // namespace ottla::server
