// SPDX-License-Identifier: Apache-2.0
// ottla_search [--model handover | --faults N] [--bug NAME]
//
// Visits every state of tests/sim/search/cluster_model.h within the scopes below, or of handover_search.h, breadth first. It
// prints the shortest run that breaks an invariant. With a planted bug (../planted_bugs.h) it succeeds only if it finds such a
// run. --faults N replaces the scopes with one: any N faults and two records. Each fault multiplies time and memory by about 200.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <span>
#include <string_view>
#include <vector>

#include "base/numbers.h"
#include "tests/sim/bugs.h"
#include "tests/sim/planted_bugs.h"
#include "tests/sim/search/cluster_model.h"
#include "tests/sim/search/handover_search.h"

namespace ottla::search {
namespace {

constexpr uint32_t kNone = UINT32_MAX;
constexpr int32_t kMaxFaults = 3;

/// The smallest come first. Together they take less than a minute.
std::vector<Scope> default_scopes() {
    return {
        {.replicas = {1, 2, 3}},
        {.replicas = {1, 2}, .fenced = {2}, .faults = 3, .has_all_faults = false},
        {.replicas = {1, 2, 3}, .fenced = {3}},
        {.replicas = {1, 2, 3}, .fenced = {3}, .faults = 2, .has_all_faults = false},
        {.replicas = {1, 2, 3}, .fenced = {3, 2}},
        {.replicas = {1, 2}, .faults = 2},
        {.replicas = {1, 2, 3}, .records = 1, .faults = 2},
    };
}

/// The states that were reached, in the order of their discovery, with an open-addressing index.
class VisitedStates {
public:
    void add(const State& state, uint32_t parent) {
        if (2 * states_.size() >= slots_.size()) grow();
        uint32_t& slot = slot_of(state);
        if (slot != kNone) return;
        slot = static_cast<uint32_t>(states_.size());
        states_.push_back(state);
        parents_.push_back(parent);
    }
    [[nodiscard]] uint32_t size() const { return static_cast<uint32_t>(states_.size()); }
    [[nodiscard]] State at(uint32_t index) const { return states_[index]; }
    /// From an initial state to this one.
    [[nodiscard]] std::vector<State> path_to(uint32_t index) const {
        std::vector<State> path;
        for (; index != kNone; index = parents_[index]) path.push_back(states_[index]);
        std::ranges::reverse(path);
        return path;
    }

private:
    uint32_t& slot_of(const State& state) {
        static_assert(std::has_unique_object_representations_v<State>);
        const auto bytes = std::bit_cast<std::array<char, sizeof(State)>>(state);
        size_t at = std::hash<std::string_view>()({bytes.data(), bytes.size()});
        while (true) {
            uint32_t& slot = slots_[at++ & (slots_.size() - 1)];
            if (slot == kNone || states_[slot] == state) return slot;
        }
    }
    void grow() {
        slots_.assign(std::max<size_t>(4 * slots_.size(), 1024), kNone);
        for (uint32_t index = 0; index < size(); ++index) slot_of(states_[index]) = index;
    }

    std::vector<State> states_;
    std::vector<uint32_t> parents_;
    std::vector<uint32_t> slots_;
};

void print_run(ClusterModel& model, const std::vector<State>& path, std::string_view violation) {
    fmt::print("violation: {}\n      {}\n", violation, model.describe(path.front()));
    for (size_t i = 1; i < path.size(); ++i) {
        std::vector<ClusterModel::Successor> successors;
        model.expand(path[i - 1], successors);
        const auto taken = std::ranges::find(successors, path[i], &ClusterModel::Successor::state);
        fmt::print("{:>4}  {}\n      {}\n", i, to_string(taken->step), model.describe(path[i]));
    }
}

/// True if every state keeps the invariants.
bool holds(TestFaults bugs, const Scope& scope) {
    ClusterModel model(scope, bugs);
    VisitedStates visited;
    for (const State& state : model.initial_states()) visited.add(state, kNone);
    std::vector<ClusterModel::Successor> successors;
    for (uint32_t index = 0; index < visited.size(); ++index) {
        successors.clear();
        const std::string_view stuck = model.expand(visited.at(index), successors);
        if (!stuck.empty()) {
            print_run(model, visited.path_to(index), stuck);
            return false;
        }
        for (const ClusterModel::Successor& successor : successors) {
            visited.add(successor.state, index);
            if (successor.violation.empty()) continue;
            std::vector<State> path = visited.path_to(index);
            path.push_back(successor.state);
            print_run(model, path, successor.violation);
            return false;
        }
    }
    fmt::print("replicas {}, fenced {}, {} record(s), {} fault(s) of {}: {} states hold ({})\n",
               scope.replicas, scope.fenced, scope.records, scope.faults,
               scope.has_all_faults ? "any kind" : "four kinds", visited.size(),
               model.statistics());
    return true;
}

int run(std::span<char*> arguments) {
    std::optional<int32_t> faults = 0;
    std::string_view bug;
    std::string_view model = "replication";
    bool is_valid = arguments.size() % 2 == 0;
    for (size_t i = 0; is_valid && i < arguments.size(); i += 2) {
        const std::string_view name = arguments[i];
        if (name == "--faults") faults = whole_number<int32_t>(arguments[i + 1]);
        if (name == "--bug") bug = arguments[i + 1];
        if (name == "--model") model = arguments[i + 1];
        is_valid = name == "--faults" || name == "--model" ||
                   (name == "--bug" && sim::find_bug(bug) != nullptr);
    }
    is_valid = is_valid && (model == "replication" || (model == "handover" && faults == 0));
    if (!is_valid || !faults || *faults < 0 || *faults > kMaxFaults) {
        fmt::print(stderr, "usage: ottla_search [--model handover | --faults 1..{}] [--bug NAME]\n",
                   kMaxFaults);
        return 2;
    }
    if (!bug.empty() && !sim::kHasPlantedBugs) {
        fmt::print(stderr, "{}\n", sim::kNoPlantedBugs);
        return 2;
    }
    TestFaults bugs;
    sim::set_bug(bugs, bug);
    if (model == "handover") return handovers_hold(bugs) == bug.empty() ? 0 : 1;
    const Scope chosen{.replicas = {1, 2, 3}, .faults = static_cast<uint8_t>(*faults)};
    const std::vector<Scope> scopes = *faults == 0 ? default_scopes() : std::vector{chosen};
    const auto is_safe = [&bugs](const Scope& scope) { return holds(bugs, scope); };
    return std::ranges::all_of(scopes, is_safe) == bug.empty() ? 0 : 1;
}

}  // namespace
}  // namespace ottla::search

int main(int argc, char** argv) {
    return ottla::search::run(std::span(argv, static_cast<size_t>(argc)).subspan(1));
}
