// SPDX-License-Identifier: Apache-2.0
#include "controller/balancer/load_leveler.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <string_view>
#include <utility>

namespace ottla::balancer {

namespace {

constexpr int64_t kPercent = 2048;
constexpr int64_t kMean = 100 * kPercent;
/// No square of a sum overflows.
constexpr int64_t kMaxPartitionLoad = 1000 * kMean;
/// It acts beyond kTolerance, well inside the goal, because sizes and rates are estimates.
constexpr int64_t kBand = 8 * kPercent;
constexpr int64_t kTolerance = 10 * kPercent;
constexpr int64_t kGoal = 15 * kPercent;
/// A lower mean counts as this, so a nearly idle cluster moves nothing.
constexpr Load kMinMeans = {4 << 20, 32 << 10, 32 << 10};
/// Steps that are looked at in each of the two rounds of a plan.
constexpr int64_t kMaxWork = 1'000'000;
constexpr size_t kMaxFirstSteps = 48;

int64_t excess_of(int64_t deviation) {
    const int64_t beyond = std::max<int64_t>(std::abs(deviation) - kBand, 0);
    return beyond * beyond;
}

int64_t squares_of(const Load& load) {
    int64_t sum = 0;
    for (const int64_t part : load) sum += part * part;
    return sum;
}

/// A gain below this may be an error in the estimate of what moves.
int64_t noise_of(const Load& amount) {
    return (amount[kStored] + amount[kWritten] + amount[kServed]) * 2 * kPercent;
}

size_t farthest_resource(const Load& deviation) {
    return static_cast<size_t>(
        std::ranges::max_element(deviation, {}, [](int64_t one) { return std::abs(one); }) -
        deviation.begin());
}

int64_t distance_of(const Load& deviation) {
    return std::abs(deviation[farthest_resource(deviation)]);
}

Load mean_of(const Layout& layout, const std::vector<Load>& brokers) {
    const int64_t targets = std::ranges::count(layout.nodes(), true, &Layout::Node::is_target);
    Load mean{};
    for (size_t node = 0; node < brokers.size(); ++node) {
        for (size_t i = 0; i < kResources && layout.nodes()[node].is_target; ++i)
            mean[i] += brokers[node][i] / targets;
    }
    return mean;
}

}  // namespace

std::vector<Load> broker_loads(const Layout& layout, const std::vector<Load>& loads) {
    std::vector<Load> brokers(layout.nodes().size());
    for (size_t partition = 0; partition < loads.size(); ++partition) {
        for (const size_t node : layout.replicas(partition)) {
            brokers[node][kStored] += loads[partition][kStored];
            brokers[node][kWritten] += loads[partition][kWritten];
            if (node == layout.replicas(partition).front())
                brokers[node][kServed] += loads[partition][kServed];
        }
    }
    return brokers;
}

LoadLeveler::LoadLeveler(Placement& placement, std::vector<Load> loads, Barred barred)
    : placement_(placement),
      layout_(placement.layout()),
      barred_(std::move(barred)),
      loads_(std::move(loads)) {
    const Load scale = mean_of(layout_, broker_loads(layout_, loads_));
    for (Load& load : loads_) {
        for (size_t i = 0; i < kResources; ++i)
            load[i] = std::min(
                std::min(load[i], INT64_MAX / kMean) * kMean / std::max(scale[i], kMinMeans[i]),
                kMaxPartitionLoad);
        const Layout::Replicas& replicas = layout_.replicas(leaders_.size());
        leaders_.push_back(replicas.empty() ? Layout::kNone : replicas.front());
    }
    deviations_ = broker_loads(layout_, loads_);
    const Load mean = mean_of(layout_, deviations_);
    for (Load& deviation : deviations_)
        std::ranges::transform(deviation, mean, deviation.begin(), std::minus());
    placement_.set_guard(this);
}

LoadLeveler::Step LoadLeveler::evaluate(size_t partition, size_t from, size_t to) const {
    Step step{partition, from, to, std::ranges::count(layout_.replicas(partition), to) == 0};
    if (step.copies) step.amount = loads_[partition];
    step.amount[kServed] = leaders_[partition] == from ? loads_[partition][kServed] : 0;
    for (size_t i = 0; i < kResources && layout_.nodes()[from].is_target; ++i) {
        const int64_t amount = step.amount[i];
        const int64_t giver = deviations_[from][i];
        const int64_t taker = deviations_[to][i];
        step.gain += 2 * amount * (giver - taker - amount);
        step.excess_gain += excess_of(giver) + excess_of(taker) - excess_of(giver - amount) -
                            excess_of(taker + amount);
    }
    return step;
}

bool LoadLeveler::allows(size_t partition, size_t from, size_t to) const {
    const Step step = evaluate(partition, from, to);
    return step.excess_gain >= 0 && !barred_.contains({partition, to, step.copies});
}

void LoadLeveler::shift(const Load& amount, size_t from, size_t to) {
    for (size_t i = 0; i < kResources; ++i) {
        deviations_[from][i] -= amount[i];
        deviations_[to][i] += amount[i];
    }
}

void LoadLeveler::before_step(size_t partition, size_t from, size_t to) {
    shift(evaluate(partition, from, to).amount, from, to);
    if (leaders_[partition] == from) leaders_[partition] = to;
}

void LoadLeveler::take(const Step& step) {
    if (step.copies) {
        placement_.move(step.partition, step.from, step.to);
    } else {
        before_step(step.partition, step.from, step.to);
    }
}

bool LoadLeveler::is_possible(const Candidate& candidate, size_t from, size_t to) const {
    const size_t partition = candidate.partition;
    const Layout::Node& taker = layout_.nodes()[to];
    if (from == to || !taker.is_target || !layout_.nodes()[from].is_target) return false;
    const Layout::Replicas& replicas = layout_.replicas(partition);
    if (std::ranges::count(replicas, to) > 0)
        return leaders_[partition] == from && loads_[partition][kServed] > 0 &&
               !barred_.contains({partition, to, false});
    const PlacedPartition& before = placement_.before()[partition];
    return may_copy_ && candidate.may_copy && !before.is_on(taker.place.broker) &&
           before.bytes + taker.place.margin_bytes <= taker.place.free_bytes &&
           layout_.in_rack(replicas, from, to) <= layout_.in_rack(replicas, from, from) &&
           !barred_.contains({partition, to, true});
}

std::vector<LoadLeveler::Step> LoadLeveler::steps(size_t giver, size_t taker) {
    std::vector<Step> found;
    const auto consider = [&](const Candidate& candidate, size_t from, size_t to) {
        --work_left_;
        if (is_possible(candidate, from, to))
            found.push_back(evaluate(candidate.partition, from, to));
    };
    for (const Candidate& candidate : candidates_) {
        if (work_left_ <= 0) break;
        for (const size_t from : layout_.replicas(candidate.partition)) {
            if (from != giver) consider(candidate, from, taker);
            for (size_t to = 0; from == giver && to < deviations_.size(); ++to)
                consider(candidate, from, to);
        }
    }
    return found;
}

std::vector<size_t> LoadLeveler::uneven_nodes() const {
    std::vector<size_t> nodes;
    for (size_t node = 0; node < deviations_.size(); ++node) {
        if (layout_.nodes()[node].is_target && distance_of(deviations_[node]) > kTolerance)
            nodes.push_back(node);
    }
    std::ranges::sort(nodes, {}, [this](size_t node) {
        return std::pair(-distance_of(deviations_[node]), node);
    });
    return nodes;
}

bool LoadLeveler::take_one_step(size_t node) {
    std::vector<Step> found = steps(node, node);
    // The two brokers must not merely change places.
    std::erase_if(found, [](const Step& step) {
        return step.excess_gain <= 0 ||
               step.gain < noise_of(step.amount) + (squares_of(step.amount) / 4);
    });
    if (found.empty()) return false;
    take(std::ranges::max(found, {},
                          [](const Step& step) { return std::pair(!step.copies, step.gain); }));
    return true;
}

bool LoadLeveler::take_two_steps(size_t node) {
    const size_t resource = farthest_resource(deviations_[node]);
    const int64_t deviation = deviations_[node][resource];
    std::vector<Step> firsts = steps(node, node);
    std::erase_if(firsts, [&](const Step& step) {
        return (deviation > 0 ? step.from : step.to) != node ||
               step.amount[resource] < std::abs(deviation) / 8;
    });
    std::ranges::sort(firsts, {}, [](const Step& step) {
        return std::tuple(-step.gain, step.partition, step.from, step.to);
    });
    firsts.resize(std::min(firsts.size(), kMaxFirstSteps));
    std::optional<std::pair<Step, Step>> best;
    int64_t best_gain = deviation * deviation / 4;
    for (const Step& first : firsts) {
        shift(first.amount, first.from, first.to);
        for (const Step& second : steps(first.to, first.from)) {
            const int64_t gain =
                first.gain + second.gain - noise_of(first.amount) - noise_of(second.amount);
            if (second.partition == first.partition || gain <= best_gain ||
                first.excess_gain + second.excess_gain <= 0)
                continue;
            best = {first, second};
            best_gain = gain;
        }
        shift(first.amount, first.to, first.from);
    }
    if (!best) return false;
    take(best->first);
    take(best->second);
    return true;
}

void LoadLeveler::level(const Placement::Partitions& movable, const Placement::Partitions& moving) {
    for (const bool may_copy : {false, true}) {
        may_copy_ = may_copy;
        work_left_ = kMaxWork;
        candidates_.clear();
        for (const size_t partition : movable) candidates_.push_back({partition, true});
        for (const size_t partition : moving) candidates_.push_back({partition, false});
        std::erase_if(candidates_, [this](const Candidate& one) {
            const Load& load = loads_[one.partition];
            return (may_copy_ ? std::ranges::max(load) : load[kServed]) < kPercent / 100;
        });
        for (bool has_changed = true; has_changed && work_left_ > 0;) {
            const std::vector<size_t> nodes = uneven_nodes();
            has_changed =
                std::ranges::any_of(nodes, [this](size_t node) { return take_one_step(node); }) ||
                std::ranges::any_of(nodes, [this](size_t node) { return take_two_steps(node); });
        }
    }
}

std::string LoadLeveler::describe_unevenness() const {
    constexpr std::array<std::string_view, kResources> kNames = {"stored bytes", "writes",
                                                                 "client traffic"};
    const std::vector<size_t> nodes = uneven_nodes();
    if (nodes.empty() || distance_of(deviations_[nodes.front()]) <= kGoal) return {};
    const size_t resource = farthest_resource(deviations_[nodes.front()]);
    const int64_t deviation = deviations_[nodes.front()][resource];
    return fmt::format(
        "broker {} is {} % {} the mean in {}, and no allowed move helps; more partitions in the "
        "largest or busiest topics may",
        layout_.nodes()[nodes.front()].place.broker, std::abs(deviation) / kPercent,
        deviation > 0 ? "above" : "below", kNames[resource]);
}

}  // namespace ottla::balancer
