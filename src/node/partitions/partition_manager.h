// SPDX-License-Identifier: Apache-2.0
// PartitionManager: turns committed metadata into leaders, followers and open logs. Lives on the control shard;
// what it decides is done by the owning shards, all partitions of a shard in one call.
//
// One apply at a time, in the order of the metadata log:
//   1. roles change, in memory: who leads, who follows, who is gone, with which settings, for all
//      partitions of the change (all there are when the brokers' dynamic settings changed). A new log
//      whose name is free is made here too: that takes no file
//   2. every shard is shown the image and the settings that act at it
//   3. files follow behind, while later changes are applied: logs of partitions that are gone are deleted,
//      those that were found or have to wait for a name are opened (name_turns.h). Whoever asks for such
//      a partition waits for it a little (shard/partition_table.h)
// The first image alone waits for its files: a broker that is starting serves nobody yet.
//
// The log of a deleted topic, and one that the metadata does not explain, is set aside (trash.h). A new replica takes
// the log that the trash has for its topic id. A partition whose log cannot be opened is logged
// and answers kafka_storage_error; if it only lacks space, it is tried again every second.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/time_slice.h"
#include "metadata/delta.h"
#include "node/partitions/log_placement.h"
#include "node/partitions/name_turns.h"
#include "node/partitions/partition_inventory.h"
#include "node/partitions/partition_work.h"
#include "node/partitions/trash.h"
#include "shard/shard.h"
#include "storage/directory/log_directory.h"

namespace ottla::node {

struct Recreation {
    LeaderEpoch epoch;
    /// The old log is set aside, not deleted.
    bool keeps_old = false;
};

class PartitionManager {
public:
    PartitionManager(const broker::NodeFacts& facts, broker::Shard& control, Logger& log);

    /// Before the first apply: what the directories hold, and which are served.
    void found(const std::vector<storage::FoundLog>& logs,
               std::vector<storage::FoundCopy> copies,
               std::vector<storage::ServedDirectory> directories);
    [[nodiscard]] PartitionInventory& inventory() { return inventory_; }
    [[nodiscard]] LogPlacement& placement() { return placement_; }
    [[nodiscard]] Trash& trash() { return trash_; }
    /// The first image of this process: every partition of this broker, open when it returns.
    Task<Status> load(metadata::ImagePtr image);
    /// The next one.
    Task<Status> apply(metadata::ImagePtr image, metadata::MetadataChanges changes);
    /// Between two applies: deletes these logs and makes them anew, where the leader epoch is still that one.
    Task<> recreate(std::map<broker::PartitionKey, Recreation> logs);
    /// After the last apply. No follower will fetch and no ISR will shrink any more, so requests that wait
    /// for either fail now. Otherwise the shutdown would last as long as their timeouts.
    Task<> resign();
    /// Returns when no work on files is left; those that wait for space have to be told before.
    Task<> close();
    /// LogPlacement::is_unplaced, at the image that the shards show.
    [[nodiscard]] bool is_unplaced(const broker::PartitionKey& key) const {
        return placement_.is_unplaced(*image_, key);
    }
    /// The replicas that get no log until they have left the ISR and the ELR (metadata/undelete.h).
    [[nodiscard]] const std::set<broker::PartitionKey>& withdrawing() const { return withdrawing_; }
    /// Logs that the start found and the metadata does not explain are still under their names.
    [[nodiscard]] bool has_logs_to_set_aside() const { return !unexplained_.empty(); }

private:
    using FilesByShard = std::map<ShardIndex, std::vector<FileWork>>;
    struct Plan {
        std::map<ShardIndex, std::vector<RoleChange>> roles;
        FilesByShard removals;
        FilesByShard openings;
        /// Of `removals`, which come first.
        std::set<TopicPartition> names_in_use;
        size_t planned = 0;
        /// Parsing a config is most of the planning. The partitions of a topic share one, and so do
        /// all topics without overrides.
        const TopicOverrides* last_overrides = nullptr;
        replication::PartitionConfig last_config;
    };

    /// The settings that act at this image; says which of its values do not.
    void take_settings(const metadata::MetadataImage& image);
    void take_brokers(const metadata::MetadataImage& image);
    /// What an operator has to know about these topics' own settings.
    void warn_of_topics(const metadata::MetadataImage& image,
                        std::span<const std::string> topics) const;
    Task<> find_full_disks();
    Task<> plan_obsolete(const metadata::MetadataImage& image, Plan& plan, TimeSlice& slice);
    void plan_removals(const metadata::MetadataImage& image,
                       const metadata::TopicChange& change,
                       Plan& plan);
    /// With `keep_as` the log is set aside instead of deleted.
    void plan_removal(const metadata::Topic& topic,
                      PartitionIndex index,
                      Error why,
                      Plan& plan,
                      std::optional<storage::KeptLog> keep_as = {});
    void add_removal(FileWork work, Plan& plan);
    Task<> plan_topic(const metadata::MetadataImage& image,
                      const metadata::Topic& topic,
                      Plan& plan,
                      TimeSlice& slice);
    void plan_partition(const metadata::MetadataImage& image,
                        const metadata::Topic& topic,
                        PartitionIndex index,
                        Plan& plan);
    /// One that is new here: where its log is, or will be. False: it has to withdraw first.
    bool plan_log(const metadata::MetadataImage& image,
                  const metadata::Partition& partition,
                  RoleChange& role,
                  Plan& plan);
    Task<> change_roles_of(Plan& plan, metadata::ImagePtr image);
    Task<> open_now(Plan plan, metadata::ImagePtr image);
    /// Each batch once its names are free.
    void work_behind(FilesByShard works);
    void open_unclaimed();
    Task<> work_in_turn(ShardIndex owner, std::vector<FileWork> works, NameTurns::Ticket ticket);
    Task<std::vector<FileWork>> work_on(ShardIndex owner, std::vector<FileWork> works);
    Task<> publish(metadata::ImagePtr image);
    /// How far groups had read them is of no meaning any more.
    Task<> forget_topics(std::set<std::string> names);

    const broker::NodeFacts& facts_;
    /// What the shards show; null until `load` has ended.
    metadata::ImagePtr image_;
    metadata::EffectiveSettingsPtr effective_;
    std::set<std::string> overridden_;  ///< what was logged about stored settings
    replication::ActiveBrokersPtr active_;
    broker::Shard& control_;
    Logger& log_;
    PartitionInventory inventory_;
    Gate behind_;
    FullDisks full_disks_;
    LogPlacement placement_;
    NameTurns turns_;
    Trash trash_;
    /// The directories and names of logs that could not be removed.
    std::set<std::pair<std::string, TopicPartition>> blocked_;
    /// Those of has_logs_to_set_aside.
    std::set<std::pair<std::string, TopicPartition>> unexplained_;
    std::set<broker::PartitionKey> withdrawing_;
    size_t compared_logs_ = 0;
    bool is_closing_ = false;
    Event turn_ended_;
};

}  // namespace ottla::node
