// SPDX-License-Identifier: Apache-2.0
#include "controller/proposer.h"

#include "base/settings/quotas.h"
#include "base/time_slice.h"
#include "base/uuid.h"
#include "controller/automatic_changes.h"
#include "controller/decision_batches.h"
#include "controller/delegation_tokens.h"
#include "metadata/changes.h"
#include "ottla/log.h"
#include "ottla/workers.h"
#include "security/crypto.h"

namespace ottla::controller {
namespace {

RateWindows quota_windows(const Settings& settings) {
    return {
        .count = settings.number(setting::kControllerQuotaWindowNum),
        .span = std::chrono::seconds(settings.number(setting::kControllerQuotaWindowSizeSeconds))};
}

/// Any number of random ids from one seed, because a worker thread must not use the runtime.
class DerivedIds final : public IdSource {
public:
    explicit DerivedIds(Runtime& runtime) {
        state_[0] = runtime.random();
        state_[1] = runtime.random();
    }
    Uuid next_id() override {
        ++state_[2];
        const std::string hash =
            security::digest(security::Hash::sha256, as_text(std::as_bytes(std::span(state_))));
        std::array<uint64_t, 2> words{};
        std::memcpy(words.data(), hash.data(), sizeof(words));
        return make_uuid(words[0], words[1]);
    }

private:
    std::array<uint64_t, 3> state_{};
};

struct PreparedWrite {
    std::vector<Buffer> batches;
    Controller::Transition transition;
};

Result<PreparedWrite> prepare_write(Controller& controller,
                                    std::span<const protocol::MetadataRecord> records,
                                    const DecisionOptions& options) {
    TRY(std::vector<Buffer> batches, encode_decision(records, options));
    const Offset end = BatchView{batches.back().span()}.offset_end();
    auto transition = controller.prepare(records, end, options.epoch, options.timestamp);
    DCHECK(transition, "what was decided can be replayed");
    if (!transition) return fail(ErrorCode::unknown_server_error, transition.error().detail);
    controller.index_topic_names(transition->changes);
    return PreparedWrite{std::move(batches), *std::move(transition)};
}

}  // namespace

std::optional<protocol::BrokerHeartbeatRequest> heartbeat_in(const ControllerAsk& request) {
    if (request.key != protocol::ApiKey::broker_heartbeat) return std::nullopt;
    auto decoded =
        protocol::decode<protocol::BrokerHeartbeatRequest>(request.body, request.version);
    if (!decoded) return std::nullopt;
    return *std::move(decoded);
}

Proposer::Proposer(Runtime& runtime,
                   Gate& gate,
                   Controller& controller,
                   raft::RaftDriver& raft,
                   const Settings& settings,
                   const raft::RaftOptions& options)
    : runtime_(runtime),
      gate_(gate),
      controller_(controller),
      raft_(raft),
      log_(options.log),
      quotas_(quota_windows(settings)),
      started_(runtime.now()),
      lock_(runtime, 1),
      administration_lock_(runtime, 1) {
    if (options.faults.small_metadata_batches)
        limits_.records = max_inline_records_ = max_inline_partitions_ = 2;
}

Status Proposer::check_leader(LeaderEpoch epoch) const {
    if (raft_.is_leader() && raft_.raft().epoch() == epoch) return {};
    return fail(ErrorCode::not_controller, "this node is not the active controller");
}

ClusterTime Proposer::cluster_time() const {
    const raft::Raft& raft = raft_.raft();
    size_t needed = (raft.voters().voters.size() / 2) + (raft.is_voter() ? 0 : 1);
    // A sole voter that has just started waits for a broker's clock. An older version sends none.
    const auto is_other = [&raft](const auto& broker) { return broker.first != raft.self().id; };
    if (needed == 0 && clocks_.empty() && runtime_.now() < started_ + Clocks::kMaxSampleAge &&
        std::ranges::any_of(controller_.image().brokers, is_other))
        needed = 1;
    return clocks_.judge(runtime_.wall_time(), runtime_.now(), compares_clocks_ ? needed : 0);
}

bool Proposer::is_cluster_large() const {
    const metadata::MetadataImage& image = controller_.image();
    return image.topics.size() > max_inline_partitions_ ||
           image.partition_count() > max_inline_partitions_;
}

bool Proposer::is_for_worker(const ControllerAsk& request) const {
    constexpr size_t kSmallCreationBytes = 512;
    constexpr size_t kSmallNodeRequestBytes = 8192;
    // Clients create single topics in bursts. Decided in place, a burst shares one sync.
    if (request.key == protocol::ApiKey::create_topics)
        return request.body.size() > kSmallCreationBytes;
    if (request.key == protocol::ApiKey::broker_registration) return is_cluster_large();
    return !is_from_nodes(request.key) || request.body.size() > kSmallNodeRequestBytes;
}

Task<Status> Proposer::load(metadata::ImagePtr committed, LeaderEpoch epoch) {
    (void)co_await lock_.take(1);
    if (check_leader(epoch)) {
        const bool was_large = is_cluster_large();
        metadata::MetadataImage replaced = controller_.image();
        controller_.load_image(*committed);
        controller_.set_handovers(HandoverTable(epoch));
        if (was_large) destroy_on_worker(runtime_, gate_, std::move(replaced));
        co_await index_topic_names();
    }
    lock_.give_back(1);
    co_return check_leader(epoch);
}

Task<> Proposer::index_topic_names() {
    auto index = [this] {
        controller_.index_topic_names();
        return true;
    };
    (void)co_await run_on_worker(runtime_, index, is_cluster_large());
}

Task<Result<Buffer>> Proposer::serve(ControllerAsk request, LeaderEpoch epoch) {
    if (auto heartbeat = heartbeat_in(request)) {
        co_return co_await serve_heartbeat(std::move(request), *std::move(heartbeat), epoch);
    }
    const bool is_administration = !is_from_nodes(request.key);
    if (is_administration) (void)co_await administration_lock_.take(1);
    (void)co_await lock_.take(1);
    quotas_.follow(controller_.image());
    controller_.set_voters(raft_.raft().voters().ids());
    const bool on_worker = is_for_worker(request);
    std::optional<Controller> copy;
    if (on_worker && uses_sessions(request.key)) copy.emplace(controller_.copy_for_elections());
    Controller& decider = copy ? *copy : controller_;
    Result<EncodedDecision> decision = co_await decide_request(decider, request, epoch, on_worker);
    if (log_ != nullptr && decision && !decision->warning.empty() &&
        runtime_.now() >= next_warning_) {
        next_warning_ = runtime_.now() + std::chrono::seconds(5);  // A Kafka broker keeps trying.
        log_->write(LogLevel::warning, "refused a registration: " + decision->warning);
    }
    copy.reset();  // Or it would be the last owner of the image, and free it on this thread.
    std::string cause;
    if (audit_ != nullptr && decision && !decision->records.empty()) {
        auto find = [&request] { return cause_of_changes(request); };
        cause = co_await run_on_worker(runtime_, find,
                                       request.body.size() > protocol::kLargeMessageBytes);
    }
    Result<bool> written = false;
    if (decision) written = co_await write(*decision, epoch, std::move(cause));
    lock_.give_back(1);
    if (is_administration) administration_lock_.give_back(1);
    if (decision && written && decision->conclude) {
        co_await conclude(*decision, epoch);
        if (!check_leader(epoch)) {
            co_return fail(*written ? ErrorCode::request_timed_out : ErrorCode::not_controller,
                           "the active controller has changed during a handover");
        }
    }
    co_return co_await wait_for_commit(std::move(decision), std::move(written));
}

Task<> Proposer::conclude(EncodedDecision& decision, LeaderEpoch epoch) {
    constexpr Duration kCheckInterval = std::chrono::milliseconds(5);
    // A handover has its own deadline, but its leader may be silent, or stopping beside a slow disk.
    const Instant deadline = runtime_.now() + std::chrono::seconds(20);
    TimeSlice slice(runtime_);
    for (const HandoverUpdate& handover : decision.handovers) {
        if (slice.is_over()) co_await slice.yield();
        while (controller_.handovers().is_running(handover) && check_leader(epoch) &&
               runtime_.now() < deadline)
            (void)co_await runtime_.sleep_for(kCheckInterval);
    }
    auto work = [&decision, image = controller_.image()] { return decision.conclude(image); };
    decision.answer =
        co_await run_on_worker(runtime_, work, decision.handovers.size() > max_inline_records_);
}

/// A broker sends its next heartbeat only after the response, so the time that it waits here is not silence.
Task<Result<Buffer>> Proposer::serve_heartbeat(ControllerAsk request,
                                               protocol::BrokerHeartbeatRequest heartbeat,
                                               LeaderEpoch epoch) {
    BrokerSessions& sessions = controller_.sessions();
    const BrokerId broker{heartbeat.broker_id};
    const BrokerEpoch broker_epoch{heartbeat.broker_epoch};
    const auto release = [&] {
        sessions.advance(runtime_.now());
        sessions.release_response(broker, broker_epoch);
    };
    sessions.advance(runtime_.now());
    bool has_lock = lock_.try_take(1);
    if (!has_lock && !controller_.changes_nothing(heartbeat)) {
        sessions.hold_response(broker, broker_epoch);
        (void)co_await lock_.take(1);
        has_lock = true;
        release();
    }
    auto deciding = has_lock && !controller_.changes_nothing(heartbeat) && is_cluster_large()
                        ? decide_heartbeat_on_worker(request, heartbeat, epoch)
                        : decide_request(controller_, request, epoch, /*on_worker=*/false);
    Result<EncodedDecision> decision = co_await std::move(deciding);
    CHECK(has_lock || !decision || decision->empty(), "only the lock's holder writes");
    sessions.hold_response(broker, broker_epoch);
    Result<bool> written = false;
    if (decision) written = co_await write(*decision, epoch, "a broker's heartbeat");
    if (has_lock) lock_.give_back(1);
    Result<Buffer> response = co_await wait_for_commit(std::move(decision), std::move(written));
    release();
    co_return response;
}

/// The sessions learn of the heartbeat at once, so that a disconnect during the decision comes after it.
Task<Result<EncodedDecision>> Proposer::decide_heartbeat_on_worker(
    const ControllerAsk& request,
    const protocol::BrokerHeartbeatRequest& heartbeat,
    LeaderEpoch epoch) {
    CO_TRY_STATUS(check_leader(epoch));
    const BrokerId id{heartbeat.broker_id};
    const BrokerEpoch broker_epoch{heartbeat.broker_epoch};
    const metadata::Broker* const known = controller_.image().broker(id);
    if (known == nullptr || known->epoch != broker_epoch) {
        co_return co_await decide_request(controller_, request, epoch, /*on_worker=*/false);
    }
    Controller copy = controller_.copy_for_elections();
    BrokerSessions& sessions = controller_.sessions();
    note_heard(sessions, heartbeat, request.asker);
    sessions.hold_response(id, broker_epoch);
    auto decision = co_await decide_request(copy, request, epoch, /*on_worker=*/true);
    sessions.advance(runtime_.now());
    sessions.release_response(id, broker_epoch);
    CO_TRY_STATUS(check_leader(epoch));
    if (decision && heartbeat.want_shut_down) {
        sessions.leaves(id, broker_epoch, raft_.raft().log_end(), decision->records.size());
    }
    co_return decision;
}

Task<Result<bool>> Proposer::maintain(Upkeep& maintenance, LeaderEpoch epoch) {
    (void)co_await lock_.take(1);
    EncodedDecision step{{}, {}, /*atomic=*/false};
    if (check_leader(epoch)) {
        const Instant now = runtime_.now();
        controller_.sessions().advance(now);
        controller_.set_voters(raft_.raft().voters().ids());
        controller_.sessions().quorum_heard(raft_.raft().majority_heard(now));
        std::optional<Controller> copy;
        if (is_cluster_large()) copy.emplace(controller_.copy_for_elections());
        auto next = [&] { return maintenance.next(copy ? *copy : controller_, now); };
        static_cast<Changes&>(step) = co_await run_on_worker(runtime_, next, copy.has_value());
        const bool is_due = step.empty() && maintenance.trash_due(controller_) <= now;
        const ClusterTime time = is_due ? cluster_time() : ClusterTime();
        if (time.earliest) {
            // It reads only the image and the settings, which the lock protects.
            auto expire = [&, wall_time = *time.earliest] {
                return maintenance.expire_trash(controller_, now, wall_time);
            };
            const bool is_long = controller_.image().configs.size() > max_inline_records_;
            step.records = co_await run_on_worker(runtime_, expire, is_long);
        }
        if (is_due && time.earliest != time.own) maintenance.retry_trash(now);
    }
    Result<bool> written = co_await write(step, epoch, "the controller's periodic work");
    lock_.give_back(1);
    co_return written;
}

Task<Status> Proposer::propose(std::vector<protocol::MetadataRecord> records,
                               LeaderEpoch epoch,
                               std::string cause) {
    EncodedDecision decision{{.records = std::move(records)}, {}, /*atomic=*/false};
    (void)co_await lock_.take(1);
    const Result<bool> written = co_await write(decision, epoch, std::move(cause));
    lock_.give_back(1);
    if (!written) co_return std::unexpected(written.error());
    co_return Status();
}

Task<Status> Proposer::propose_atomically(std::move_only_function<Changes()> decide,
                                          LeaderEpoch epoch,
                                          std::string cause) {
    (void)co_await lock_.take(1);
    EncodedDecision decision{check_leader(epoch) ? decide() : Changes()};
    const Result<bool> written = co_await write(decision, epoch, std::move(cause));
    lock_.give_back(1);
    if (!written) co_return std::unexpected(written.error());
    co_return Status();
}

Task<Result<EncodedDecision>> Proposer::decide_request(Controller& on,
                                                       const ControllerAsk& request,
                                                       LeaderEpoch epoch,
                                                       bool on_worker) {
    CO_TRY_STATUS(check_leader(epoch));
    DerivedIds ids(runtime_);
    if (is_about_tokens(request.key)) {
        co_return decide_token(on, request, ids.next_id(), runtime_.wall_time());
    }
    // The trash keeps a topic from this time on, also under the next controller.
    const WallTime wall_time = request.key == protocol::ApiKey::delete_topics
                                   ? cluster_time().agreed
                                   : runtime_.wall_time();
    const Offset next_offset = raft_.raft().log_end();
    auto run = [&, now = runtime_.now()] {
        return decide(on, request, next_offset, ids, quotas_, now, wall_time);
    };
    CO_TRY(EncodedDecision decision, co_await run_on_worker(runtime_, run, on_worker));
    // A broker's epoch and the end of a handover name the place of their records.
    if (request.key == protocol::ApiKey::broker_registration || !decision.handovers.empty())
        decision.base = next_offset;
    co_return decision;
}

Task<Result<bool>> Proposer::write(EncodedDecision& decision,
                                   LeaderEpoch epoch,
                                   std::string cause) {
    CO_TRY_STATUS(check_leader(epoch));
    if (decision.empty()) co_return false;
    auto update = [&decision, table = controller_.handovers()]() mutable {
        table.apply(decision.handovers);
        return std::move(table);
    };
    HandoverTable handovers =
        co_await run_on_worker(runtime_, update, decision.handovers.size() > max_inline_records_);
    // The quorum writes a change of its voters without the lock.
    if (decision.base && *decision.base != raft_.raft().log_end())
        co_return fail(ErrorCode::not_controller, "the voters have changed during the decision");
    auto writing = write_records(std::exchange(decision.records, {}), decision.atomic,
                                 std::move(handovers), epoch, std::move(cause));
    CO_TRY(const bool has_proposed, co_await std::move(writing));
    const bool has_elections = !decision.elections.empty() || !decision.handovers.empty();
    if (has_elections && on_elections_) on_elections_(decision);
    co_return has_proposed;
}

Task<Result<bool>> Proposer::write_records(std::vector<protocol::MetadataRecord> records,
                                           bool is_atomic,
                                           HandoverTable handovers,
                                           LeaderEpoch epoch,
                                           std::string cause) {
    CO_TRY_STATUS(check_leader(epoch));
    if (records.empty()) {
        controller_.set_handovers(std::move(handovers));
        co_return false;
    }
    const DecisionOptions options{.base = raft_.raft().log_end(),
                                  .epoch = epoch,
                                  .timestamp = runtime_.wall_time(),
                                  .metadata_version = controller_.image().metadata_version(),
                                  .is_atomic = is_atomic,
                                  .limits = limits_};
    std::vector<std::string> changes;
    auto prepare = [&] {
        if (audit_ != nullptr && !cause.empty())
            changes = describe_changes(controller_.image(), records);
        return prepare_write(controller_, records, options);
    };
    const bool is_long = records.size() > max_inline_records_;
    CO_TRY(PreparedWrite prepared, co_await run_on_worker(runtime_, prepare, is_long));
    // The first batch is refused if the epoch has ended or the voters have changed meanwhile.
    for (Buffer& batch : prepared.batches) {
        const auto proposed = raft_.propose(std::move(batch));
        if (proposed) continue;
        co_await index_topic_names();  // Undoes what prepare_write has indexed.
        co_return std::unexpected(proposed.error());
    }
    if (!changes.empty())
        runtime_.spawn(
            audit_when_committed(raft_.proposed(), std::move(cause), std::move(changes)));
    metadata::MetadataImage replaced = controller_.image();
    controller_.adopt(prepared.transition);
    controller_.set_handovers(std::move(handovers));
    const size_t freed =
        metadata::replaced_entries(replaced, controller_.image(), prepared.transition.changes);
    if (is_long || freed > max_inline_records_) {
        destroy_on_worker(runtime_, gate_, std::move(replaced), std::move(prepared.transition),
                          std::move(records));
    }
    co_return true;
}

Task<> Proposer::audit_when_committed(raft::Proposed end,
                                      std::string cause,
                                      std::vector<std::string> changes) {
    const Gate::Pass inside = gate_.enter();
    bool is_committed = false;
    if (inside) is_committed = (co_await raft_.wait_committed(end)).has_value();
    for (const std::string& line : changes)
        audit_->record(audit::AutomaticChange{cause, line, is_committed}, runtime_.wall_time());
}

Task<Result<Buffer>> Proposer::wait_for_commit(Result<EncodedDecision> decision,
                                               Result<bool> written) {
    if (!decision) co_return std::unexpected(decision.error());
    CO_TRY(const bool has_proposed, std::move(written));
    const Status committed = co_await raft_.wait_committed(raft_.proposed());
    if (committed) co_return std::move(decision->answer);
    // The next leader may still commit the records.
    co_return fail(has_proposed ? ErrorCode::request_timed_out : committed.error().code,
                   committed.error().detail);
}

}  // namespace ottla::controller
