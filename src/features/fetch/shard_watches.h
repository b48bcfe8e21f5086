// SPDX-License-Identifier: Apache-2.0
// ShardWatches: the partitions of one fetch, watched on the shards that own them.
//
// Invariant: it is not destroyed before each shard has reported, `disarm` has returned, or it has released them.
// Belongs to the shard of the connection.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "features/fetch/shard_watch.h"
#include "server/by_owner.h"

namespace ottla::server {

using Watched = ByOwner<broker::WatchedPartition>;

class ShardWatches {
public:
    struct Shard {
        std::shared_ptr<broker::ShardWatch> watch;
        /// Of its partitions, in order.
        CachedVector<Place> places;
    };

    explicit ShardWatches(broker::PartitionReader& reader)
        : reader_(reader), changed_(reader.runtime()) {}
    ShardWatches(const ShardWatches&) = delete;
    ShardWatches& operator=(const ShardWatches&) = delete;

    /// Takes over the watch of an earlier fetch, before `arm`.
    void adopt(Shard shard);
    /// Each shard that is not watched yet waits for its share of the missing bytes.
    void arm(const broker::FetchCaller& caller, Watched watched, broker::WatchOptions options);
    /// Returns when all shards have reported.
    Task<> disarm();
    /// Returns when each shard has confirmed or reported. Until then it may have records that were acknowledged
    /// before the fetch arrived.
    Task<> confirm();
    /// The caller has to keep or abandon those that have not reported.
    std::vector<Shard> release() { return std::exchange(shards_, {}); }

    [[nodiscard]] bool is_armed() const;
    /// An adopted watch has ended before this deadline.
    [[nodiscard]] bool has_ended_before(Instant deadline) const;
    /// A shard has reported that its partitions are not as they were seen.
    [[nodiscard]] bool has_update() const;
    [[nodiscard]] const std::vector<Shard>& shards() const { return shards_; }
    /// The next report.
    Event::WaitOp wait() { return changed_.wait(); }

private:
    broker::PartitionReader& reader_;
    Event changed_;
    std::vector<Shard> shards_;
};

}  // namespace ottla::server
