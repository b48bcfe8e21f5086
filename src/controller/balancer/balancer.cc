// SPDX-License-Identifier: Apache-2.0
#include "controller/balancer/balancer.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "base/settings/balancer.h"
#include "base/settings/replication.h"
#include "controller/balancer/stored_loads.h"
#include "controller/placement.h"
#include "ottla/check.h"

namespace ottla::balancer {

protocol::ConfigRecord cluster_config(std::string_view name, const std::string& value) {
    return {static_cast<int8_t>(metadata::ResourceType::broker), "", std::string(name),
            value.empty() ? std::nullopt : std::optional(value)};
}

BalancerStatus status_of(const Plan& plan,
                         const metadata::MetadataImage& image,
                         const Usage& usage,
                         size_t max_moves) {
    BalancerStatus status;
    status.goals.assign(plan.goals.begin(), plan.goals.end());
    status.loads = plan.broker_loads;
    status.uneven = plan.uneven;
    const auto list = [&](const BalancerMove& move, bool is_running, int64_t bytes, int64_t left) {
        if (status.moves.size() == max_moves) return;
        status.moves.push_back({image.topic(move.topic)->name, move.partition.value(),
                                move.from.value(), move.to.value(),
                                std::string(kGoalNames[std::to_underlying(move.goal)]), is_running,
                                bytes, left});
    };
    for (const BalancerMove& move : metadata::running_moves(image)) {
        const PartitionId id{move.topic, move.partition};
        const BrokerId leader = move.partition_in(image)->leader;
        const int64_t left = usage.bytes_left(id, leader, move.to);
        Plan::GoalStatus& goal = status.goals[std::to_underlying(move.goal)];
        ++goal.running;
        goal.bytes_left += left;
        if (move.doublings > 0)
            goal.waiting = fmt::format(
                "{}-{} made no progress for {} min or more, so its throttle was raised; `ottla "
                "doctor` shows other causes",
                image.topic(move.topic)->name, move.partition.value(), move.doublings);
        list(move, true, usage.bytes(id, leader), left);
    }
    for (const PlannedMove& planned : plan.moves)
        list(planned.move, false, planned.bytes, planned.bytes);
    for (const auto& [broker, replicas] : plan.leaving)
        status.leaving.push_back({broker.value(), replicas});
    return status;
}

Balancer::Balancer(const controller::Controller& controller, Instant now)
    : controller_(controller), seen_{.began = now, .last_change = now} {
    observe(now);
    seen_.departures = stored_departures(controller.image(), now);
    seen_.loads = std::make_shared<LoadHistory>(stored_loads(controller.image()));
}

void Balancer::observe(Instant now) {
    const metadata::MetadataImage& image = controller_.image();
    BalancerOptions options = BalancerOptions::from(controller_.settings(), image);
    if (controller_.view().faults.planted("repair-without-delay")) options.repair_delay = {};
    options.resists_swings = !controller_.view().faults.planted("balancer-follows-swings");
    const metadata::SlowDisks& slow_disks = *controller_.view().slow_disks;
    if (options == options_ && brokers_.is_same(image.brokers) && slow_disks_ == slow_disks) return;
    slow_disks_ = slow_disks;
    is_stale_ = true;
    // With other brokers, a return is no longer a step back.
    if (image.brokers.size() != brokers_.size() || options.decommission != options_.decommission)
        seen_.departures.clear();
    options_ = std::move(options);
    for (const auto& [id, broker] : std::exchange(brokers_, image.brokers)) {
        if (image.broker(id) != nullptr) continue;
        seen_.usage.erase(id);
        seen_.last_removal.erase(id);
    }
    std::set<BrokerId> active;
    for (const auto& [id, broker] : image.brokers) {
        if (controller::is_active(image, id)) {
            active.insert(id);
            seen_.down_since.erase(id);
        } else {
            seen_.down_since.emplace(id, now);
        }
    }
    if (std::exchange(active_, active) != active) seen_.last_change = now;
}

bool Balancer::needs_plan(Instant now) {
    observe(now);
    return std::exchange(is_stale_, false) || now >= plan_.valid_until;
}

PlanInput Balancer::plan_input(Instant now) {
    observe(now);
    return {controller_.image(), options_, seen_, now};
}

void Balancer::adopt(Plan plan) {
    plan_ = std::move(plan);
    seen_.offline = plan_.offline;
    seen_.loads = plan_.loads;
    checks_departures_ = true;
    std::erase_if(seen_.departures, [this](const auto& one) {
        return (seen_.loads->sampled_at() - one.second) / LoadHistory::kLongHold >
               options_.interval;
    });
}

std::string Balancer::describe(const BalancerMove& move) const {
    return fmt::format("{}-{} from broker {} to {} (goal {})",
                       controller_.image().topic(move.topic)->name, move.partition.value(),
                       move.from.value(), move.to.value(),
                       kGoalNames[std::to_underlying(move.goal)]);
}

void Balancer::change(const BalancerMove& move,
                      controller::PartitionGoal goal,
                      Effects& effects) const {
    const metadata::TopicPtr topic = controller_.image().topic(move.topic);
    const metadata::Partition& before = *topic->partition(move.partition);
    for (const BrokerId replica : before.replicas) {
        CHECK(std::ranges::count(goal.replicas, replica) > 0 ||
                  (!before.in_isr(replica) && std::ranges::count(before.eligible, replica) == 0),
              "the balancer takes no replica out of an ISR or an ELR");
    }
    CHECK(goal.adding.size() == goal.removing.size(), "a move keeps the replication factor");
    effects.add(controller::change_partition(controller_.view(), *topic, move.partition, before,
                                             std::move(goal)));
}

std::string_view Balancer::why_cancel(const BalancerMove& move, Instant now) const {
    const metadata::Partition& partition = *move.partition_in(controller_.image());
    // The new replica may be needed for min ISR, or have records that the others lack.
    if (partition.leader == kNoBroker || partition.in_isr(move.to) ||
        std::ranges::count(partition.eligible, move.to) > 0)
        return {};
    if (options_.decommission.contains(move.to)) return "its target is decommissioned";
    const auto offline = seen_.offline->find({{move.topic, move.partition}, move.to});
    const Instant since = offline != seen_.offline->end() ? offline->second : now;
    if (now - (active_.contains(move.to) ? since : seen_.down_at(move.to)) > options_.repair_delay)
        return "its target is offline";
    if (options_.decommission.contains(move.from)) return {};
    if (move.goal == Goal::decommission) return "the decommission was cancelled";
    if (!options_.enables(move.goal)) return "its goal is switched off";
    return move.goal == Goal::repair && partition.in_isr(move.from)
               ? "the old replica is in sync again"
               : "";
}

/// A throttle below the produce rate would never finish.
void Balancer::track_progress(std::vector<BalancerMove>& running, Instant now) {
    std::map<PartitionId, Progress> ended = std::exchange(progress_, {});
    for (BalancerMove& move : running) {
        const PartitionId id{move.topic, move.partition};
        const BrokerId leader = move.partition_in(controller_.image())->leader;
        Progress current{move.from, now, seen_.usage.bytes_left(id, leader, move.to)};
        const auto known = ended.extract(id);
        const bool can_copy = active_.contains(move.to) && seen_.usage.of(leader) != nullptr;
        if (!can_copy) current.bytes_left = INT64_MAX;
        if (known && can_copy && known.mapped().from == move.from) {
            if (now < known.mapped().checked + kProgressInterval) {
                current = known.mapped();
            } else if (current.bytes_left >= known.mapped().bytes_left) {
                move.doublings = std::min(move.doublings + 1, BalancerMove::kMaxDoublings);
            }
        }
        progress_.emplace(id, current);
    }
    for (const auto& [id, progress] : ended) seen_.last_removal[progress.from] = now;
    if (!ended.empty() && plan_.moves.empty()) is_stale_ = true;
}

void Balancer::start_moves(std::vector<BalancerMove>& running, Instant now, Effects& effects) {
    const metadata::MetadataImage& image = controller_.image();
    std::map<BrokerId, int64_t> load;
    // A partition's moves start in their order, one after the other.
    std::set<PartitionId> busy;
    const auto source_of = [&image](const BalancerMove& move) {
        const metadata::Partition* const partition =
            move.goal == Goal::repair ? move.partition_in(image) : nullptr;
        return partition != nullptr ? partition->leader : move.from;
    };
    for (const BalancerMove& move : running) {
        ++load[source_of(move)];
        ++load[move.to];
        busy.emplace(move.topic, move.partition);
    }
    std::erase_if(plan_.moves, [&](const PlannedMove& planned) {
        const BalancerMove& move = planned.move;
        if (std::max(running.size(), effects.records.size()) >= kMaxRunningMoves ||
            !busy.emplace(move.topic, move.partition).second ||
            load[move.to] >= options_.max_moves_per_broker ||
            load[source_of(move)] >= options_.max_moves_per_broker)
            return false;
        --plan_.of(move.goal).planned;
        plan_.of(move.goal).bytes_left -= planned.bytes;
        const metadata::Partition* const partition = move.partition_in(image);
        if (partition == nullptr || partition->leader == kNoBroker ||
            !partition->adding_replicas.empty() || !partition->removing_replicas.empty() ||
            !std::ranges::equal(partition->replicas, planned.before, {}, &BrokerId::value) ||
            (move.goal == Goal::repair && partition->in_isr(move.from)) ||
            slow_disks_.has_any_of(move.to))
            return true;
        if (planned.is_for_load && options_.resists_swings &&
            seen_.departures.size() < kMaxDepartures)
            seen_.departures[{
                {move.topic, move.partition}, move.from, !partition->has_replica(move.to)}] = now;
        controller::PartitionGoal goal(*partition, controller::Cause::balancer);
        if (!partition->has_replica(move.to)) {
            goal.replicas.push_back(move.to);
            goal.adding = {move.to};
            goal.removing = {move.from};
            running.push_back(move);
            ++load[source_of(move)];
            ++load[move.to];
            ++effects.started;
            effects.log_lines.push_back("moving " + describe(move));
        } else if (controller_.settings().flag(setting::kAutoLeaderRebalanceEnable)) {
            goal.election = controller::Election::preferred;
        }
        std::iter_swap(std::ranges::find(goal.replicas, move.from),
                       std::ranges::find(goal.replicas, move.to));
        change(move, std::move(goal), effects);
        return true;
    });
}

Balancer::Effects Balancer::next(Instant now) {
    observe(now);
    const metadata::MetadataImage& image = controller_.image();
    Effects effects;
    std::vector<BalancerMove> running = metadata::running_moves(image);
    std::erase_if(running, [&](const BalancerMove& move) {
        const std::string_view why = why_cancel(move, now);
        if (why.empty()) return false;
        controller::PartitionGoal goal(*move.partition_in(image), controller::Cause::balancer);
        std::erase(goal.replicas, move.from);
        std::ranges::replace(goal.replicas, move.to, move.from);
        goal.adding.clear();
        goal.removing.clear();
        change(move, std::move(goal), effects);
        effects.log_lines.push_back(
            fmt::format("cancelled the move of {}: {}", describe(move), why));
        is_stale_ = true;
        return true;
    });
    if (!is_stale_) start_moves(running, now, effects);
    track_progress(running, now);
    // They change only with a move or a plan.
    if (std::exchange(checks_departures_, false) || !effects.records.empty()) {
        const auto changes = departure_changes(image, seen_.departures);
        effects.records.insert(effects.records.end(), changes.begin(), changes.end());
        checks_departures_ = !changes.empty();
    }
    for (protocol::ConfigRecord& record : std::exchange(plan_.load_records, {}))
        effects.records.emplace_back(std::move(record));
    const std::string* const stored =
        image.config_value(metadata::ResourceType::broker, "", metadata::kBalancerMoves);
    const std::string listed = metadata::encode_moves(running);
    if (listed != (stored != nullptr ? *stored : ""))
        effects.records.emplace_back(cluster_config(metadata::kBalancerMoves, listed));
    return effects;
}

BrokerId Balancer::removable(Instant now) const {
    if (is_stale_) return kNoBroker;
    for (const auto& [id, replicas] : plan_.leaving) {
        const metadata::Broker* const broker = controller_.image().broker(id);
        if (replicas == 0 &&
            (broker == nullptr || (broker->fenced && now >= seen_.down_at(id) + kUnregisterDelay)))
            return id;
    }
    return kNoBroker;
}

Balancer::Effects Balancer::remove(BrokerId broker, Instant now) {
    observe(now);
    if (removable(now) != broker) return {};
    auto unregistered = controller_.unregister_broker({.broker_id = broker.value()});
    Effects effects{std::move(static_cast<controller::Changes&>(unregistered)), {}};
    std::string others;
    for (const BrokerId id : options_.decommission) {
        if (id != broker) others += fmt::format("{}{}", others.empty() ? "" : ",", id.value());
    }
    effects.records.emplace_back(cluster_config(setting::kOttlaBalancerDecommission.name, others));
    effects.log_lines.push_back(
        fmt::format("broker {} is decommissioned and unregistered", broker.value()));
    std::ranges::move(departure::describe(plan_.verdict), std::back_inserter(effects.log_lines));
    return effects;
}

}  // namespace ottla::balancer
