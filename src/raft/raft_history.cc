// SPDX-License-Identifier: Apache-2.0
// Raft across recoveries: which nodes belong to this node's history, and whether a leader's log
// continues this one (lineage.h).
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>
#include <variant>

#include "base/recovery_epochs.h"
#include "raft/raft.h"

namespace ottla::raft {
namespace {

/// Longer than a deposed leader takes to resign.
constexpr int kOlderLeaderFetchTimeouts = 5;

HistoryId history_of(const Request& request) {
    const auto get = [](const auto& one) -> HistoryId {
        if constexpr (requires { one.history; }) return one.history;
        return kUnknownHistory;
    };
    return std::visit(get, request);
}

/// The last epoch of a candidate's log, or a leader's epoch. Nothing for other requests.
std::optional<LeaderEpoch> election_epoch_of(const Request& request) {
    if (const auto* vote = std::get_if<VoteRequest>(&request)) return vote->log.epoch;
    if (const auto* begin = std::get_if<BeginEpochRequest>(&request)) return begin->leader.epoch;
    if (const auto* end = std::get_if<EndEpochRequest>(&request)) return end->leader.epoch;
    return std::nullopt;
}

}  // namespace

void Raft::load_history(const HistoryFile& history) {
    quorum_.lineage.inherit(history.lineage, snapshot_);
    // Another program may have changed the log since the file was written.
    const auto [epoch, end] = history.committed;
    if (end > snapshot_.end && end <= log_end_ && epochs_.epoch_at(end - 1) == epoch)
        stored_committed_end_ = end;
    recovery_voters_ = history.recovery_voters;
    if (is_recovering()) may_found_ = false;
}

Offset Raft::committed_end() const {
    return std::max({snapshot_.end, high_watermark_, stored_committed_end_});
}

HistoryFile Raft::history_file() const {
    const Offset end = committed_end();
    const LeaderEpoch epoch = end > snapshot_.end ? epochs_.epoch_at(end - 1) : snapshot_.epoch;
    HistoryFile history{{epoch, end}, quorum_.lineage, recovery_voters_};
    history.lineage.truncate_end(end);
    return history;
}

HistoryId Raft::history_id(const Term& recovery) const {
    if (recovery.is_recovery) return recovery.timestamp;
    const bool may_have_missed_one =
        quorum_.lineage.may_hide(LeaderEpoch{kRecoveryEpochGap}, {last_epoch(), log_end_});
    return log_end_ == Offset{0} || may_have_missed_one ? kUnknownHistory : kFirstHistory;
}

/// A fetch names the history that its leader must have. Other requests name the history of this
/// log, because a candidate may not know yet that its recovery is committed.
Request Raft::stamped(Request request) const {
    if (auto* const fetch = std::get_if<FetchRequest>(&request)) {
        fetch->history = history_id(quorum_.lineage.recovery());
        fetch->wants_lineage = role_ != Role::follower || !leaders_lineage_;
        return request;
    }
    if (auto* const vote = std::get_if<VoteRequest>(&request))
        vote->is_recovering = is_recovering();
    const auto set = [id = history_id(quorum_.lineage.latest_recovery())](auto& one) {
        if constexpr (requires { one.history; }) one.history = id;
    };
    std::visit(set, request);
    return request;
}

bool Raft::is_superseded_by(const Request& request) const {
    if (history_of(request) <= kFirstHistory || is_recovering()) return false;
    const HistoryId own = history_id(quorum_.lineage.latest_recovery());
    return own != kUnknownHistory && own < history_of(request);
}

ErrorCode Raft::check_history(const Request& request) const {
    const Term& recovery = quorum_.lineage.recovery();
    const HistoryId theirs = history_of(request);
    if (const auto* const fetch = std::get_if<FetchRequest>(&request)) {
        if (is_superseded_by(request))
            return is_leader() ? ErrorCode::inconsistent_cluster_id
                               : ErrorCode::broker_not_available;
        // Kafka and Ottla 0.3 would truncate their log, and take the lost topics for deleted.
        const bool would_truncate = theirs == kUnknownHistory && !fetch->wants_lineage &&
                                    is_leader() && fetch->replica.id != kNoBroker &&
                                    fetch->log.epoch < quorum_.lineage.latest_recovery().epoch &&
                                    !quorum_.lineage.may_continue(fetch->log);
        return would_truncate ? ErrorCode::inconsistent_cluster_id : ErrorCode::none;
    }
    const std::optional<LeaderEpoch> epoch = election_epoch_of(request);
    if (!epoch) return ErrorCode::none;
    const bool is_older = theirs == kUnknownHistory
                              ? *epoch > LeaderEpoch{0} && *epoch < recovery.epoch
                              : theirs < recovery.timestamp;
    if (!is_recovering()) return is_older ? ErrorCode::inconsistent_cluster_id : ErrorCode::none;
    // The old quorum must not draw this node back. It finds a leader among its voters by fetching.
    const auto* const vote = std::get_if<VoteRequest>(&request);
    const bool is_welcome = theirs > recovery.timestamp || (vote != nullptr && vote->is_recovering);
    return is_welcome ? ErrorCode::none : ErrorCode::broker_not_available;
}

Result<bool> Raft::check_lineage(const FetchRequest& request, const FetchAnswer& response) {
    if (log_end_ == Offset{0} || request.epoch != state_.epoch || is_leader()) return true;
    Lineage& own = quorum_.lineage;
    const Lineage& theirs = response.lineage.value();
    const LogEnd log{last_epoch(), log_end_};
    const Agreement agreement = own.agreement(log, theirs);
    const Term recovery = theirs.latest_recovery();
    const bool may_have_it = own.may_hide(recovery.epoch, log) && agreement.end > recovery.start;
    if (recovery.timestamp > own.latest_recovery().timestamp && !may_have_it) {
        TRY(const bool is_usable, check_recovery(response, agreement));
        if (!is_usable) return false;
    }
    if (response.error == ErrorCode::unknown_leader_epoch) note_older_leader(response.leader);
    // A leader of an earlier epoch may lack committed records.
    if (response.error != ErrorCode::none) return true;
    if (agreement.end < committed_end()) TRY_STATUS(truncate(agreement.end));
    if (may_have_it) own.adopt_recovery(theirs.recovery());
    // A founder whose first batch was never committed shares no term with the leader.
    const bool is_exact = agreement.is_exact || (agreement.end == Offset{0} && !response.snapshot);
    if (agreement.end == log_end_ || !is_exact || response.diverging) return true;
    // The leader could not tell from the epochs, or offers a snapshot.
    if (role_ != Role::follower || faults_.planted("ignore-metadata-divergence")) return true;
    TRY_STATUS(truncate(agreement.end));
    return false;
}

/// The leader's log has a recovery that this one lacks.
Result<bool> Raft::check_recovery(const FetchAnswer& response, const Agreement& agreement) {
    const Lineage& theirs = response.lineage.value();
    const bool is_committed = theirs.recovery() == theirs.latest_recovery();
    // An observer may have acted on more than its history file says, and no vote depends on it.
    const bool loses_records =
        is_voter() ? agreement.end < committed_end()
                   : agreement.end < log_end_ || (response.snapshot && !agreement.is_exact);
    const bool cannot_follow = state_.epoch > response.leader.epoch ||
                               (state_.epoch == response.leader.epoch &&
                                state_.leader != kNoBroker && state_.leader != response.leader.id);
    const std::string what = fmt::format(
        "the metadata quorum was recovered without this node's metadata from offset {} to {}",
        agreement.end.value(), log_end_.value());
    if (is_voter() && !is_recovering()) {
        if (!loses_records) return true;
        return fail(ErrorCode::inconsistent_cluster_id,
                    what +
                        ", and this node is a voter of the old quorum. Its metadata log is "
                        "intact. To let it join, run `ottla quorum recover` on it");
    }
    if (!loses_records && !(cannot_follow && is_committed)) return true;
    if (!is_committed && !is_voter()) return false;
    return fail(ErrorCode::rebootstrap_required, what);
}

void Raft::note_older_leader(const KnownLeader& leader) {
    if (older_leader_note_ == kNever)
        older_leader_note_ = now_ + (kOlderLeaderFetchTimeouts * timeouts_.fetch);
    if (now_ < older_leader_note_) return;
    older_leader_note_ = now_ + std::chrono::minutes(1);
    note(
        fmt::format("node {} leads the metadata quorum in epoch {}, but this node has seen epoch "
                    "{} and will not follow it. If controllers have started from older copies of "
                    "their disks, keep this node's disk and see `ottla quorum recover`",
                    leader.id.value(), leader.epoch.value(), state_.epoch.value()));
}

}  // namespace ottla::raft
