// SPDX-License-Identifier: Apache-2.0
// Raft while it leads: its first record, its followers, what they have in common, and its end.
#include <utility>

#include <fmt/format.h>

#include "base/recovery_epochs.h"
#include "ottla/check.h"
#include "protocol/codec.h"
#include "protocol/raft_records.h"
#include "raft/raft.h"
#include "records/control.h"

namespace ottla::raft {
namespace {

Buffer encode_leader_change(BrokerId leader,
                            const VoterSet& voters,
                            const std::vector<VoterKey>& granting) {
    protocol::LeaderChangeMessage message;
    message.leader_id = leader.value();
    for (const Voter& voter : voters.voters) {
        message.voters.push_back({voter.key.id.value(), voter.key.directory});
    }
    for (const VoterKey& voter : granting) {
        message.granting_voters.push_back({voter.id.value(), voter.directory});
    }
    return protocol::encode(0, message).flatten();
}

}  // namespace

/// By the votes of a majority, or as the only voter: then without an election, in an epoch that begins here.
void Raft::lead(WallTime wall) {
    const bool was_elected = role_ == Role::candidate && ballot_.is_won();
    std::vector<VoterKey> granting{self_};
    if (was_elected) granting = ballot_.granting();
    LeaderEpoch epoch{state_.epoch.value() + (was_elected ? 0 : 1)};
    if (was_elected ? election_is_recovery_ : is_recovering()) {
        if (!was_elected) epoch = LeaderEpoch{epoch_after_recovery(epoch.value())};
        granting.clear();
        wall = std::max(wall, WallTime{quorum_.lineage.latest_recovery().timestamp + 1000});
        note(fmt::format("recovering the metadata quorum: a new history starts at offset {}, and "
                         "later changes of the old quorum are lost",
                         log_end_.value()));
    }
    CHECK(epoch > last_epoch(), "a leader led no epoch before this process took it");
    leader_endpoints_.clear();
    become(Role::leader, {epoch, self_.id, was_elected ? state_.voted : VoterKey{}});
    followers_.begin(now_);
    introduced_ = {};
    troubles_ = 0;
    next_announcement_ = now_;
    deadline_ = now_ + timeouts_.fetch;
    epoch_start_ = log_end_;

    const Buffer change = encode_leader_change(self_.id, voters(), granting);
    std::vector<ControlRecord> records{{ControlType::leader_change, change.span()}};
    Buffer version;
    Buffer named;
    if (quorum_.kraft_version() > 0 && !quorum_.has_voters_of_log()) {
        version = encode_kraft_version(quorum_.kraft_version());
        records.push_back({ControlType::kraft_version, version.span()});
    }
    VoterSet corrected = voters();
    corrected.replace(own_entry());
    const bool moved = quorum_.kraft_version() > 0 && (corrected != voters() || is_recovering());
    if (records.size() > 1 || moved) {
        named = encode_voters(corrected);
        records.push_back({ControlType::kraft_voters, named.span()});
    }
    const Status appended = append(build_control_batch({wall, log_end_, state_.epoch}, records));
    CHECK(appended, "what was just encoded can be read");
    own_end_ = log_end_;
    tell_leadership();
}

void Raft::resign(Instant now) {
    pass(now);
    if (!is_leader()) return;
    silent_leader_ = kNoBroker;
    if (is_sole_voter()) {
        become(Role::unattached, state_);
        return;
    }
    successors_ = followers_.successors(voters(), self_);
    untold_ = successors_;
    become(Role::resigned, state_);
    deadline_ = now_ + election_timeout();
}

/// A leader that no majority listens to cannot commit, and others may have elected another long ago.
void Raft::check_majority() {
    if (is_sole_voter()) return;
    const bool was_removed = !is_voter() && quorum_.voters_offset() < high_watermark_;
    if (was_removed) {
        note("this node was removed from the voters of the metadata quorum");
        return resign(now_);
    }
    const Duration patience = timeouts_.fetch * 3 / 2;
    deadline_ = followers_.heard_majority(voters(), self_, now_) + patience;
    if (now_ < deadline_) return;
    note(
        fmt::format("resigning as leader: no majority of the metadata quorum has fetched for {} "
                    "ms",
                    patience / std::chrono::milliseconds(1)));
    resign(now_);
}

bool Raft::is_replaceable(Instant now) const {
    const auto fetches = [&](const Voter& voter) {
        const Follower* const follower = followers_.find(voter.key);
        return follower != nullptr && !is_same_voter(voter.key, self_) &&
               now < follower->last_fetch + timeouts_.fetch;
    };
    return std::ranges::count_if(voters().voters, fetches) > std::ssize(voters().voters) / 2;
}

/// Who does not fetch may not know who leads.
void Raft::announce() {
    if (now_ < next_announcement_) return;
    const Duration interval = timeouts_.fetch / 4;
    next_announcement_ = now_ + interval;
    for (const Voter& voter : voters().voters) {
        if (is_same_voter(voter.key, self_) || !contacts_.is_free(voter.key.id, now_)) continue;
        const Follower* const follower = followers_.find(voter.key);
        if (follower != nullptr && now_ < follower->last_fetch + 2 * interval) continue;
        send(voter.key.id, BeginEpochRequest{known_leader(), voter.key});
    }
}

void Raft::say_goodbye() {
    const KnownLeader was{self_.id, state_.epoch, own_endpoints_};
    for (const VoterKey& voter : untold_) {
        if (contacts_.is_free(voter.id, now_)) send(voter.id, EndEpochRequest{was, successors_});
    }
}

/// Counts own records only: with one of them, everything before it is committed too.
void Raft::commit_by_majority() {
    const Offset common = followers_.majority_end(voters(), self_, durable_end_);
    const Offset end =
        faults_.planted("commit-without-majority") ? durable_end_ : std::min(common, durable_end_);
    if (end > epoch_start_) commit_to(end);
}

ErrorCode Raft::refuse_reader(LeaderEpoch epoch) const {
    if (epoch < state_.epoch) return ErrorCode::fenced_leader_epoch;
    if (epoch > state_.epoch) return ErrorCode::unknown_leader_epoch;
    return is_leader() ? ErrorCode::none : ErrorCode::not_leader_or_follower;
}

/// Does the replica's log end somewhere in this one? Else it learns where to go on.
void Raft::check_position(const LogEnd& replica, FetchAnswer& answer) const {
    const bool is_new = replica.end == Offset{0};
    if (is_new && snapshot_.end == Offset{0}) return;
    const LogEnd start{log_start_.epoch, log_start_.end};
    if (!is_new && replica == start) return;
    if (is_new || replica.end <= start.end || replica.epoch < start.epoch) {
        answer.snapshot = snapshot_;
        return;
    }
    if (faults_.planted("ignore-metadata-divergence") && replica.end <= log_end_) return;
    storage::EpochEnd known = epochs_.end_of(replica.epoch, log_end_);
    if (known.epoch == kNoLeaderEpoch) known = {last_epoch(), log_end_};
    if (known.epoch == replica.epoch && replica.end <= known.end) return;
    answer.diverging = LogEnd{known.epoch, known.end};
}

bool Raft::is_of_another_founding(const Request& request) const {
    if (!was_always_alone(log_end_)) return false;
    const auto* const fetch = std::get_if<FetchRequest>(&request);
    if (fetch == nullptr) {
        // Only voters ask for votes and announce leaders.
        return !std::holds_alternative<VoterRequest>(request) &&
               !std::holds_alternative<SnapshotRequest>(request);
    }
    FetchAnswer answer;
    check_position(fetch->log, answer);
    return fetch->epoch > state_.epoch || answer.diverging.has_value();
}

FetchAnswer Raft::answer_fetch(const FetchRequest& request) const {
    FetchAnswer answer;
    answer.leader = known_leader();
    answer.log_start = log_start_.end;
    answer.error = refuse_reader(request.epoch);
    if (request.wants_lineage && is_leader()) answer.lineage = quorum_.lineage;
    const bool is_possible = request.log.end >= Offset{0} && request.log.epoch >= LeaderEpoch{0} &&
                             request.log.epoch <= request.epoch;
    if (!is_possible) answer.error = ErrorCode::invalid_request;
    if (answer.error != ErrorCode::none) return answer;
    // A new leader does not know yet how much of what it found is committed; it must not say less than the last one.
    if (high_watermark_ > epoch_start_) answer.high_watermark = high_watermark_;
    check_position(request.log, answer);
    return answer;
}

FetchAnswer Raft::fetch(Instant now, const FetchRequest& request) {
    pass(now);
    FetchAnswer answer = answer_fetch(request);
    if (answer.error != ErrorCode::none || request.replica.id < BrokerId{0}) return answer;
    if (answer.diverging || answer.snapshot) {
        followers_.heard(request.replica, now_);
        return answer;
    }
    followers_.fetched(request.replica, request.log.end, log_end_, now_);
    commit_by_majority();
    if (high_watermark_ > epoch_start_) answer.high_watermark = high_watermark_;
    return answer;
}

SnapshotAnswer Raft::fetch_snapshot(Instant now, const SnapshotRequest& request) {
    pass(now);
    SnapshotAnswer answer;
    answer.leader = known_leader();
    answer.error = refuse_reader(request.epoch);
    if (answer.error == ErrorCode::none && request.replica.id >= BrokerId{0}) {
        followers_.heard(request.replica, now_);
    }
    return answer;
}

}  // namespace ottla::raft
