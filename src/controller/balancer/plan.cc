// SPDX-License-Identifier: Apache-2.0
#include "controller/balancer/plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/numbers.h"
#include "base/settings/balancer.h"
#include "controller/balancer/holdings.h"
#include "controller/balancer/load_leveler.h"
#include "controller/balancer/stored_loads.h"
#include "controller/placement.h"
#include "metadata/extensions.h"
#include "metadata/name_case.h"
#include "metadata/slow_disks.h"
#include "ottla/check.h"

namespace ottla::balancer {

namespace {

using Obstacle = Placement::Obstacle;
using Disk = protocol::BrokerHeartbeatRequest::OttlaDisk;

constexpr int kQuietIntervals = 10;
/// Evenness fills a disk only to this far below the limit, so that it cannot alternate with relief.
constexpr int64_t kMarginPercent = 10;
constexpr Duration kFirstReportTimeout = std::chrono::seconds(5);
constexpr Duration kRecheckInterval = std::chrono::milliseconds(500);
/// Of one disk in one plan.
constexpr size_t kMaxReliefAttempts = 64;

class Planner {
public:
    explicit Planner(const PlanInput& input)
        : input_(input), image_(input.image), options_(input.options) {
        plan_.valid_until = input.now + options_.interval;
        for (size_t i = 0; i < kGoalNames.size(); ++i) {
            plan_.goals[i].name = kGoalNames[i];
            plan_.goals[i].is_enabled = options_.enables(static_cast<Goal>(i));
        }
        for (const BrokerId broker : options_.decommission) plan_.leaving[broker] = 0;
    }

    Plan run() && {
        std::vector<PlacedPartition> partitions = read_partitions();
        placement_.emplace(read_brokers(), std::move(partitions));
        read_loads();
        if (is_paused()) return std::move(plan_);
        if (options_.enables(Goal::repair)) repair();
        decommission();
        const bool may_optimize = options_.enables(Goal::balance) && is_quiet();
        if (!may_optimize && !input_.is_preview) return std::move(plan_);
        for (const size_t partition : movable_)
            note(Goal::racks, partition, placement_->spread(partition));
        add_steps(Goal::racks);
        relieve_disks();
        // Until the traffic is known, even counts could undo what an earlier controller has done for it.
        const bool waits = may_optimize && plan_.loads->is_warming_up();
        if (waits) plan_.of(Goal::balance).waiting = "the traffic is being measured";
        if (!waits || input_.is_preview) balance();
        return std::move(plan_);
    }

private:
    struct Source {
        PartitionId id;
        const metadata::Partition* state = nullptr;

        [[nodiscard]] bool is_moving() const {
            return !state->adding_replicas.empty() || !state->removing_replicas.empty();
        }
    };

    [[nodiscard]] bool is_excluded(std::string_view topic) const {
        return std::ranges::any_of(options_.excluded_topics, [topic](std::string_view name) {
            return name.ends_with('*') ? topic.starts_with(name.substr(0, name.size() - 1))
                                       : topic == name;
        });
    }

    /// A partition that is being reassigned counts as being where it goes.
    std::vector<PlacedPartition> read_partitions() {
        std::vector<PlacedPartition> partitions;
        partitions.reserve(image_.partition_count());
        const bool ignores_case = metadata::first_ignoring_case(image_) != kNoBroker;
        for (const auto& [name, topic] : image_.topics) {
            const bool may_move = !is_excluded(name) &&
                                  (!ignores_case || metadata::case_variants(image_, name).empty());
            for (const auto& [index, state] : topic->partitions) {
                const Source& source =
                    sources_.emplace_back(PartitionId(topic->id, index), state.get());
                const bool is_whole =
                    state->leader != kNoBroker && state->isr.size() == state->replicas.size();
                if (may_move && is_whole && !source.is_moving())
                    movable_.push_back(partitions.size());
                if (may_move && source.is_moving()) moving_.push_back(partitions.size());
                if (!is_whole) incomplete_.push_back(partitions.size());
                partitions.push_back(read_partition(name, source));
            }
        }
        return partitions;
    }

