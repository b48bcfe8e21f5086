// SPDX-License-Identifier: Apache-2.0
#include "replication/repair.h"

#include <algorithm>

#include "metadata/directory_ids.h"

namespace ottla::replication {

namespace {

/// A cleaning that finds no room is over by then.
constexpr Duration kFollowerPatience = std::chrono::milliseconds(200);
/// Replicas fill together, and each decides by itself: the leader sees first whether its followers have left.
constexpr Duration kLeaderPatience = std::chrono::milliseconds(500);
/// So often a damaged leader gives way without a pause: it may not know its producers' last batches. Not for ever,
/// because its successor may be damaged too.
constexpr int64_t kQuickReturns = 3;
/// A follower whose leader has its missing records does not fetch, so it must not wait in the ISR. It may have used up its
/// quick returns as a leader. Only a truncation that keeps failing reaches this limit.
constexpr int64_t kQuickRefills = 20;
/// Followers with a remote gap decide this far apart, so that each sees whether the one before it has left the ISR.
constexpr Duration kGapStagger = std::chrono::seconds(1);

}  // namespace

bool Repair::waits_for_other_followers(const metadata::Partition& partition,
                                       BrokerId self,
                                       int32_t min_in_sync,
                                       Instant now) const {
    if (!gap_since_ || damage_ || full_since_ || partition.leader == self ||
        !partition.in_isr(self))
        return false;
    const auto earlier = std::ranges::count_if(
        partition.isr, [&](BrokerId one) { return one < self && one != partition.leader; });
    const bool is_needed = std::ssize(partition.isr) <= std::max(min_in_sync, 2);
    return now - *gap_since_ < earlier * kGapStagger ||
           (is_needed && partition.isr.size() < partition.replicas.size());
}

Repair::Step Repair::next(const metadata::Partition& partition,
                          BrokerId self,
                          int32_t min_in_sync,
                          Instant now) const {
    const auto peers = std::ssize(partition.isr) - std::ranges::count(partition.isr, self);
    const bool has_leader = partition.leader != kNoBroker;
    using Verdict = LeaderCheck::Verdict;
    const bool can_copy = has_leader && (leader_ ? leader_ == Verdict::complete
                                                 : peers >= std::max(min_in_sync, 2));
    const bool can_refill = has_leader && (leader_ == Verdict::complete || leader_ == Verdict::reading);
    const bool gives_way = full_since_ && has_leader && peers > 0 && peers + slow_peers_ >= min_in_sync;
    if (partition.directory_of(self) != metadata::kLostDirectory) {
        if ((!is_damaged() && !full_since_) || partition.replicas.size() == 1) return Step::done;
        if (waits_for_other_followers(partition, self, min_in_sync, now)) return Step::wait;
        const bool leads = partition.leader == self;
        const bool has_successor = leads && (peers > 0 || !partition.eligible.empty());
        const bool repairs = is_damaged() && (can_copy || can_refill || has_successor);
        const bool stays_full =
            gives_way && now - *full_since_ >= (leads ? kLeaderPatience : kFollowerPatience);
        const bool is_urgent =
            (is_damaged() && has_successor && damaged_returns_ <= kQuickReturns) ||
            (can_refill && damaged_returns_ <= kQuickRefills);
        const bool is_due = (repairs || stays_full) && now >= not_before_;
        return is_urgent || is_due ? Step::go_offline : Step::wait;
    }
    if (gives_way) return Step::wait;
    if (is_returning_) return Step::go_online;
    const bool counts = partition.in_isr(self) || std::ranges::count(partition.eligible, self) > 0;
    if (is_damaged() && can_copy && !counts) return Step::truncate;
    if (can_copy && leader_ && !partition.in_isr(self)) return Step::withdraw;
    if (can_refill || (has_leader && leader_ == Verdict::unknown)) return Step::wait;
    // Without a leader it cannot catch up, and an unclean election may need it.
    return lacks_records_ && (has_leader || counts) ? Step::wait : Step::go_online;
}

void Repair::set_missing(std::optional<Offset> first, LeaderCheck::Verdict leader) {
    leader_ = first ? std::optional(leader) : std::nullopt;
    // The load has reported the missing records as corruption too.
    if (first && damage_ == first) damage_.reset();
}

void Repair::truncated(Offset end) {
    lacks_records_ = true;
    if (damage_ >= end) damage_.reset();
}

}  // namespace ottla::replication
