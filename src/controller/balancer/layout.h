// SPDX-License-Identifier: Apache-2.0
// Layout: where the replicas are while a plan is made, and which broker is the best place for another one. Brokers
// and partitions are dense indexes. Counts per topic exist only for the selected topic, so memory does not grow
// with topics times brokers, and callers go through partitions topic by topic.
// pure
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace ottla::balancer {

/// A registered broker.
struct Place {
    int32_t broker = -1;
    /// Empty if it has none.
    std::string rack;
    /// It may keep its replicas, and gets no others.
    bool is_fenced = false;
    /// What it may still take, and how much of that is not used for evenness alone.
    int64_t free_bytes = INT64_MAX;
    int64_t margin_bytes = 0;
};

struct PlacedPartition {
    std::string topic;
    int32_t index = 0;
    std::vector<int32_t> replicas;
    /// Beside `replicas`, until a move that is under way has ended.
    std::vector<int32_t> leaving{};
    bool has_leader = true;
    /// Those of `replicas` that such a move is still copying to.
    std::vector<int32_t> joining{};
    int64_t bytes = 0;
    [[nodiscard]] bool is_moving() const { return !leaving.empty() || !joining.empty(); }
    [[nodiscard]] bool is_on(int32_t broker) const;
    auto operator<=>(const PlacedPartition&) const = default;
};

class Layout {
public:
    using Replicas = std::vector<size_t>;
    /// In the selected topic, and in all topics.
    using Count = std::pair<int32_t, int32_t>;
    struct Node {
        Place place;
        bool is_registered = false;
        bool is_target = false;
        /// 0 for none.
        size_t rack = 0;
        Count replicas{};
        Count leaders{};
    };
    enum class Space : uint8_t { ignored, up_to_limit, below_margin };
    static constexpr size_t kNone = SIZE_MAX;

    /// `partitions` outlive it.
    Layout(std::vector<Place> places, const std::vector<PlacedPartition>& partitions);

    [[nodiscard]] const std::vector<Node>& nodes() const { return nodes_; }
    /// kNone for a broker that is not registered and has no replica.
    [[nodiscard]] size_t node_of(int32_t broker) const;
    [[nodiscard]] const Replicas& replicas(size_t partition) const { return replicas_[partition]; }
    [[nodiscard]] std::vector<int32_t> brokers(size_t partition) const;
    [[nodiscard]] size_t topic_of(size_t partition) const { return topic_of_[partition]; }

    /// Only these get replicas from now on.
    void set_targets(const std::set<int32_t>& brokers);
    void select_topic_of(size_t partition);
    void set_replicas(size_t partition, Replicas to);
    /// The mean replica counts of the targets, rounded down.
    [[nodiscard]] Count mean_replicas() const;

    /// How many of `replicas`, without `leaving`, are in the rack of `node`.
    [[nodiscard]] int in_rack(const Replicas& replicas, size_t leaving, size_t node) const;
    /// The target outside `replicas` that spreads them best over racks once `leaving` is gone, and then has the
    /// fewest replicas. kNone if there is none. It selects the partition's topic.
    size_t best_target(size_t partition, const Replicas& replicas, size_t leaving, Space space);

private:
    struct Rack {
        std::vector<size_t> targets;
        /// A cache; kNone after a change.
        size_t lightest = kNone;
    };

    void count(const Replicas& replicas, Count by);
    [[nodiscard]] bool is_lighter(size_t node, size_t other) const;

    const std::vector<PlacedPartition>& partitions_;
    std::vector<Node> nodes_;
    std::unordered_map<int32_t, size_t> node_by_id_;
    std::vector<Rack> racks_;
    std::vector<Replicas> replicas_;
    std::vector<size_t> topic_of_;
    std::vector<std::vector<size_t>> topics_;
    size_t selected_ = kNone;
    int32_t target_count_ = 0;
    Count target_replicas_{};
};

}  // namespace ottla::balancer
