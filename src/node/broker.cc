// SPDX-License-Identifier: Apache-2.0
// The Broker of include/ottla/broker.h: shards, a node below and a server above them, in their
// order, and beside them what shows how they are.
#include "ottla/broker.h"
#include "node/audit/audit_log.h"
#include "node/lifecycle/run_on.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/settings/process.h"
#include "base/settings/remote_storage.h"
#include "base/settings/startup.h"
#include "config/memory_fit.h"
#include "config/storage_settings.h"
#include "contracts/node_view.h"
#include "node/directories/full_directories.h"
#include "node/features.h"
#include "node/listeners/admin_port.h"
#include "node/listeners/broker_listeners.h"
#include "node/listeners/certificates.h"
#include "node/listeners/listener_checks.h"
#include "node/listeners/protection.h"
#include "node/node.h"
#include "node/partitions/initial_topics.h"
#include "server/controller_server.h"
#include "server/server.h"

namespace ottla {

namespace {

Status check_tiering(const broker::NodeFacts& facts) {
    const bool needs_store =
        facts.is_broker && facts.settings.flag(setting::kRemoteLogStorageSystemEnable);
    if (!needs_store || facts.object_stores.size() == facts.shard_count) return {};
    return fail(ErrorCode::invalid_config,
                "remote.log.storage.system.enable=true needs a store: set ottla.remote.storage");
}

/// `broker.id` is the older name of `node.id`: whoever reads either finds this node's id.
Result<BrokerId> unite_ids(Settings& settings) {
    const bool has_old = settings.is_set(setting::kBrokerId);
    const bool has_new = settings.is_set(setting::kNodeId);
    if (has_old && has_new &&
        settings.number(setting::kBrokerId) != settings.number(setting::kNodeId)) {
        return fail(
            ErrorCode::invalid_config,
            fmt::format("broker.id={} differs from node.id={}: they must be equal",
                        settings.number(setting::kBrokerId), settings.number(setting::kNodeId)));
    }
    const NumberKey known = has_old && !has_new ? setting::kBrokerId : setting::kNodeId;
    const std::string id = settings.text(known);
    TRY_STATUS(settings.set("broker.id", id, Settings::Source::file));
    if (has_old) TRY_STATUS(settings.set("node.id", id, Settings::Source::file));
    return BrokerId{static_cast<int32_t>(settings.number(setting::kBrokerId))};
}

Result<broker::NodeFacts> facts_of(const BrokerParts& parts) {
    broker::NodeFacts facts;
    facts.settings = parts.settings;
    TRY(facts.id, unite_ids(facts.settings));
    facts.shard_count = static_cast<uint32_t>(parts.shards.size() - 1);
    facts.faults = parts.faults;
    facts.witness = parts.witness;
    facts.memory = broker::fit_memory(facts.settings, parts.memory_limit, facts.shard_count,
                                      parts.directories_in_memory);
    TRY_STATUS(node::check_audit_settings(facts.settings));
    TRY_STATUS(node::read_roles(facts));
    if (facts.is_broker) facts.object_stores = parts.object_stores;
    TRY_STATUS(check_tiering(facts));
    if (facts.is_broker) {
        TRY(facts.listeners, broker::client_listeners(facts.settings));
    }
    TRY_STATUS(node::check_protection(facts.settings, facts.listeners));
    TRY_STATUS(node::check_own_protection(facts.settings));
    if (facts.is_controller) {
        TRY(facts.controller_listeners, broker::controller_listeners(facts.settings));
        TRY(facts.controller_endpoints,
            broker::controller_endpoints(facts.settings, parts.host_name));
    }
    TRY_STATUS(node::read_protection(facts, parts.key_files));
    if (parts.key_sources) TRY_STATUS(node::check_crl_requirement(facts, *parts.key_sources));
    TRY_STATUS(node::attach_authentication(facts, parts.external_auth, parts.log));
    TRY(facts.advertised, broker::advertised_listeners(facts.settings));
    facts.auto_advertise = facts.advertised.empty();
    facts.host_name = parts.host_name;
    return facts;
}

class WholeBroker final : public Broker, private broker::NodeView {
public:
    WholeBroker(broker::NodeFacts facts,
                node::QuorumSetup setup,
                std::vector<node::InitialTopic> topics,
                BrokerParts parts)
        : facts_(std::move(facts)), ports_(std::move(parts.shards)), log_(parts.log) {
        const bool has_peers = !setup.others.empty();
        std::vector<node::Features> features;
        for (const Ports& ports : ports_) {
            shards_.push_back(std::make_unique<broker::Shard>(
                ports, facts_, log_, broker::storage_settings(facts_.settings, facts_)));
            pointers_.push_back(shards_.back().get());
            features.push_back(node::add_features(*shards_.back(), *this));
        }
        const node::Features& first = features.front();
        const broker::Services& services = shards_.front()->services();
        server::Frontend& control = features.back().frontend;
        node_ = std::make_unique<node::Node>(facts_, std::move(setup), pointers_, control);
        for (const node::Features& one : features) node_->trash().add_shard(one.remote_logs);
        audit_ = std::make_unique<node::AuditLog>(first.frontend, first.produce);
        server_ = std::make_unique<server::Server>(first.frontend);
        controller_server_ = std::make_unique<server::ControllerServer>(control, node_->quorum());
        admin_port_ = std::make_unique<node::AdminPort>(services);
        shards_.front()->add_routes(admin_port_->router());
        certificates_ = std::make_unique<node::Certificates>(
            services, parts.key_renewal,
            parts.key_sources ? *parts.key_sources : broker::KeySources(), has_peers);
        listeners_ = std::make_unique<node::BrokerListeners>(services, *server_, *certificates_,
                                                             node_->registration());
        if (facts_.is_broker && !topics.empty())
            initial_topics_.emplace(services, std::move(topics));
    }

