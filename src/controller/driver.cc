// SPDX-License-Identifier: Apache-2.0
#include "controller/driver.h"

#include <utility>

#include <fmt/format.h>

#include "base/interval.h"
#include "base/printable.h"
#include "base/settings/quorum.h"
#include "base/settings/quotas.h"
#include "base/settings/sasl.h"
#include "base/uuid.h"
#include "controller/broker_news.h"
#include "controller/delegation_tokens.h"
#include "controller/event_counters.h"
#include "controller/feature_updates.h"
#include "controller/permits.h"
#include "controller/refusal.h"
#include "controller/scram_credentials.h"
#include "metadata/changes.h"
#include "metadata/features.h"
#include "ottla/check.h"
#include "raft/description.h"
#include "raft/snapshot.h"

namespace ottla::controller {
namespace {

/// Of a snapshot, before others get their turn.
constexpr size_t kRecordsInTurn = 1000;
/// How long a start asks one leader how far it is, before it looks again who leads.
constexpr Duration kCatchUpRound = std::chrono::seconds(1);

RateWindows quota_windows(const Settings& settings) {
    return {
        .count = settings.number(setting::kControllerQuotaWindowNum),
        .span = std::chrono::seconds(settings.number(setting::kControllerQuotaWindowSizeSeconds))};
}

std::optional<protocol::BrokerHeartbeatRequest> heartbeat_in(const ControllerAsk& ask) {
    if (ask.key != protocol::ApiKey::broker_heartbeat) return std::nullopt;
    auto request = protocol::decode<protocol::BrokerHeartbeatRequest>(ask.body, ask.version);
    if (!request) return std::nullopt;
    return *std::move(request);
}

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
      quotas_(quota_windows(options_.settings)),
      access_(options_.settings),
      published_(std::make_shared<metadata::MetadataImage>()),
      delta_(*published_),
      last_snapshot_(ports.runtime.now()),
      leadership_changed_(ports.runtime),
      brokers_changed_(ports.runtime),
      gate_(ports.runtime) {}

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
    co_return driver;
}

Task<Status> ControllerDriver::start() {
    raft_->start();
    while (!failure_ && !gate_.is_closed()) {
        if (is_active()) co_return Status();
        if (raft_->is_leader() || raft_->raft().leader() == kNoBroker) {
            co_await leadership_changed_.wait();
            continue;
        }
        const Status caught_up = co_await catch_up(ports_.runtime.now() + kCatchUpRound);
        // This node may have been elected meanwhile; then it is ready when its controller is.
        if (caught_up && !raft_->is_leader()) {
            // If the snapshot has everything, the first fetch may not have come back to publish it.
            if (begins_with_snapshot_) this->caught_up();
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
                                                   Buffer body) {
    return raft_->answer(key, version, std::move(body));
}

std::optional<Endpoint> ControllerDriver::endpoint_of(BrokerId id) const {
    return raft_->endpoint_of(id);
}

void ControllerDriver::leadership_changed(const raft::Leadership& now) {
    office_.reset();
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
    listener_.controller_changed(raft_->raft().leader());
    leadership_changed_.notify_all();
    co_await look_after_brokers(own.epoch);
}

Task<Status> ControllerDriver::prepare_office(raft::Proposed own) {
    CO_TRY_STATUS(co_await raft_->wait_committed(own));
    CO_TRY_STATUS(co_await abort_open_transaction());
    controller_.load(*published_);
    const Instant now = ports_.runtime.now();
    controller_.sessions().advance(now);
    controller_.sessions().begin_term(*published_, raft_->raft().silent_leader());
    upkeep_.begin_term(now);
    std::vector<protocol::MetadataRecord> records = controller_.activate(
        bootstrap_.proposal().empty() ? options_.bootstrap : bootstrap_.proposal());
    if (records.empty()) {
        records = bootstrap_.unlogged(*published_);
    } else {
        CO_TRY_STATUS(add_first_users(records));
    }
    CO_TRY(const raft::Proposed levels, propose(records));
    co_return co_await raft_->wait_committed(levels);
}

Task<> ControllerDriver::look_after_brokers(LeaderEpoch term) {
    Offset log_end = kNoOffset;
    Instant idle_since;
    while (is_active() && office_ == term) {
        const Instant now = ports_.runtime.now();
        controller_.sessions().advance(now);
        controller_.sessions().quorum_heard(raft_->raft().majority_heard(now));
        std::vector<protocol::MetadataRecord> records = upkeep_.next(controller_, now);
        const Offset end = raft_->raft().log_end();
        if (std::exchange(log_end, end) != end) idle_since = now;
        const std::optional<Duration> max_idle = max_idle_interval();
        if (records.empty() && max_idle && now - idle_since >= *max_idle) {
            idle_since = now;
            if (committed_end_ == end) records.emplace_back(protocol::NoOpRecord{});
        }
        if (records.empty()) {
            const Instant due = std::min(upkeep_.due(controller_, now),
                                         max_idle ? idle_since + *max_idle : kNever);
            auto news = brokers_changed_.wait();
            (void)co_await with_deadline(ports_.runtime, news, due);
            continue;
        }
        if (!propose(records)) co_return;
        co_await ports_.runtime.yield();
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
    const metadata::Broker* const known = published_->broker(id);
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
    access_.follow(*published_);
    const auto permitted = permit(access_, *published_, ask);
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
            fmt::format("creating SCRAM user {} of ottla.first.users", quoted(user.name)));
    }
    return {};
}

/// A leader before us died between a Begin and its End; nothing behind it would ever be seen.
Task<Status> ControllerDriver::abort_open_transaction() {
    if (!delta_->in_transaction()) co_return Status();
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

Result<raft::Proposed> ControllerDriver::propose(
    const std::vector<protocol::MetadataRecord>& records) {
    const WallTime now = ports_.runtime.wall_time();
    const int16_t level = controller_.image().metadata_version();
    for (size_t at = 0; at < records.size(); at += kMaxRecordsPerRequest) {
        const size_t count = std::min(kMaxRecordsPerRequest, records.size() - at);
        const std::span<const protocol::MetadataRecord> some(records.data() + at, count);
        std::vector<raft::VersionedRecord> versioned;
        for (const protocol::MetadataRecord& record : some) {
            versioned.push_back({record, metadata::record_version(record, level)});
        }
        const raft::Raft& raft = raft_->raft();
        TRY(const raft::Proposed here,
            raft_->propose(raft::encode_batch(raft.log_end(), raft.epoch(), now, versioned)));
        const Status replayed = controller_.replay(some, here.end, here.epoch, now);
        CHECK(replayed, "what was decided can be replayed");
    }
    return raft_->proposed();
}

/// Who votes, and how far they are: the one question that the log answers, and not what stands in it.
Result<Buffer> ControllerDriver::describe_quorum(const ControllerAsk& ask) const {
    TRY(const auto request,
        protocol::decode<protocol::DescribeQuorumRequest>(ask.body, ask.version));
    auto response = raft::describe_quorum(raft_->raft(), request, ports_.runtime.wall_time(),
                                          ports_.runtime.now() - raft_->raft().now());
    for (auto& node : response.nodes) {
        // A static quorum knows no endpoints; the controllers registered theirs.
        const auto* const known = published_->controllers.find(BrokerId{node.node_id});
        if (!node.listeners.empty() || known == nullptr) continue;
        for (const metadata::ListenerEndpoint& endpoint : (*known)->endpoints) {
            node.listeners.push_back({endpoint.listener, endpoint.host, endpoint.port});
        }
    }
    return protocol::encode(ask.version, response).flatten();
}

/// From static voters to dynamic ones: control records of the quorum say so, and none of the metadata.
Task<Result<std::optional<Buffer>>> ControllerDriver::raise_kraft_version(ControllerAsk ask) {
    using protocol::UpdateFeaturesRequest;
    CO_TRY(UpdateFeaturesRequest request,
           protocol::decode<UpdateFeaturesRequest>(ask.body, ask.version));
    const auto wanted = std::ranges::find(request.feature_updates, metadata::kKraftVersion,
                                          &UpdateFeaturesRequest::FeatureUpdateKey::feature);
    const bool is_raise = wanted != request.feature_updates.end() && !request.validate_only &&
                          wanted->max_version_level > raft_->kraft_version();
    if (!is_raise) co_return std::nullopt;
    // All of the request or nothing.
    const auto judged = update_features(controller_.image(), controller_.settings(), request);
    if (judged.response.error_code != 0) co_return std::nullopt;
    auto raising = raft_->raise_kraft_version(wanted->max_version_level);
    const Status raised = co_await std::move(raising);
    if (raised) co_return std::nullopt;
    co_return protocol::encode(ask.version, refuse(request, raised.error())).flatten();
}

Task<Result<Buffer>> ControllerDriver::answer(ControllerAsk ask) {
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
    quotas_.follow(*published_);
    CO_TRY(EncodedDecision decision,
           is_about_tokens(key)
               ? decide_token(controller_, permitted.ask, next_id(), ports_.runtime.wall_time())
               : decide(controller_, permitted.ask, raft_->raft().log_end(), *this, quotas_,
                        ports_.runtime.now()));
    CHECK(!decision.atomic || decision.records.size() <= kMaxRecordsPerRequest,
          "an atomic decision fits into one batch");
    CO_TRY(const raft::Proposed end, propose(decision.records));
    const Status committed = co_await hold_response(permitted.ask, end);
    if (committed) co_return permitted.complete(std::move(decision.answer));
    // Without the standby's flag the broker would stop its heartbeats to this controller.
    if (!is_active() && note_heartbeat(permitted.ask)) {
        co_return standby_response(permitted.ask.version);
    }
    // The next leader may commit it all the same.
    const bool proposed = !decision.records.empty();
    co_return fail(proposed ? ErrorCode::request_timed_out : committed.error().code,
                   committed.error().detail);
}

/// Waits for the commit. A broker sends its next heartbeat only after the response, so that time is not its silence.
Task<Status> ControllerDriver::hold_response(const ControllerAsk& ask, raft::Proposed end) {
    const auto heartbeat = heartbeat_in(ask);
    if (!heartbeat) co_return co_await raft_->wait_committed(end);
    const BrokerId id{heartbeat->broker_id};
    const BrokerEpoch epoch{heartbeat->broker_epoch};
    controller_.sessions().hold_response(id, epoch);
    const Status committed = co_await raft_->wait_committed(end);
    controller_.sessions().advance(ports_.runtime.now());
    controller_.sessions().release_response(id, epoch);
    co_return committed;
}

// The committed log.

Status ControllerDriver::load_snapshot(const raft::SnapshotId& id, const raft::Snapshot& snapshot) {
    delta_.emplace(metadata::MetadataImage{});
    begins_with_snapshot_ = true;
    bootstrap_ = {};
    if (id.end == Offset{0}) {
        bootstrap_ = BootstrapSnapshot(snapshot.records);
    } else {
        for (const auto& record : snapshot.records) TRY_STATUS(delta_->replay(record));
    }
    committed_end_ = id.end;
    committed_epoch_ = id.epoch;
    committed_timestamp_ = snapshot.last_contained_timestamp;
    return {};
}

Status ControllerDriver::replay_committed(const Buffer& batch) {
    const BatchView view{batch.span()};
    if (!view.is_control()) {
        TRY(const auto records, raft::decode_batch(view));
        for (const auto& record : bootstrap_.replay_before(records)) {
            TRY_STATUS(delta_->replay(record));
        }
        for (const protocol::MetadataRecord& record : records) TRY_STATUS(delta_->replay(record));
    }
    new_bytes_ += static_cast<int64_t>(batch.size());
    committed_end_ = view.offset_end();
    committed_epoch_ = view.leader_epoch();
    committed_timestamp_ = view.max_timestamp();
    return {};
}

Status ControllerDriver::committed(std::span<const Buffer> batches) {
    if (options_.raft.witness != nullptr) {
        options_.raft.witness->metadata_committed(options_.raft.self.id, batches);
    }
    for (const Buffer& batch : batches) {
        const Status done = replay_committed(batch);
        if (!done) {
            return fail(
                done.error().code,
                fmt::format("metadata log, batch at offset {}: {}",
                            BatchView{batch.span()}.base_offset().value(), done.error().detail));
        }
    }
    return {};
}

void ControllerDriver::caught_up() {
    delta_->set_kraft_version(raft_->applied_kraft_version());
    const metadata::ImagePtr before = published_;
    published_ = delta_->finish(committed_end_, committed_epoch_, committed_timestamp_);
    metadata::MetadataChanges changes = std::exchange(begins_with_snapshot_, false)
                                            ? metadata::changes_between(*before, *published_)
                                            : delta_->changes();
    delta_ = delta_->next_delta(*published_);
    if (!changes.brokers.empty()) brokers_changed_.notify_all();
    tell_of_brokers(*before, changes);
    listener_.published(published_, std::move(changes));
    consider_snapshot();
}

/// Once in the cluster's logs: the active controller does.
void ControllerDriver::tell_of_brokers(const metadata::MetadataImage& before,
                                       const metadata::MetadataChanges& changes) const {
    if (!is_active()) return;
    if (options_.events != nullptr) options_.events->count(before, *published_, changes);
    if (options_.raft.log == nullptr) return;
    for (const BrokerNews& one : broker_news(before, *published_, changes)) {
        options_.raft.log->write(one.level, one.line);
    }
}

/// A moment when nothing else is proposed is worth waiting for: then the log goes on behind the snapshot, and
/// the next start reads nothing twice.
void ControllerDriver::consider_snapshot() {
    const SnapshotRule& rule = options_.snapshots;
    if (taking_snapshot_ || new_bytes_ == 0 || delta_->in_transaction()) return;
    const Duration since = ports_.runtime.now() - last_snapshot_;
    const bool large = rule.bytes > 0 && new_bytes_ >= rule.bytes;
    const bool late = rule.interval > Duration{0} && since >= rule.interval;
    if (!large && !late) return;
    const bool quiet = committed_end_ == raft_->raft().log_end();
    if (!quiet && new_bytes_ < 2 * rule.bytes) return;
    taking_snapshot_ = true;
    ports_.runtime.spawn(take_snapshot(published_));
}

Task<> ControllerDriver::take_snapshot(metadata::ImagePtr image) {
    const Gate::Pass inside = gate_.enter();
    if (!inside) co_return;
    new_bytes_ = 0;
    last_snapshot_ = ports_.runtime.now();
    auto storing = store_snapshot(std::move(image));
    const Status stored = co_await std::move(storing);
    taking_snapshot_ = false;
    if (gate_.is_closed()) co_return;
    listener_.snapshot_taken(stored);
    // The next may have become due meanwhile, and a quiet cluster commits nothing that would ask again.
    if (stored && published_->end == committed_end_) consider_snapshot();
}

Task<Status> ControllerDriver::store_snapshot(metadata::ImagePtr image) {
    raft::SnapshotHead head;
    head.id = {image->end, image->epoch};
    head.now = ports_.runtime.wall_time();
    head.last_contained_timestamp = image->timestamp;
    head.kraft_version = image->kraft_version;
    const raft::VoterSet* const voters = raft_->raft().quorum().voters_before(image->end);
    if (image->kraft_version > 0 && voters != nullptr) head.voters = *voters;
    raft::SnapshotEncoder encoder(head);
    const std::vector<protocol::MetadataRecord> records = metadata::records_of(*image);
    std::vector<raft::VersionedRecord> some;
    for (const protocol::MetadataRecord& record : records) {
        some.push_back({record, metadata::record_version(record, image->metadata_version())});
        if (some.size() < kRecordsInTurn) continue;
        encoder.add(std::exchange(some, {}));
        co_await ports_.runtime.yield();
    }
    encoder.add(some);
    co_return co_await raft_->store_snapshot(head.id, encoder.finish());
}

void ControllerDriver::failed(const Error& why) {
    office_.reset();
    failure_ = why;
    leadership_changed_.notify_all();
    listener_.quorum_failed(why);
}

}  // namespace ottla::controller
