// SPDX-License-Identifier: Apache-2.0
#include "node/quorum/quorum_member.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <vector>

#include "base/interval.h"
#include "base/settings/network.h"
#include "base/settings/quorum.h"
#include "base/settings/requests.h"
#include "config/peer_options.h"
#include "node/quorum/listener_probe.h"

namespace ottla::node {

client::ConnectionOptions controller_connection_options(const broker::NodeFacts& config) {
    return broker::peer_options(config.to_controllers, config.settings);
}

QuorumMember::QuorumMember(Lifecycle& lifecycle,
                           const broker::NodeFacts& config,
                           QuorumSetup setup,
                           Metrics& metrics)
    : lifecycle_(lifecycle),
      config_(config),
      setup_(std::move(setup)),
      peer_listeners_(broker::peer_listeners(config.settings)),
      events_(metrics),
      elections_(metrics),
      metrics_(metrics),
      link_(lifecycle.ports(), controller_connection_options(config)),
      peers_(lifecycle.ports(), controller_connection_options(config)),
      channel_(lifecycle.runtime(),
               config.id,
               *this,
               peers_,
               interval_of(config.settings.number(setting::kControllerSocketTimeoutMs))) {}

Task<Status> QuorumMember::open(controller::ControllerOptions options, Observer& observer) {
    CHECK(observer_ == nullptr, "the metadata log is opened once");
    observer_ = &observer;
    options.events = &events_;
    options.metrics = &metrics_;
    options.compares_clocks = true;
    options.raft.witness = config_.witness;
    options.raft.link = &link_;
    options.raft.log = &lifecycle_.log();
    auto opening =
        controller::ControllerDriver::open(lifecycle_.ports(), std::move(options), *this);
    CO_TRY(quorum_, co_await std::move(opening));
    co_return Status();
}

Task<std::optional<storage::MetadataEnd>> QuorumMember::close() {
    CHECK(lifecycle_.is_stopping(), "nothing starts to wait for a closed quorum");
    std::optional<storage::MetadataEnd> end;
    // Before the connections close, so that the followers hear that this node resigns.
    if (quorum_) {
        const Status closed = co_await quorum_->close();
        if (closed) {
            end = quorum_->metadata_end();
        } else if (!lifecycle_.failure()) {
            lifecycle_.log().write(LogLevel::error, "the metadata log was not closed cleanly: " +
                                                        closed.error().detail);
        }
    }
    co_await link_.close();
    co_await peers_.close();
    co_await channel_.close();
    co_return end;
}

void QuorumMember::published(metadata::ImagePtr image, metadata::MetadataChanges changes) {
    peers_.learn(*image, peer_listeners_.broker, peer_listeners_.controller);
    follow_controllers();
    observer_->on_published(std::move(image), std::move(changes));
}

Task<Status> QuorumMember::join() {
    lifecycle_.runtime().spawn(start_quorum());
    const std::string awaited = missing_controllers();
    while (!quorum_started_) {
        const bool go_on = co_await lifecycle_.retries().wait_for(awaited);
        if (!go_on)
            co_return fail(ErrorCode::cancelled,
                           "the node was stopped before it reached the other controllers");
    }
    co_return *quorum_started_;
}

Task<> QuorumMember::start_quorum() {
    const Gate::Pass pass = lifecycle_.background().enter();
    quorum_started_ = co_await quorum_->start();
    lifecycle_.retries().stir();
}

/// The nodes that may be missing while this one has no leader. Empty if it is alone.
std::string QuorumMember::missing_controllers() const {
    if (quorum_->raft().is_recovering()) {
        const bool is_empty = quorum_->raft().log_end() == Offset{0};
        return fmt::format("all voters that `ottla quorum recover` has named{}",
                           is_empty ? ". This node has no metadata: if none of them has, repeat "
                                      "that command with --from"
                                    : "");
    }
    std::vector<std::string> names;
    names.reserve(setup_.others.size());
    for (const Endpoint& one : setup_.others) names.push_back(to_string(one));
    if (names.empty()) return {};
    const bool joins = setup_.beginning == raft::Beginning::joins;
    std::string_view hint;
    if (quorum_->awaits_restored_quorum()) {
        hint = setup_.static_voters.voters.empty()
                   ? ". This node was restored, and joins only controllers of the same restore. "
                     "If none was restored with --standalone, empty the log directories of one, "
                     "and restore it again with that option"
                   : ". This node was restored, and joins only controllers of the same restore. "
                     "If the others have kept their data, empty this node's log directories, and "
                     "start it without a restore";
    }
    return fmt::format("{} {}{}",
                       joins ? "the controllers of this cluster:"
                             : "a majority of the controllers, which are this node and",
                       fmt::join(names, ", "), hint);
}

Task<Result<Buffer>> QuorumMember::answer_here(controller::ControllerAsk request) {
    return quorum_->answer(std::move(request));
}

Task<Result<Buffer>> QuorumMember::answer_quorum(protocol::ApiKey key,
                                                 int16_t version,
                                                 Buffer body,
                                                 std::string listener) {
    return quorum_->raft_answer(key, version, std::move(body), std::move(listener));
}

void QuorumMember::heartbeats_lost(BrokerId broker, BrokerEpoch epoch, Instant connected) {
    if (lifecycle_.is_stopping()) return;
    quorum_->broker_disconnected(broker, epoch, connected);
    // A mere controller that was not told which listener is for nodes might try one that it can never reach.
    if (!config_.is_broker && !config_.settings.is_set(setting::kInterBrokerListenerName)) return;
    const metadata::Broker* const known = quorum_->image()->broker(broker);
    if (known == nullptr || known->epoch != epoch || known->fenced) return;
    if (const metadata::ListenerEndpoint* const at = known->endpoint(peer_listeners_.broker)) {
        lifecycle_.runtime().spawn(probe({at->host, at->port}, broker, epoch, connected));
    }
}

Task<> QuorumMember::probe(Endpoint listener,
                           BrokerId broker,
                           BrokerEpoch epoch,
                           Instant connected) {
    const Gate::Pass pass = lifecycle_.background().enter();
    const bool has_ended = co_await refuses_connections(lifecycle_.ports(), std::move(listener),
                                                        lifecycle_.interrupted());
    if (has_ended && !lifecycle_.is_stopping()) quorum_->broker_ended(broker, epoch, connected);
}

void QuorumMember::controller_changed(BrokerId active) {
    active_controller_ = active;
    const BrokerId vote = quorum_ ? quorum_->raft().quorum_state().voted.id : kNoBroker;
    elections_.controller_changed(active, active == config_.id ? active : vote,
                                  lifecycle_.runtime().now());
    follow_controllers();
    channel_.leadership_changed();
    observer_->on_leader_changed();
}

BrokerId QuorumMember::heard_controller() const {
    if (!quorum_) return kNoBroker;
    const bool is_heard = quorum_->raft().is_leader() || quorum_->raft().has_live_leader();
    return is_heard ? active_controller_ : kNoBroker;
}

void QuorumMember::follow_controllers() {
    std::map<BrokerId, Endpoint> controllers;
    for (const raft::Voter& voter : quorum_->raft().voters().voters) {
        controllers[voter.key.id] = quorum_->endpoint_of(voter.key.id).value_or(Endpoint());
    }
    const BrokerId leader = quorum_->raft().leader();
    if (leader != kNoBroker)
        controllers[leader] = quorum_->endpoint_of(leader).value_or(Endpoint());
    std::erase_if(controllers, [this](const auto& controller) {
        return controller.first != config_.id && controller.second.host.empty();
    });
    for (const auto& [id, endpoint] : controllers) {
        if (id != config_.id) peers_.learn({peers::PeerRole::controller, id}, endpoint);
    }
    observer_->on_controllers(std::move(controllers));
}

void QuorumMember::snapshot_taken(const Status& how) {
    if (how) return;
    lifecycle_.log().write(
        LogLevel::warning,
        fmt::format("failed to write a metadata snapshot, so the metadata log keeps "
                    "growing: {}",
                    how.error().detail));
}

void QuorumMember::quorum_failed(const Error& why) {
    if (why.code == ErrorCode::inconsistent_cluster_id ||
        why.code == ErrorCode::rebootstrap_required)
        return lifecycle_.fail_with(why);
    lifecycle_.fail_with({why.code, fmt::format("the metadata log has failed: {}", why.detail)});
}

broker::NodeReport QuorumMember::report() const {
    broker::NodeReport report;
    if (!quorum_) return report;
    report.active_controller = heard_controller();
    report.quorum_epoch = quorum_->raft().epoch();
    report.metadata_end = quorum_->raft().log_end();
    for (const raft::Voter& voter : quorum_->raft().voters().voters) {
        const BrokerId id = voter.key.id;
        report.voters.push_back(
            {id, quorum_->endpoint_of(id).value_or(Endpoint()), voter.key.directory});
    }
    return report;
}

}  // namespace ottla::node
