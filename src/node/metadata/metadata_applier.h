// SPDX-License-Identifier: Apache-2.0
// MetadataApplier: hands the images that the quorum publishes to the partitions and the membership of this node.
// It belongs to the control shard.
//
// Invariants: images are applied one at a time and in order. The first is one that knows this incarnation of the broker,
// and none is applied in which another process has replaced it.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>

#include "node/membership/node_registration.h"
#include "node/membership/stall_watch.h"
#include "node/partitions/partition_manager.h"
#include "node/quorum/quorum_member.h"
#include "server/frontend.h"

namespace ottla::node {

class MetadataApplier final : public QuorumMember::Observer {
public:
    MetadataApplier(Lifecycle& lifecycle,
                    server::Frontend& frontend,
                    QuorumMember& quorum,
                    NodeStorage& storage,
                    NodeRegistration& registration,
                    PartitionManager& partitions);

    /// Before the broker registers, which makes the metadata forget where its lost logs were.
    Task<Status> wait_for_lost_logs(bool may_rebuild);
    [[nodiscard]] bool awaits_rebuild() const { return awaits_rebuild_; }
    Task<Status> load_image();
    /// Applies the images after that one until the node stops, and calls `on_applied` after each.
    Task<> run(std::move_only_function<void()> on_applied);
    /// From now on, a stalled shard, or a disk that hangs or is slow, costs the node its leaderships.
    void watch_stalls();
    [[nodiscard]] std::vector<health::DiskSpeed> disk_speeds() const;
    /// The node is stopping.
    void wake();
    Task<> close();

    /// Until this node shows everything that the active controller has committed by now.
    Task<Status> show_committed();
    /// Notified after each image, and by `wake`.
    [[nodiscard]] Event& applied() { return applied_; }
    [[nodiscard]] Instant metadata_valid_until();
    /// It happens between two images.
    void recreate_log(const broker::PartitionKey& key, Recreation how);

    void on_published(metadata::ImagePtr image, metadata::MetadataChanges changes) override;
    void on_controllers(std::map<BrokerId, Endpoint> controllers) override;
    void on_leader_changed() override { membership_.beat_now(); }
    void on_handover_requested() override { membership_.beat_now(); }

private:
    struct Published {
        metadata::ImagePtr image;
        metadata::MetadataChanges changes;
    };

    /// Tells the controller which directories cordoned.log.dirs names.
    void report_cordoned();

    Lifecycle& lifecycle_;
    server::Frontend& frontend_;
    const broker::NodeFacts& config_;
    QuorumMember& quorum_;
    NodeStorage& storage_;
    const NodeRegistration& registration_;
    Membership& membership_;
    PartitionManager& partitions_;
    Counter& isr_shrinks_;
    Counter& isr_expands_;
    std::optional<StallWatch> stalls_;
    std::deque<Published> published_;
    std::map<broker::PartitionKey, Recreation> to_recreate_;
    Offset applied_end_{0};
    Instant valid_until_;
    bool awaits_rebuild_ = false;
    Event published_changed_;
    Event applied_;
};

}  // namespace ottla::node
