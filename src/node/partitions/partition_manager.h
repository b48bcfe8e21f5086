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
//      a partition waits for it a little (features/produce/appends.h)
// The first image alone waits for its files: a broker that is starting serves nobody yet.
//
// A log on the disk that the image does not know is left alone and named in the log, unless the metadata
// tells that its topic was deleted or its replica moved away, or its name is needed. A partition whose log cannot be opened is logged
// and answers kafka_storage_error; if it only lacks space, it is tried again every second.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/time_slice.h"
#include "metadata/delta.h"
#include "node/partitions/name_turns.h"
#include "node/partitions/partition_work.h"
#include "shard/shard.h"
#include "storage/directory/log_directory.h"

namespace ottla::node {

class PartitionManager {
public:
    PartitionManager(const broker::NodeFacts& facts, broker::Shard& control, Logger& log);

    /// Before the first apply: what the directories hold, and which are served.
    void found(const std::vector<storage::FoundLog>& logs,
               std::vector<storage::FoundCopy> copies,
               std::vector<storage::ServedDirectory> directories);
    /// invalid_argument when the metadata has logs of this node in a directory that is not served, and they
    /// are nowhere else: they would begin empty. ottla.lost.directories gives such a directory up.
    /// With ottla.rebuild.lost.directories, it returns what to wait for instead (lost_replicas.h); empty: nothing.
    [[nodiscard]] Result<std::string> check_lost_logs(const metadata::MetadataImage& image) const;
    /// On a node without a store, fails if a directory has a log of a tiered topic (tiered_topics.h). Such logs stay closed.
    [[nodiscard]] Status refuse_tiered_logs(const metadata::MetadataImage& image);
    /// Before `load`: logs those of `absent` that the cluster counts on and no directory has. False: there is none.
    [[nodiscard]] bool report_missing(const metadata::MetadataImage& image,
                                      const std::vector<storage::FoundLog>& absent) const;
    /// The first image of this process: every partition of this broker, open when it returns.
    Task<Status> load(metadata::ImagePtr image);
    /// The next one.
    Task<Status> apply(metadata::ImagePtr image, metadata::MetadataChanges changes);
    /// Between two applies: deletes these logs and makes them anew, where the leader epoch is still that one.
    Task<> recreate(std::map<broker::PartitionKey, LeaderEpoch> logs);
    /// After the last apply. No follower will fetch and no ISR will shrink any more, so requests that wait
    /// for either fail now. Otherwise the shutdown would last as long as their timeouts.
    Task<> resign();
    /// Returns when no work on files is left; those that wait for space have to be told before.
    Task<> close();
    /// A log is in another directory now.
    void moved(const broker::AssignedLog& log);
    /// Logs that were opened since the last call in another directory than the metadata says.
    [[nodiscard]] std::vector<broker::AssignedLog> take_misplaced() {
        return std::exchange(misplaced_, {});
    }
    /// It is hosted, and the metadata names none of the directories that are served.
    [[nodiscard]] bool is_unplaced(const broker::PartitionKey& key) const;
    /// It has just failed. The metadata says so only later, and on a single node never.
    void avoid_directory(const Uuid& id) { avoided_.insert(id); }
    /// After load: deletes the logs of `former_topics` that are gone, and of partitions that other brokers serve now.
    void finish_deletions(const std::set<Uuid>& former_topics);
    /// Nothing in the image knows them: call after the first apply that is up to date.
    void report_strays() const;

private:
    static const metadata::Partition* partition_in(const metadata::MetadataImage& image,
                                                   const broker::PartitionKey& key);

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
    void plan_removals(const metadata::TopicChange& change, Plan& plan);
    void plan_removal(const metadata::Topic& topic, PartitionIndex index, Error why, Plan& plan);
    Task<> plan_topic(const metadata::MetadataImage& image,
                      const metadata::Topic& topic,
                      Plan& plan,
                      TimeSlice& slice);
    void plan_partition(const metadata::MetadataImage& image,
                        const metadata::Topic& topic,
                        PartitionIndex index,
                        Plan& plan);
    /// One that is new here: where its log is, or will be.
    void plan_log(const metadata::MetadataImage& image,
                  const metadata::Partition& partition,
                  RoleChange& role,
                  Plan& plan);
    [[nodiscard]] bool is_lost(const TopicPartition& name, const Uuid& directory) const;
    /// The failed directory that has this id, or may have it because its own is unknown. Null if none.
    [[nodiscard]] const storage::ServedDirectory* failed_directory(const Uuid& id) const;
    /// Of the first image. False: the replica is not in a failed directory.
    bool plan_offline(const metadata::Partition& partition, const FileWork& work, RoleChange& role);
    void plan_unclaimed(FileWork::Kind kind, storage::FoundLog log, FilesByShard& works) const;
    void claim_log(FileWork& work);
    void take_copies(FileWork& work);
    void note_misplaced(const metadata::Partition& partition, const FileWork& work);
    void note_unassigned(const metadata::Partition& partition, const broker::PartitionKey& key);
    [[nodiscard]] std::string choose_directory(const metadata::MetadataImage& image,
                                               const metadata::Partition& partition);
    Task<> change_roles_of(Plan& plan, metadata::ImagePtr image);
    Task<> open_now(Plan plan, metadata::ImagePtr image);
    /// Each batch once its names are free.
    void work_behind(FilesByShard works);
    Task<> work_in_turn(ShardIndex owner, std::vector<FileWork> works, NameTurns::Ticket ticket);
    /// Returns those that lack space.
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
    /// A directory that was lost for a while may bring another topic's log of a name.
    std::multimap<TopicPartition, storage::FoundLog> unclaimed_;
    std::vector<storage::ServedDirectory> directories_;
    /// Those that failed at startup; not among `directories_`.
    std::vector<storage::ServedDirectory> failed_;
    std::set<Uuid> avoided_;
    std::map<std::string, size_t> logs_in_directory_;
    /// Those of this broker, with the directory of each.
    std::map<broker::PartitionKey, std::string> hosted_;
    /// Where the logs were of partitions that moved away. One that comes back goes there again: if that directory has
    /// failed it still has the old folder, and a start refuses a log that is in two.
    std::map<broker::PartitionKey, std::string> former_;
    std::vector<storage::FoundCopy> copies_;
    std::vector<broker::AssignedLog> misplaced_;
    NameTurns turns_;
    bool is_closing_ = false;
    Event turn_ended_;
    Gate behind_;
};

}  // namespace ottla::node