    Task<Status> start() override {
        const Status started = co_await start_parts();
        if (!started && started.error().code == ErrorCode::no_space) {
            log_.write(LogLevel::error, "waiting for disk space: " + started.error().detail);
            co_await on_control(node::restart_when_space_is_freed(
                node_->lifecycle(), node::LogDirectories::configured_paths(facts_.settings)));
        }
        if (!started) CO_TRY_STATUS(co_await on_control(node_status()));
        co_return started;
    }

    void give_up_start() override { ports_.front().runtime.spawn(on_control(give_up_waiting())); }

    Task<Status> stop() override {
        phase_ = health::Phase::stopping;
        co_await listeners_->stop();
        const Status working = co_await on_control(node_status());
        if (working) co_await shards_.front()->drain();
        co_await on_control(node_->hand_over());
        co_await on_control(node_->begin_leaving());
        (void)co_await on_control(controller_server_->stop());
        co_await server_->stop();
        if (initial_topics_) co_await initial_topics_->stop();
        co_await audit_->stop();
        co_await shards_.front()->close_routes();
        co_await admin_port_->close();
        co_await certificates_->stop();
        co_return co_await on_control(node_->leave());
    }

    Task<Error> failed() override { return on_control(node_->lifecycle().failed()); }

    BrokerId id() const override { return facts_.id; }

    std::optional<Endpoint> endpoint(std::string_view listener) const override {
        for (const node::AdvertisedListener& bound : listeners_->bound()) {
            if (listener.empty() || bound.name == listener) return bound.endpoint;
        }
        for (const server::BoundListener& bound : controllers_bound_) {
            if (listener.empty() || bound.name == listener) return bound.endpoint;
        }
        return std::nullopt;
    }

private:
    /// `node_` and `controller_server_` belong to the control shard, and everything else here to shard 0.
    template <class T>
    Task<T> on_control(Task<T> task) const {
        return node::run_on(ports_.front().runtime, ShardIndex{facts_.shard_count},
                            std::move(task));
    }
    Task<Status> node_status() const {
        if (node_->lifecycle().failure()) co_return std::unexpected(*node_->lifecycle().failure());
        co_return Status();
    }
    Task<> give_up_waiting() { co_return node_->lifecycle().retries().end(); }
    Task<> start_finishing_recovery() {
        co_return node_->storage().start_finishing_recovery(
            [this] { node_->trash().mover().allow(); });
    }
    Task<bool> were_logs_closed() const { co_return node_->storage().directories().was_any_clean(); }
    Task<health::NodeState> control_health() const {
        broker::NodeReport report = node_->report();
        health::NodeState state;
        state.active_controller = report.active_controller;
        state.address_problems = std::move(report.problems);
        for (const raft::Voter& voter : node_->quorum().setup().static_voters.voters) {
            const auto is_same = [&voter](const auto& one) { return one.id == voter.key.id; };
            if (!report.voters.empty() && std::ranges::none_of(report.voters, is_same))
                state.ignored_voters.add(std::to_string(voter.key.id.value()));
        }
        state.hears_other_cluster =
            !report.voters.empty() && node_->quorum().driver().hears_other_cluster();
        state.disk_speeds = node_->disk_speeds();
        state.unexplained_logs = node_->trash().unexplained();
        state.listeners_without_keys = controller_server_->listeners_without_keys();
        co_return state;
    }

