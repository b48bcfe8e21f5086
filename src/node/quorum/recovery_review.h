// SPDX-License-Identifier: Apache-2.0
// RecoveryReview: what a starting broker does about the metadata logs that recoveries have replaced
// on its disk (raft/metadata_folder.h). It belongs to the control shard.
//
// Invariant: the broker opens no log before the recovered metadata keeps records at least as long
// as the replaced metadata did, and has higher leader epochs.
#pragma once

#include <string>
#include <vector>

#include "metadata/deletion_evidence.h"
#include "node/quorum/quorum_member.h"

namespace ottla::node {

class RecoveryReview {
public:
    RecoveryReview(Lifecycle& lifecycle, const broker::NodeFacts& config, QuorumMember& quorum)
        : lifecycle_(lifecycle), config_(config), quorum_(quorum) {}

    /// After the metadata log in `folder` has been opened.
    Task<Status> open(std::string folder);
    /// After the node has joined the quorum, and before the broker registers.
    Task<Status> run();
    [[nodiscard]] metadata::DeletionEvidence deletion_evidence() const;
    /// The broker has registered and is live.
    Task<> finish();
    [[nodiscard]] bool is_reviewing() const { return !unsorted_.empty(); }
    /// Later starts trust the trash again. So every log that the metadata does not explain has been set aside.
    Task<> finish_review();

    /// A replaced log has records that the recovered one lacks.
    [[nodiscard]] bool has_diverged() const { return has_diverged_; }
    /// `ottla quorum recover` has formatted this node, whose old directories are lost.
    [[nodiscard]] bool may_rebuild() const { return may_rebuild_; }

private:
    Task<Status> review(std::string folder);
    Task<Status> restore_retention(metadata::ImagePtr lost, std::string folder);
    Task<Status> wait_for(std::string what);

    Lifecycle& lifecycle_;
    const broker::NodeFacts& config_;
    QuorumMember& quorum_;
    std::string folder_;
    std::vector<std::string> unreviewed_;
    /// With the unreviewed ones.
    std::vector<std::string> unsorted_;
    bool has_replaced_ = false;
    bool has_diverged_ = false;
    bool may_rebuild_ = false;
    bool is_restored_ = false;
};

}  // namespace ottla::node
