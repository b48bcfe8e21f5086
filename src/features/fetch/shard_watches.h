// SPDX-License-Identifier: Apache-2.0
// ShardWatches: the partitions of one fetch, watched on the shards that own them.
//
// Invariant: it is not destroyed while a shard still watches: each has reported, or `disarm` has returned.
// Belongs to the shard of the connection.
#pragma once

#include <set>
#include <vector>

#include "features/fetch/apis.h"
#include "features/fetch/fetch.h"
#include "server/by_owner.h"

namespace ottla::server {

using Watched = ByOwner<broker::WatchItem>;

class ShardWatches {
public:
    explicit ShardWatches(broker::Fetch& home) : home_(home), changed_(home.runtime()) {}
    ShardWatches(const ShardWatches&) = delete;
    ShardWatches& operator=(const ShardWatches&) = delete;

    /// Once. A shard reports when it has gained its share of the `missing` bytes (0: anything), when one of its
    /// partitions changed in another way, or at the deadline.
    void arm(Watched watched, size_t missing, Instant deadline);
    /// The same for partitions that were not read yet: a shard that has something to tell reports at once.
    void arm(ByOwner<broker::ReadItem> unread, size_t missing, Instant deadline);
    /// Returns when no shard watches any more.
    Task<> disarm();

    [[nodiscard]] bool is_armed() const { return !armed_.empty(); }
    /// A shard has reported that its partitions are not as they were seen.
    [[nodiscard]] bool has_news() const { return !with_news_.empty(); }
    [[nodiscard]] bool has_news(ShardIndex owner) const { return with_news_.contains(owner); }
    /// What the shards that had to wait saw of the unread partitions.
    std::vector<std::pair<Place, replication::FetchAnswer>> take_looks() { return std::move(looks_); }
    /// The next report.
    Event::WaitOp wait() { return changed_.wait(); }

private:
    template <class Item>
    size_t begin(ByOwner<Item>& items, size_t missing);
    Task<> look_on(ShardIndex owner,
                   ByOwner<broker::ReadItem>::Group group,
                   size_t missing,
                   Instant deadline);
    void report(ShardIndex owner, bool has_news);
    Task<> watch_on(ShardIndex owner,
                    std::vector<broker::WatchItem> items,
                    size_t missing,
                    Instant deadline);

    broker::Fetch& home_;
    Event changed_;
    uint64_t ticket_ = 0;
    std::set<ShardIndex> armed_;
    std::set<ShardIndex> with_news_;
    std::vector<std::pair<Place, replication::FetchAnswer>> looks_;
};

}  // namespace ottla::server
