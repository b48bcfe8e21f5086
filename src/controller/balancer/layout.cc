// SPDX-License-Identifier: Apache-2.0
#include "controller/balancer/layout.h"

#include <algorithm>
#include <map>
#include <string_view>

namespace ottla::balancer {

bool PlacedPartition::is_on(int32_t broker) const {
    return std::ranges::find(replicas, broker) != replicas.end();
}

Layout::Layout(std::vector<Place> places, const std::vector<PlacedPartition>& partitions)
    : partitions_(partitions) {
    std::ranges::sort(places, {}, &Place::broker);
    std::map<std::string, size_t> racks{{"", 0}};
    for (const Place& place : places) {
        node_by_id_.emplace(place.broker, nodes_.size());
        nodes_.push_back({.place = place,
                          .is_registered = true,
                          .rack = racks.emplace(place.rack, racks.size()).first->second});
    }
    racks_.resize(racks.size());
    std::unordered_map<std::string_view, size_t> topics;
    replicas_.reserve(partitions.size());
    for (const PlacedPartition& partition : partitions) {
        topic_of_.push_back(topics.try_emplace(partition.topic, topics.size()).first->second);
        topics_.resize(topics.size());
        topics_[topic_of_.back()].push_back(replicas_.size());
        Replicas& replicas = replicas_.emplace_back();
        replicas.reserve(partition.replicas.size());
        for (const int32_t broker : partition.replicas) {
            const auto [node, is_new] = node_by_id_.try_emplace(broker, nodes_.size());
            if (is_new) nodes_.push_back({.place = {broker, "", /*is_fenced=*/true}});
            replicas.push_back(node->second);
        }
        count(replicas, {0, 1});
    }
}

size_t Layout::node_of(int32_t broker) const {
    const auto found = node_by_id_.find(broker);
    return found == node_by_id_.end() ? kNone : found->second;
}

std::vector<int32_t> Layout::brokers(size_t partition) const {
    std::vector<int32_t> ids;
    ids.reserve(replicas_[partition].size());
    for (const size_t node : replicas_[partition]) ids.push_back(nodes_[node].place.broker);
    return ids;
}

void Layout::set_targets(const std::set<int32_t>& brokers) {
    std::ranges::fill(racks_, Rack());
    target_count_ = 0;
    target_replicas_ = {};
    for (size_t i = 0; i < nodes_.size(); ++i) {
        Node& node = nodes_[i];
        node.is_target = brokers.contains(node.place.broker);
        if (!node.is_target) continue;
        racks_[node.rack].targets.push_back(i);
        ++target_count_;
        target_replicas_.first += node.replicas.first;
        target_replicas_.second += node.replicas.second;
    }
}

Layout::Count Layout::mean_replicas() const {
    const int32_t targets = std::max(target_count_, 1);
    return {target_replicas_.first / targets, target_replicas_.second / targets};
}

void Layout::count(const Replicas& replicas, Count by) {
    const auto add = [by](Count& to) {
        to.first += by.first;
        to.second += by.second;
    };
    for (const size_t index : replicas) {
        Node& node = nodes_[index];
        add(node.replicas);
        if (index == replicas.front()) add(node.leaders);
        if (!node.is_target) continue;
        add(target_replicas_);
        size_t& lightest = racks_[node.rack].lightest;
        if (lightest == index) lightest = kNone;
        if (lightest != kNone && is_lighter(index, lightest)) lightest = index;
    }
}

void Layout::select_topic_of(size_t partition) {
    if (selected_ == topic_of_[partition]) return;
    for (Rack& rack : racks_) rack.lightest = kNone;
    if (selected_ != kNone) {
        for (const size_t one : topics_[selected_]) count(replicas_[one], {-1, 0});
    }
    selected_ = topic_of_[partition];
    for (const size_t one : topics_[selected_]) count(replicas_[one], {1, 0});
}

void Layout::set_replicas(size_t partition, Replicas to) {
    select_topic_of(partition);
    Replicas& replicas = replicas_[partition];
    // The space of a replica that leaves is not free before its move has ended.
    for (const size_t node : to) {
        if (std::ranges::count(replicas, node) == 0)
            nodes_[node].place.free_bytes -= partitions_[partition].bytes;
    }
    count(replicas, {-1, -1});
    replicas = std::move(to);
    count(replicas, {1, 1});
}

int Layout::in_rack(const Replicas& replicas, size_t leaving, size_t node) const {
    const size_t rack = nodes_[node].rack;
    int same = 0;
    for (const size_t other : replicas)
        same += rack != 0 && other != leaving && nodes_[other].rack == rack ? 1 : 0;
    return same;
}

bool Layout::is_lighter(size_t node, size_t other) const {
    if (other == kNone) return true;
    const Node& a = nodes_[node];
    const Node& b = nodes_[other];
    if (a.replicas != b.replicas) return a.replicas < b.replicas;
    return a.leaders != b.leaders ? a.leaders < b.leaders : node < other;
}

size_t Layout::best_target(size_t partition,
                           const Replicas& replicas,
                           size_t leaving,
                           Space space) {
    select_topic_of(partition);
    const auto may_take = [&, bytes = partitions_[partition].bytes](size_t node) {
        const Place& place = nodes_[node].place;
        const int64_t needed = bytes + (space == Space::below_margin ? place.margin_bytes : 0);
        return (space == Space::ignored || needed <= place.free_bytes) &&
               std::ranges::count(replicas, node) == 0;
    };
    const auto lightest_of = [this](const Rack& rack, const auto& is_allowed) {
        size_t lightest = kNone;
        uint64_t fewest = UINT64_MAX;
        for (const size_t node : rack.targets) {
            // Most of a plan's time is spent here, and one comparison rules out most brokers.
            const auto [in_topic, in_all] = nodes_[node].replicas;
            const uint64_t held =
                static_cast<uint64_t>(in_topic) << 32U | static_cast<uint64_t>(in_all);
            if (held > fewest || !is_lighter(node, lightest) || !is_allowed(node)) continue;
            lightest = node;
            fewest = held;
        }
        return lightest;
    };
    size_t best = kNone;
    int best_in_rack = INT32_MAX;
    for (Rack& rack : racks_) {
        if (rack.targets.empty()) continue;
        const int same = in_rack(replicas, leaving, rack.targets.front());
        if (same > best_in_rack) continue;
        if (rack.lightest == kNone)
            rack.lightest = lightest_of(rack, [](size_t /*node*/) { return true; });
        const size_t node = may_take(rack.lightest) ? rack.lightest : lightest_of(rack, may_take);
        if (node == kNone || (same == best_in_rack && !is_lighter(node, best))) continue;
        best = node;
        best_in_rack = same;
    }
    return best;
}

}  // namespace ottla::balancer
