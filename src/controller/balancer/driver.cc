// SPDX-License-Identifier: Apache-2.0
#include "controller/balancer/driver.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include "ottla/workers.h"
#include "protocol/remove_raft_voter.h"

namespace ottla::balancer {

namespace {

/// Moves that end within this time are followed by one metadata batch.
constexpr Duration kMinStepInterval = std::chrono::milliseconds(50);
constexpr Duration kBusyInterval = std::chrono::seconds(1);
constexpr size_t kMaxDescribedMoves = 1000;
constexpr size_t kMinVoters = 3;

}  // namespace

BalancerDriver::BalancerDriver(Runtime& runtime,
                               const controller::Controller& controller,
                               controller::Proposer& proposer,
                               raft::RaftDriver& raft,
                               Logger* log,
                               Metrics* metrics)
    : runtime_(runtime),
      controller_(controller),
      proposer_(proposer),
      raft_(raft),
      log_(log),
      updated_(runtime),
      term_ended_(runtime),
      planning_(runtime, 1),
      describing_(runtime, 1) {
    if (metrics == nullptr) return;
    started_ = &metrics->counter("ottla_balancer_started_moves_total",
                                 "Moves of replicas that the balancer started.");
    for (const std::string_view goal : kGoalNames) {
        const std::string labels = fmt::format(R"(goal="{}")", goal);
        gauges_.push_back(
            {metrics->gauge("ottla_balancer_running_moves", "Moves in progress.", labels),
             metrics->gauge("ottla_balancer_planned_moves", "Moves that have not started.", labels),
             metrics->gauge("ottla_balancer_remaining_bytes",
                            "Bytes that moves still have to copy.", labels),
             metrics->gauge("ottla_balancer_blocked", "1 if a goal cannot be reached.", labels)});
    }
}

void BalancerDriver::log(LogLevel level, const std::string& line) const {
    if (log_ != nullptr) log_->write(level, "balancer: " + line);
}

void BalancerDriver::show(const BalancerStatus& status) {
    for (size_t i = 0; i < gauges_.size(); ++i) {
        const Plan::GoalStatus goal =
            i < status.goals.size() ? status.goals[i] : Plan::GoalStatus();
        const bool is_wanted =
            static_cast<Goal>(i) == Goal::decommission ? !status.leaving.empty() : goal.is_enabled;
        const bool is_blocked = is_wanted && !goal.blocked.empty();
        if (is_blocked && gauges_[i].blocked.value() == 0)
            log(LogLevel::warning, fmt::format("goal {} is blocked: {}", goal.name, goal.blocked));
        gauges_[i].running.set(goal.running);
        gauges_[i].planned.set(goal.planned);
        gauges_[i].bytes_left.set(goal.bytes_left);
        gauges_[i].blocked.set(is_blocked ? 1 : 0);
    }
}

void BalancerDriver::end_term() {
    balancer_.reset();
    show({});
    updated_.notify_all();
    term_ended_.notify_all();
}

void BalancerDriver::published(const metadata::MetadataChanges& changes) {
    if (!balancer_) return;
    if (!changes.brokers.empty() || !changes.configs.empty()) balancer_->observe(runtime_.now());
    if (!balancer_->has_work()) return;
    has_update_ = true;
    updated_.notify_all();
}

void BalancerDriver::take_report(protocol::BrokerHeartbeatRequest heartbeat) {
    if (!balancer_ || heartbeat.ottla_usage.disks.empty()) return;
    const metadata::Broker* const broker =
        controller_.image().broker(BrokerId{heartbeat.broker_id});
    if (broker != nullptr && broker->epoch.value() == heartbeat.broker_epoch)
        balancer_->report(broker->id, std::move(heartbeat.ottla_usage));
}

Task<Plan> BalancerDriver::plan(PlanInput input) {
    (void)co_await planning_.take(1);
    auto work = [&input] { return make_plan(input); };
    Plan made = co_await run_on_worker(runtime_, work);
    planning_.give_back(1);
    co_return made;
}

Task<Result<BalancerStatus>> BalancerDriver::describe(std::vector<int32_t> leaving) {
    (void)co_await describing_.take(1);
    Result<BalancerStatus> status =
        fail(ErrorCode::not_controller, "this node is not the active controller");
    if (balancer_) {
        PlanInput input = balancer_->plan_input(runtime_.now());
        input.is_preview = true;
        leaving.resize(std::min(leaving.size(), input.image.brokers.size()));
        for (const int32_t broker : leaving) input.options.decommission.emplace(broker);
        const Plan made = co_await plan(input);
        status = status_of(made, input.image, input.seen.usage, kMaxDescribedMoves);
        status->mode = input.options.mode;
    }
    describing_.give_back(1);
    co_return status;
}

Task<> BalancerDriver::propose(Balancer& balancer, LeaderEpoch epoch, BrokerId removed) {
    Balancer::Effects effects;
    auto decide = [&] {
        effects = removed == kNoBroker ? balancer.next(runtime_.now())
                                       : balancer.remove(removed, runtime_.now());
        return std::move(static_cast<controller::Changes&>(effects));
    };
    const std::string cause =
        removed == kNoBroker
            ? "the balancer"
            : fmt::format("the balancer has decommissioned broker {}", removed.value());
    const Status proposed = co_await proposer_.propose_atomically(decide, epoch, cause);
    if (!proposed) co_return;
    if (started_ != nullptr) started_->add(effects.started);
    for (const std::string& line : effects.log_lines) log(LogLevel::info, line);
}

Task<bool> BalancerDriver::remove_voter(BrokerId node) {
    const raft::VoterSet& voters = raft_.raft().voters();
    const raft::Voter* const voter = voters.find(node);
    if (voter == nullptr || raft_.kraft_version() == 0 || voters.voters.size() <= kMinVoters)
        co_return true;
    const protocol::RemoveRaftVoterRequest request{.voter_id = node.value(),
                                                   .voter_directory_id = voter->key.directory};
    const controller::ControllerAsk encoded = controller::make_ask(request, {});
    Result<Buffer> body = co_await raft_.answer(encoded.key, encoded.version, encoded.body);
    const auto response =
        controller::read_answer<protocol::RemoveRaftVoterRequest>(std::move(body));
    if (response && response->error_code == 0) co_return true;
    log(LogLevel::warning,
        fmt::format("failed to remove voter {}, retrying: {}", node.value(),
                    response ? response->error_message.value_or("") : response.error().detail));
    co_return false;
}

Task<> BalancerDriver::run(LeaderEpoch epoch) {
    const std::shared_ptr<Balancer> own = balancer_ =
        std::make_shared<Balancer>(controller_, runtime_.now());
    const auto is_alone = [&] {
        return controller_.image().brokers.size() < 2 &&
               metadata::decommissioned_brokers(controller_.image()).empty();
    };
    while (balancer_ == own) {
        has_update_ = false;
        if (is_alone()) {
            show({});
            (void)co_await updated_.wait();
            continue;
        }
        const Instant began = runtime_.now();
        if (own->needs_plan(began)) {
            own->adopt(co_await plan(own->plan_input(began)));
            const BrokerId emptied = balancer_ == own ? own->removable(runtime_.now()) : kNoBroker;
            bool may_remove = false;
            if (emptied != kNoBroker) may_remove = co_await remove_voter(emptied);
            if (may_remove) co_await propose(*own, epoch, emptied);
        }
        co_await propose(*own, epoch, kNoBroker);
        if (balancer_ != own) break;
        show(own->status());
        // It rests for longer than it has worked.
        auto ended = term_ended_.wait();
        (void)co_await with_deadline(runtime_, ended,
                                     runtime_.now() + kMinStepInterval + (runtime_.now() - began));
        if (has_update_ || balancer_ != own) continue;
        auto updated = updated_.wait();
        const Instant due =
            std::min(own->due(), own->has_work() ? runtime_.now() + kBusyInterval : kNever);
        (void)co_await with_deadline(runtime_, updated, due);
    }
}

}  // namespace ottla::balancer
