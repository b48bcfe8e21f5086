// SPDX-License-Identifier: Apache-2.0
// Node: everything of a broker below its sockets, and the order in which it starts and stops. On the control shard.
//
//   open   directories locked, formatted if new (who joins others learns first which cluster that is); the metadata log
//          read and judged: a start that is refused by then has changed nothing; directories replayed, synced, served; every
//          LogStore prepared
//   join_quorum
//          this node has caught up with the metadata quorum, whoever leads it, however long that takes; its
//          controller registers
//   join   this incarnation registers (which moves the leader epochs of what the old one led), the image of that
//          moment is loaded, heartbeats begin, the broker is unfenced, and what follows is applied in order as it is
//          committed
//   finish_recovery
//          the old journals are dropped, then this run's begin: until then records are read, and what is
//          written waits. That may be long on a full disk
//   hand_over
//          others lead what this broker led; clients are served meanwhile
//   leave  waiters failed, partitions closed, logs flushed and checkpointed, directories closed
//
// It only connects the parts in the folders beside it. Owned by the Broker (node/broker.cc), which outlives every root.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "node/membership/quorum_watch.h"
#include "node/metadata/controller_requests.h"
#include "node/quorum/clock_watch.h"
#include "node/quorum/recovery_review.h"

namespace ottla::node {

class Node {
public:
    Node(broker::NodeFacts& facts,
         QuorumSetup setup,
         std::span<broker::Shard* const> shards,
         server::Frontend& frontend);
    Node(const Node&) = delete;
    Node& operator=(const Node&) = delete;

    Task<Status> open(storage::StorageSettings storage);
    Task<Status> join_quorum();
    Task<Status> join(std::vector<AdvertisedListener> listeners);
    /// After `open`: the settings with the dynamic ones that the local metadata log has for this node.
    [[nodiscard]] Settings found_settings() const;
    /// First, while everything is served: others take over what this broker leads. Bounded.
    Task<> hand_over();
    /// Before the server stops, whose requests may wait for a full disk or a controller. leave() follows.
    Task<> begin_leaving();
    /// Also after an open or join that failed.
    Task<Status> leave();

    [[nodiscard]] Lifecycle& lifecycle() { return lifecycle_; }
    [[nodiscard]] NodeStorage& storage() { return storage_; }
    [[nodiscard]] Trash& trash() { return partitions_.trash(); }
    [[nodiscard]] QuorumMember& quorum() { return quorum_; }
    [[nodiscard]] NodeRegistration& registration() { return registration_; }
    [[nodiscard]] std::vector<health::DiskSpeed> disk_speeds() const { return metadata_.disk_speeds(); }
    [[nodiscard]] broker::NodeReport report() const { return requests_.report(); }

private:
    Task<Status> open_quorum();
    [[nodiscard]] Status check_found_settings() const;
    Task<> finish_review();
    Task<> close_partitions();

    broker::NodeFacts& facts_;
    broker::Shard& control_;
    server::Frontend& frontend_;  ///< of the control shard
    Lifecycle lifecycle_;
    PartitionManager partitions_;
    NodeStorage storage_;
    QuorumMember quorum_;
    RecoveryReview recovery_;
    Membership membership_;
    NodeRegistration registration_;
    MetadataApplier metadata_;
    ControllerRequests requests_;
    QuorumWatch watch_;
    ClockWatch clocks_;
    /// Where the metadata log was closed, if it was.
    std::optional<storage::MetadataEnd> metadata_end_;
};

}  // namespace ottla::node
