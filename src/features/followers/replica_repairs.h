// SPDX-License-Identifier: Apache-2.0
// ReplicaRepairs: carries out the repairs (replication/repair.h) of one shard's damaged replicas: it asks the
// controller, truncates logs and writes to the operator's log. One coroutine, which runs only while a replica is damaged,
// offline or on a full disk; at most one entry for each log. Belongs to the shard; close it before it dies.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "ottla/sync.h"
#include "replication/partition.h"
#include "replication/repair.h"
#include "shard/controller_link.h"
#include "shard/placement.h"
#include "shard/services.h"

namespace ottla::broker {

class ReplicaRepairs {
public:
    explicit ReplicaRepairs(const Services& services);

    /// The segment file at `path` has a damaged batch, or cannot be read at all.
    void segment_damaged(const std::string& path, bool unreadable);
    /// The metadata has this replica in the lost directory, perhaps since before a restart.
    void found_offline(const TopicPartition& name) { (void)entry_of(name); }
    /// Its log cannot be opened: it goes offline, so that others lead, until it can be.
    void found_unusable(const TopicPartition& name) { entry_of(name).is_unusable = true; }
    /// This shard refuses writes there, or takes them again.
    void set_full(const std::string& log_dir, bool is_full);
    /// Its role has changed; it may be new on a disk that is full.
    void look_at(replication::Partition& partition);
    /// It is damaged and about to go offline. It takes no records meanwhile: what it knows of producers may lack the
    /// damaged batches, so that it would refuse their next ones for good, or store a retry twice.
    [[nodiscard]] bool is_giving_way(replication::Partition& partition) const;
    /// Null unless this follower has missing segments or a remote gap. Valid until the caller suspends.
    [[nodiscard]] replication::LeaderCheck* leader_check(replication::Partition& partition);
    void caught_up(replication::Partition& partition);
    /// Asks the controller to take this replica out of the ISR and the ELR. False if some node is too old for that.
    Task<bool> withdraw(PartitionKey key);
    Task<> close();

private:
    struct Entry {
        replication::Repair repair;
        /// The first damaged segment.
        std::string path;
        bool is_unusable = false;
        bool has_reported_gap = false;
        replication::LeaderCheck check;
        /// The leader epoch in which a new log was requested, until that is open.
        LeaderEpoch recreated_in = kNoLeaderEpoch;
    };
    Entry& entry_of(const TopicPartition& name);
    Task<> run();
    /// False: nothing is left to do.
    Task<bool> advance(TopicPartition name, Entry& entry);
    void note_missing(replication::Partition& partition, Entry& entry);
    /// Moves the log start if no replica has more. True if an in-sync replica has, which should lead instead.
    bool lead_with_gap(replication::Partition& partition, Entry& entry);
    Task<bool> give_way(PartitionKey key, std::string topic);
    Task<bool> report_lost(std::vector<PartitionKey> keys);
    /// Those without damage, of which a full disk has many, in one request each way.
    Task<> report_gathered();
    Task<> go_offline(replication::Partition& partition, Entry& entry);
    Task<> truncate(PartitionKey key, Entry& entry);
    Task<> recreate(replication::Partition& partition, Entry& entry);
    Task<> go_online(replication::Partition& partition, Entry& entry);
    [[nodiscard]] Instant next_attempt() const;

    Runtime& runtime_;
    FileSystem& files_;
    const NodeFacts& node_;
    Logger& log_;
    const MetadataView& metadata_;
    PartitionTable& partitions_;
    ControllerClient& controller_;
    std::map<TopicPartition, Entry> entries_;
    std::set<std::string> full_directories_;
    std::vector<PartitionKey> leaving_;
    std::vector<AssignedLog> returning_;
    bool is_running_ = false;
    Gate inside_;
};

}  // namespace ottla::broker
