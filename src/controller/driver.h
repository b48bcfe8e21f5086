// SPDX-License-Identifier: Apache-2.0
// ControllerDriver: the controller on the control shard, between handlers and the metadata log.
//
//   request -> authorize -> Proposer: decide, propose, wait until committed -> response
//   committed batches -> MetadataDelta -> image -> MetadataListener
//
// The controller's own image runs ahead of the published one by what is proposed and not yet
// committed. Answers are released only when everything they depend on is committed, also those that
// wrote nothing. The BrokerEpoch of a registration is the offset of its record. Belongs to the control shard.
//
// Every node with a metadata log has one, a broker without the role of a controller too: images are published
// wherever the log is followed. A node that was too far behind gets a snapshot in the middle of that, and its
// listener hears of it as of any other change.
//
// Office. The controller is active from the moment when everything up to the first record of this node's own
// epoch is committed and replayed, until the quorum has another leader or none. Outside of it every answer()
// is not_controller, open ones too. What was proposed and not committed by then is forgotten with the
// controller's image: the next term begins with what was published.
//
// While it is active it also looks after brokers by itself (controller/upkeep.h). It hears of them by their
// heartbeats, which come as any other request, and by broker_disconnected.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>

#include "controller/access_rules.h"
#include "controller/answers.h"
#include "controller/found_metadata.h"
#include "controller/image_replay.h"
#include "controller/proposer.h"
#include "controller/snapshotter.h"
#include "controller/upkeep.h"
#include "metadata/delta.h"
#include "ottla/ports.h"
#include "ottla/sync.h"
#include "raft/driver.h"

namespace ottla {
class Metrics;
}  // namespace ottla
namespace ottla::balancer {
class BalancerDriver;
}  // namespace ottla::balancer
namespace ottla::audit {
class Queue;
}  // namespace ottla::audit

namespace ottla::controller {

/// Told on the control shard, between two turns of the quorum's loop. Must not block.
class MetadataListener : public SnapshotListener {
public:
    /// `image` is committed; `changes` is what is new since the one before (the first time: all).
    virtual void published(metadata::ImagePtr image, metadata::MetadataChanges changes) = 0;
    /// Who is asked from now on; kNoBroker: nobody for the moment. This node is named once its controller is
    /// active.
    virtual void controller_changed(BrokerId active) = 0;
    /// This node's broker has a partition to hand over, and hears of it in the response to its next heartbeat.
    virtual void handover_requested() {}
    /// The metadata log is lost (failed sync) or cannot be followed (unsupported record): say why
    /// and end the process.
    virtual void quorum_failed(const Error& why) = 0;

protected:
    ~MetadataListener() = default;
};

class EventCounters;

struct ControllerOptions {
    std::string cluster_id;
    raft::RaftOptions raft;
    /// Feature levels of a new cluster, from bootstrap.checkpoint; empty: our own.
    std::vector<protocol::MetadataRecord> bootstrap;
    Settings settings;
    SnapshotRule snapshots;
    audit::Queue* audit = nullptr;  ///< null without an audit log
    EventCounters* events = nullptr;
    Metrics* metrics = nullptr;
    /// The caller keeps `clocks` up to date, and the trash waits for that.
    bool compares_clocks = false;
};

class ControllerDriver final : public raft::RaftListener {
public:
    /// Loads the log; nothing is led or published before start(). `listener` outlives it.
    static Task<Result<std::unique_ptr<ControllerDriver>>> open(Ports ports,
                                                                ControllerOptions options,
                                                                MetadataListener& listener);
    /// Returns when this node has caught up with the quorum, whoever leads it: what was committed by then is
    /// published. Where this node leads, its controller is active and a new cluster has its feature levels.
    Task<Status> start();
    /// What the log said when it was opened.
    [[nodiscard]] const FoundMetadata& found() const { return found_; }
    /// Ends the loop; open requests answer not_controller. Indexes of the metadata log are written.
    Task<Status> close();
    /// Of the metadata log, once close() has succeeded.
    [[nodiscard]] std::optional<storage::MetadataEnd> metadata_end() const {
        return raft_->metadata_end();
    }

    /// What the active controller answers. Decided in turn (proposer.h); the answer comes
    /// when everything that it depends on is committed. Errors: not_controller, and request_timed_out when
    /// this node ceased to lead before that: then nobody can tell whether it was carried out.
    Task<Result<Buffer>> answer(ControllerAsk ask);
    /// The same for who has the request at hand.
    template <protocol::RequestMessage M>
    Task<Result<typename M::Response>> ask(M request, Asker asker = {}) {
        auto answering = answer(make_ask(request, std::move(asker)));
        Result<Buffer> body = co_await std::move(answering);
        co_return read_answer<M>(std::move(body));
    }

