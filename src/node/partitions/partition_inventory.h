// SPDX-License-Identifier: Apache-2.0
// PartitionInventory: the logs and future replicas that a start found on the disks, and that no partition has claimed yet.
//
// Invariant: each is handed out at most once. What nothing claims stays on its disk.
#pragma once

#include <map>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "base/time_slice.h"
#include "config/node_facts.h"
#include "metadata/deletion_evidence.h"
#include "node/partitions/partition_work.h"
#include "storage/directory/log_directory.h"

namespace ottla::node {

/// Null if the image does not have it.
const metadata::Partition* partition_in(const metadata::MetadataImage& image,
                                        const broker::PartitionKey& key);

/// A found log that no partition of this broker has under its name.
struct ObsoleteLog {
    enum class Fate : uint8_t {
        remove,
        trash,
        unexplained,
        rename,  ///< its topic was undeleted under another name
    };
    storage::FoundLog log;
    Fate fate = Fate::unexplained;
};

/// The logs that the cluster counts on, and that no online directory has.
struct MissingLogs {
    std::set<TopicPartition> names;
    /// False if an offline directory may have each of them.
    bool has_lost_any = false;
};

class PartitionInventory {
public:
    PartitionInventory(const broker::NodeFacts& config, Logger& log) : config_(config), log_(log) {}

    void add(const std::vector<storage::FoundLog>& logs, std::vector<storage::FoundCopy> copies);
    void set_evidence(metadata::DeletionEvidence evidence) { evidence_ = std::move(evidence); }
    [[nodiscard]] bool has_log(const TopicPartition& name) const {
        return unclaimed_.contains(name);
    }
    [[nodiscard]] bool has_copy(const TopicPartition& name) const;

    /// Moves the partition's log into `work`, if there is one.
    void claim_log(FileWork& work);
    void take_copies(FileWork& work);
    /// Before the claims of each image. A replica that has moved away stays until its partition has a leader.
    Task<std::vector<ObsoleteLog>> take_obsolete(const metadata::MetadataImage& image,
                                                 TimeSlice& slice);
    /// The logs whose name no other one has.
    std::vector<storage::FoundLog> take_unambiguous();

    /// On a node without a store, fails if a directory has a log of a tiered topic (tiered_topics.h). Such logs stay closed.
    [[nodiscard]] Status refuse_tiered_logs(const metadata::MetadataImage& image);
    /// Before any claim: logs those of `absent` that no directory can have. If the cluster counts on them, they are
    /// opened with their offsets and all records missing, so that no follower truncates to an empty log.
    [[nodiscard]] MissingLogs add_missing(const metadata::MetadataImage& image,
                                          std::vector<storage::FoundLog> absent,
                                          std::span<const storage::ServedDirectory> directories);
    /// Logs what is still unclaimed. Call it after an image that is up to date has been applied.
    void report_strays() const;

private:
    [[nodiscard]] std::optional<ObsoleteLog::Fate> fate_of(const metadata::MetadataImage& image,
                                                           const storage::FoundLog& log) const;

    const broker::NodeFacts& config_;
    Logger& log_;
    metadata::DeletionEvidence evidence_;
    /// A directory that was lost for a while may bring another topic's log of a name.
    std::multimap<TopicPartition, storage::FoundLog> unclaimed_;
    std::vector<storage::FoundCopy> copies_;
};

}  // namespace ottla::node