    PlacedPartition read_partition(const std::string& topic, const Source& source) {
        const metadata::Partition& state = *source.state;
        const Usage& usage = input_.seen.usage;
        PlacedPartition placed{.topic = topic,
                               .index = source.id.second.value(),
                               .replicas = {},
                               .bytes = usage.bytes(source.id, state.leader)};
        placed.replicas.reserve(state.replicas.size());
        for (const BrokerId broker : state.replicas) {
            if (options_.decommission.contains(broker)) ++plan_.leaving[broker];
            if (std::ranges::count(state.removing_replicas, broker) == 0)
                placed.replicas.push_back(broker.value());
        }
        for (const BrokerId broker : state.adding_replicas)
            incoming_[broker] += usage.bytes_left(source.id, state.leader, broker);
        giving_.insert(state.removing_replicas.begin(), state.removing_replicas.end());
        return placed;
    }

    /// Negative above the limit.
    [[nodiscard]] int64_t bytes_below_limit(const Disk& disk) const {
        return disk.free_bytes - disk.total_bytes / 100 * (100 - options_.disk_max_percent);
    }

    [[nodiscard]] bool is_target(BrokerId id) const {
        return controller::is_active(image_, id) && !controller::is_cordoned(image_, id) &&
               !options_.decommission.contains(id) && !slow_disks_.has_any_of(id);
    }

    std::vector<Place> read_brokers() {
        std::vector<Place> places;
        for (const auto& [id, broker] : image_.brokers) {
            Place& place =
                places.emplace_back(id.value(), broker->rack.value_or(""), !is_target(id));
            const UsageReport* const report = input_.seen.usage.of(id);
            if (report == nullptr) continue;
            // The broker chooses the directory, so a replica has to fit into each.
            for (const Disk& disk : report->disks) {
                const int64_t free_bytes = bytes_below_limit(disk) - incoming_[id];
                if (broker->is_cordoned(disk.id) || free_bytes >= place.free_bytes) continue;
                place.free_bytes = free_bytes;
                place.margin_bytes = disk.total_bytes / 100 * kMarginPercent;
            }
        }
        return places;
    }

    void read_loads() {
        plan_.loads = input_.seen.loads;
        if (!input_.is_preview && wait_until(plan_.loads->sampled_at() + options_.interval) == 0) {
            plan_.loads = std::make_shared<LoadHistory>(plan_.loads->sampled(
                image_, input_.seen.usage, input_.now, options_.resists_swings));
            plan_.load_records =
                load_changes(image_, options_.enables(Goal::balance) ? plan_.loads->summary()
                                                                     : LoadHistory::Summary());
        }
        loads_.reserve(sources_.size());
        for (size_t partition = 0; partition < sources_.size(); ++partition) {
            Load& load = loads_.emplace_back(plan_.loads->of(sources_[partition].id));
            load[kStored] = std::max(load[kStored], placement_->before()[partition].bytes);
        }
        const std::vector<Load> brokers = broker_loads(placement_->layout(), loads_);
        for (size_t i = 0; i < brokers.size(); ++i) {
            const Layout::Node& node = placement_->layout().nodes()[i];
            if (node.is_target)
                plan_.broker_loads.push_back({node.place.broker, brokers[i][kStored],
                                              brokers[i][kWritten], brokers[i][kServed]});
        }
    }

    /// The seconds until then, when the plan is made again. 0 if it has passed.
    int64_t wait_until(Instant time) {
        if (time <= input_.now) return 0;
        plan_.valid_until = std::min(plan_.valid_until, time);
        return std::chrono::ceil<std::chrono::seconds>(time - input_.now).count();
    }

    bool is_paused() {
        if (const BrokerId old = metadata::first_broker_below(image_, 0); old != kNoBroker) {
            // After a restore, the registration of a broker that has not started says nothing of its version.
            const char* const runs =
                image_.broker(old)->fenced ? "is not running, and may be" : "runs";
            for (Plan::GoalStatus& goal : plan_.goals)
                goal.blocked = fmt::format(
                    "broker {} {} Kafka or an older Ottla; `ottla broker drain` still works",
                    old.value(), runs);
            return true;
        }
        if (input_.is_preview || input_.now >= input_.seen.last_change + kFirstReportTimeout)
            return false;
        const auto lacks_report = [this](const auto& one) {
            return controller::is_active(image_, one.first) &&
                   input_.seen.usage.of(one.first) == nullptr;
        };
        return std::ranges::any_of(image_.brokers, lacks_report) &&
               wait_until(input_.now + kRecheckInterval) > 0;
    }

