// SPDX-License-Identifier: Apache-2.0
// LoadLeveler: evens out the stored bytes and the traffic of the brokers that take replicas. It changes leaders
// first, since that copies nothing. Where no single step helps, it tries two: a swap, or a chain over a third broker.
//
// Invariant: each of its changes lowers the excess, the sum of the squared distances from a band around the means. As the
// guard of a Placement it allows no step that raises the excess. So the two never undo each other's work.
// pure
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "controller/balancer/load_history.h"
#include "controller/balancer/placement.h"

namespace ottla::balancer {

/// By node of the layout. `loads` are by partition.
std::vector<Load> broker_loads(const Layout& layout, const std::vector<Load>& loads);

class LoadLeveler final : private Placement::Guard {
public:
    /// A partition, a node that it must not return to, and whether as a replica or only as the leader.
    using Barred = std::set<std::tuple<size_t, size_t, bool>>;

    /// It guards `placement` while it lives.
    LoadLeveler(Placement& placement, std::vector<Load> loads, Barred barred);
    ~LoadLeveler() { placement_.set_guard(nullptr); }
    LoadLeveler(const LoadLeveler&) = delete;
    LoadLeveler& operator=(const LoadLeveler&) = delete;

    /// Moves replicas of `movable` in the placement, with bounded work. It also chooses leaders, of `moving` too, but leaves it
    /// to the caller to change those.
    void level(const Placement::Partitions& movable, const Placement::Partitions& moving);
    [[nodiscard]] size_t leader_of(size_t partition) const { return leaders_[partition]; }
    /// Names the broker that is farthest from a mean, if that is more than 15 %.
    [[nodiscard]] std::string describe_unevenness() const;

private:
    struct Step {
        size_t partition = 0;
        size_t from = 0;
        size_t to = 0;
        bool copies = false;
        Load amount{};
        /// By how much it lowers the squared distances from the means, and the excess.
        int64_t gain = 0;
        int64_t excess_gain = 0;
    };
    struct Candidate {
        size_t partition = 0;
        bool may_copy = false;
    };

    [[nodiscard]] bool allows(size_t partition, size_t from, size_t to) const override;
    void before_step(size_t partition, size_t from, size_t to) override;

    [[nodiscard]] Step evaluate(size_t partition, size_t from, size_t to) const;
    [[nodiscard]] bool is_possible(const Candidate& candidate, size_t from, size_t to) const;
    /// All that take load from `giver`, or bring load to `taker`.
    std::vector<Step> steps(size_t giver, size_t taker);
    /// The farthest from a mean first.
    [[nodiscard]] std::vector<size_t> uneven_nodes() const;
    bool take_one_step(size_t node);
    bool take_two_steps(size_t node);
    void shift(const Load& amount, size_t from, size_t to);
    void take(const Step& step);

    Placement& placement_;
    const Layout& layout_;
    const Barred barred_;
    /// In parts of a mean, so that the resources can be compared.
    std::vector<Load> loads_;
    std::vector<Load> deviations_;
    std::vector<size_t> leaders_;
    std::vector<Candidate> candidates_;
    bool may_copy_ = false;
    int64_t work_left_ = 0;
};

}  // namespace ottla::balancer
