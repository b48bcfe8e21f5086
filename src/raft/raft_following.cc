// SPDX-License-Identifier: Apache-2.0
// Raft while somebody else leads: who that is, what of its log is missing here, and when it is lost.
#include <utility>

#include <fmt/format.h>

#include "base/recovery_epochs.h"
#include "ottla/check.h"
#include "raft/raft.h"

namespace ottla::raft {
namespace {

/// A parked fetch comes back so often at least.
constexpr Duration kLongestWait = std::chrono::milliseconds(500);
constexpr int64_t kMaxFetchedSnapshot = 1LL << 30U;
/// Of chance, before a node stands whose leader hung up: others notice at the same moment.
constexpr Duration kScatter = std::chrono::milliseconds(10);

/// The grace for replacing a connection that was reset, on a network without delay.
constexpr Duration kReconnect = std::chrono::milliseconds(100);
/// After more resets in a row the leader counts as gone: a proxy in front of a dead process never refuses.
constexpr int kMaxResets = 2;

const Answer& about(const Reply& reply) {
    return std::visit([](const auto& one) -> const Answer& { return one; }, reply);
}

}  // namespace

/// What somebody said about who leads. Older news is none.
void Raft::learn(const KnownLeader& leader) {
    if (leader.epoch < state_.epoch || leader.epoch >= kNoNextEpoch) return;
    const bool is_newer = leader.epoch > state_.epoch;
    const bool is_other = leader.id > kNoBroker && leader.id != self_.id;
    const bool is_news =
        state_.leader == kNoBroker || (role_ == Role::unattached && state_.leader == leader.id);
    if (is_other && (is_newer || is_news)) {
        follow(leader);
    } else if (is_newer) {
        become_unattached(leader.epoch);
    }
}

void Raft::follow(const KnownLeader& leader) {
    const Voter* const voter = voters().find(leader.id);
    const bool can_reach =
        !leader.endpoints.empty() || (voter != nullptr && !voter->endpoints.empty());
    if (!can_reach) {
        if (leader.epoch > state_.epoch) become_unattached(leader.epoch);
        return;
    }
    const VoterKey voted = leader.epoch == state_.epoch ? state_.voted : VoterKey{};
    if (leader.epoch != state_.epoch || leader.id != state_.leader) leader_heard_.reset();
    silent_leader_ = kNoBroker;
    leader_endpoints_ = leader.endpoints;
    become(Role::follower, {leader.epoch, leader.id, voted});
    deadline_ = now_ + timeouts_.fetch;
    hears_leader_ = false;
    resets_ = 0;
    was_introduced_ = false;
    next_introduction_ = now_;
    leaders_high_watermark_ = kNoOffset;
    leaders_lineage_.reset();
    caught_up_at_.reset();
    wanted_.reset();
}

Answer Raft::begin_epoch(Instant now, const BeginEpochRequest& request) {
    pass(now);
    const KnownLeader& leader = request.leader;
    const bool is_second =
        leader.epoch == state_.epoch && state_.leader != kNoBroker && state_.leader != leader.id;
    Answer answer;
    if (leader.id < BrokerId{0} || leader.id == self_.id || is_second) {
        answer.error = ErrorCode::invalid_request;
    } else if (leader.epoch < state_.epoch) {
        answer.error = ErrorCode::fenced_leader_epoch;
    } else {
        // It lives, so this node need not stand against it.
        const bool was_lost = role_ == Role::prospective && leader.epoch == state_.epoch &&
                              state_.leader == leader.id;
        if (was_lost) {
            follow(leader);
        } else {
            learn(leader);
        }
        if (!is_for_me(request.voter)) answer.error = ErrorCode::invalid_voter_key;
    }
    answer.leader = known_leader();
    return answer;
}

Answer Raft::end_epoch(Instant now, const EndEpochRequest& request) {
    pass(now);
    const KnownLeader& leader = request.leader;
    Answer answer;
    if (leader.id < BrokerId{0} || leader.id == self_.id) {
        answer.error = ErrorCode::invalid_request;
    } else if (leader.epoch < state_.epoch) {
        answer.error = ErrorCode::fenced_leader_epoch;
    } else {
        learn(leader);
        if (role_ == Role::follower && state_.leader == leader.id) {
            const auto is_self = [this](const VoterKey& key) { return is_same_voter(key, self_); };
            const auto place = std::ranges::find_if(request.successors, is_self);
            const int64_t before = place - request.successors.begin();
            hears_leader_ = false;
            resets_ = 0;
            deadline_ = now_ + std::min(timeouts_.election, kScatter * 5 * before);
        }
    }
    answer.leader = known_leader();
    return answer;
}

/// A refusal proves that the leader's process is gone. A reset does not, so the follower connects again at once. It
/// grants pre-votes meanwhile, in case another voter has been refused already.
void Raft::fetch_failed(ErrorCode code) {
    const bool is_reset = code == ErrorCode::connection_reset || code == ErrorCode::end_of_stream;
    if (is_reset && (hears_leader_ || resets_ > 0) && resets_ < kMaxResets) {
        ++resets_;
        hears_leader_ = false;
        contacts_.leave_alone(state_.leader, now_);
        const Duration grace = kReconnect + 2 * round_trip_.reconnect_time(handshake_);
        deadline_ = now_ + std::min(grace, timeouts_.fetch) + turn();
    } else if (is_reset || code == ErrorCode::connection_refused) {
        lost_leader();
    }
}

/// The leader's process has ended, or it says that it leads no more.
void Raft::lost_leader() {
    const bool was_reconnecting = std::exchange(resets_, 0) > 0;
    if (std::exchange(hears_leader_, false) || was_reconnecting) {
        note(
            fmt::format("node {} is no longer the leader of the metadata quorum, or its process "
                        "has exited",
                        state_.leader.value()));
    }
    const Duration before = may_stand() ? turn() : Duration{0};
    deadline_ = std::min(deadline_, now_ + before + pause(kScatter));
}

void Raft::heard_leader() {
    hears_leader_ = true;
    const bool was_reset = std::exchange(resets_, 0) > 0;
    troubles_ = 0;
    older_leader_note_ = kNever;
    if (leader_heard_ && !was_reset) rhythm_.learn(now_ - *leader_heard_, timeouts_.fetch);
    leader_heard_ = now_;
    deadline_ = now_ + leader_timeout() + turn();
}

void Raft::fetch_progressed(Instant at) {
    if (role_ != Role::follower || at <= fetch_sent_ || resets_ > 0) return;
    deadline_ = std::max(deadline_, at + timeouts_.fetch + turn());
}

/// A fetch that brings nothing new has waited at the leader for exactly as long as it asked to.
void Raft::measure_round_trip(const FetchRequest& asked, const FetchAnswer& answer) {
    const Duration rest = now_ - fetch_sent_ - asked.max_wait;
    const bool is_empty = answer.batches.empty() && answer.high_watermark <= asked.high_watermark;
    if (is_empty && rest >= Duration{} && resets_ == 0) round_trip_.add_sample(rest);
}

void Raft::leader_timed_out() {
    const Duration silence = resets_ > 0 && leader_heard_ ? now_ - *leader_heard_ : leader_timeout();
    note(fmt::format("node {}, the leader of the metadata quorum, has not responded for {} ms",
                     state_.leader.value(), silence / std::chrono::milliseconds(1)));
    hears_leader_ = false;
    resets_ = 0;
    silent_leader_ = state_.leader;
}

/// A leader with nothing new answers after this time: its heartbeat.
Duration Raft::fetch_wait() const {
    const Duration wanted = std::clamp(timeouts_.fetch / 20, Rhythm::kBeat, kLongestWait);
    return std::clamp<Duration>(timeouts_.fetch / 4, std::chrono::milliseconds(1), wanted);
}

Duration Raft::leader_timeout() const {
    if (wanted_ || !rhythm_.is_known()) return timeouts_.fetch;
    // An observer that looks for another leader disturbs nobody, and its broker has to call the next one in time.
    const Duration limit = may_stand() ? timeouts_.fetch : timeouts_.fetch / 2;
    return std::max(rhythm_.timeout(limit), timeouts_.fetch / 4);
}

/// Time that this node spent writing, or did not run, is no silence of the leader.
void Raft::allow_for_own_delays() {
    const Duration away = now_ - std::exchange(last_tick_, now_);
    const bool is_waiting = hears_leader_ || resets_ > 0;
    const bool was_paused = is_waiting && rhythm_.is_known() && away > 3 * fetch_wait();
    const bool was_busy = std::exchange(was_writing_, false) || was_paused;
    if (was_busy && role_ == Role::follower) {
        deadline_ = std::max(deadline_, now_ + leader_timeout() + turn());
    }
}

/// It fell silent a moment ago. That others still name it means nothing yet.
bool Raft::is_suspected(const KnownLeader& leader) const {
    return silent_leader_ != kNoBroker && leader.id == silent_leader_ &&
           leader.id == state_.leader && leader.epoch == state_.epoch && leader_heard_ &&
           now_ < *leader_heard_ + 2 * timeouts_.fetch;
}

void Raft::fetch_from_leader() {
    // The fetch offset is an acknowledgement: what is on its way to the disk must have arrived.
    was_writing_ = durable_end_ != log_end_;
    if (was_writing_ || !contacts_.is_free(state_.leader, now_)) return;
    if (wanted_) {
        SnapshotRequest request;
        request.epoch = state_.epoch;
        request.replica = self_;
        request.id = *wanted_;
        request.position = static_cast<int64_t>(pieces_.size());
        send(state_.leader, request);
        return;
    }
    // The quorum becomes dynamic, and may shrink, only when all are introduced: by then each must be able to vote.
    const bool has_log = log_end_ > Offset{0} && !state_.is_catching_up;
    if (hears_leader_ && has_log && now_ >= next_introduction_) {
        // The third voter is refused while the second joins, and two must not stay alone for long.
        next_introduction_ = now_ + (is_voter() ? timeouts_.fetch : timeouts_.fetch / 8);
        if (const auto about_self = introduction()) return send(state_.leader, *about_self);
    }
    FetchRequest request;
    request.epoch = state_.epoch;
    request.replica = self_;
    request.log = {last_epoch(), log_end_};
    request.high_watermark = high_watermark_;
    request.max_wait = resets_ > 0 ? Duration{} : fetch_wait();
    // After a pause, another process may be at the leader's address.
    if (now_ - fetch_sent_ > 2 * kLongestWait) leaders_lineage_.reset();
    fetch_sent_ = now_;
    send(state_.leader, request);
}

std::optional<Outgoing> Raft::keepalive_fetch() const {
    const auto leader = endpoint_of(state_.leader);
    // While a snapshot is installed, the epochs of the durable log are not known.
    if (role_ != Role::follower || !is_voter() || !leader || durable_end_ < log_start_.end)
        return std::nullopt;
    FetchRequest request;
    request.epoch = state_.epoch;
    request.replica = self_;
    request.log = {std::max(epochs_.epoch_at(durable_end_ - 1), log_start_.epoch), durable_end_};
    request.high_watermark = high_watermark_;
    request.max_bytes = 1;
    return Outgoing{state_.leader, *leader, 0, stamped(request)};
}

Status Raft::answered(Instant now, const Outgoing& asked, const Result<Reply>& reply) {
    pass(now);
    const Answer* const answer = reply ? &about(*reply) : nullptr;
    const auto* const response = reply ? std::get_if<FetchAnswer>(&*reply) : nullptr;
    if (response != nullptr && response->lineage) {
        TRY(const bool is_usable, check_lineage(std::get<FetchRequest>(asked.request), *response));
        if (!is_usable) {
            contacts_.answered(asked.to, asked.serial, false, now_);
            return {};
        }
    }
    const LeaderEpoch epoch = state_.epoch;
    // Who cannot help now is asked again after a pause.
    const bool helps = answer != nullptr && answer->error == ErrorCode::none &&
                       (role_ != Role::unattached || answer->leader.id != kNoBroker);
    const bool is_current = contacts_.answered(asked.to, asked.serial, helps, now_);
    if (answer != nullptr && !is_suspected(answer->leader)) {
        learn(answer->leader);
    } else if (helps && std::holds_alternative<FetchRequest>(asked.request)) {
        follow({state_.leader, state_.epoch, leader_endpoints_});  // It was only late.
    }
    if (const auto* const vote = std::get_if<VoteRequest>(&asked.request)) {
        const VoteAnswer unknown{{ErrorCode::unsupported_version, {}}, false};
        const bool is_unknown = !reply && reply.error().code == ErrorCode::unsupported_version;
        voted(*vote, asked.to,
              reply        ? std::get_if<VoteAnswer>(&*reply)
              : is_unknown ? &unknown
                           : nullptr);
        return {};
    }
    if (std::holds_alternative<EndEpochRequest>(asked.request)) {
        std::erase_if(untold_, [&](const VoterKey& key) { return key.id == asked.to; });
        return {};
    }
    if (std::holds_alternative<BeginEpochRequest>(asked.request)) return {};
    if (std::holds_alternative<VoterRequest>(asked.request)) {
        // A leader that does not know the request needs no introduction.
        if (is_current && answer != nullptr) was_introduced_ = true;
        return {};
    }

    const bool is_useful = answer != nullptr && answer->error == ErrorCode::none;
    const bool is_same_leader = is_current && role_ == Role::follower && epoch == state_.epoch;
    if (is_same_leader && !is_useful && asked.to == state_.leader) {
        const bool resigned =
            answer != nullptr && (answer->error == ErrorCode::not_leader_or_follower ||
                                  answer->error == ErrorCode::broker_not_available);
        if (resigned) lost_leader();
        if (!wanted_) leaders_lineage_.reset();
        if (answer == nullptr) fetch_failed(reply.error().code);
    }
    if (role_ == Role::unattached && is_current) ++next_server_;
    if (const auto* const piece = std::get_if<SnapshotRequest>(&asked.request)) {
        if (answer != nullptr) take_piece(*piece, std::get<SnapshotAnswer>(*reply));
        return {};
    }
    if (!is_useful) return {};
    return fetched(std::get<FetchRequest>(asked.request), std::get<FetchAnswer>(*reply));
}

Status Raft::fetched(const FetchRequest& asked, const FetchAnswer& answer) {
    // An answer that was overtaken speaks of a log that is no more.
    if (role_ != Role::follower || asked.epoch != state_.epoch || asked.log.end != log_end_)
        return {};
    if (answer.lineage) leaders_lineage_ = answer.lineage;
    if (answer.snapshot) {
        const bool is_ahead = answer.snapshot->end > std::max(high_watermark_, snapshot_.end);
        if (is_ahead) wanted_ = *answer.snapshot;
        pieces_ = {};
    }
    measure_round_trip(asked, answer);
    heard_leader();
    if (answer.diverging) return truncate(where_logs_part(*answer.diverging));
    if (answer.snapshot) return {};
    return replicate(answer.batches, answer.high_watermark);
}

/// Takes what follows the own log, up to the first batch that does not.
Status Raft::replicate(const std::vector<Buffer>& batches, Offset high_watermark) {
    const bool was_empty = log_end_ == Offset{0};
    for (const Buffer& batch : batches) {
        const BatchView view{batch.span()};
        // A batch of an epoch that this node does not know yet comes again from its leader (KAFKA-18723).
        const bool fits = view.base_offset() == log_end_ && view.leader_epoch() >= last_epoch() &&
                          view.leader_epoch() <= state_.epoch;
        if (!fits) break;
        TRY_STATUS(append(batch));
    }
    leaders_high_watermark_ = std::max(leaders_high_watermark_, high_watermark);
    commit_to(std::min(leaders_high_watermark_, durable_end_));
    // Founders need each other's votes: they have at most the first record of each leader.
    const bool is_founding = log_end_.value() <= last_epoch().value() &&
                             high_watermark.value() <= state_.epoch.value() &&
                             state_.epoch.value() < kRecoveryEpochGap;
    if (was_empty && !is_founding) begin_catching_up();
    const bool is_complete = last_epoch() == state_.epoch && log_end_ >= high_watermark;
    if (is_complete && !caught_up_at_) caught_up_at_ = log_end_;
    check_caught_up();
    return {};
}

/// Nobody can tell a static voter from the one that had its id before, and acknowledged what this one lacks.
void Raft::begin_catching_up() {
    if (quorum_.kraft_version() > 0 || !is_voter()) return;
    store({state_.epoch, state_.leader, state_.voted, true});
}

void Raft::check_caught_up() {
    if (!state_.is_catching_up || !caught_up_at_ || durable_end_ < *caught_up_at_) return;
    store({state_.epoch, state_.leader, state_.voted, false});
}

/// Everything before it is the same in both logs, as far as one answer can tell.
Offset Raft::where_logs_part(const LogEnd& diverging) const {
    if (diverging.epoch == LeaderEpoch{0}) return std::min(diverging.end, log_end_);
    const storage::EpochEnd own = epochs_.end_of(diverging.epoch, log_end_);
    if (own.epoch == kNoLeaderEpoch) return log_end_;
    return own.epoch == diverging.epoch ? std::min(own.end, diverging.end) : own.end;
}

Status Raft::truncate(Offset end) {
    const Offset committed = std::max(committed_end(), Offset{is_founded_ ? 1 : 0});
    if (end < committed) {
        const std::string leader = state_.leader == kNoBroker
                                       ? "the leader"
                                       : fmt::format("node {}, the leader in epoch {},",
                                                     state_.leader.value(), state_.epoch.value());
        return fail(
            ErrorCode::inconsistent_cluster_id,
            fmt::format("the metadata log of {} diverges at offset "
                        "{}, below the committed offset {}: controllers have started from older "
                        "copies of their disks, or two clusters share one cluster.id. This node's "
                        "metadata log is intact. Keep its disk: `ottla quorum recover` compares "
                        "the copies, and continues with the one that you choose",
                        leader, end.value(), committed.value()));
    }
    if (end >= log_end_) return {};
    log_end_ = end;
    durable_end_ = std::min(durable_end_, end);
    quorum_.truncate_end(end);
    epochs_.truncate_end(end);
    output_.truncate_to = std::min(end, output_.truncate_to.value_or(end));
    while (!output_.append.empty() &&
           BatchView{output_.append.back().span()}.base_offset() >= end) {
        output_.append.pop_back();
    }
    return {};
}

void Raft::take_piece(const SnapshotRequest& asked, const SnapshotAnswer& answer) {
    const bool is_expected = role_ == Role::follower && asked.epoch == state_.epoch && wanted_ &&
                             asked.id == *wanted_ &&
                             asked.position == static_cast<int64_t>(pieces_.size());
    if (!is_expected) return;
    const bool is_piece = answer.error == ErrorCode::none && answer.id == asked.id &&
                          answer.position == asked.position && answer.size <= kMaxFetchedSnapshot &&
                          !answer.bytes.empty();
    if (!is_piece) {
        // Gone at the leader, which has a newer one: the next fetch says which.
        wanted_.reset();
        return;
    }
    heard_leader();
    pieces_.append(answer.bytes);
    if (static_cast<int64_t>(pieces_.size()) < answer.size) return;
    install(*std::exchange(wanted_, std::nullopt), std::exchange(pieces_, {}).flatten());
}

/// The log begins again, behind the snapshot.
void Raft::install(const SnapshotId& id, Buffer bytes) {
    auto content = parse_snapshot(bytes);
    if (!content) {
        note(fmt::format("the metadata snapshot fetched from node {} is corrupt: {}",
                         state_.leader.value(), content.error().detail));
        contacts_.leave_alone(state_.leader, now_ + timeouts_.election);
    }
    if (!content || id.end <= std::max(high_watermark_, snapshot_.end)) return;
    CHECK(output_.append.empty(), "a snapshot cannot be installed while an append is pending");
    output_.truncate_to.reset();
    const Lineage own = std::exchange(quorum_, {}).lineage;
    quorum_.lineage.inherit(own, id);
    if (leaders_lineage_) quorum_.lineage.inherit(*leaders_lineage_, id);
    quorum_.read_snapshot(id, *content);
    if (log_end_ == Offset{0}) begin_catching_up();
    durable_end_ = std::max(snapshot_.end, std::max(high_watermark_, Offset{0}));
    snapshot_ = id;
    log_start_ = id;
    epochs_ = {};
    log_end_ = id.end;
    leaders_high_watermark_ = std::max(leaders_high_watermark_, id.end);
    note(fmt::format("the leader's snapshot at offset {} replaces this node's metadata log",
                     id.end.value()));
    output_.install = FetchedSnapshot{id, std::move(bytes), *std::move(content)};
}

}  // namespace ottla::raft