    /// The registered brokers that are down, have replicas and are expected back.
    [[nodiscard]] std::vector<int32_t> missing_brokers() const {
        std::vector<int32_t> missing;
        for (const Layout::Node& node : placement_->layout().nodes()) {
            const BrokerId id{node.place.broker};
            if (node.is_registered && node.replicas.second > 0 &&
                !controller::is_active(image_, id) && !options_.decommission.contains(id))
                missing.push_back(id.value());
        }
        return missing;
    }

    /// A broker that is down holds up the other goals until its replicas are repaired, but not with those that cannot be.
    BrokerId awaited_broker() {
        const std::vector<int32_t> missing = missing_brokers();
        if (missing.empty()) return kNoBroker;
        if (missing.size() >= image_.live_brokers().size() || plan_.of(Goal::repair).planned > 0)
            return BrokerId{missing.front()};
        for (const size_t partition : incomplete_) {
            const metadata::Partition& state = *sources_[partition].state;
            for (const int32_t id : missing) {
                const BrokerId broker{id};
                if (state.leader != kNoBroker && state.has_replica(broker) &&
                    wait_until(input_.seen.down_at(broker) + options_.repair_delay) > 0)
                    return broker;
            }
        }
        return kNoBroker;
    }

    bool is_quiet() {
        std::string why;
        if (const BrokerId awaited = awaited_broker(); awaited != kNoBroker) {
            why = fmt::format("broker {} is down", awaited.value());
        } else if (!slow_disks_.empty()) {
            why =
                fmt::format("broker {} has a slow disk", slow_disks_.all().front().broker.value());
        } else if (const int64_t seconds =
                       wait_until(input_.seen.last_change + kQuietIntervals * options_.interval)) {
            why = fmt::format("the brokers or the controller have changed; it starts in {} s",
                              seconds);
        }
        for (const Goal goal : {Goal::racks, Goal::disks, Goal::balance})
            plan_.of(goal).waiting = why;
        return why.empty();
    }

    [[nodiscard]] std::string name_of(size_t partition) const {
        const PlacedPartition& one = placement_->before()[partition];
        return fmt::format("{}-{}", one.topic, one.index);
    }

    void note(Goal goal, size_t partition, Obstacle obstacle) {
        std::string& why = plan_.of(goal).blocked;
        if (obstacle == Obstacle::none || !why.empty()) return;
        why = name_of(partition);
        const size_t replicas = sources_[partition].state->replicas.size();
        if (obstacle == Obstacle::brokers && replicas == 1) {
            why += " needs a broker that is live and takes replicas: add a broker";
        } else if (obstacle == Obstacle::brokers) {
            why += fmt::format(
                " needs {} brokers, and too few are live and take replicas: add a broker, or "
                "lower the replication factor",
                replicas);
        } else if (obstacle == Obstacle::racks) {
            why +=
                " would have more replicas in one rack: add a broker to the rack that it leaves, "
                "or use `ottla broker drain`";
        } else {
            why += fmt::format(
                " fits on no suitable broker within ottla.balancer.disk.max.percent ({})",
                options_.disk_max_percent);
        }
    }

    void evacuate(Goal goal, size_t partition, BrokerId broker) {
        if (sources_[partition].state->leader == kNoBroker) {
            plan_.of(goal).blocked = name_of(partition) + " has no leader to replicate from";
        } else if (std::ranges::count(placement_->layout().brokers(partition), broker.value()) ==
                   0) {
            return;
        } else if (sources_[partition].is_moving()) {
            plan_.of(goal).waiting = name_of(partition) + " is being reassigned";
        } else {
            note(goal, partition, placement_->replace(partition, broker.value()));
        }
    }

    /// The invariants of plan.h.
    void check_step(const Placement::Step& step) const {
        const Source& source = sources_[step.partition];
        CHECK(source.state->leader != kNoBroker && !source.is_moving(),
              "a partition that has no leader or is being reassigned is not moved");
        CHECK(step.before.size() == source.state->replicas.size() && step.from != step.to &&
                  std::ranges::count(step.before, step.from) > 0,
              "a move replaces one replica");
        const BrokerId to{step.to};
        CHECK(std::ranges::count(step.before, step.to) > 0 || source.state->has_replica(to) ||
                  is_target(to),
              "a new replica goes to a broker that takes replicas");
    }

    void add(Goal goal, Placement::Step step, int64_t bytes, bool is_for_load = false) {
        check_step(step);
        ++plan_.of(goal).planned;
        plan_.of(goal).bytes_left += bytes;
        if (plan_.moves.size() == Plan::kMaxMoves) return;
        const auto& [topic, index] = sources_[step.partition].id;
        plan_.moves.push_back({{topic, index, BrokerId{step.from}, BrokerId{step.to}, goal},
                               std::move(step.before),
                               bytes,
                               is_for_load});
    }

