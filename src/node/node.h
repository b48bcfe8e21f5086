// SPDX-License-Identifier: Apache-2.0
// Node: everything of a broker below its sockets, and the order in which it starts and stops. On the control shard.
//
//   open   directories locked, formatted if new (who joins others learns first which cluster that is); the metadata log
//          read and judged: a start that is refused by then has changed nothing; directories replayed, served; every
//          LogStore prepared
//   join_quorum
//          this node has caught up with the metadata quorum, whoever leads it, however long that takes; its
//          controller registers
//   join   this incarnation registers (which moves the leader epochs of what the old one led), the image of that
//          moment is loaded, heartbeats begin, the broker is unfenced, and what follows is applied in order as it is
//          committed
//   finish_recovery
//          what was replayed is synced, then this run's journals begin: until then records are read, and
//          what is written waits. After the first answer, because nothing else takes as long
//   hand_over
//          others lead what this broker led; clients are served meanwhile
//   leave  waiters failed, partitions closed, logs flushed and checkpointed, directories closed
//
// It is also what handlers reach as ControllerLink: answers of the active controller, wherever it is
// (peers/controller_channel.h), come once this node shows what they say. And it is the ControllerOffice that the
// controller listener asks. Owned by the Broker (node/broker.cc), which outlives every root.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "config/node_facts.h"
#include "controller/driver.h"
#include "controller/event_counters.h"
#include "node/directories/incarnation_files.h"
#include "node/directories/log_directories.h"
#include "node/lifecycle/patience.h"
#include "node/membership/address_check.h"
#include "node/membership/membership.h"
#include "node/membership/registrations.h"
#include "node/membership/stall_watch.h"
#include "node/partitions/partition_manager.h"
#include "node/quorum/quorum_link.h"
#include "node/quorum/quorum_setup.h"
#include "ottla/log.h"
#include "peers/controller_channel.h"
#include "server/controller_office.h"
#include "server/frontend.h"
#include "shard/shard.h"

