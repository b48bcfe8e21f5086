// SPDX-License-Identifier: Apache-2.0
#include "replication/replica_set.h"

#include <algorithm>
#include <ranges>
#include <set>

#include "metadata/isr_limits.h"
#include "ottla/check.h"

namespace ottla::replication {

namespace {

using namespace std::chrono_literals;

/// After the controller refused a new member, unless the metadata shows something new before.
constexpr Duration kAfterRefusal = 500ms;
/// The high watermark waits no longer for a follower outside the ISR, which may have stopped getting ahead.
constexpr Duration kNear = 1s;

/// One commit of a slow disk can take longer than kNear, and its replica is awaited only if the ISR needs it.
Duration max_awaited_lag(bool has_slow_disk, Duration max_lag) {
    return has_slow_disk ? max_lag : std::min(kNear, max_lag);
}

bool holds(const std::vector<BrokerId>& brokers, BrokerId broker) {
    return std::ranges::find(brokers, broker) != brokers.end();
}

std::vector<BrokerId> ids_of(const IsrProposal& proposal) {
    std::vector<BrokerId> ids;
    for (const IsrMember& member : proposal.members) ids.push_back(member.id);
    return ids;
}

/// The high watermark passes this follower until it has caught up anew.
void stop_waiting_for(auto& follower) {
    follower.caught_up.reset();
    follower.seen_end = kNoOffset;
    follower.is_near = false;
}

/// Only their order matters. Without gaps they stay small, and the states of a ReplicaSet finite.
void renumber_refusals(auto& followers) {
    std::set<uint32_t> used = {0};
    for (const auto& [id, follower] : followers) used.insert(follower.refusals);
    for (auto& [id, follower] : followers) {
        const auto rank = std::distance(used.begin(), used.find(follower.refusals));
        follower.refusals = static_cast<uint32_t>(rank);
    }
}

}  // namespace

bool Leadership::is_on_slow_disk(BrokerId replica) const {
    if (active == nullptr || active->slow_disks.empty()) return false;
    const auto place = static_cast<size_t>(std::ranges::find(replicas, replica) - replicas.begin());
    return active->slow_disks.has(replica, place < directories.size() ? directories[place] : Uuid());
}

ReplicaSet::Effects ReplicaSet::lead(const Leadership& leadership,
                                     int32_t min_in_sync,
                                     const OwnLog& log,
                                     Instant now) {
    CHECK(leadership.leader == self_, "only the leader keeps a replica set");
    CHECK(log.durable_end <= log.end, "a log is durable at most to its end");
    if (!leading_ || epoch_ != leadership.epoch) {
        resign();
        refused_at_.reset();
        high_watermark_ = log.high_watermark;
        epoch_start_ = log.end;
        partition_epoch_ = -1;
        deleted_before_ = kNoOffset;
        isr_.clear();
    }
    leading_ = true;
    epoch_ = leadership.epoch;
    own_end_ = log.durable_end;
    min_in_sync_ = min_in_sync;
    active_ = leadership.active;
    take_replicas(leadership, now);
    CHECK(leadership.partition_epoch >= partition_epoch_ ||
              terms_->faults.planted("take-isr-from-response"),
          "metadata images arrive in order");
    if (leadership.partition_epoch <= partition_epoch_) return reconsider(now);
    eligible_ = leadership.eligible;
    if (!take_isr(leadership.in_sync_replicas, leadership.partition_epoch)) return reconsider(now);
    // The high watermark moves first: it stood at the end of the follower that left, which could rejoin at once.
    Effects effects{.high_watermark = advance()};
    effects.proposes = propose_joining(now) || propose_without_slow(now);
    return effects;
}

void ReplicaSet::take_replicas(const Leadership& leadership, Instant now) {
    std::erase_if(followers_,
                  [&](const auto& one) { return !holds(leadership.replicas, one.first); });
    for (const BrokerId replica : leadership.replicas) {
        if (replica == self_) continue;
        const auto [at, fresh] = followers_.try_emplace(replica);
        // A member of the ISR has a whole replica.lag.time.max.ms to report to a new leader.
        if (fresh && holds(leadership.in_sync_replicas, replica)) at->second.caught_up = now;
        at->second.has_slow_disk = leadership.is_on_slow_disk(replica);
    }
}

bool ReplicaSet::take_isr(const std::vector<BrokerId>& members, int32_t partition_epoch) {
    bool has_shrunk = false;
    for (auto& [id, follower] : followers_) {
        if (holds(members, id)) follower.refusals = 0;
        if (!counts(id) || holds(members, id)) continue;
        // Else producers would wait for one that returns soon, until it has copied all that it missed.
        if (is_in_sync(id)) stop_waiting_for(follower);
        has_shrunk = true;
    }
    isr_ = members;
    partition_epoch_ = partition_epoch;
    clear_proposal();
    return has_shrunk;
}

void ReplicaSet::clear_proposal() {
    proposal_.reset();
    joining_.clear();
    has_uncertain_attempt_ = false;
}

void ReplicaSet::resign() {
    leading_ = false;
    followers_.clear();
    clear_proposal();
}

ReplicaSet::Effects ReplicaSet::durable(Offset durable_end) {
    CHECK(!leading_ || durable_end >= own_end_, "a leader's log loses nothing");
    own_end_ = durable_end;
    return {advance(), false};
}

ErrorCode ReplicaSet::refuses(BrokerId follower, BrokerEpoch epoch) const {
    const auto found = followers_.find(follower);
    // Its leader epoch is ours, so that it knows of a change of replicas which we have not seen yet.
    if (found == followers_.end()) return ErrorCode::unknown_leader_epoch;
    const bool is_stale = epoch != BrokerEpoch{-1} && epoch < found->second.epoch;
    return is_stale ? ErrorCode::not_leader_or_follower : ErrorCode::none;
}

ReplicaSet::Effects ReplicaSet::follower_fetched(const FollowerReport& report,
                                                 Offset log_end,
                                                 Instant now) {
    const auto found = followers_.find(report.follower);
    if (!leading_ || found == followers_.end()) return {};
    Follower& follower = found->second;
    const bool has_less = report.end < follower.end || report.log_start < follower.log_start;
    // It dropped committed records (a repair): producers do not wait while it copies them again.
    const bool went_back = report.end < std::min(follower.end, high_watermark_);
    if (went_back && !is_in_sync(report.follower)) follower = {};
    follower.epoch = report.epoch;
    follower.end = report.end;  // May go back: a follower that lost its tail reports what it has.
    follower.log_start = report.log_start;
    follower.is_silent = false;
    if (report.end >= log_end) {
        follower.caught_up = now;
    } else if (follower.seen_end != kNoOffset && report.end >= follower.seen_end) {
        follower.caught_up = std::max(follower.caught_up.value_or(Instant{}), follower.seen_at);
    }
    // Kept until the follower reaches it. Under sustained load a follower is always several fetches
    // behind the log end, although it copies every record soon.
    if (report.end >= std::min(follower.seen_end, log_end)) {
        follower.seen_end = log_end;
        follower.seen_at = now;
    }
    follower.is_near =
        has_caught_up(follower, now, max_awaited_lag(follower.has_slow_disk, terms_->max_lag));
    Effects effects = reconsider(now);
    effects.rereads = has_less;
    return effects;
}

ReplicaSet::Effects ReplicaSet::review(Offset log_end, Instant now) {
    if (!leading_) return {};
    for (auto& [id, follower] : followers_) {
        if (follower.end >= log_end && counts(id)) follower.caught_up = now;
        follower.is_near =
            has_caught_up(follower, now, max_awaited_lag(follower.has_slow_disk, terms_->max_lag));
    }
    refused_at_.reset();
    const bool leaves = propose_leaving(log_end, now);
    Effects effects = reconsider(now);
    effects.proposes = effects.proposes || leaves;
    return effects;
}

ReplicaSet::Effects ReplicaSet::responded(const IsrProposal& sent,
                                          const IsrResponse& response,
                                          Instant now) {
    if (!leading_ || proposal_ != sent) return {};  // The metadata has moved on.
    switch (response.error) {
        case ErrorCode::none:
            if (response.partition_epoch <= partition_epoch_) {
                return {.proposes = true, .needs_epoch_bump = true};
            }
            if (terms_->faults.planted("take-isr-from-response")) {
                take_isr(ids_of(sent), response.partition_epoch);
                return reconsider(now);
            }
            return {};
        case ErrorCode::ineligible_replica:
        case ErrorCode::operation_not_attempted:
        case ErrorCode::invalid_request: return refused(now);
        case ErrorCode::unknown_topic_or_partition:
        case ErrorCode::unknown_topic_id:
        case ErrorCode::fenced_leader_epoch:
        case ErrorCode::invalid_update_version:
        case ErrorCode::new_leader_elected: return {};  // Newer metadata is on its way.
        default: has_uncertain_attempt_ = true; return {.proposes = true};
    }
}

/// The last attempt was certainly not carried out.
ReplicaSet::Effects ReplicaSet::refused(Instant now) {
    // A follower's disk may have failed: producers do not wait for it until it reports again.
    for (auto& [id, follower] : followers_) {
        if (is_in_sync(id)) continue;
        stop_waiting_for(follower);
        if (holds(ids_of(*proposal_), id)) ++follower.refusals;
    }
    renumber_refusals(followers_);
    refused_at_ = now;
    if (has_uncertain_attempt_ && !terms_->faults.planted("forget-uncertain-proposal")) {
        propose_current_isr();
        return {.proposes = true};
    }
    clear_proposal();
    return reconsider(now);
}

size_t ReplicaSet::effective_min_in_sync() const {
    return std::min(static_cast<size_t>(std::max(min_in_sync_, 1)), followers_.size() + 1);
}

bool ReplicaSet::has_kept_enough() const {
    return isr_.size() + joining_.size() >= effective_min_in_sync();
}

Offset ReplicaSet::low_watermark(Offset own_start) const {
    Offset lowest = own_start;
    for (const auto& [id, follower] : followers_) {
        if (may_be_elected(id) || find_active(id) != nullptr) {
            lowest = std::min(lowest, follower.log_start);
        }
    }
    return lowest;
}

BrokerId ReplicaSet::nearest(const std::string& rack, Offset from) const {
    const ActiveBroker* const own = find_active(self_);
    if (rack.empty() || (own != nullptr && own->rack == rack)) return kNoBroker;
    BrokerId chosen = kNoBroker;
    Offset best = from;
    for (const auto& [id, follower] : followers_) {
        const ActiveBroker* const broker = find_active(id);
        const bool is_near = broker != nullptr && broker->rack == rack;
        // One that lags would be given up for the leader, and chosen again, for ever.
        if (!is_near || !is_in_sync(id) || follower.log_start > from || follower.end < best) {
            continue;
        }
        if (chosen != kNoBroker && follower.end == best) continue;
        chosen = id;
        best = follower.end;
    }
    return chosen;
}

std::vector<ReplicaSet::Observed> ReplicaSet::observe() const {
    std::vector<Observed> all;
    for (const auto& [id, follower] : followers_) {
        const bool committed = is_in_sync(id);
        all.push_back({id, committed, !committed && counts(id), follower.end});
    }
    return all;
}

ReplicaSet::Effects ReplicaSet::reconsider(Instant now) {
    // Joining comes first, so that the high watermark does not pass a follower that has just reached it.
    const bool proposes = propose_joining(now) || propose_without_slow(now);
    return {advance(), proposes};
}

std::optional<Offset> ReplicaSet::advance() {
    if (!leading_ || !has_enough_in_sync()) return std::nullopt;
    Offset lowest = own_end_;
    for (const auto& [id, follower] : followers_) {
        const bool is_awaited = follower.is_near && may_join(id, follower);
        if (follower.has_slow_disk && terms_->faults.planted("commit-past-slow-member")) continue;
        if (is_awaited || may_be_elected(id)) lowest = std::min(lowest, follower.end);
    }
    if (lowest <= high_watermark_) return std::nullopt;
    high_watermark_ = lowest;
    return high_watermark_;
}

bool ReplicaSet::propose_joining(Instant now) {
    if (!leading_ || proposal_) return false;
    if (refused_at_ && now - *refused_at_ < kAfterRefusal) return false;
    std::vector<std::pair<uint32_t, BrokerId>> joining;
    for (const auto& [id, follower] : followers_) {
        const bool has_all = follower.end >= std::max(high_watermark_, epoch_start_) ||
                             terms_->faults.planted("join-isr-early");
        const bool joins = has_all && !follower.is_silent && may_join(id, follower);
        if (joins && !is_in_sync(id)) joining.emplace_back(follower.refusals, id);
    }
    if (joining.empty()) return false;
    std::ranges::sort(joining);
    std::vector<BrokerId> members = isr_;
    for (const auto& [refusals, id] : joining) {
        if (followers_.at(id).has_slow_disk && !needs(members, id)) continue;
        if (refusals == 0 || members.size() == isr_.size()) members.push_back(id);
    }
    propose(members);
    return true;
}

bool ReplicaSet::propose_leaving(Offset log_end, Instant now) {
    if (proposal_) return false;
    std::vector<BrokerId> members;
    for (const BrokerId id : isr_) {
        const auto found = followers_.find(id);
        const bool lags = found != followers_.end() && found->second.end < log_end &&
                          !has_caught_up(found->second, now, terms_->max_lag);
        if (lags) {
            found->second.is_silent = true;
        } else {
            members.push_back(id);
        }
    }
    if (members.size() == isr_.size()) return false;
    propose(members);
    return true;
}

bool ReplicaSet::propose_without_slow(Instant now) {
    if (!leading_ || proposal_ || active_ == nullptr || active_->slow_disks.empty()) return false;
    if (refused_at_ && now - *refused_at_ < kAfterRefusal) return false;
    const auto may_leave = [this](const std::vector<BrokerId>& members, const auto& follower) {
        return follower.second.has_slow_disk && holds(members, follower.first) &&
               !needs(members, follower.first);
    };
    // Every fetch leads here, so the usual case allocates nothing.
    if (std::ranges::none_of(followers_, [&](const auto& one) { return may_leave(isr_, one); }))
        return false;
    std::vector<BrokerId> members = isr_;
    for (const auto& follower : followers_) {
        if (may_leave(members, follower)) std::erase(members, follower.first);
    }
    CHECK(members.size() >= metadata::IsrLimits(effective_min_in_sync()).min_members() ||
              terms_->faults.planted("slow-disk-ignores-limits"),
          "a slow disk takes no ISR below its limits");
    propose(members);
    return true;
}

void ReplicaSet::propose(const std::vector<BrokerId>& members) {
    CHECK(!proposal_ && joining_.empty(), "there is one proposal at a time");
    IsrProposal& proposal = proposal_.emplace();
    proposal.leader_epoch = epoch_;
    proposal.partition_epoch = partition_epoch_;
    for (const BrokerId id : members) {
        proposal.members.push_back({id, epoch_of(id)});
        if (is_in_sync(id)) continue;
        CHECK(followers_.at(id).end >= high_watermark_ || terms_->faults.planted("join-isr-early"),
              "a new member of the ISR has every committed record");
        joining_.push_back(id);
    }
    if (terms_->faults.planted("shrink-isr-unconfirmed") && members.size() < isr_.size())
        isr_ = members;
}

/// Changes nothing but the partition epoch. The order is reversed because Apache Kafka's controller compares lists.
/// Members need no broker epoch: one that restarts without its records leaves the ISR, which raises the epoch too.
void ReplicaSet::propose_current_isr() {
    proposal_->members.clear();
    for (const BrokerId id : std::views::reverse(isr_)) proposal_->members.push_back({.id = id});
}

/// A follower's is the one that it fetched with, not the metadata's: it may have registered again since.
BrokerEpoch ReplicaSet::epoch_of(BrokerId replica) const {
    if (replica != self_) {
        const auto follower = followers_.find(replica);
        return follower == followers_.end() ? BrokerEpoch{-1} : follower->second.epoch;
    }
    const ActiveBroker* const own = find_active(self_);
    return own == nullptr ? BrokerEpoch{-1} : own->epoch;
}

const ActiveBroker* ReplicaSet::find_active(BrokerId broker) const {
    if (active_ == nullptr) return nullptr;
    const auto found = active_->by_id.find(broker);
    return found == active_->by_id.end() ? nullptr : &found->second;
}

bool ReplicaSet::is_in_sync(BrokerId replica) const { return holds(isr_, replica); }

bool ReplicaSet::counts(BrokerId replica) const {
    return is_in_sync(replica) || holds(joining_, replica);
}

bool ReplicaSet::may_be_elected(BrokerId replica) const {
    return counts(replica) ||
           (holds(eligible_, replica) && !terms_->faults.planted("apply-min-isr-first"));
}

bool ReplicaSet::may_join(BrokerId replica, const Follower& follower) const {
    const ActiveBroker* const broker = find_active(replica);
    if (follower.end == kNoOffset || broker == nullptr) return false;
    if (follower.log_start < deleted_before_) return false;
    if (follower.has_slow_disk && !needs(isr_, replica)) return false;
    return follower.epoch == BrokerEpoch{-1} || follower.epoch == broker->epoch;
}

// A member that is not active is about to leave, so a slow replica returns before that member has stopped.
bool ReplicaSet::needs(const std::vector<BrokerId>& members, BrokerId replica) const {
    if (terms_->faults.planted("slow-disk-ignores-limits")) return false;
    if (terms_->faults.planted("slow-replica-stays-out") && !holds(members, replica)) return false;
    metadata::IsrLimits limits(effective_min_in_sync());
    for (const BrokerId id : members) {
        const ActiveBroker* const other = id == replica ? nullptr : find_active(id);
        if (other != nullptr) limits.add_member(other->rack);
    }
    const ActiveBroker* const own = find_active(replica);
    return own == nullptr ? limits.lacks_members() : limits.needs(own->rack);
}

bool ReplicaSet::has_caught_up(const Follower& follower, Instant now, Duration within) {
    return follower.caught_up && now - *follower.caught_up <= within;
}

}  // namespace ottla::replication