    void add_steps(Goal goal) {
        // The partitions with the fewest copies are saved first.
        std::map<size_t, std::vector<Placement::Step>> by_isr;
        for (Placement::Step& step : placement_->take_steps())
            by_isr[goal <= Goal::decommission ? sources_[step.partition].state->isr.size() : 0]
                .push_back(std::move(step));
        for (auto& [isr, steps] : by_isr) {
            for (Placement::Step& step : steps) {
                if (goal < Goal::disks) giving_.emplace(step.from);
                const int64_t bytes = placement_->before()[step.partition].bytes;
                add(goal, std::move(step), bytes);
            }
        }
    }

    /// kNever if it is online.
    Instant offline_since(const Source& source, BrokerId broker) {
        if (!controller::is_active(image_, broker)) return input_.seen.down_at(broker);
        if (controller::serves(*image_.broker(broker), source.state->directory_of(broker)))
            return kNever;
        const auto known = input_.seen.offline->find({source.id, broker});
        return (*plan_.offline)[{source.id, broker}] =
                   known == input_.seen.offline->end() ? input_.now : known->second;
    }

    /// Empty if a repair has a source and a target. `targets` is the number of brokers that take replicas.
    [[nodiscard]] std::string_view why_irreplaceable(size_t partition, int64_t targets) const {
        const metadata::Partition& state = *sources_[partition].state;
        if (state.leader == kNoBroker) return "it has no leader to replicate from";
        const auto holders =
            std::ranges::count_if(state.replicas, [this](BrokerId id) { return is_target(id); });
        return holders < targets ? "" : "no other broker can take it";
    }

    void repair() {
        Plan::GoalStatus& status = plan_.of(Goal::repair);
        const size_t missing = missing_brokers().size();
        const bool is_outage = missing > 0 && missing >= image_.live_brokers().size();
        const auto targets = std::ranges::count_if(
            image_.live_brokers(),
            [this](const metadata::Broker* one) { return is_target(one->id); });
        std::string promise;
        std::string obstacle;
        for (const size_t partition : incomplete_) {
            for (const BrokerId broker : sources_[partition].state->replicas) {
                const Instant since = offline_since(sources_[partition], broker);
                if (since == kNever || options_.decommission.contains(broker)) continue;
                const int64_t seconds = wait_until(since + options_.repair_delay);
                if (seconds == 0 && is_outage) {
                    status.blocked =
                        "half of the brokers or more are down; decommission those that will not "
                        "return";
                } else if (seconds == 0) {
                    evacuate(Goal::repair, partition, broker);
                } else if (is_outage) {
                    obstacle = "half of the brokers or more are down";
                } else if (const std::string_view why = why_irreplaceable(partition, targets);
                           !why.empty()) {
                    if (obstacle.empty())
                        obstacle =
                            fmt::format("the replica of {} on broker {} cannot be replaced: {}",
                                        name_of(partition), broker.value(), why);
                } else if (promise.empty()) {
                    promise = fmt::format("offline replicas of broker {} are replaced in {} s",
                                          broker.value(), seconds);
                }
            }
        }
        if (status.waiting.empty())
            status.waiting =
                promise + (promise.empty() || obstacle.empty() ? "" : ", but ") + obstacle;
        add_steps(Goal::repair);
    }

    void decommission() {
        if (options_.decommission.empty()) return;
        for (size_t partition = 0; partition < sources_.size(); ++partition) {
            for (const BrokerId broker : sources_[partition].state->replicas) {
                if (options_.decommission.contains(broker))
                    evacuate(Goal::decommission, partition, broker);
            }
        }
        add_steps(Goal::decommission);
        departure::Places leaving;
        for (const BrokerId broker : options_.decommission) leaving.insert({broker.value()});
        plan_.verdict = departure::judge(leaving, kept_logs(image_, input_.seen.usage));
        std::string& waiting = plan_.of(Goal::decommission).waiting;
        if (waiting.empty()) waiting = departure::describe_loss(plan_.verdict);
    }

