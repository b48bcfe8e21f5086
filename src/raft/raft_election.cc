// SPDX-License-Identifier: Apache-2.0
// Raft, from no leader to one: timeouts, pre-votes and votes.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/recovery_epochs.h"
#include "ottla/check.h"
#include "raft/raft.h"

namespace ottla::raft {
namespace {

/// Who follows a lost leader in the order of the ids stands first, the next one so much later: time for two round
/// trips and two syncs.
constexpr Duration kTurn = std::chrono::milliseconds(50);
constexpr int kMostDoublings = 6;

/// Founders have at most the first records of some leaders, one for each epoch.
bool is_founders_log(const LogEnd& log) {
    return log.end.value() <= log.epoch.value() && log.epoch.value() < kRecoveryEpochGap;
}

}  // namespace

void Raft::begin() {
    has_begun_ = true;
    if (is_recovering()) {
        note(
            "`ottla quorum recover` has prepared this node: unless the given voters have a leader, "
            "all of them must be prepared and running to elect one");
    } else if (!may_found_ && log_end_ == Offset{0} && is_voter() && !is_sole_voter()) {
        note(
            "the metadata log is empty and ottla.allow.new.cluster=false, or its disk was "
            "replaced: waiting for a controller that has the cluster's metadata");
    } else if (founding_needs_all_ && log_end_ == Offset{0} && is_voter() && !is_sole_voter()) {
        note(
            "the metadata log is empty and ottla.new.cluster.requires.all.voters=true: a new "
            "cluster is created only when all voters are running and empty");
    }
    if (role_ == Role::follower) {
        deadline_ = now_ + timeouts_.fetch;
        tell_leadership();
        return;
    }
    // A cluster that starts need not wait for an election timeout: to ask whether one would be elected disturbs nobody.
    deadline_ = now_ + turn() + pause(kTurn);
}

/// Between one and two election timeouts.
Duration Raft::election_timeout() { return timeouts_.election + jitter_.below(timeouts_.election); }

/// By chance up to `first`, and up to twice as long after each trouble.
Duration Raft::pause(Duration first) {
    const Duration longest = first * (1 << std::min(troubles_, kMostDoublings));
    ++troubles_;
    return jitter_.below(std::min(longest, timeouts_.election_backoff_max));
}

Duration Raft::turn() const {
    // Greater ids than the last leader's first, then from the beginning; that leader itself is the last one.
    const auto place = [this](BrokerId id) { return std::pair(id <= state_.leader, id); };
    const auto is_before = [&](const Voter& voter) {
        return place(voter.key.id) < place(self_.id);
    };
    const int64_t before = std::ranges::count_if(voters().voters, is_before);
    const Duration stagger = std::max(kTurn, kTurn / 2 + 2 * round_trip_.estimate());
    return std::min(stagger * before, timeouts_.election);
}

void Raft::time_is_up() {
    switch (role_) {
        case Role::unattached:
            if (has_lost_log() && !is_recovering()) {
                deadline_ = now_ + election_timeout();
            } else if (may_stand()) {
                become_prospective();
            }
            break;
        case Role::candidate:
            // While nobody has refused, a new epoch could win no more votes, and a voter that is still writing its
            // vote would have to start over.
            if (!ballot_.has_refusal() && now_ < candidate_since_ + timeouts_.needed_disk()) {
                deadline_ = now_ + election_timeout();
                break;
            }
            [[fallthrough]];
        case Role::prospective: lose_round(); break;
        case Role::follower:
            if (hears_leader_ || resets_ > 0) leader_timed_out();
            // Who has no vote (any more) looks for another leader, which somebody else may have elected.
            if (may_stand() && !has_partial_log()) {
                become_prospective();
            } else {
                become(Role::unattached, state_);
            }
            break;
        case Role::resigned: become_unattached(LeaderEpoch{state_.epoch.value() + 1}); break;
        case Role::leader: break;
    }
}

/// A newer epoch has begun, and nobody said who leads it.
void Raft::become_unattached(LeaderEpoch epoch) {
    const bool was_waiting = !is_leader() && role_ != Role::follower;
    leader_endpoints_.clear();
    become(Role::unattached, {epoch, kNoBroker, VoterKey{}});
    if (!was_waiting) deadline_ = now_ + election_timeout();
}

void Raft::open_ballot() {
    const bool needs_all = is_recovering() || (founding_needs_all_ && log_end_ == Offset{0});
    ballot_ = Ballot(voters(), self_.id, needs_all);
}

void Raft::become_prospective() {
    election_is_recovery_ = is_recovering() || (votes_without_log_ && state_.is_catching_up);
    become(Role::prospective, state_);
    open_ballot();
    // Others give it up a moment later: a round that they refuse must not wait for its answer.
    ballot_.unreachable(silent_leader_);
    deadline_ = now_ + election_timeout();
}

void Raft::become_candidate() {
    leader_endpoints_.clear();
    const int32_t last = state_.epoch.value();
    const LeaderEpoch epoch{(election_is_recovery_ ? epoch_after_recovery(last) : last) + 1};
    become(Role::candidate, {epoch, kNoBroker, self_});
    open_ballot();
    ballot_.unreachable(silent_leader_);  // Nor does a split vote wait for it.
    candidate_since_ = now_;
    deadline_ = now_ + election_timeout();
}

/// Nobody would elect this node now. Perhaps because the leader is well.
void Raft::lose_round() {
    const bool knows_leader = leader() != kNoBroker && endpoint_of(leader());
    if (knows_leader && ballot_.is_reachable(leader())) {
        follow({leader(), state_.epoch, leader_endpoints_});
    } else if (knows_leader) {
        become_prospective();
    } else {
        become(Role::unattached, state_);
        deadline_ = now_ + turn() + pause(kTurn);
    }
}

void Raft::ask_for_votes() {
    const bool pre_vote = role_ == Role::prospective;
    for (const VoterKey& voter : ballot_.silent()) {
        if (!contacts_.is_free(voter.id, now_)) continue;
        send(voter.id, VoteRequest{state_.epoch, self_, {last_epoch(), log_end_}, pre_vote, voter});
    }
}

/// `answer` is null when there was none.
void Raft::voted(const VoteRequest& asked, BrokerId voter, const VoteAnswer* answer) {
    const Role stands = asked.pre_vote ? Role::prospective : Role::candidate;
    if (role_ != stands || asked.epoch != state_.epoch) return;
    const bool was_over = ballot_.is_over();
    if (answer == nullptr) {
        ballot_.unreachable(voter);
    } else if (answer->error == ErrorCode::unsupported_version && asked.pre_vote) {
        ballot_.record(voter, true);  // It knows no pre-vote, and would not object.
    } else {
        // A voter without its log may elect a candidate that lacks committed records.
        if (answer->lacks_log && asked.pre_vote) election_is_recovery_ = true;
        const bool counts = !answer->lacks_log || election_is_recovery_;
        ballot_.record(voter, answer->error == ErrorCode::none && answer->granted && counts);
    }
    // Votes were split, or others know more: another round soon, not after the whole timeout.
    if (!was_over && ballot_.is_over())
        deadline_ = std::min(deadline_, now_ + kTurn / 2 + pause(kTurn));
}

void Raft::compare_logs(const VoteRequest& request) {
    if (request.is_recovering) {
        may_found_ = false;
        return;
    }
    // A restored log is as short as a founder's, but its cluster exists already. A voter that helps it from an empty
    // disk is restored later, and then forgets what it has acknowledged.
    const bool is_short = is_founders_log(request.log);
    const bool is_founder = is_short && request.founded_at == kFoundingUnknown;
    const bool is_empty =
        quorum_.kraft_version() == 0 && !votes_without_log_ && log_end_ == Offset{0};
    if (is_founder || !(is_empty || has_partial_log()) || std::exchange(others_have_log_, true))
        return;
    note(
        fmt::format("this node has {} metadata log, but node {} has one: this node will not vote "
                    "until it has caught up with a leader (see ottla.votes.without.log){}",
                    is_empty ? "no" : "no complete", request.candidate.id.value(),
                    is_short ? ". If `ottla restore` has written that node, stop this one, empty "
                               "its log directories, and restore it too"
                             : ""));
    if (role_ != Role::prospective && role_ != Role::candidate) return;
    become(Role::unattached, state_);
    deadline_ = now_ + election_timeout();
}

bool Raft::has_partial_log() const { return state_.is_catching_up && !votes_without_log_; }

bool Raft::has_lost_log() const {
    return has_partial_log() || (others_have_log_ && log_end_ == Offset{0});
}

bool Raft::grants(const VoteRequest& request) const {
    if (has_lost_log() && !request.is_recovering) return false;
    if (!may_found_ && request.log.end == Offset{0}) return false;
    const bool knows_enough =
        request.log >= LogEnd{last_epoch(), log_end_} || faults_.planted("vote-for-shorter-log");
    if (request.pre_vote) {
        const bool is_content = is_leader() || (role_ == Role::follower && hears_leader_);
        return knows_enough && !is_content;
    }
    const bool has_voted = state_.voted.id != kNoBroker && !faults_.planted("vote-twice");
    if (has_voted) return is_same_voter(state_.voted, request.candidate);
    return knows_enough && state_.leader == kNoBroker;
}

VoteAnswer Raft::vote(Instant now, const VoteRequest& request) {
    pass(now);
    VoteAnswer answer;
    const LeaderEpoch last = request.log.epoch;
    // A candidate's epoch is new, so nobody can have written in it.
    const bool is_possible = request.pre_vote ? last <= request.epoch : last < request.epoch;
    if (!is_possible || request.epoch >= kNoNextEpoch || last < LeaderEpoch{0} ||
        request.log.end < Offset{0} || request.candidate.id < BrokerId{0}) {
        answer.error = ErrorCode::invalid_request;
    } else if (request.epoch < state_.epoch) {
        answer.error = ErrorCode::fenced_leader_epoch;
    } else {
        if (request.epoch > state_.epoch) become_unattached(request.epoch);
        compare_logs(request);
        answer.granted = is_for_me(request.voter) && grants(request);
        answer.lacks_log = answer.granted && votes_without_log_ && !is_founders_log(request.log) &&
                           (log_end_ == Offset{0} || state_.is_catching_up);
        if (!is_for_me(request.voter)) answer.error = ErrorCode::invalid_voter_key;
    }
    if (answer.granted && !request.pre_vote && state_.voted.id == kNoBroker) {
        become(Role::unattached, {state_.epoch, kNoBroker, request.candidate});
        // The candidate has at least as good a chance as this node.
        deadline_ = now_ + election_timeout();
    }
    // Two voters that grant each other's pre-votes would split the votes, so the greater id withdraws.
    if (answer.granted && role_ == Role::prospective && request.candidate.id < self_.id) {
        become(Role::unattached, state_);
        deadline_ = now_ + turn() + pause(kTurn);
    }
    answer.leader = known_leader();
    return answer;
}

/// One after the other is asked for the log: who leads answers, and others say who does. After a silence all
/// are asked at once, or the search would wait for the silent one.
void Raft::look_for_leader() {
    std::vector<std::pair<BrokerId, VoterEndpoint>> servers;
    for (const Voter& voter : voters().voters) {
        const auto where = endpoint_of(voter.key.id);
        if (voter.key.id != self_.id && where) servers.emplace_back(voter.key.id, *where);
    }
    for (size_t i = 0; i < bootstrap_servers_.size() && !is_recovering(); ++i) {
        const BrokerId nobody{kNoBroker.value() - 1 - static_cast<int32_t>(i)};
        servers.emplace_back(nobody, bootstrap_servers_[i]);
    }
    FetchRequest request;
    request.epoch = state_.epoch;
    request.replica = self_;
    request.log = {last_epoch(), log_end_};
    for (size_t i = 0; i < servers.size(); ++i) {
        const auto& [id, where] = servers[i];
        const bool is_due = silent_leader_ != kNoBroker || i == next_server_ % servers.size();
        if (!is_due || !contacts_.is_free(id, now_)) continue;
        output_.send.push_back({id, where, contacts_.ask(id), stamped(request)});
    }
}

}  // namespace ottla::raft
