// SPDX-License-Identifier: Apache-2.0
// What a cluster comes back with. Every node computes the plan on its own, so it is a function of the store's content and the
// options alone: no clock, no randomness. The store does not change until all brokers have started (features/backup/ownership.h).
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "controller/scram_credentials.h"
#include "metadata/delta.h"
#include "remote/backup/heads.h"

namespace ottla::app::restore {

struct RestoredPartition {
    remote::RemotePartition name;
    std::vector<int32_t> replicas;
    /// Of what the restore appends. It is above every epoch that the old cluster can have used.
    LeaderEpoch epoch;
    /// Empty if the store has nothing of this partition, which then starts empty.
    std::string head_key;
    /// Its tail is dropped, and read again when the log is written.
    remote::PartitionHead head;
    uint64_t head_size = 0;
    std::vector<remote::RemoteSegment> segments;
    Buffer producer_snapshot;
    /// If segments at the end were lost, `head.aborted` does not describe the open transactions.
    bool has_lost_end = false;
    std::string damage;

    [[nodiscard]] bool is_copy() const { return head.kind == remote::PartitionHead::Kind::batches; }
};

struct RestorePlan {
    std::string cluster_id;
    std::string metadata_key;
    metadata::MetadataImage image;  ///< of the old cluster
    WallTime time;                  ///< of the newest head
    uint32_t lost_secrets = 0;
    /// Created if the backup brings no SCRAM credentials.
    std::vector<controller::FirstUser> first_users;
    std::vector<RestoredPartition> partitions;  ///< sorted by name
    std::set<int32_t> brokers;
    /// The new topic id of `__remote_log_metadata`, which owns the store. It is a hash of the plan.
    Uuid id;

    [[nodiscard]] Uuid old_id() const;
    [[nodiscard]] const RestoredPartition* find(const metadata::TopicPtr& topic,
                                                int32_t index) const;
    /// The metadata places a broker's replicas in its first data directory, so that it cannot start on empty disks.
    [[nodiscard]] Uuid directory_id(int32_t broker, size_t index) const;
    [[nodiscard]] Uuid new_topic_id(const Uuid& old) const { return old == old_id() ? id : old; }
};

/// Those that were live or had a replica.
std::set<int32_t> brokers_of(const metadata::MetadataImage& image);
/// Places the replicas on `plan.brokers`, and computes `plan.id`.
void finish_plan(RestorePlan& plan);
/// The first metadata snapshot of the new cluster.
std::vector<protocol::MetadataRecord> snapshot_records(const RestorePlan& plan);

}  // namespace ottla::app::restore
