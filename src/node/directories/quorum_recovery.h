// SPDX-License-Identifier: Apache-2.0
// QuorumRecovery: the offline part of `ottla quorum recover`, for one node. It compares copies of
// the metadata log, gives the node the chosen one, and records the new voters. Their next election
// starts the new history (docs/adr/0201).
//
// Invariants: only `execute` changes a metadata log, and it keeps what it replaces. It can be
// interrupted at any point and repeated.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "metadata/image.h"
#include "node/directories/log_directories.h"
#include "raft/metadata_folder.h"
#include "storage/directory/meta_properties.h"

namespace ottla::node {

struct RecoveryOptions {
    /// Log directories or metadata folders to compare with the node's own.
    std::vector<std::string> sources;
    /// The one to continue with. By default, the one that contains all others.
    std::optional<std::string> choice;
    /// In the syntax of controller.quorum.voters, which is the default.
    std::optional<std::string> voters;
    bool accepts_loss = false;
};

struct SurvivingCopy {
    std::string path;
    std::optional<storage::MetaProperties> owner;
    /// From the folder itself, or else from `owner`. Empty if neither tells.
    std::string cluster_id;
    raft::MetadataCopy copy;
    metadata::ImagePtr image;
    /// Why some or all of what it once had cannot be read.
    std::string damage;
    /// It has records that the chosen copy lacks, and some of them are or may be committed.
    bool diverges = false;
    bool loses_committed = false;

    [[nodiscard]] bool is_empty() const { return copy.log.end == Offset{0}; }
};

class QuorumRecovery {
public:
    QuorumRecovery(Ports ports, const broker::NodeFacts& node, RecoveryOptions options);

    /// Before `compare`, if `execute` is to follow. Fails while the node runs.
    Task<Status> lock();
    Task<Status> compare();
    /// Whether `execute` would go ahead.
    Status check();
    Task<Status> execute();

    /// The node's own is the first.
    [[nodiscard]] const std::vector<SurvivingCopy>& copies() const { return copies_; }
    [[nodiscard]] const SurvivingCopy& chosen() const { return copies_.at(chosen_); }
    /// These two are known after `check`.
    [[nodiscard]] const raft::VoterSet& voters() const { return voters_; }
    [[nodiscard]] const std::string& cluster_id() const { return cluster_id_; }
    [[nodiscard]] bool replaces_own() const;
    /// No metadata has survived, and this node is the only voter. Known after `check`.
    [[nodiscard]] bool starts_empty() const {
        return chosen().is_empty() && voters_.is_only(node_.id);
    }
    /// Whether anything shows that the copy is of this node's cluster.
    [[nodiscard]] bool is_identified(const SurvivingCopy& one) const;
    [[nodiscard]] const std::string& folder() const { return folder_; }

private:
    Task<SurvivingCopy> read(std::string path);
    void choose();
    Status check_cluster_id();
    Status check_voters();
    [[nodiscard]] Status check_loss() const;
    Task<Result<std::vector<std::string>>> find_unformatted();
    [[nodiscard]] raft::MetadataCopy empty_copy() const;
    Task<Status> write_log();

    Ports ports_;
    const broker::NodeFacts& node_;
    RecoveryOptions options_;
    std::string directory_;
    std::string folder_;
    std::unique_ptr<LogDirectories> locked_;
    std::vector<SurvivingCopy> copies_;
    size_t chosen_ = 0;
    bool has_logs_ = false;
    raft::VoterSet voters_;
    std::string cluster_id_;
};

}  // namespace ottla::node