    void relieve_disks() {
        struct FullDisk {
            BrokerId broker;
            int64_t excess = 0;
            Placement::Partitions partitions{};
        };
        std::map<Uuid, FullDisk> full;
        for (const metadata::Broker* const broker : image_.live_brokers()) {
            const UsageReport* const report = input_.seen.usage.of(broker->id);
            if (report == nullptr) continue;
            const auto removal = input_.seen.last_removal.find(broker->id);
            for (const Disk& disk : report->disks) {
                if (bytes_below_limit(disk) >= 0) continue;
                if (giving_.contains(broker->id) ||
                    (removal != input_.seen.last_removal.end() &&
                     wait_until(removal->second + 2 * options_.interval) > 0)) {
                    plan_.of(Goal::disks).waiting =
                        fmt::format("broker {} is freeing space", broker->id.value());
                } else {
                    full[disk.id] = {broker->id, -bytes_below_limit(disk)};
                }
            }
        }
        if (full.empty()) return;
        for (const size_t partition : movable_) {
            const metadata::Partition& state = *sources_[partition].state;
            for (const BrokerId broker : state.replicas) {
                const auto disk = full.find(state.directory_of(broker));
                if (disk != full.end() && disk->second.broker == broker)
                    disk->second.partitions.push_back(partition);
            }
        }
        for (const auto& [id, disk] : full) relieve(disk.broker, disk.excess, disk.partitions);
        add_steps(Goal::disks);
    }

    /// Moves the smallest replica that is enough, or else the largest ones. Of equal ones, a follower goes.
    void relieve(BrokerId broker, int64_t excess, const Placement::Partitions& partitions) {
        std::set<std::tuple<int64_t, bool, size_t>> by_size;
        for (const size_t partition : partitions) {
            const int64_t bytes = placement_->before()[partition].bytes;
            if (bytes > 0)
                by_size.emplace(bytes, sources_[partition].state->leader == broker, partition);
        }
        bool has_moved = false;
        for (size_t attempt = 0; excess > 0 && !by_size.empty() && attempt < kMaxReliefAttempts;
             ++attempt) {
            const auto next =
                by_size.lower_bound({std::min(excess, std::get<0>(*by_size.rbegin())), false, 0});
            const auto [bytes, is_leader, partition] = *next;
            const Obstacle obstacle = placement_->replace(partition, broker.value());
            // If it does not fit, larger ones hardly will.
            by_size.erase(next, obstacle == Obstacle::space ? by_size.end() : std::next(next));
            if (obstacle != Obstacle::none) continue;
            excess -= bytes;
            has_moved = true;
        }
        if (has_moved) return;
        plan_.of(Goal::disks).blocked = fmt::format(
            "a disk of broker {} is above ottla.balancer.disk.max.percent ({}), and no other "
            "broker can take its replicas",
            broker.value(), options_.disk_max_percent);
    }

    [[nodiscard]] LoadLeveler::Barred barred_returns() const {
        LoadLeveler::Barred barred;
        const auto& departures = input_.seen.departures;
        for (size_t partition = 0; partition < sources_.size() && !departures.empty();
             ++partition) {
            const PartitionId& id = sources_[partition].id;
            for (auto at = departures.lower_bound({id, kNoBroker, false});
                 at != departures.end() && std::get<PartitionId>(at->first) == id; ++at)
                barred.emplace(partition,
                               placement_->layout().node_of(std::get<BrokerId>(at->first).value()),
                               std::get<bool>(at->first));
        }
        return barred;
    }

    /// Changes of leaders go first, unless their partition has a replica to move.
    void level_load(LoadLeveler& leveler) {
        placement_->level_replicas(movable_);
        std::vector<Placement::Step> steps = placement_->take_steps();
        const size_t for_counts = steps.size();
        leveler.level(movable_, moving_);
        std::ranges::move(placement_->take_steps(), std::back_inserter(steps));
        const Layout& layout = placement_->layout();
        std::vector<Placement::Step> later;
        for (const size_t partition : movable_) {
            if (leveler.leader_of(partition) == layout.replicas(partition).front()) continue;
            const std::vector<int32_t> brokers = layout.brokers(partition);
            Placement::Step step{partition, brokers, brokers.front(),
                                 layout.nodes()[leveler.leader_of(partition)].place.broker};
            if (brokers == placement_->before()[partition].replicas) {
                add(Goal::balance, std::move(step), 0, true);
            } else {
                later.push_back(std::move(step));
            }
        }
        for (size_t i = 0; i < steps.size(); ++i) {
            const int64_t bytes = placement_->before()[steps[i].partition].bytes;
            add(Goal::balance, std::move(steps[i]), bytes, i >= for_counts);
        }
        for (Placement::Step& step : later) add(Goal::balance, std::move(step), 0, true);
        if (plan_.moves.empty()) plan_.uneven = leveler.describe_unevenness();
    }

