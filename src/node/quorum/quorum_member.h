// SPDX-License-Identifier: Apache-2.0
// QuorumMember: this node in the metadata quorum, as a voter or an observer. It owns the metadata log with its controller,
// serves the controller listener, and keeps the channel to the active controller. It belongs to the control shard.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "config/node_facts.h"
#include "controller/driver.h"
#include "controller/event_counters.h"
#include "node/lifecycle/lifecycle.h"
#include "node/quorum/quorum_link.h"
#include "node/quorum/quorum_metrics.h"
#include "node/quorum/quorum_setup.h"
#include "peers/controller_channel.h"
#include "server/controller_office.h"
#include "shard/controller_client.h"

namespace ottla::node {

class QuorumMember final : public server::ControllerOffice, private controller::MetadataListener {
public:
    class Observer {
    public:
        virtual void on_published(metadata::ImagePtr image, metadata::MetadataChanges changes) = 0;
        /// The voters and the leader, as far as their addresses are known.
        virtual void on_controllers(std::map<BrokerId, Endpoint> controllers) = 0;
        virtual void on_leader_changed() = 0;
        /// By the controller of this process, from its own broker.
        virtual void on_handover_requested() = 0;

    protected:
        ~Observer() = default;
    };

    QuorumMember(Lifecycle& lifecycle,
                 const broker::NodeFacts& config,
                 QuorumSetup setup,
                 Metrics& metrics);

    /// Reads the metadata log, and changes nothing yet. `options` has what the log directories know.
    Task<Status> open(controller::ControllerOptions options, Observer& observer);
    /// Until this node has caught up with a leader, however long that takes.
    Task<Status> join();
    /// Also if `open` has failed. Returns where the metadata log ends, if it was closed cleanly.
    Task<std::optional<storage::MetadataEnd>> close();

    [[nodiscard]] controller::ControllerDriver& driver() const {
        CHECK(quorum_ != nullptr, "the metadata log is open");
        return *quorum_;
    }
    [[nodiscard]] metadata::ImagePtr image() const { return driver().image(); }
    [[nodiscard]] const QuorumSetup& setup() const { return setup_; }
    [[nodiscard]] const broker::PeerListeners& peer_listeners() const { return peer_listeners_; }
    [[nodiscard]] peers::ControllerChannel& channel() { return channel_; }
    [[nodiscard]] raft::QuorumLink& link() { return link_; }
    /// The active controller, unless it has fallen silent.
    [[nodiscard]] BrokerId heard_controller() const;
    [[nodiscard]] broker::NodeReport report() const;

    /// A request of this node itself. It does not wait until the result is applied here.
    template <protocol::RequestMessage M>
    Task<Result<typename M::Response>> request(M message,
                                               Duration timeout,
                                               std::string client_id = {}) {
        controller::Asker self;
        self.client_id = std::move(client_id);
        self.is_this_process = true;
        auto sending = channel_.ask(controller::make_ask(message, std::move(self)),
                                    lifecycle_.runtime().now() + timeout);
        Result<Buffer> response = co_await std::move(sending);
        co_return controller::read_answer<M>(std::move(response));
    }

    [[nodiscard]] BrokerId active_controller() const override { return active_controller_; }
    Task<Result<Buffer>> answer_here(controller::ControllerAsk request) override;
    Task<Result<Buffer>> answer_quorum(protocol::ApiKey key,
                                       int16_t version,
                                       Buffer body,
                                       std::string listener) override;
    void heartbeats_lost(BrokerId broker, BrokerEpoch epoch, Instant connected) override;

private:
    void published(metadata::ImagePtr image, metadata::MetadataChanges changes) override;
    void controller_changed(BrokerId active) override;
    void handover_requested() override { observer_->on_handover_requested(); }
    void snapshot_taken(const Status& how) override;
    void quorum_failed(const Error& why) override;

    Task<> start_quorum();
    [[nodiscard]] std::string missing_controllers() const;
    void follow_controllers();
    Task<> probe(Endpoint listener, BrokerId broker, BrokerEpoch epoch, Instant connected);

    Lifecycle& lifecycle_;
    const broker::NodeFacts& config_;
    const QuorumSetup setup_;
    const broker::PeerListeners peer_listeners_;
    Observer* observer_ = nullptr;
    controller::EventCounters events_;
    QuorumMetrics elections_;
    Metrics& metrics_;
    WireQuorumLink link_;
    std::unique_ptr<controller::ControllerDriver> quorum_;
    std::optional<Status> quorum_started_;
    BrokerId active_controller_ = kNoBroker;
    peers::Peers peers_;
    peers::ControllerChannel channel_;
};

/// For this node's connections to controllers.
client::ConnectionOptions controller_connection_options(const broker::NodeFacts& config);

}  // namespace ottla::node
