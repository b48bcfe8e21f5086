// SPDX-License-Identifier: Apache-2.0
#include "controller/driver.h"

#include <utility>

#include <fmt/format.h>

#include "base/interval.h"
#include "base/printable.h"
#include "base/settings/balancer.h"
#include "base/settings/quorum.h"
#include "base/settings/sasl.h"
#include "base/uuid.h"
#include "controller/balancer/driver.h"
#include "controller/broker_news.h"
#include "controller/event_counters.h"
#include "controller/feature_updates.h"
#include "controller/permits.h"
#include "controller/recovery_records.h"
#include "controller/refusal.h"
#include "controller/scram_credentials.h"
#include "controller/trash.h"
#include "metadata/backup.h"
#include "metadata/features.h"
#include "ottla/check.h"
#include "ottla/workers.h"
#include "raft/description.h"
#include "raft/snapshot.h"

namespace ottla::controller {
namespace {

/// How long a start asks one leader how far it is, before it looks again who leads.
constexpr Duration kCatchUpRound = std::chrono::seconds(1);

/// Shows the judge what is found before anything of it is changed.
class Inspector final : public raft::LogInspector {
public:
    explicit Inspector(FoundMetadata& judge) : judge_(judge) {}
    Status found_snapshot(const raft::Snapshot& snapshot) override {
        return judge_.found_records(snapshot.records);
    }
    Status found_batch(const BatchView& batch) override { return judge_.found_batch(batch); }

private:
    FoundMetadata& judge_;
};

ImageReplay::QuorumRecords applied_quorum(const raft::RaftDriver& raft) {
    return {raft.applied_kraft_version(), raft.applied_voters().ids()};
}

Buffer standby_response(int16_t version) {
    const protocol::BrokerHeartbeatResponse standby{
        .error_code = wire_code(ErrorCode::not_controller), .ottla_is_standby = true};
    return protocol::encode(version, standby).flatten();
}

}  // namespace

ControllerDriver::ControllerDriver(Ports ports,
                                   ControllerOptions options,
                                   MetadataListener& listener)
    : ports_(ports),
      options_(std::move(options)),
      listener_(listener),
      controller_(options_.cluster_id, options_.settings, options_.raft.faults),
      access_(options_.settings),
      replay_(ports.runtime, options_.raft.faults.small_metadata_batches),
      replayed_(ports.runtime),
      leadership_changed_(ports.runtime),
      brokers_changed_(ports.runtime),
      gate_(ports.runtime),
      snapshotter_(ports.runtime, gate_, options_.snapshots, replay_, listener) {}

Task<Result<std::unique_ptr<ControllerDriver>>> ControllerDriver::open(Ports ports,
                                                                       ControllerOptions options,
                                                                       MetadataListener& listener) {
    std::unique_ptr<ControllerDriver> driver(
        new ControllerDriver(ports, std::move(options), listener));
    const raft::RaftOptions raft_options = driver->options_.raft;
    Inspector inspector(driver->found_);
    auto opening = raft::RaftDriver::open(ports, raft_options, *driver, &inspector);
    CO_TRY(driver->raft_, co_await std::move(opening));
    CO_TRY_STATUS(driver->found_.accept(driver->options_.bootstrap));
    driver->proposer_.emplace(ports.runtime, driver->gate_, driver->controller_, *driver->raft_,
                              driver->options_.settings, raft_options);
    driver->proposer_->on_elections(
        std::bind_front(&ControllerDriver::tell_of_elections, driver.get()));
    driver->proposer_->audit_to(driver->options_.audit);
    if (driver->options_.compares_clocks) driver->proposer_->compare_clocks();
    driver->balancer_ = std::make_shared<balancer::BalancerDriver>(
        ports.runtime, driver->controller_, *driver->proposer_, *driver->raft_, raft_options.log,
        driver->options_.metrics);
    co_return driver;
}

Task<Status> ControllerDriver::start() {
    raft_->start();
    while (!failure_ && !gate_.is_closed()) {
        if (is_active()) co_return Status();
        if (raft_->is_leader() || raft_->raft().leader() == kNoBroker) {
            (void)co_await leadership_changed_.wait();
            continue;
        }
        const Status caught_up = co_await catch_up(ports_.runtime.now() + kCatchUpRound);
        // This node may have been elected meanwhile; then it is ready when its controller is.
        if (caught_up && !raft_->is_leader()) {
            // If the snapshot has everything, the first fetch may not have come back to publish it.
            if (replay_.has_new_snapshot() && !replay_.is_running())
                publish(replay_.update_image_now(applied_quorum(*raft_)));
            if (replay_.has_new_snapshot()) {
                (void)co_await replayed_.wait();
                continue;
            }
            co_return Status();
        }
        if (!caught_up && caught_up.error().code == ErrorCode::not_controller) break;
    }
    if (failure_) co_return std::unexpected(*failure_);
    co_return fail(ErrorCode::not_controller,
                   "the metadata quorum was stopped before it was ready");
}

Task<Status> ControllerDriver::catch_up(Instant deadline) { return raft_->catch_up(deadline); }

Task<Result<Buffer>> ControllerDriver::raft_answer(protocol::ApiKey key,
                                                   int16_t version,
                                                   Buffer body,
                                                   std::string listener) {
    return raft_->answer(key, version, std::move(body), std::move(listener));
}

std::optional<Endpoint> ControllerDriver::endpoint_of(BrokerId id) const {
    return raft_->endpoint_of(id);
}

void ControllerDriver::leadership_changed(const raft::Leadership& now) {
    office_.reset();
    if (balancer_) balancer_->end_term();
    const bool leads = now.own_end != kNoOffset;
    if (leads && options_.raft.witness != nullptr) {
        options_.raft.witness->leads_quorum(options_.raft.self.id, now.epoch);
    }
    listener_.controller_changed(leads ? kNoBroker : now.leader);
    leadership_changed_.notify_all();
    brokers_changed_.notify_all();
    if (leads) ports_.runtime.spawn(take_office({now.own_end, now.epoch}));
}

Task<> ControllerDriver::take_office(raft::Proposed own) {
    const Gate::Pass inside = gate_.enter();
    if (!inside) co_return;
    auto preparing = prepare_office(own);
    const Status prepared = co_await std::move(preparing);
    // Otherwise the epoch is over, and of the next leader we hear.
    if (!prepared || !raft_->is_leader() || raft_->raft().epoch() != own.epoch) co_return;
    office_ = own.epoch;
    ports_.runtime.spawn(run_balancer(own.epoch));
    listener_.controller_changed(raft_->raft().leader());
    leadership_changed_.notify_all();
    co_await look_after_brokers(own.epoch);
}

Task<> ControllerDriver::run_balancer(LeaderEpoch term) {
    const Gate::Pass inside = gate_.enter();
    if (inside && office_ == term) co_await balancer_->run(term);
}

Task<Result<std::optional<Buffer>>> ControllerDriver::describe_balancer(
    const ControllerAsk& request) {
    const Gate::Pass inside = gate_.enter();
    CO_TRY(auto decoded, protocol::decode<protocol::ListPartitionReassignmentsRequest>(
                             request.body, request.version));
    if (!decoded.ottla_balancer) co_return std::nullopt;
    protocol::ListPartitionReassignmentsResponse response;
    CO_TRY(response.ottla_balancer,
           co_await balancer_->describe(std::move(decoded.ottla_decommission)));
    CO_TRY_STATUS(require_active());
    CO_TRY_STATUS(co_await raft_->wait_committed(raft_->proposed()));
    co_return protocol::encode(request.version, response).flatten();
}

Task<Status> ControllerDriver::prepare_office(raft::Proposed own) {
    CO_TRY_STATUS(co_await raft_->wait_committed(own));
    CO_TRY_STATUS(co_await abort_open_transaction());
    CO_TRY_STATUS(co_await proposer_->load(image(), own.epoch));
    const Instant now = ports_.runtime.now();
    controller_.sessions().advance(now);
    controller_.sessions().begin_term(*image(), raft_->raft().silent_leader());
    upkeep_.begin_term(now);
    const BootstrapSnapshot& bootstrap = replay_.bootstrap();
    std::vector<protocol::MetadataRecord> records = controller_.activate(
        bootstrap.proposal().empty() ? options_.bootstrap : bootstrap.proposal());
    if (records.empty()) {
        records = bootstrap.unlogged(*image());
    } else {
        CO_TRY_STATUS(add_first_users(records));
        records.insert(records.end() - 1, default_trash_retention());
        records.insert(
            records.end() - 1,
            protocol::ConfigRecord{static_cast<int8_t>(metadata::ResourceType::topic),
                                   std::string(metadata::kBackupResource),
                                   std::string(metadata::kBackupDefaultContinuous), "all"});
        const std::string mode = options_.settings.text(setting::kOttlaBalancerInitialMode);
        if (mode != "off" && !options_.settings.is_set(setting::kOttlaBalancerMode)) {
            records.insert(records.end() - 1,
                           balancer::cluster_config(setting::kOttlaBalancerMode.name, mode));
        }
    }
    CO_TRY_STATUS(
        co_await proposer_->propose(std::move(records), own.epoch, "the bootstrap of the cluster"));
    const raft::Term recovery = raft().quorum().lineage.recovery();
    if (recovery.epoch == own.epoch || !is_recovery_complete()) {
        auto make = [published = image(), recovery] {
            return recovery_records(*published, recovery.timestamp, recovery.epoch);
        };
        records = co_await run_on_worker(ports_.runtime, make);
        CO_TRY_STATUS(
            co_await proposer_->propose(std::move(records), own.epoch, "a quorum recovery"));
    }
    co_return co_await raft_->wait_committed(raft_->proposed());
}

bool ControllerDriver::is_recovery_complete() const {
    const raft::Term& recovery = raft().quorum().lineage.recovery();
    return !recovery.is_recovery || has_recovery_records(*image(), recovery.timestamp);
}

void ControllerDriver::truncated(std::span<const Buffer> batches) {
    for (const Buffer& batch : batches) {
        const BatchView view{batch.span()};
        if (view.is_control()) continue;
        if (const auto records = raft::decode_batch(view)) found_.truncated(*records);
    }
}

Task<> ControllerDriver::look_after_brokers(LeaderEpoch term) {
    Offset log_end = kNoOffset;
    Instant idle_since;
    while (is_active() && office_ == term) {
        const Result<bool> has_proposed = co_await proposer_->maintain(upkeep_, term);
        if (office_ != term) break;
        if (has_proposed ? *has_proposed : has_proposed.error().code == ErrorCode::not_controller) {
            co_await ports_.runtime.yield();
            continue;
        }
        if (!has_proposed && options_.raft.log != nullptr) {
            options_.raft.log->write(LogLevel::error, "the controller's periodic work failed: " +
                                                          has_proposed.error().detail);
        }
        const Instant now = ports_.runtime.now();
        const Offset end = raft_->raft().log_end();
        if (std::exchange(log_end, end) != end) idle_since = now;
        const std::optional<Duration> max_idle = max_idle_interval();
        if (max_idle && now - idle_since >= *max_idle) {
            idle_since = now;
            std::vector<protocol::MetadataRecord> no_op{protocol::NoOpRecord{}};
            if (replay_.end() == end)
                (void)co_await proposer_->propose(std::move(no_op), term, "an idle metadata log");
            continue;
        }
        const Instant due =
            std::min({upkeep_.due(controller_, now), upkeep_.trash_due(controller_),
                      max_idle ? idle_since + *max_idle : kNever});
        auto news = brokers_changed_.wait();
        (void)co_await with_deadline(ports_.runtime, news, due);
    }
}

/// How long the log may stand still before a NoOpRecord is written. Apache Kafka's brokers measure their metadata lag
/// by these records. Nothing in Ottla needs them, and they cost every node a sync, so without such a broker they are
/// written only if the operator asks for them.
std::optional<Duration> ControllerDriver::max_idle_interval() const {
    const int64_t interval = options_.settings.number(setting::kMetadataMaxIdleIntervalMs);
    const auto needs_them = [this](const auto& one) {
        return !one.second->fenced && controller_.sessions().is_undeclared(*one.second);
    };
    const bool is_wanted = options_.settings.is_set(setting::kMetadataMaxIdleIntervalMs) ||
                           std::ranges::any_of(controller_.image().brokers, needs_them);
    if (interval == 0 || !is_wanted) return std::nullopt;
    return interval_of(interval);
}

void ControllerDriver::broker_disconnected(BrokerId id, BrokerEpoch epoch, Instant connected) {
    const metadata::Broker* const known = image()->broker(id);
    if (known == nullptr || known->epoch != epoch) return;
    controller_.sessions().advance(ports_.runtime.now());
    controller_.sessions().disconnected(id, epoch, connected);
    brokers_changed_.notify_all();
}

void ControllerDriver::broker_ended(BrokerId id, BrokerEpoch epoch, Instant connected) {
    controller_.sessions().ended(id, epoch, connected);
    brokers_changed_.notify_all();
}

/// Not for this controller to answer, but a sign that the broker's connection stands. This node may not know yet that
/// it has registered. True if the broker is in another process and declares its timing.
bool ControllerDriver::note_heartbeat(const ControllerAsk& ask) {
    const auto request = heartbeat_in(ask);
    if (!request) return false;
    access_.follow(*image());
    const auto permitted = permit(access_, *image(), ask);
    if (!permitted || permitted->refusal) return false;
    const std::optional<HeartbeatTiming> timing = declared_timing(*request);
    controller_.sessions().advance(ports_.runtime.now());
    controller_.sessions().reconnected(BrokerId{request->broker_id},
                                       BrokerEpoch{request->broker_epoch}, ask.asker.connected,
                                       timing);
    return timing && !ask.asker.is_this_process;
}

/// Of a new cluster, before the transaction that founds it ends.
Status ControllerDriver::add_first_users(std::vector<protocol::MetadataRecord>& records) {
    TRY(const std::vector<FirstUser> users,
        parse_first_users(options_.settings.find(setting::kOttlaFirstUsers).value_or("")));
    for (const FirstUser& user : users) {
        std::vector<protocol::MetadataRecord> credentials = credentials_of(user, next_id());
        records.insert(records.end() - 1, credentials.begin(), credentials.end());
        if (options_.raft.log == nullptr) continue;
        options_.raft.log->write(
            LogLevel::info,
            fmt::format("creating SCRAM user {} of ottla.first.users", in_quotes(user.name)));
    }
    return {};
}

/// A leader before us died between a Begin and its End; nothing behind it would ever be seen.
Task<Status> ControllerDriver::abort_open_transaction() {
    if (!replay_.is_in_transaction()) co_return Status();
    const raft::Raft& raft = raft_->raft();
    const std::vector<raft::VersionedRecord> abort{
        {protocol::AbortTransactionRecord{"the leader changed"}, 0}};
    CO_TRY(const raft::Proposed end,
           raft_->propose(raft::encode_batch(raft.log_end(), raft.epoch(),
                                             ports_.runtime.wall_time(), abort)));
    co_return co_await raft_->wait_committed(end);
}

Task<Status> ControllerDriver::close() {
    office_.reset();
    if (balancer_) balancer_->end_term();
    const Status closed = co_await raft_->close();
    leadership_changed_.notify_all();
    brokers_changed_.notify_all();
    co_await gate_.close();
    co_return closed;
}

// Requests.

Uuid ControllerDriver::next_id() {
    const uint64_t high = ports_.runtime.random();
    const uint64_t low = ports_.runtime.random();
    return make_uuid(high, low);
}

Status ControllerDriver::require_active() const {
    if (is_active()) return {};
    return fail(ErrorCode::not_controller, "this node is not the active controller");
}

/// Who votes, and how far they are: the one question that the log answers, and not what stands in it.
Result<Buffer> ControllerDriver::describe_quorum(const ControllerAsk& ask) const {
    TRY(const auto request,
        protocol::decode<protocol::DescribeQuorumRequest>(ask.body, ask.version));
    auto response = raft::describe_quorum(raft_->raft(), request, ports_.runtime.wall_time(),
                                          ports_.runtime.now() - raft_->raft().now());
    for (auto& node : response.nodes) {
        // A static quorum knows no endpoints; the controllers registered theirs.
        const auto* const known = image()->controllers.find(BrokerId{node.node_id});
        if (!node.listeners.empty() || known == nullptr) continue;
        for (const metadata::ListenerEndpoint& endpoint : (*known)->endpoints) {
            node.listeners.push_back({endpoint.listener, endpoint.host, endpoint.port});
        }
    }
    return protocol::encode(ask.version, response).flatten();
}

/// Anybody may read the clock, but only a registered broker can hold up the trash with its own.
Buffer ControllerDriver::exchange_clocks(const ControllerAsk& request) {
    const std::optional<ClockReading> reading = reading_in(request);
    if (reading && image()->broker(reading->node) != nullptr &&
        raft().voters().find(reading->node) == nullptr) {
        access_.follow(is_active() ? controller_.image() : *image());
        const std::string principal = request.asker.principal_type + ':' + request.asker.principal;
        if (access_.allow({principal, request.asker.host}, security::Operation::cluster_action,
                          security::ResourceType::cluster, security::kCluster))
            clocks().told(*reading, ports_.runtime.now());
    }
    return protocol::encode(request.version, clock_response(cluster_time())).flatten();
}

/// From static voters to dynamic ones: control records of the quorum say so, and none of the metadata.
Task<Result<std::optional<Buffer>>> ControllerDriver::raise_kraft_version(ControllerAsk ask) {
    using protocol::UpdateFeaturesRequest;
    CO_TRY(UpdateFeaturesRequest request,
           protocol::decode<UpdateFeaturesRequest>(ask.body, ask.version));
    const auto wanted = std::ranges::find(request.feature_updates, metadata::kKraftVersion,
                                          &UpdateFeaturesRequest::FeatureUpdateKey::feature);
    if (wanted == request.feature_updates.end()) co_return std::nullopt;
    // The controller's image has the level of the moment when it became active.
    metadata::MetadataImage current = controller_.image();
    current.kraft_version = raft_->kraft_version();
    current.voters = raft().voters().ids();
    // All of the request or nothing.
    const auto judged = update_features(current, controller_.settings(), request);
    if (judged.response.error_code != 0)
        co_return protocol::encode(ask.version, judged.response).flatten();
    if (wanted->max_version_level <= current.kraft_version) co_return std::nullopt;
    if (request.validate_only) {
        const auto voters = raft_->raft().voters_at_kraft_version(wanted->max_version_level);
        if (voters) co_return std::nullopt;
        co_return protocol::encode(ask.version, refuse(request, voters.error())).flatten();
    }
    auto raising = raft_->raise_kraft_version(wanted->max_version_level);
    const Status raised = co_await std::move(raising);
    if (raised) co_return std::nullopt;
    co_return protocol::encode(ask.version, refuse(request, raised.error())).flatten();
}

Task<Result<Buffer>> ControllerDriver::answer(ControllerAsk ask) {
    if (is_clock_request(ask)) co_return exchange_clocks(ask);
    if (!is_active() && note_heartbeat(ask)) co_return standby_response(ask.version);
    CO_TRY_STATUS(require_active());
    access_.follow(controller_.image());
    const Auditing auditing{options_.audit, ports_.runtime.wall_time()};
    CO_TRY(const Permitted permitted,
           permit(access_, controller_.image(), std::move(ask), auditing));
    if (permitted.refusal) co_return *permitted.refusal;
    const protocol::ApiKey key = permitted.ask.key;
    if (key == protocol::ApiKey::describe_quorum) co_return describe_quorum(permitted.ask);
    if (key == protocol::ApiKey::add_raft_voter || key == protocol::ApiKey::remove_raft_voter) {
        auto changing = raft_->answer(key, permitted.ask.version, permitted.ask.body);
        co_return co_await std::move(changing);
    }
    if (key == protocol::ApiKey::update_features) {
        auto raising = raise_kraft_version(permitted.ask);
        CO_TRY(std::optional<Buffer> refusal, co_await std::move(raising));
        if (refusal) co_return *std::move(refusal);
        CO_TRY_STATUS(require_active());
    }
    if (key == protocol::ApiKey::list_partition_reassignments) {
        CO_TRY(std::optional<Buffer> status, co_await describe_balancer(permitted.ask));
        if (status) co_return *std::move(status);
    }
    if (auto heartbeat = heartbeat_in(permitted.ask)) balancer_->take_report(*std::move(heartbeat));
    Result<Buffer> response = co_await proposer_->serve(permitted.ask, *office_);
    if (response) co_return permitted.complete(*std::move(response));
    // Without the standby's flag the broker would stop its heartbeats to this controller.
    if (!is_active() && note_heartbeat(permitted.ask)) {
        co_return standby_response(permitted.ask.version);
    }
    co_return response;
}

// The committed log.

Status ControllerDriver::load_snapshot(const raft::SnapshotId& id, const raft::Snapshot& snapshot) {
    return replay_.load_snapshot(id, snapshot);
}

Task<Status> ControllerDriver::committed(std::span<const Buffer> batches) {
    if (options_.raft.witness != nullptr) {
        options_.raft.witness->metadata_committed(options_.raft.self.id, batches);
    }
    Status replayed = co_await replay_.replay(batches);
    replayed_.notify_all();
    co_return replayed;
}

Task<> ControllerDriver::caught_up() {
    publish(co_await replay_.update_image(applied_quorum(*raft_)));
    replayed_.notify_all();
}

void ControllerDriver::publish(ImageReplay::Update update) {
    metadata::MetadataChanges& changes = update.changes;
    if (!changes.brokers.empty() || !changes.configs.empty()) brokers_changed_.notify_all();
    tell_of_brokers(*update.before, changes);
    if (balancer_) balancer_->published(changes);
    listener_.published(image(), std::move(changes));
    snapshotter_.start_if_due(*raft_);
}

/// Once in the cluster's logs: the active controller does.
void ControllerDriver::tell_of_brokers(const metadata::MetadataImage& before,
                                       const metadata::MetadataChanges& changes) const {
    if (!is_active()) return;
    if (options_.events != nullptr) options_.events->count(before, *image(), changes);
    if (options_.raft.log == nullptr) return;
    for (const BrokerNews& one : broker_news(before, *image(), changes)) {
        options_.raft.log->write(one.level, one.line);
    }
}

void ControllerDriver::tell_of_elections(const Changes& changes) const {
    if (options_.events != nullptr) options_.events->count(changes);
    if (options_.raft.log != nullptr) {
        for (const BrokerNews& one : handover_news(controller_.image(), changes))
            options_.raft.log->write(one.level, one.line);
    }
    const auto is_own_request = [this](const HandoverUpdate& one) {
        return one.kind == HandoverUpdate::Kind::request && one.broker == options_.raft.self.id;
    };
    if (std::ranges::any_of(changes.handovers, is_own_request)) listener_.handover_requested();
}

void ControllerDriver::failed(const Error& why) {
    office_.reset();
    if (balancer_) balancer_->end_term();
    failure_ = why;
    leadership_changed_.notify_all();
    listener_.quorum_failed(why);
}

}  // namespace ottla::controller
