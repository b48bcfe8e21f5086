// SPDX-License-Identifier: Apache-2.0
#include "raft/raft.h"

#include <utility>

#include <fmt/format.h>

#include "ottla/check.h"

namespace ottla::raft {

Raft::Raft(RaftStart start)
    : self_(start.self),
      may_vote_(start.may_vote),
      joins_by_itself_(start.joins_by_itself),
      votes_without_log_(start.votes_without_log),
      may_found_(start.may_found),
      founding_needs_all_(start.founding_needs_all),
      is_founded_(start.is_founded),
      static_voters_(std::move(start.static_voters)),
      bootstrap_servers_(std::move(start.bootstrap_servers)),
      own_endpoints_(std::move(start.own_endpoints)),
      listener_(start.listener.empty() && !own_endpoints_.empty() ? own_endpoints_.front().listener
                                                                  : std::move(start.listener)),
      timeouts_(start.timeouts),
      handshake_(start.handshake),
      jitter_(start.seed),
      faults_(start.faults),
      quorum_(std::move(start.quorum)),
      state_(start.state),
      snapshot_(start.snapshot),
      log_start_(start.snapshot),
      epochs_(std::move(start.epochs)),
      log_end_(start.log_end),
      durable_end_(start.log_end),
      contacts_(start.timeouts.retry_backoff) {
    // A log of a later epoch than the quorum state: that was lost, and with it whom this node voted for.
    if (state_.epoch < last_epoch()) {
        state_ = {last_epoch(), kNoBroker, VoterKey{}, state_.is_catching_up};
    }
    load_history(start.history);
    const bool others = state_.leader != kNoBroker && state_.leader != self_.id;
    if (others && endpoint_of(state_.leader)) role_ = Role::follower;
}

Result<Raft> Raft::create(RaftStart start) {
    Raft raft(std::move(start));
    const std::vector<Voter>& voters = raft.voters().voters;
    if (voters.empty() && raft.bootstrap_servers_.empty()) {
        return fail(ErrorCode::invalid_argument, "the metadata quorum has no voters");
    }
    // A founder with a new disk has such a log for a while, as it copies the others'.
    if (!raft.bootstrap_servers_.empty()) return raft;
    if (!raft.may_vote_ || !raft.voters().is_only(raft.self_.id) || raft.is_voter()) return raft;
    return fail(ErrorCode::invalid_argument,
                fmt::format("node {} is the only voter in its metadata log, but with a different "
                            "directory id: directory.id in meta.properties has changed. If you "
                            "have moved the metadata log to another directory, run `ottla quorum "
                            "recover FILE --execute`",
                            raft.self_.id.value()));
}

void Raft::tick(Instant now, WallTime wall) {
    pass(now);
    if (!has_begun_) begin();
    allow_for_own_delays();
    const bool needs_nobody = is_sole_voter() && !is_leader() && role_ != Role::follower;
    if (needs_nobody) {
        lead(wall);
    } else if (role_ == Role::prospective && ballot_.is_won()) {
        become_candidate();
    } else if (role_ == Role::candidate && ballot_.is_won()) {
        lead(wall);
    } else if (is_leader()) {
        check_majority();
    } else if (now_ >= deadline_) {
        time_is_up();
    }
    switch (role_) {
        case Role::unattached: look_for_leader(); break;
        case Role::prospective:
        case Role::candidate: ask_for_votes(); break;
        case Role::leader: announce(); break;
        case Role::resigned: say_goodbye(); break;
        case Role::follower: fetch_from_leader(); break;
    }
    output_.next_deadline = next_deadline();
}

Instant Raft::next_deadline() const {
    if (is_sole_voter() && role_ != Role::follower) return is_leader() ? kNever : now_;
    Instant next = contacts_.next_free(now_);
    if (is_leader()) return std::min({next, next_announcement_, deadline_});
    // Often enough to notice when this process itself did not run.
    if (role_ == Role::follower && rhythm_.is_known())
        next = std::min(next, now_ + 2 * fetch_wait());
    const bool stands = role_ != Role::unattached || may_stand();
    return stands ? std::min(next, deadline_) : next;
}

RaftOutput Raft::take_output() { return std::exchange(output_, {}); }

// Who this node is.

const VoterSet& Raft::voters() const {
    if (is_recovering()) return recovery_voters_;
    const VoterSet* const named = quorum_.kraft_version() > 0 ? quorum_.voters() : nullptr;
    return named == nullptr ? static_voters_ : *named;
}

bool Raft::is_sole_voter() const { return is_voter() && voters().is_only(self_.id); }

bool Raft::was_always_alone(Offset end) const {
    return is_voter() && snapshot_.end == Offset{0} && quorum_.has_only_named(self_.id, end) &&
           !is_recovering() && !quorum_.lineage.latest_recovery().is_recovery;
}

bool Raft::may_stand() const {
    if (!may_found_ && log_end_ == Offset{0}) return false;
    if (is_voter() || !may_vote_ || is_recovering()) return is_voter();
    const Offset named = quorum_.voters_offset();
    const VoterSet* const before = quorum_.voters_before(named);
    return before != nullptr && before->has(self_) &&
           named >= std::max(high_watermark_, snapshot_.end);
}

bool Raft::is_for_me(const VoterKey& voter) const {
    return voter.id == kNoBroker || is_same_voter(voter, self_);
}

BrokerId Raft::leader() const {
    return state_.leader == self_.id && !is_leader() ? kNoBroker : state_.leader;
}

KnownLeader Raft::known_leader() const {
    KnownLeader known{leader(), state_.epoch, {}};
    if (is_leader()) known.endpoints = own_endpoints_;
    if (known.id == kNoBroker || is_leader()) return known;
    if (const auto endpoint = endpoint_of(known.id)) known.endpoints = {*endpoint};
    return known;
}

std::optional<VoterEndpoint> Raft::endpoint_of(BrokerId id) const {
    const Voter* const voter = voters().find(id);
    const bool said = id == state_.leader && !leader_endpoints_.empty();
    if (!said && (voter == nullptr || voter->endpoints.empty())) return std::nullopt;
    const std::vector<VoterEndpoint>& all = said ? leader_endpoints_ : voter->endpoints;
    return endpoint_on(all, listener_).value_or(all.front());
}

std::optional<VoterEndpoint> Raft::leader_endpoint_on(const std::string& listener) const {
    const BrokerId id = leader();
    if (id == kNoBroker) return std::nullopt;
    if (is_leader()) return endpoint_on(own_endpoints_, listener);
    if (listener == listener_) return endpoint_of(id);
    if (auto told = endpoint_on(leader_endpoints_, listener)) return told;
    const Voter* const voter = voters().find(id);
    return voter == nullptr ? std::nullopt : endpoint_on(voter->endpoints, listener);
}

/// Every change of the epoch, the vote and the leader goes through here.
void Raft::become(Role role, QuorumState state) {
    CHECK(state.epoch >= state_.epoch, "the epoch never goes back");
    CHECK(state.epoch > state_.epoch || state_.voted.id == kNoBroker || state.voted == state_.voted,
          "there is one vote in an epoch");
    state.is_catching_up = state_.is_catching_up && role != Role::leader;
    store(state);
    role_ = role;
    contacts_.reset();
    if (role != Role::leader) tell_leadership();
}

void Raft::store(const QuorumState& state) {
    if (state == state_) return;
    state_ = state;
    output_.quorum_state = state_;
    ++promises_;
}

void Raft::quorum_state_stored(Duration took) {
    if (!is_leader()) deadline_ = deadline_ + took;
}

void Raft::tell_leadership() {
    // Who only asks for votes has lost sight of its leader and changes nothing yet.
    if (role_ == Role::prospective) return;
    const Leadership now{leader(), state_.epoch, is_leader() ? own_end_ : kNoOffset};
    const bool still_nobody = now.leader == kNoBroker && told_.leader == kNoBroker;
    if (now == told_ || still_nobody) return;
    told_ = now;
    output_.leadership = now;
    const std::string who = is_leader() ? "this node leads"
                            : now.leader == kNoBroker
                                ? "no node leads"
                                : fmt::format("node {} leads", now.leader.value());
    note(fmt::format("{} the metadata quorum, epoch {}", who, now.epoch.value()));
}

void Raft::send(BrokerId to, Request request) {
    const auto where = endpoint_of(to);
    if (where) output_.send.push_back({to, *where, contacts_.ask(to), stamped(std::move(request))});
}

// The log.

LeaderEpoch Raft::last_epoch() const {
    const auto latest = epochs_.latest();
    return latest ? std::max(latest->epoch, log_start_.epoch) : log_start_.epoch;
}

Status Raft::append(Buffer batch) {
    const BatchView view{batch.span()};
    CHECK(view.base_offset() == log_end_, "batches follow each other without a gap");
    if (view.is_control()) TRY_STATUS(quorum_.read(view));
    const auto latest = epochs_.latest();
    if (!latest || latest->epoch != view.leader_epoch()) {
        epochs_.assign(view.leader_epoch(), view.base_offset());
    }
    log_end_ = view.offset_end();
    output_.append.push_back(std::move(batch));
    return {};
}

Result<Offset> Raft::propose(Instant now, Buffer batch) {
    pass(now);
    const BatchView view{batch.span()};
    if (!is_leader() || view.leader_epoch() != state_.epoch || view.base_offset() != log_end_) {
        return fail(
            ErrorCode::not_controller,
            fmt::format("proposal for offset {} of epoch {}, but the log is at {} of epoch {}",
                        view.base_offset().value(), view.leader_epoch().value(), log_end_.value(),
                        state_.epoch.value()));
    }
    TRY_STATUS(append(std::move(batch)));
    return log_end_;
}

void Raft::persisted(Offset end) {
    // What was on its way when the log was cut is older than the cut.
    if (output_.truncate_to) end = std::min(end, *output_.truncate_to);
    CHECK(end >= durable_end_ && end <= log_end_, "the durable end moves forward inside the log");
    durable_end_ = end;
    check_caught_up();
    if (is_leader()) commit_by_majority();
    if (role_ == Role::follower) commit_to(std::min(leaders_high_watermark_, durable_end_));
}

void Raft::commit_to(Offset end) {
    if (end <= high_watermark_) return;
    CHECK(end <= durable_end_, "what is committed here is durable here");
    high_watermark_ = end;
    output_.high_watermark = end;
    quorum_.lineage.commit(end);
    if (is_recovering() && history_file().committed.epoch == state_.epoch) recovery_voters_ = {};
}

void Raft::snapshot_taken(const SnapshotId& id) {
    if (id.end > snapshot_.end) snapshot_ = id;
}

void Raft::log_begins(Offset start) {
    if (start <= log_start_.end) return;
    CHECK(start <= snapshot_.end, "a snapshot stands for what is gone");
    log_start_ = {start, epochs_.epoch_at(start - 1)};
    epochs_.truncate_start(start);
}

}  // namespace ottla::raft
