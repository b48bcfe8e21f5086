// SPDX-License-Identifier: Apache-2.0
// Upkeep: what the active controller does without being asked, one step at a time:
//
//   silence    fences who was not heard for a session (broker_sessions.h), so that others lead its partitions
//   slow disks marks them (slow_disks.h)
//   handovers  requests those that the metadata calls for: of leaders on slow disks, and, at the start of a term and
//              when a new address comes or goes, of leaders that have one or that a reassignment removes
//   growth     gives internal topics the replicas that they are configured with, once there are brokers for them:
//              they were made when the first node was alone
//   balance    every leader.imbalance.check.interval.seconds, where auto.leader.rebalance.enable: the preferred
//              replicas lead again, and leaders are found that had to wait for a topic's own setting
//   return     unless that interval is set: a broker that has been live for some seconds gets its leaderships back as
//              its replicas come into sync. One that keeps failing waits for the interval
//   trash      deleted topics expire (trash.h)
//
// The driver calls `next` after everything that could make a difference and when `due` has come, writes what it
// says and calls again, until there is nothing left to do.
// pure
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "controller/controller.h"

namespace ottla::controller {

class Upkeep {
public:
    /// This controller takes office.
    void begin_term(Instant now) {
        *this = Upkeep();
        balanced_ = now;
    }
    /// The next step; nothing when all is well.
    [[nodiscard]] Changes next(const Controller& controller, Instant now);
    /// kNever: not before something happens.
    [[nodiscard]] Instant due(const Controller& controller, Instant now) const;
    /// A step of its own, because it needs the wall clock.
    [[nodiscard]] std::vector<protocol::MetadataRecord> expire_trash(const Controller& controller,
                                                                     Instant now,
                                                                     WallTime wall_time);
    /// The nodes' clocks are unknown or differ, which can end at any time.
    void retry_trash(Instant now);
    [[nodiscard]] Instant trash_due(const Controller& controller) const;

private:
    struct Return {
        /// Nothing while it is fenced or stopping, or has a slow disk or a new address.
        std::optional<Instant> live_since;
        Instant last_return{};
        /// Returns that each followed the last one within the interval.
        int count = 0;
        bool awaits_leaderships = false;
        /// Each leadership returns once. A replica that gives it up again is corrupt or has no space.
        std::set<std::pair<Uuid, PartitionIndex>> returned;
    };

    void note_returns(const Controller& controller, Instant now);
    Changes return_leaderships(const Controller& controller, Instant now);

    Instant balanced_{};
    Instant next_leader_review_{};
    std::set<BrokerId> with_new_address_;
    std::map<BrokerId, Return> returns_;
    Instant next_return_check_ = kNever;
    /// Of the last look at the trash.
    decltype(metadata::MetadataImage::configs) trash_configs_;
    Instant trash_checked_{};
    Instant next_expiry_ = kNever;
};

/// Reassignments of those whose partitions have fewer replicas than configured, as far as live brokers allow.
Changes grow_internal_topics(const ElectionView& view, const Settings& settings);
/// Preferred leaders where they are in sync, any leader where there is none; as many as fit into one batch.
/// Without `moves_leaders` only partitions that have none.
Changes balance_leaders(const ElectionView& view, bool moves_leaders);

}  // namespace ottla::controller
