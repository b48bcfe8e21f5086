// SPDX-License-Identifier: Apache-2.0
// BalancerDriver: runs the Balancer while this node is the active controller. Plans are made on a worker, one at a
// time and without the proposer's lock, so no other decision waits for them. Belongs to the control shard.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "controller/balancer/balancer.h"
#include "controller/proposer.h"
#include "ottla/log.h"
#include "ottla/metrics.h"

namespace ottla::balancer {

class BalancerDriver {
public:
    /// `log` and `metrics` may be null.
    BalancerDriver(Runtime& runtime,
                   const controller::Controller& controller,
                   controller::Proposer& proposer,
                   raft::RaftDriver& raft,
                   Logger* log,
                   Metrics* metrics);

    /// Returns soon after `end_term`.
    Task<> run(LeaderEpoch epoch);
    void end_term();
    void published(const metadata::MetadataChanges& changes);
    void take_report(protocol::BrokerHeartbeatRequest heartbeat);
    /// A new plan, as if `leaving` were decommissioned too.
    Task<Result<BalancerStatus>> describe(std::vector<int32_t> leaving);

private:
    struct GoalGauges {
        Gauge& running;
        Gauge& planned;
        Gauge& bytes_left;
        Gauge& blocked;
    };

    Task<Plan> plan(PlanInput input);
    /// The next moves, or the removal of a broker.
    Task<> propose(Balancer& balancer, LeaderEpoch epoch, BrokerId removed);
    /// True if the node no longer votes, or has to remain a voter.
    Task<bool> remove_voter(BrokerId node);
    void show(const BalancerStatus& status);
    void log(LogLevel level, const std::string& line) const;

    Runtime& runtime_;
    const controller::Controller& controller_;
    controller::Proposer& proposer_;
    raft::RaftDriver& raft_;
    Logger* const log_;
    std::vector<GoalGauges> gauges_;
    Counter* started_ = nullptr;
    /// Null outside a term. `run` keeps its own alive.
    std::shared_ptr<Balancer> balancer_;
    bool has_update_ = false;
    Event updated_;
    Event term_ended_;
    Budget planning_;
    /// Taken before `planning_`, so that the balancer waits for at most one request.
    Budget describing_;
};

}  // namespace ottla::balancer
