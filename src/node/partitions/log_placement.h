// SPDX-License-Identifier: Apache-2.0
// LogPlacement: which log directory has each replica of this broker, and which one gets a new replica.
//
// Invariants: a hosted replica is in exactly one directory, and is counted there. A replica that may be in a directory
// which failed at startup gets no other one in this run. A directory that ignores case gets no new log while this broker
// has one whose name differs only in case.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "node/partitions/full_disks.h"
#include "node/partitions/partition_inventory.h"
#include "shard/controller_link.h"

namespace ottla::node {

class LogPlacement {
public:
    LogPlacement(const broker::NodeFacts& config, Logger& log, FullDisks& full_disks)
        : config_(config), log_(log), full_disks_(full_disks) {}

    void add_directories(std::vector<storage::ServedDirectory> directories);
    void set_ignoring_case(std::set<std::string> paths) { ignoring_case_ = std::move(paths); }
    /// Equal for two logs that could need the same folder.
    [[nodiscard]] TopicPartition folder_of(TopicPartition name) const;
    /// invalid_argument when the metadata has logs of this node in a directory that is not served, and they
    /// are nowhere else: they would begin empty. ottla.lost.directories gives such a directory up.
    /// With ottla.rebuild.lost.directories, it returns what to wait for instead (lost_replicas.h); empty: nothing.
    [[nodiscard]] Result<std::string> check_lost_logs(const metadata::MetadataImage& image,
                                                      const PartitionInventory& inventory,
                                                      bool may_rebuild) const;
    /// It has just failed. The metadata says so only later, and on a single node never.
    void avoid_directory(const Uuid& id) { avoided_.insert(id); }
    [[nodiscard]] bool has_failed_at_startup(const std::string& path) const;

    [[nodiscard]] bool is_hosted(const broker::PartitionKey& key) const {
        return hosted_.contains(key);
    }
    /// Before new replicas are placed. It does nothing if there is only one directory.
    Task<> find_full_disks(int64_t reserve_bytes);
    /// Hosts a replica, and returns its directory. If that may have the folder of a case variant
    /// (metadata/name_case.h), the replica is offline.
    std::string place(const metadata::MetadataImage& image,
                      const metadata::Partition& partition,
                      const FileWork& work,
                      const PartitionInventory& inventory,
                      RoleChange& role);
    /// For the first image: hosts a replica as offline if it may be in a failed directory. False: it is not in one.
    bool place_offline(const metadata::Partition& partition,
                       const FileWork& work,
                       const PartitionInventory& inventory,
                       RoleChange& role);
    /// A log is in another directory now.
    void moved(const broker::AssignedLog& log);
    /// Returns its directory, or nothing if it was not hosted.
    std::optional<std::string> remove(const broker::PartitionKey& key);
    /// The next `place` of this replica chooses that directory.
    void prefer(const broker::PartitionKey& key, std::string path) {
        former_[key] = std::move(path);
    }
    /// The partition was deleted. If it is undeleted, the trash knows its directory.
    void forget(const broker::PartitionKey& key) { former_.erase(key); }

    void note_misplaced(const metadata::Partition& partition, const FileWork& work);
    void note_unassigned(const metadata::MetadataImage& previous,
                         const metadata::Partition& partition,
                         const broker::PartitionKey& key);
    /// Logs that were opened since the last call in another directory than the metadata says.
    [[nodiscard]] std::vector<broker::AssignedLog> take_misplaced() {
        return std::exchange(misplaced_, {});
    }
    /// It is hosted, and the metadata names none of the directories that are served.
    [[nodiscard]] bool is_unplaced(const metadata::MetadataImage& image,
                                   const broker::PartitionKey& key) const;

private:
    [[nodiscard]] bool is_missing(const Uuid& directory) const;
    /// The failed directory that has this id, or may have it because its own is unknown. Null if none.
    [[nodiscard]] const storage::ServedDirectory* failed_directory(const Uuid& id) const;
    [[nodiscard]] std::string choose_directory(const metadata::MetadataImage& image,
                                               const metadata::Partition& partition,
                                               bool needs_case);
    /// A case variant of the topic whose same partition has a log on this broker, or null.
    [[nodiscard]] metadata::TopicPtr find_case_variant(const metadata::MetadataImage& image,
                                                       const TopicPartition& name,
                                                       const PartitionInventory& inventory) const;
    void host(const broker::PartitionKey& key, const std::string& path);
    void count_removal(const std::string& path);

    const broker::NodeFacts& config_;
    Logger& log_;
    FullDisks& full_disks_;
    std::vector<storage::ServedDirectory> directories_;
    /// Those that failed at startup; not among `directories_`.
    std::vector<storage::ServedDirectory> failed_;
    std::set<Uuid> avoided_;
    std::set<std::string> ignoring_case_;
    /// Hosted, but offline, because a case variant has their folder.
    std::set<broker::PartitionKey> without_folder_;
    std::map<std::string, size_t> logs_in_directory_;
    /// Those of this broker, with the directory of each.
    std::map<broker::PartitionKey, std::string> hosted_;
    /// Where the logs were of partitions that moved away. One that comes back goes there again: if that directory has
    /// failed it still has the old folder, and a start refuses a log that is in two.
    std::map<broker::PartitionKey, std::string> former_;
    std::vector<broker::AssignedLog> misplaced_;
};

}  // namespace ottla::node
