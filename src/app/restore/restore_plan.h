// SPDX-License-Identifier: Apache-2.0
// What a cluster comes back with. Every node computes the plan on its own, so it is a function of the store's content and the
// options alone: no clock, no randomness. The store does not change until all brokers have started (features/backup/ownership.h).
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "app/restore/rights.h"
#include "controller/scram_credentials.h"
#include "metadata/delta.h"
#include "ottla/settings.h"
#include "remote/backup/findings.h"
#include "remote/backup/heads.h"

namespace ottla::app::restore {

/// A restore raises each leader epoch by this much, because the old cluster may have gone on after its last backup.
inline constexpr int64_t kLeaderEpochJump = 10'000;

struct RestoredPartition {
    remote::RemotePartition name;
    std::vector<int32_t> replicas;
    /// Of what the restore appends. It is above every epoch that the old cluster can have used.
    LeaderEpoch epoch;
    /// Null if the point has nothing of this partition.
    remote::PartitionBackupPtr stored;
    /// The same, with the start, end and aborted transactions that it comes back with. Of groups' positions it
    /// may be an earlier one (offset_barrier.h), behind which commits are withheld.
    remote::PartitionBackup head;
    /// The extents with the batches of the tail, or with those later commits.
    std::vector<remote::Extent> records;
    std::vector<remote::RemoteSegment> segments;
    Buffer producer_snapshot;
    std::string damage;
    /// Its only backup is a head of version 0.3 that was written after the time of `--at`.
    bool is_later_than_requested = false;
    /// Its leader has never backed it up, and it has existed at least since this time.
    WallTime unsaved_since = kNoTimestamp;
    /// A group has committed an offset behind its end.
    bool was_read_further = false;

    // Of the records after the point (later_records.h).
    /// The point does not have the partition.
    bool is_added = false;
    /// The tail is from several points, so only `records` has its extents.
    bool is_joined = false;
    /// At this time, after all losses of other partitions, its leader still had this history.
    WallTime continued_at = kNoTimestamp;
    /// If another history follows: the last known leader epoch of this one.
    std::optional<LeaderEpoch> final_epoch;
    bool has_later_records = false;
    /// Later tails and segments may lack records of its tail.
    bool was_compacted = false;
    /// Why they have a gap, although the store has records behind it.
    std::string missing;
    /// The first offset and the end of each range that was deleted before its backup.
    std::vector<std::pair<Offset, Offset>> gaps;

    [[nodiscard]] bool is_copy() const {
        return head.kind == remote::PartitionBackup::Kind::batches;
    }
    /// The offset behind its last record.
    [[nodiscard]] Offset end() const {
        return is_copy() && stored ? std::max(head.end, stored->end) : head.records_end();
    }
    [[nodiscard]] WallTime as_of() const { return remote::complete_at(head); }
    [[nodiscard]] bool is_held_back() const { return is_copy() && !records.empty(); }
    [[nodiscard]] remote::PartitionId id() const { return {name.topic_id, name.index}; }
    [[nodiscard]] std::string label() const {
        return name.topic + '-' + std::to_string(name.index.value());
    }
    void add_damage(const std::string& text) { damage += (damage.empty() ? "" : "; ") + text; }
};

/// How the rights in a plan's image differ from the point's (newest_rights.h).
struct RestoredRights {
    /// With the point's users, tokens and ACLs.
    metadata::MetadataImage point;
    std::vector<protocol::MetadataRecord> records;
    /// Of the point that they are from, with the number of its secrets that do not come back.
    uint64_t serial = 0;
    uint32_t lost_secrets = 0;
    bool are_of_point = false;
};

struct RestorePlan {
    std::string cluster_id;
    remote::BackupName point;
    std::string point_key;
    std::string metadata_key;
    /// The topics that a rehearsal is limited to; empty: all.
    std::set<std::string> selection;
    metadata::MetadataImage image;  ///< of the old cluster
    WallTime time;                  ///< of the newest part
    /// The newest point in the store and its metadata, and the start of the last upload beyond the point.
    remote::BackupName last_point;
    metadata::MetadataImage last_image;
    WallTime last_upload{0};
    /// With those that were deleted.
    std::set<Uuid> known_topics;
    std::map<Uuid, AddedTopic> added_topics;
    /// Whole segments that do not come back.
    std::map<remote::RemotePartition, std::string> abandoned;
    /// The cluster-wide settings that the restore adds.
    metadata::ConfigValues retention;
    /// By share group: the partitions whose state comes back.
    std::map<std::string, std::set<remote::PartitionId>> share_states;
    Buffer sealed_secrets;
    uint32_t lost_secrets = 0;
    RestoredRights rights;
    /// What the restore gives up.
    std::vector<remote::BackupFinding> findings;
    /// Created if the backup brings no SCRAM credentials.
    std::vector<controller::FirstUser> first_users;
    std::vector<RestoredPartition> partitions;  ///< sorted by name
    std::set<int32_t> brokers;
    /// The new topic id of `__remote_log_metadata`, which owns the store. It is a hash of the plan.
    Uuid id;

    Status configure(metadata::ResourceType type,
                     const std::string& name,
                     const metadata::ConfigValues& values);
    [[nodiscard]] Uuid old_id() const;
    /// All its replicas ran version 0.6 or later (metadata::kConfirmedBackupLevel).
    [[nodiscard]] bool is_confirmed(const RestoredPartition& partition) const;
    [[nodiscard]] const RestoredPartition* find(const metadata::TopicPtr& topic,
                                                int32_t index) const;
    /// The metadata places a broker's replicas in its first data directory, so that it cannot start on empty disks.
    [[nodiscard]] Uuid directory_id(int32_t broker, size_t index) const;
    [[nodiscard]] Uuid new_topic_id(const Uuid& old) const { return old == old_id() ? id : old; }
};

/// The broker settings of the old cluster, as far as its metadata has them.
Settings old_settings(const RestorePlan& plan);
/// Those that were live or had a replica.
std::set<int32_t> brokers_of(const metadata::MetadataImage& image);
/// Places the replicas on `plan.brokers`, and computes `plan.id`.
void finish_plan(RestorePlan& plan);
/// The first metadata snapshot of the new cluster, with the users, tokens and ACLs of `rights`.
std::vector<protocol::MetadataRecord> snapshot_records(const RestorePlan& plan,
                                                       const metadata::MetadataImage& rights);
std::vector<protocol::MetadataRecord> first_user_records(const RestorePlan& plan);

}  // namespace ottla::app::restore