    Task<Status> start_parts() {
        CO_TRY_STATUS(admin_port_->listen());
        auto opening = node_->open(broker::storage_settings(facts_.settings, facts_));
        CO_TRY_STATUS(co_await on_control(std::move(opening)));
        // The node does nothing between `open` and `join_quorum`, so this shard may read it.
        CO_TRY_STATUS(co_await audit_->start(node_->storage().metadata_directory()));
        co_await certificates_->start(node_->found_settings());
        auto serving = on_control(controller_server_->serve(facts_.controller_listeners));
        CO_TRY(controllers_bound_, co_await std::move(serving));
        CO_TRY_STATUS(co_await on_control(node_->join_quorum()));
        // Not before: a client that connects while the others are looked for would wait with this node.
        CO_TRY_STATUS(co_await listeners_->open());
        CO_TRY_STATUS(co_await shards_.front()->listen());
        std::vector<node::AdvertisedListener> bound = listeners_->bound();
        for (const auto& [name, endpoint] : controllers_bound_) bound.push_back({name, endpoint});
        co_await on_control(
            node_->registration().check_addresses(listeners_->advertised(), std::move(bound)));
        CO_TRY_STATUS(co_await on_control(node_->join(listeners_->advertised())));
        certificates_->on_joined();
        co_await listeners_->follow();
        if (initial_topics_) co_await initial_topics_->start();
        co_await server_->serve();
        phase_ = health::Phase::serving;
        shards_.front()->on_serving();
        co_await on_control(start_finishing_recovery());
        co_return Status();
    }

    /// The clients of a dedicated controller are the other nodes.
    bool serves_no_client() const {
        const auto can_serve = [this](const auto& one) {
            return certificates_->can_serve(one.name);
        };
        if (!facts_.is_broker) return std::ranges::none_of(facts_.controller_listeners, can_serve);
        const std::vector<node::AdvertisedListener> open = listeners_->bound();
        return !open.empty() && std::ranges::none_of(open, can_serve);
    }

    // broker::NodeView
    health::Phase phase() const override { return phase_; }
    Task<health::NodeState> state() const override {
        health::NodeState state = co_await on_control(control_health());
        state.phase = phase_;
        std::ranges::copy(server_->listeners_without_keys(),
                          std::back_inserter(state.listeners_without_keys));
        state.listener_failure = listeners_->failure();
        state.certificates = certificates_->conditions();
        state.serves_no_client = serves_no_client();
        co_return state;
    }
    Task<bool> had_clean_shutdown() const override { return on_control(were_logs_closed()); }
    broker::Protections protections() const override { return listeners_->protections(); }
    Task<broker::TrashListing> trash(Uuid held) const override {
        return on_control(node_->trash().list(held));
    }
    TlsProfilePtr mirror_profile(std::string_view mirror) const override {
        return certificates_->mirror_profile(mirror);
    }
    broker::MirrorKeys mirror_keys(std::string_view mirror) const override {
        return certificates_->mirror_keys(mirror);
    }

    broker::NodeFacts facts_;
    std::vector<Ports> ports_;
    Logger& log_;
    std::vector<std::unique_ptr<broker::Shard>> shards_;
    std::vector<broker::Shard*> pointers_;
    std::unique_ptr<node::AuditLog> audit_;
    std::unique_ptr<node::Node> node_;
    std::unique_ptr<server::Server> server_;
    std::unique_ptr<server::ControllerServer> controller_server_;
    std::unique_ptr<node::AdminPort> admin_port_;
    std::unique_ptr<node::Certificates> certificates_;
    std::unique_ptr<node::BrokerListeners> listeners_;
    std::optional<node::InitialTopics> initial_topics_;
    health::Phase phase_ = health::Phase::starting;
    std::vector<server::BoundListener> controllers_bound_;
};

}  // namespace

Result<std::unique_ptr<Broker>> make_broker(BrokerParts parts) {
    CHECK(parts.shards.size() > 1, "a broker has a data shard and a control shard");
    TRY(broker::NodeFacts facts, facts_of(parts));
    TRY(node::QuorumSetup setup, node::read_quorum_setup(facts));
    TRY(const auto warnings, node::check_listeners(facts, !setup.others.empty()));
    for (const std::string& warning : warnings) parts.log.write(LogLevel::warning, warning);
    TRY_STATUS(node::AdminPort::check_addresses(facts));
    auto topics = node::parse_initial_topics(facts.settings.text(setting::kOttlaCreateTopics));
    if (!topics) return fail(topics.error().code, "ottla.create.topics: " + topics.error().detail);
    return std::make_unique<WholeBroker>(std::move(facts), std::move(setup), *std::move(topics),
                                         std::move(parts));
}

}  // namespace ottla