    /// Returns when everything is published here that the quorum had committed at the time of the call. Errors:
    /// not_controller while nobody leads, request_timed_out.
    Task<Status> catch_up(Instant deadline);
    /// What another node asks the metadata log itself: raft::RaftDriver::answer.
    Task<Result<Buffer>> raft_answer(protocol::ApiKey key,
                                     int16_t version,
                                     Buffer body,
                                     std::string listener);
    /// The controller listener of a voter or of the leader, as far as anybody said.
    [[nodiscard]] std::optional<Endpoint> endpoint_of(BrokerId id) const;

    /// Early evidence that a broker is gone: the connection was closed on which its last heartbeat came. It has a
    /// moment to be heard on another one, then it is fenced. Brokers send heartbeats to every controller, so that the
    /// next one in office knows who died together with the last.
    void broker_disconnected(BrokerId id, BrokerEpoch epoch, Instant connected);
    /// Its listener refuses connections, too: it is fenced without that moment.
    void broker_ended(BrokerId id, BrokerEpoch epoch, Instant connected);

    /// The last published image; empty before start().
    [[nodiscard]] metadata::ImagePtr image() const { return replay_.image(); }
    [[nodiscard]] const raft::Raft& raft() const { return raft_->raft(); }
    [[nodiscard]] const raft::QuorumContact& contact() const { return raft_->contact(); }
    [[nodiscard]] bool hears_other_cluster() const { return raft_->hears_other_cluster(); }
    [[nodiscard]] Clocks& clocks() { return proposer_->clocks(); }
    [[nodiscard]] ClusterTime cluster_time() const { return proposer_->cluster_time(); }
    [[nodiscard]] bool awaits_restored_quorum() const { return raft_->awaits_restored_quorum(); }
    /// Of the metadata log; kNever: nothing is being written.
    [[nodiscard]] Instant writing_since() const { return raft_->busy_since(); }
    [[nodiscard]] storage::DiskActivity take_disk_activity() { return raft_->take_activity(); }
    [[nodiscard]] bool is_active() const {
        return raft_->is_leader() && raft_->raft().epoch() == office_;
    }
    /// False until the image has the first records of a new history (recovery_records.h).
    [[nodiscard]] bool is_recovery_complete() const;
    /// Gives up the office, as a leader does that cannot reach a majority; it may come back with the next epoch.
    void resign() { raft_->resign(); }

    // raft::RaftListener
    Status load_snapshot(const raft::SnapshotId& id, const raft::Snapshot& snapshot) override;
    Task<Status> committed(std::span<const Buffer> batches) override;
    void truncated(std::span<const Buffer> batches) override;
    Task<> caught_up() override;
    void leadership_changed(const raft::Leadership& now) override;
    void failed(const Error& why) override;

private:
    ControllerDriver(Ports ports, ControllerOptions options, MetadataListener& listener);
    void publish(ImageReplay::Update update);
    void tell_of_brokers(const metadata::MetadataImage& before,
                         const metadata::MetadataChanges& changes) const;
    void tell_of_elections(const Changes& changes) const;
    Task<> take_office(raft::Proposed own);
    Task<Status> prepare_office(raft::Proposed own);
    Task<Status> abort_open_transaction();
    Task<> run_balancer(LeaderEpoch term);
    /// Nothing unless the request asks for the balancer.
    Task<Result<std::optional<Buffer>>> describe_balancer(const ControllerAsk& request);
    Task<> look_after_brokers(LeaderEpoch term);
    [[nodiscard]] std::optional<Duration> max_idle_interval() const;
    bool note_heartbeat(const ControllerAsk& ask);
    Status add_first_users(std::vector<protocol::MetadataRecord>& records);
    [[nodiscard]] Result<Buffer> describe_quorum(const ControllerAsk& ask) const;
    Buffer exchange_clocks(const ControllerAsk& request);
    /// The refusal, if an update of features wants more than the quorum can.
    Task<Result<std::optional<Buffer>>> raise_kraft_version(ControllerAsk ask);
    Uuid next_id();
    Status require_active() const;

    Ports ports_;
    ControllerOptions options_;
    MetadataListener& listener_;
    std::unique_ptr<raft::RaftDriver> raft_;
    Controller controller_;
    std::optional<Proposer> proposer_;
    Upkeep upkeep_;
    std::shared_ptr<balancer::BalancerDriver> balancer_;
    AccessRules access_;
    FoundMetadata found_;
    ImageReplay replay_;
    /// The epoch in which this controller is active, as far as this node still leads it.
    std::optional<LeaderEpoch> office_;
    std::optional<Error> failure_;
    Event replayed_;
    Event leadership_changed_;
    /// Something that the upkeep may have to do with.
    Event brokers_changed_;
    Gate gate_;
    Snapshotter snapshotter_;
};

}  // namespace ottla::controller
