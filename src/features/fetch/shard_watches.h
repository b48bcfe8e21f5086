// SPDX-License-Identifier: Apache-2.0
// ShardWatches: the partitions of one fetch, watched on the shards that own them.
//
// Invariant: it is not destroyed while a shard still watches: each has reported, or `disarm` has returned.
// Belongs to the shard of the connection.
#pragma once

#include <set>
#include <utility>
#include <vector>

#include "features/fetch/partition_reader.h"
#include "server/by_owner.h"

namespace ottla::server {

using Watched = ByOwner<broker::WatchedPartition>;

class ShardWatches {
public:
    explicit ShardWatches(broker::PartitionReader& reader)
        : reader_(reader), changed_(reader.runtime()) {}
    ShardWatches(const ShardWatches&) = delete;
    ShardWatches& operator=(const ShardWatches&) = delete;

    /// Once. A shard reports when it has gained its share of the `missing` bytes (0: anything), when one of its
    /// partitions changed in another way, or at the deadline.
    void arm(const broker::FetchCaller& caller, Watched watched, size_t missing, Instant deadline);
    /// Returns when no shard watches any more.
    Task<> disarm();

    [[nodiscard]] bool is_armed() const { return !armed_.empty(); }
    /// A shard has reported that its partitions are not as they were seen.
    [[nodiscard]] bool has_update() const { return !updated_.empty(); }
    [[nodiscard]] bool has_update(ShardIndex owner) const { return updated_.contains(owner); }
    /// ParkResult::first_views of all shards.
    std::vector<std::pair<Place, replication::FetchAnswer>> take_first_views() {
        return std::move(first_views_);
    }
    /// The next report.
    Event::WaitOp wait() { return changed_.wait(); }

private:
    Task<> watch_on(ShardIndex owner,
                    broker::FetchCaller caller,
                    Watched::Group group,
                    size_t missing,
                    Instant deadline);

    broker::PartitionReader& reader_;
    Event changed_;
    uint64_t ticket_ = 0;
    std::set<ShardIndex> armed_;
    std::set<ShardIndex> updated_;
    std::vector<std::pair<Place, replication::FetchAnswer>> first_views_;
};

}  // namespace ottla::server
