// SPDX-License-Identifier: Apache-2.0
// PartitionInventory: the logs and future replicas that a start found on the disks, and that no partition has claimed yet.
//
// Invariant: each is handed out at most once. What nothing claims stays on its disk.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "config/node_facts.h"
#include "metadata/image.h"
#include "node/partitions/partition_work.h"
#include "storage/directory/log_directory.h"

namespace ottla::node {

/// Null if the image does not have it.
const metadata::Partition* partition_in(const metadata::MetadataImage& image,
                                        const broker::PartitionKey& key);

class PartitionInventory {
public:
    PartitionInventory(const broker::NodeFacts& config, Logger& log) : config_(config), log_(log) {}

    void add(const std::vector<storage::FoundLog>& logs, std::vector<storage::FoundCopy> copies);
    [[nodiscard]] bool has_log(const TopicPartition& name) const {
        return unclaimed_.contains(name);
    }
    [[nodiscard]] bool has_copy(const TopicPartition& name) const;

    /// Moves a log with the name of `work` into it: the topic's own as `found`, or else another topic's as `replaces`.
    void claim_log(FileWork& work);
    void take_copies(FileWork& work);
    /// The logs of `former_topics` that are gone, and of partitions that other brokers serve now.
    std::vector<storage::FoundLog> take_obsolete(const metadata::MetadataImage& image,
                                                 const std::set<Uuid>& former_topics);
    /// The logs whose name no other one has.
    std::vector<storage::FoundLog> take_unambiguous();

    /// On a node without a store, fails if a directory has a log of a tiered topic (tiered_topics.h). Such logs stay closed.
    [[nodiscard]] Status refuse_tiered_logs(const metadata::MetadataImage& image);
    /// Before any claim: logs those of `absent` that the cluster counts on and no directory has. False: there is none.
    [[nodiscard]] bool report_missing(const metadata::MetadataImage& image,
                                      const std::vector<storage::FoundLog>& absent) const;
    /// Logs what is still unclaimed. Call it after an image that is up to date has been applied.
    void report_strays() const;

private:
    const broker::NodeFacts& config_;
    Logger& log_;
    /// A directory that was lost for a while may bring another topic's log of a name.
    std::multimap<TopicPartition, storage::FoundLog> unclaimed_;
    std::vector<storage::FoundCopy> copies_;
};

}  // namespace ottla::node
