// SPDX-License-Identifier: Apache-2.0
// The balancer's plan: the moves that reach its goals, in their order, from one metadata image. Making it is a pass
// over all partitions, and runs on a worker.
//
// Invariants: a move replaces one replica, so the replication factor stays; it goes to an active broker that is not
// cordoned, fills no disk beyond the limit, and puts no more replicas of the partition into one rack. A partition that
// has no leader or is being reassigned is not moved.
// pure
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "base/departure.h"
#include "controller/balancer/departures.h"
#include "controller/balancer/load_history.h"
#include "ottla/settings.h"
#include "protocol/list_partition_reassignments.h"

namespace ottla::balancer {

using Goal = metadata::BalancerGoal;
using metadata::BalancerMove;
inline constexpr std::array<std::string_view, 5> kGoalNames = {"repair", "decommission", "racks",
                                                               "disks", "balance"};

struct BalancerOptions {
    std::string mode = "off";
    Duration repair_delay{};
    Duration interval{};
    int64_t max_moves_per_broker = 1;
    int64_t disk_max_percent = 100;
    std::vector<std::string> excluded_topics;
    std::set<BrokerId> decommission;
    /// False only with a planted bug.
    bool resists_swings = true;

    static BalancerOptions from(const Settings& settings, const metadata::MetadataImage& image);
    [[nodiscard]] bool enables(Goal goal) const {
        return goal == Goal::decommission || mode == "full" ||
               (goal == Goal::repair && mode == "repair");
    }
    bool operator==(const BalancerOptions&) const = default;
};

/// Replicas that are offline on active brokers, and since when.
using OfflineReplicas = std::map<std::pair<PartitionId, BrokerId>, Instant>;

/// What this controller has seen since it became active.
struct Observations {
    Instant began;
    /// When a broker last became active or ceased to be.
    Instant last_change;
    std::map<BrokerId, Instant> down_since;
    /// When a replica last left a broker. Its report may still count that replica.
    std::map<BrokerId, Instant> last_removal;
    std::shared_ptr<const OfflineReplicas> offline = std::make_shared<OfflineReplicas>();
    Usage usage;
    std::shared_ptr<const LoadHistory> loads = std::make_shared<LoadHistory>();
    /// They do not return for evenness.
    Departures departures{};

    /// Of a broker that is not active.
    [[nodiscard]] Instant down_at(BrokerId broker) const;
};

struct PlanInput {
    metadata::MetadataImage image;
    BalancerOptions options;
    Observations seen;
    Instant now;
    /// Also plans racks, disks and balance while they are off or wait. Such a plan is only shown.
    bool is_preview = false;
};

struct PlannedMove {
    /// If `to` is a replica already, it only becomes the preferred leader.
    BalancerMove move;
    /// The move is void unless the partition has these replicas.
    std::vector<int32_t> before;
    int64_t bytes = 0;
    bool is_for_load = false;
};

struct Plan {
    static constexpr size_t kMaxMoves = 10'000;
    using GoalStatus = protocol::ListPartitionReassignmentsResponse::OttlaGoal;

    /// The first of them. The goals count all, and none that is running.
    std::vector<PlannedMove> moves;
    std::array<GoalStatus, kGoalNames.size()> goals;
    /// The replicas of each decommissioned broker.
    std::map<BrokerId, int64_t> leaving;
    /// What else leaves with them.
    departure::Verdict verdict;
    std::shared_ptr<OfflineReplicas> offline = std::make_shared<OfflineReplicas>();
    std::shared_ptr<const LoadHistory> loads;
    /// They store those loads.
    std::vector<protocol::ConfigRecord> load_records;
    std::vector<protocol::ListPartitionReassignmentsResponse::OttlaBrokerLoad> broker_loads;
    /// What is left when no move helps.
    std::string uneven;
    Instant valid_until;

    GoalStatus& of(Goal goal) { return goals[std::to_underlying(goal)]; }
};

Plan make_plan(const PlanInput& input);

/// Refuses a value of ottla.balancer.decommission that adds a broker whose replicas have no other place.
Status check_decommission(const metadata::MetadataImage& image, std::string_view value);

}  // namespace ottla::balancer