namespace ottla::node {

class Node final : public broker::ControllerLink,
                   public server::ControllerOffice,
                   public controller::MetadataListener,
                   public broker::DirectoryWatcher {
public:
    Node(broker::NodeFacts& facts,
         QuorumSetup setup,
         std::span<broker::Shard* const> shards,
         server::Frontend& frontend);
    Node(const Node&) = delete;
    Node& operator=(const Node&) = delete;

    Task<Status> open(storage::StorageSettings storage);
    Task<Status> join_quorum();
    /// Before `join`, with all listeners bound: can the other nodes reach this one?
    Task<> check_addresses(std::vector<AdvertisedListener> advertised,
                           std::vector<AdvertisedListener> bound);
    Task<Status> join(std::vector<AdvertisedListener> listeners);
    /// After `join`: the broker's listeners have changed.
    Task<> advertise(std::vector<AdvertisedListener> listeners);
    /// After join, once clients are served; in the background.
    void start_finishing_recovery();
    /// A start that waits for other nodes fails soon, with `cancelled`. No effect on one that is done.
    void give_up_waiting();
    /// After `open`: the log directory that holds the metadata log.
    [[nodiscard]] std::string metadata_directory() const;
    /// After `open`: the settings with the dynamic ones that the local metadata log has for this node.
    [[nodiscard]] Settings found_settings() const;
    /// First, while everything is served: others take over what this broker leads. Bounded.
    Task<> hand_over();
    /// Before the server stops, whose requests may wait for a full disk or a controller. leave() follows.
    Task<> begin_leaving();
    /// Also after an open or join that failed.
    Task<Status> leave();
    /// Until the node cannot go on, or leave() has begun (cancelled).
    Task<Error> failed();
    /// Why it cannot go on, if so.
    [[nodiscard]] const std::optional<Error>& failure() const { return failure_; }
    /// The active controller, as long as this node leads or follows it: not one that fell silent.
    [[nodiscard]] BrokerId heard_controller() const;

    // ControllerLink
    Task<Result<Buffer>> ask(controller::ControllerAsk ask) override;
    [[nodiscard]] broker::NodeReport report() const override;
    [[nodiscard]] BrokerEpoch broker_epoch() const override { return membership_.epoch(); }
    [[nodiscard]] Instant metadata_valid_until() override;
    Task<Status> assign_directories(std::vector<broker::AssignedLog> logs) override;
    void recreate_log(const broker::PartitionKey& key, LeaderEpoch epoch) override;
    void log_moved(const broker::AssignedLog& log) override;
    // ControllerOffice
    [[nodiscard]] BrokerId active_controller() const override { return active_controller_; }
    Task<Result<Buffer>> answer_here(controller::ControllerAsk ask) override;
    Task<Result<Buffer>> answer_quorum(protocol::ApiKey key, int16_t version, Buffer body) override;
    void heartbeats_lost(BrokerId broker, BrokerEpoch epoch, Instant connected) override;
    // controller::MetadataListener
    void published(metadata::ImagePtr image, metadata::MetadataChanges changes) override;
    void controller_changed(BrokerId active) override;
    void snapshot_taken(const Status& how) override;
    void quorum_failed(const Error& why) override;
    // DirectoryWatcher
    void directory_lost(const std::string& log_dir, const Error& why) override;

private:
    struct Published {
        metadata::ImagePtr image;
        metadata::MetadataChanges changes;
    };

    Task<Status> format_directories();
    Task<Status> open_quorum();
    [[nodiscard]] Status check_found_settings() const;
    Task<> finish_recovery_in_background();
    Task<> finish_recovery();
    Task<Status> finish_recovery_of(size_t index);
    Task<> take_offline(std::string log_dir, Error why);
    Task<> start_quorum();
    [[nodiscard]] std::string missing_controllers() const;
    Task<Status> register_controller();
    Task<Status> wait_for_lost_logs();
    Task<Status> register_broker(std::vector<AdvertisedListener> listeners);
    Task<Status> load_image();
    [[nodiscard]] Status check_not_replaced(const metadata::MetadataImage& image) const;
    /// Before partitions act on this image.
    Task<Status> note_durability(metadata::ImagePtr image);
    /// Everybody who has to know where controllers are.
    void follow_controllers();
    Task<> close_quorum();
    Task<> apply_loop();
    /// Warns while there is no active controller.
    Task<> watch_controller();
    /// Tells the controller which directories cordoned.log.dirs names.
    void report_cordoned();
    /// Tells the shards whether the quorum is heard (replication/isolation.h).
    Task<> watch_quorum();
    /// Tells the controller if nothing listens there any more.
    Task<> probe(Endpoint listener, BrokerId broker, BrokerEpoch epoch, Instant connected);
    void assign_misplaced();
    Task<> assign_in_background(std::vector<broker::AssignedLog> logs);
    /// As this node itself, without waiting for what the answer says to be applied here.
    template <protocol::RequestMessage M>
    Task<Result<typename M::Response>> ask_for_node(M request, Duration limit);
    /// This node shows what the active controller has just answered.
    Task<Status> show_committed();
    Task<> close_partitions();
    Task<Status> close_stores();
    void fail_with(Error why);

    broker::NodeFacts& facts_;
    broker::Shard& control_;
    server::Frontend& frontend_;  ///< of the control shard
    Ports ports_;
    Logger& log_;
    PartitionManager partitions_;
    std::unique_ptr<LogDirectories> directories_;
    IncarnationFiles incarnation_;
    Uuid incarnation_id_;  ///< of this process as a broker
    const QuorumSetup setup_;
    WireQuorumLink link_;
    std::unique_ptr<controller::ControllerDriver> quorum_;
    std::optional<Status> quorum_started_;
    /// Where the metadata log was closed, if it was.
    std::optional<storage::MetadataEnd> metadata_end_;
    BrokerId active_controller_ = kNoBroker;
    Counter& isr_shrinks_;
    Counter& isr_expands_;
    controller::EventCounters controller_events_{frontend_.services().metrics};
    const broker::PeerListeners peer_listeners_;
    peers::Peers peers_;
    peers::ControllerChannel channel_;
    Patience patience_;
    Membership membership_;
    AddressCheck addresses_;
    std::optional<StallWatch> stalls_;
    std::deque<Published> published_;
    Offset applied_end_{0};
    bool awaits_rebuild_ = false;
    Instant valid_until_;
    bool stores_open_ = false;
    bool finishing_recovery_ = false;
    bool leaving_ = false;
    std::optional<Error> failure_;
    std::set<std::string> lost_directories_;
    /// Waiting for their turn between two images.
    std::map<broker::PartitionKey, LeaderEpoch> to_recreate_;
    Event published_changed_;
    Event applied_;
    Event failed_;
    Gate background_;
};

}  // namespace ottla::node