    void balance() {
        LoadLeveler leveler(*placement_, loads_, barred_returns());
        level_load(leveler);
        const Layout& layout = placement_->layout();
        for (const Layout::Node& node : layout.nodes()) {
            if (!node.is_target || node.replicas.second >= layout.mean_replicas().second ||
                node.place.free_bytes >= node.place.margin_bytes)
                continue;
            plan_.of(Goal::balance).blocked = fmt::format(
                "broker {} has too few replicas, but its disk is not {} points below "
                "ottla.balancer.disk.max.percent ({})",
                node.place.broker, kMarginPercent, options_.disk_max_percent);
        }
        // The numbers of leaders come last, so that each changes once.
        if (!plan_.moves.empty() || !metadata::running_moves(image_).empty()) return;
        placement_->level_leaders(movable_);
        for (const size_t partition : movable_) {
            const std::vector<int32_t>& before = placement_->before()[partition].replicas;
            const int32_t leader = layout.nodes()[layout.replicas(partition).front()].place.broker;
            if (leader != before.front())
                add(Goal::balance, {partition, before, before.front(), leader}, 0);
        }
    }

    const PlanInput& input_;
    const metadata::MetadataImage& image_;
    const metadata::SlowDisks slow_disks_{image_};
    const BalancerOptions& options_;
    Plan plan_;
    /// In the order of the placement's partitions.
    std::vector<Source> sources_;
    /// Fully in sync, not excluded and not being reassigned.
    Placement::Partitions movable_;
    Placement::Partitions moving_;
    Placement::Partitions incomplete_;
    std::vector<Load> loads_;
    /// The bytes that reassignments will still bring to a broker, and the brokers that they take replicas from.
    std::map<BrokerId, int64_t> incoming_;
    std::set<BrokerId> giving_;
    std::optional<Placement> placement_;
};

}  // namespace

BalancerOptions BalancerOptions::from(const Settings& settings,
                                      const metadata::MetadataImage& image) {
    return {
        .mode = settings.text(setting::kOttlaBalancerMode),
        .repair_delay =
            std::chrono::milliseconds(settings.number(setting::kOttlaBalancerRepairDelayMs)),
        .interval = std::chrono::milliseconds(settings.number(setting::kOttlaBalancerIntervalMs)),
        .max_moves_per_broker = settings.number(setting::kOttlaBalancerMaxMovesPerBroker),
        .disk_max_percent = settings.number(setting::kOttlaBalancerDiskMaxPercent),
        .excluded_topics = settings.list(setting::kOttlaBalancerExcludedTopics),
        .decommission = metadata::decommissioned_brokers(image)};
}

Instant Observations::down_at(BrokerId broker) const {
    const auto found = down_since.find(broker);
    return found == down_since.end() ? began : found->second;
}

Plan make_plan(const PlanInput& input) { return Planner(input).run(); }

Status check_decommission(const metadata::MetadataImage& image, std::string_view value) {
    const auto refuse = [](const std::string& why) {
        return fail(ErrorCode::invalid_config, "cannot decommission: " + why);
    };
    PlanInput input{.image = image, .is_preview = true};
    input.options.excluded_topics = {"*"};
    std::set<BrokerId>& wanted = input.options.decommission;
    for (const std::string& text : split_list(value)) {
        const auto id = whole_number<int32_t>(text);
        if (!id || *id < 0)
            return refuse("ottla.balancer.decommission must be a list of broker ids");
        wanted.emplace(*id);
    }
    const std::set<BrokerId> before = metadata::decommissioned_brokers(image);
    if (std::ranges::includes(before, wanted)) return {};
    Plan plan = make_plan(input);
    for (const auto& [id, replicas] : plan.leaving) {
        if (replicas == 0 && image.broker(id) == nullptr && !before.contains(id))
            return refuse(fmt::format("broker {} is not registered", id.value()));
    }
    if (std::ranges::all_of(image.brokers,
                            [&wanted](const auto& one) { return wanted.contains(one.first); }))
        return refuse("no other broker would remain");
    const std::string& why = plan.of(Goal::decommission).blocked;
    if (!why.empty()) return refuse(why);
    return {};
}

}  // namespace ottla::balancer
