// SPDX-License-Identifier: Apache-2.0
// The partitions of one shard, from the moment that the metadata gives this broker a part in them.
//
//   set_role  ->  opening  -- opened ------>  open      requests find it
//                    |
//                    +------- cannot_open ->  failed    requests get kafka_storage_error, until open_again
//   remove    ->  out of sight at once; let_go returns when nobody is inside its log any more
//
// Roles change in memory, for all partitions of a change at once, and files follow behind
// (node/partitions/partition_manager.h): a failover of thousands of partitions waits for no disk.
//
// Invariants: a partition that is open has the role that was set last; one that was removed keeps its
// Partition, for whoever is still inside, until let_go. Until then it may get a role again, but no log: the
// one of its earlier run is still to go. Belongs to one shard.
#pragma once

#include <map>
#include <memory>

#include "base/lookup_cache.h"
#include "ottla/sync.h"
#include "replication/partition.h"
#include "shard/placement.h"
#include "shard/replica_events.h"

namespace ottla::broker {

class PartitionTable {
public:
    PartitionTable(Runtime& runtime, BrokerId self)
        : self_(self), changed_(runtime), runtime_(runtime) {}

    /// Leader or follower, with these settings, from now on; whether its log is open or not.
    void set_role(const PartitionKey& key,
                  const replication::Leadership& leadership,
                  replication::PartitionConfig config);
    /// This broker has no part in it any more: who waits is told `why`.
    void remove(const PartitionKey& key, const Error& why);

    /// The log is there. Null if the partition was removed meanwhile: the log is to go.
    replication::Partition* opened(const PartitionKey& key, storage::Log& log);
    void cannot_open(const PartitionKey& key);
    /// One that failed is opening again. False: it was removed meanwhile.
    [[nodiscard]] bool open_again(const PartitionKey& key);
    /// Of a partition that was removed: nobody is inside its log any more, which may go.
    Task<> let_go(PartitionKey key);
    /// The shard stops: all of them are removed and let go.
    Task<> close(Error why);

    /// Null unless its log is open.
    [[nodiscard]] replication::Partition* find(const PartitionKey& key) const;
    /// Those whose log is open.
    [[nodiscard]] const std::map<PartitionKey, std::unique_ptr<replication::Partition>>& all()
        const {
        return open_;
    }
    /// What its log has to be opened with; null if nothing has to be.
    [[nodiscard]] const storage::LogConfig* config_of_opening(const PartitionKey& key) const;
    [[nodiscard]] bool is_opening(const PartitionKey& key) const {
        return config_of_opening(key) != nullptr;
    }
    /// What a client is told that asks for a partition which find does not have.
    [[nodiscard]] Error why_missing(const PartitionKey& key) const;
    /// What the partitions go by as replicas, and whom they tell.
    [[nodiscard]] replication::ReplicaSurroundings& surroundings() { return surroundings_; }
    /// Returns when it is not opening any more, or at the deadline.
    Task<> wait_while_opening(PartitionKey key, Instant deadline);
    /// `find` after `wait_while_opening`.
    Task<replication::Partition*> find_when_open(PartitionKey key, Instant deadline);
    /// How long a request waits for a log that is being opened, or whose name another log still has. That takes
    /// some milliseconds, and a client that was sent away would be back later: it asks for metadata first, and
    /// waits retry.backoff.ms (100 by default). A longer wait would hold up the rest of its request.
    static constexpr Duration kOpenTimeout = std::chrono::milliseconds(100);
    /// A start has left many logs to open: requests wait for them at least until then.
    void expect_openings_until(Instant end) { openings_end_ = end; }

    /// Set once, by the feature that replicates these partitions.
    void set_replica_events(ReplicaEvents& events) { replica_events_ = &events; }
    [[nodiscard]] ReplicaEvents& replica_events() const { return *replica_events_; }

private:
    /// Without a log.
    struct Role {
        replication::Leadership leadership;
        replication::PartitionConfig config;
        bool failed = false;
    };

    const BrokerId self_;
    replication::ReplicaSurroundings surroundings_;
    ReplicaEvents* replica_events_ = nullptr;
    std::map<PartitionKey, std::unique_ptr<replication::Partition>> open_;
    mutable LookupCache<PartitionKey, replication::Partition> found_;
    std::map<PartitionKey, Role> waiting_;
    /// Removed, and not let go of; null where the log was not open.
    std::multimap<PartitionKey, std::unique_ptr<replication::Partition>> leaving_;
    Instant openings_end_;
    Event changed_;
    Runtime& runtime_;
};

}  // namespace ottla::broker
