// SPDX-License-Identifier: Apache-2.0
// PartitionReader: the part of a fetch that runs on the shard that owns its partitions. Every read of a
// consumer or a follower goes through `read_one`. A follower's session that waits here has a
// replication::FetchWaiter that `cancel` finds by its ticket; other fetches wait in a ShardWatch.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <vector>

#include "features/fetch/fetch_partition.h"
#include "replication/partition.h"
#include "server/request_stages.h"
#include "shard/services.h"
#include "shard/shard_router.h"

namespace ottla::broker {

class ReplicaStatus;

/// What the reader knows of a partition once it has this result.
replication::FetchView view_after(const FetchCaller& caller,
                                  const FetchPosition& position,
                                  const replication::FetchAnswer& result);

struct WatchedPartition {
    FetchPartition partition;
    /// Nothing: the reader has not seen the partition yet, and has probably read all of it.
    std::optional<replication::FetchView> seen;
};

class PartitionReader final : public Sharded {
public:
    PartitionReader(const Services& services, ReplicaStatus& replicas)
        : Sharded(services.router),
          partitions_(services.partitions),
          replicas_(replicas),
          consumer_stages_(services.metrics, "FetchConsumer"),
          follower_stages_(services.metrics, "FetchFollower") {}

    /// Reads at most `max_bytes`, or with `at_least_one` a first batch of any size.
    Task<replication::FetchAnswer> read_one(replication::Partition& partition,
                                            const FetchCaller& caller,
                                            const FetchPosition& position,
                                            size_t max_bytes,
                                            bool at_least_one);
    /// Reads in order, at most `max_bytes` together. With `may_exceed`, the first batch found comes whatever
    /// its size. While one partition waits for the disk, the reads of the next ones are started.
    Task<std::vector<replication::FetchAnswer>> read(FetchCaller caller,
                                                     std::vector<FetchPartition> wanted,
                                                     size_t max_bytes,
                                                     bool may_exceed);
    /// Fills in `seen`. False: a partition has something to report already.
    bool take_first_views(const FetchCaller& caller,
                          std::vector<WatchedPartition>& watched,
                          std::vector<replication::FetchAnswer>& views) const;
    /// `waiter` hears of the partitions while the result lives. It is due at once if one is not as seen.
    std::vector<replication::FetchWatch> watch(const std::vector<WatchedPartition>& watched,
                                               replication::FetchWaiter& waiter) const;
    /// The call with this ticket has arrived before, since messages between two shards keep their order.
    Task<Status> cancel(uint64_t ticket);

    void add_waiter(uint64_t ticket, replication::FetchWaiter& waiter) {
        waiters_[ticket] = &waiter;
    }
    void remove_waiter(uint64_t ticket) { waiters_.erase(ticket); }
    [[nodiscard]] server::FetchStages& stages(bool is_follower) {
        return is_follower ? follower_stages_ : consumer_stages_;
    }

private:
    /// Starts the disk reads of the first partitions, as many as are sure to fit in `max_bytes`.
    void prefetch(const FetchCaller& caller,
                  std::span<const FetchPartition> wanted,
                  size_t max_bytes) const;

    PartitionTable& partitions_;
    ReplicaStatus& replicas_;
    std::map<uint64_t, replication::FetchWaiter*> waiters_;
    server::FetchStages consumer_stages_;
    server::FetchStages follower_stages_;
};

}  // namespace ottla::broker
