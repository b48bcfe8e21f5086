// SPDX-License-Identifier: Apache-2.0
// Balancer: carries out plans as ordinary reassignments, for one term of the active controller. It starts planned
// moves as brokers have capacity, cancels those that have lost their purpose, and unregisters emptied brokers.
//
// Invariants:
//  - its moves are listed in the metadata, atomically with their start, and it changes no other reassignment;
//  - it takes no replica out of an ISR or an ELR. A move ends by the rule of controller/elections.h;
//  - it starts nothing from a plan that was made before the brokers or its settings changed.
// pure
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "controller/balancer/plan.h"
#include "controller/controller.h"

namespace ottla::balancer {

using BalancerStatus = protocol::ListPartitionReassignmentsResponse::OttlaBalancer;

/// With the moves that are running in `image`, and at most `max_moves` moves in all.
BalancerStatus status_of(const Plan& plan,
                         const metadata::MetadataImage& image,
                         const Usage& usage,
                         size_t max_moves);

class Balancer {
public:
    /// Of the cluster. Their list fits into one config value.
    static constexpr size_t kMaxRunningMoves = 500;
    /// Moves for load that it remembers. Beyond that, the steadiness of LoadHistory alone prevents returns.
    static constexpr size_t kMaxDepartures = 10'000;
    static constexpr Duration kUnregisterDelay = std::chrono::minutes(1);
    static constexpr Duration kProgressInterval = std::chrono::minutes(1);

    /// Its records take effect together.
    struct Effects : controller::Changes {
        std::vector<std::string> log_lines;
        uint64_t started = 0;
    };

    /// `controller` outlives it.
    Balancer(const controller::Controller& controller, Instant now);

    /// After every change of the brokers or the settings. The next three call it themselves.
    void observe(Instant now);
    [[nodiscard]] bool needs_plan(Instant now);
    [[nodiscard]] PlanInput plan_input(Instant now);
    [[nodiscard]] Effects next(Instant now);

    void report(BrokerId broker, UsageReport usage) { seen_.usage.set(broker, std::move(usage)); }
    /// Follows `needs_plan` and `plan_input`.
    void adopt(Plan plan);
    [[nodiscard]] Instant due() const { return plan_.valid_until; }
    [[nodiscard]] bool has_work() const {
        return !progress_.empty() || !plan_.moves.empty() || is_stale_;
    }
    [[nodiscard]] BalancerStatus status() const {
        return status_of(plan_, controller_.image(), seen_.usage, 0);
    }

    /// A decommissioned broker that is empty and has been stopped for long enough, or kNoBroker.
    [[nodiscard]] BrokerId removable(Instant now) const;
    /// Unregisters that broker, if it is still removable.
    [[nodiscard]] Effects remove(BrokerId broker, Instant now);

private:
    struct Progress {
        BrokerId from;
        Instant checked;
        int64_t bytes_left = 0;
    };

    /// Empty if the move goes on.
    [[nodiscard]] std::string_view why_cancel(const BalancerMove& move, Instant now) const;
    void track_progress(std::vector<BalancerMove>& running, Instant now);
    void start_moves(std::vector<BalancerMove>& running, Instant now, Effects& effects);
    void change(const BalancerMove& move, controller::PartitionGoal goal, Effects& effects) const;
    [[nodiscard]] std::string describe(const BalancerMove& move) const;

    const controller::Controller& controller_;
    BalancerOptions options_;
    Observations seen_;
    decltype(metadata::MetadataImage::brokers) brokers_;
    std::set<BrokerId> active_;
    metadata::SlowDisks slow_disks_;
    Plan plan_;
    bool is_stale_ = true;
    /// Those in the metadata may differ.
    bool checks_departures_ = false;
    std::map<PartitionId, Progress> progress_;
};

/// The record that sets a cluster-wide broker setting, or removes it if `value` is empty.
protocol::ConfigRecord cluster_config(std::string_view name, const std::string& value);

}  // namespace ottla::balancer
