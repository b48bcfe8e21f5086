// SPDX-License-Identifier: Apache-2.0
// Placement: the planner behind `ottla topic balance`, `reassign`, `broker drain` and the balancer. It moves as few
// replicas as it can, never puts two of a partition on one broker, and spreads a partition over no fewer racks than
// before where brokers allow it. The first replica is the preferred leader; a change of order moves no data. Each
// topic is spread first, since topics differ in size and traffic, and the totals decide what that leaves open.
// pure
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "controller/balancer/layout.h"
#include "ottla/result.h"

namespace ottla::balancer {

struct Move {
    PlacedPartition from;
    std::vector<int32_t> to;
    /// Replicas that have to be copied.
    [[nodiscard]] size_t copies() const;
};

/// One that should move and cannot.
struct Left {
    PlacedPartition partition;
    std::string why;
};

class Placement {
public:
    Placement(const std::vector<Place>& places, std::vector<PlacedPartition> partitions);
    Placement(const Placement&) = delete;
    Placement& operator=(const Placement&) = delete;

    // Whole plans, for the commands. They leave partitions without a leader where they are.
    /// Nothing on this broker any more. invalid_replication_factor when the others are too few,
    /// broker_not_available when nothing is known of it.
    Result<std::vector<Move>> drain(int32_t broker);
    /// These topics evenly on these brokers and no others, with as many replicas as they have, or `factor`.
    /// Without brokers any that is not fenced will do, and no replica is copied for evenness alone.
    Result<std::vector<Move>> put(const std::set<std::string>& topics,
                                  const std::set<int32_t>& brokers,
                                  std::optional<size_t> factor);
    /// As many replicas and as many preferred leaders on each broker as on the others, or one more: of each
    /// topic, and of all together. The totals of leaders may stay a little further apart.
    std::vector<Move> level(const std::set<std::string>& topics);
    /// What the moves do not take care of.
    [[nodiscard]] const std::vector<Left>& left() const { return left_; }

    // Single goals, for the balancer. They obey the free space, and never worsen the spread over racks.
    /// Indexes of partitions, topic by topic.
    using Partitions = std::vector<size_t>;
    /// One replica changes its broker.
    struct Step {
        size_t partition = 0;
        std::vector<int32_t> before;
        int32_t from = -1;
        int32_t to = -1;
    };
    enum class Obstacle : uint8_t { none, brokers, racks, space };

    /// Sees each step between two nodes, and can refuse those that only even out counts. If `to` is a replica already, the
    /// step changes the preferred leader.
    class Guard {
    public:
        [[nodiscard]] virtual bool allows(size_t partition, size_t from, size_t to) const = 0;
        virtual void before_step(size_t partition, size_t from, size_t to) = 0;

    protected:
        ~Guard() = default;
    };

    void set_guard(Guard* guard) { guard_ = guard; }
    /// Between two nodes. The caller has checked the space and the racks.
    void move(size_t partition, size_t from, size_t to);
    /// Moves the partition's replica off `broker`.
    Obstacle replace(size_t partition, int32_t broker);
    /// Moves replicas out of racks that have too many of them.
    Obstacle spread(size_t partition);
    void level_replicas(const Partitions& partitions);
    void level_leaders(const Partitions& partitions);
    /// Since the last call, in order.
    std::vector<Step> take_steps() { return std::exchange(steps_, {}); }
    [[nodiscard]] const Layout& layout() const { return layout_; }
    [[nodiscard]] const std::vector<PlacedPartition>& before() const { return before_; }

private:
    /// A broker gives a replica if it has so many more of the topic than the taker, and so many more than the mean.
    struct Pass {
        int32_t topic_gap = 1;
        int32_t topic_surplus = INT32_MIN;
        int32_t total_surplus = INT32_MIN;
    };

    [[nodiscard]] std::set<int32_t> live() const;
    [[nodiscard]] const Layout::Node& node(size_t index) const { return layout_.nodes()[index]; }
    [[nodiscard]] bool is_allowed(size_t partition, size_t from, size_t to) const {
        return guard_ == nullptr || guard_->allows(partition, from, to);
    }
    void lead(size_t partition, size_t leader);
    /// Notes it as left if not.
    bool can_move(size_t partition);
    /// Replaces the replicas on `drained` and on unregistered brokers. False, and no change, with too few brokers.
    bool replace_lost(size_t partition, size_t drained);
    bool level_replica(size_t partition, const Pass& pass);
    bool level_leader(size_t partition);
    bool pass_lead_on(std::span<const size_t> of_topic, size_t from);
    /// With the moves under way of `topics` and off `drained`, so that a repeated command waits for them.
    [[nodiscard]] std::vector<Move> moves(const std::set<std::string>& topics,
                                          std::optional<int32_t> drained = std::nullopt) const;

    const std::vector<PlacedPartition> before_;
    Layout layout_;
    Guard* guard_ = nullptr;
    std::vector<Step> steps_;
    std::vector<Left> left_;
};

}  // namespace ottla::balancer
