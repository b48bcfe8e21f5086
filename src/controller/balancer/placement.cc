// SPDX-License-Identifier: Apache-2.0
#include "controller/balancer/placement.h"

#include <fmt/format.h>

#include <algorithm>

namespace ottla::balancer {

namespace {

bool contains(const std::vector<int32_t>& brokers, int32_t one) {
    return std::ranges::find(brokers, one) != brokers.end();
}

Status too_few(const PlacedPartition& partition, size_t wanted, size_t there) {
    if (there == 0) {
        return fail(ErrorCode::invalid_replication_factor,
                    fmt::format("no broker is available for {}-{}: add a broker first",
                                partition.topic, partition.index));
    }
    return fail(
        ErrorCode::invalid_replication_factor,
        fmt::format("{}-{} needs {} brokers, but only {} are available: add brokers, or lower the "
                    "replication factor (ottla topic reassign {} --replication-factor {})",
                    partition.topic, partition.index, wanted, there, partition.topic, there));
}

/// Whether one less here and one more there levels the topic, or the totals at no cost to the topic.
bool levels(Layout::Count from, Layout::Count to) {
    const int64_t in_topic = from.first - to.first;
    return in_topic > 1 || (in_topic == 1 && from.second - to.second > 1);
}

std::vector<std::span<const size_t>> by_topic(const Layout& layout,
                                              std::span<const size_t> partitions) {
    std::vector<std::span<const size_t>> topics;
    for (size_t first = 0, end = 1; first < partitions.size(); first = end++) {
        while (end < partitions.size() &&
               layout.topic_of(partitions[end]) == layout.topic_of(partitions[first]))
            ++end;
        topics.push_back(partitions.subspan(first, end - first));
    }
    return topics;
}

}  // namespace

size_t Move::copies() const {
    return static_cast<size_t>(std::ranges::count_if(to, [this](int32_t broker) {
        return !from.is_on(broker) || contains(from.joining, broker);
    }));
}

Placement::Placement(const std::vector<Place>& places, std::vector<PlacedPartition> partitions)
    : before_(std::move(partitions)), layout_(places, before_) {
    layout_.set_targets(live());
}

std::set<int32_t> Placement::live() const {
    std::set<int32_t> brokers;
    for (const Layout::Node& one : layout_.nodes()) {
        if (!one.place.is_fenced) brokers.insert(one.place.broker);
    }
    return brokers;
}

void Placement::move(size_t partition, size_t from, size_t to) {
    if (guard_ != nullptr) guard_->before_step(partition, from, to);
    steps_.push_back(
        {partition, layout_.brokers(partition), node(from).place.broker, node(to).place.broker});
    Layout::Replicas replicas = layout_.replicas(partition);
    std::ranges::replace(replicas, from, to);
    layout_.set_replicas(partition, std::move(replicas));
}

void Placement::lead(size_t partition, size_t leader) {
    Layout::Replicas to = layout_.replicas(partition);
    if (guard_ != nullptr) guard_->before_step(partition, to.front(), leader);
    std::iter_swap(to.begin(), std::ranges::find(to, leader));
    layout_.set_replicas(partition, std::move(to));
}

bool Placement::can_move(size_t partition) {
    const PlacedPartition& one = before_[partition];
    if (!one.has_leader) left_.push_back({one, "the partition has no leader to replicate from"});
    return one.has_leader;
}

/// The controller refuses a request that names an unregistered broker, even one that is a replica already.
bool Placement::replace_lost(size_t partition, size_t drained) {
    Layout::Replicas to = layout_.replicas(partition);
    for (size_t& replica : to) {
        if (replica != drained && node(replica).is_registered) continue;
        replica = layout_.best_target(partition, to, replica, Layout::Space::ignored);
        if (replica == Layout::kNone) return false;
    }
    if (to != layout_.replicas(partition)) layout_.set_replicas(partition, std::move(to));
    return true;
}

Result<std::vector<Move>> Placement::drain(int32_t broker) {
    std::set<int32_t> others = live();
    others.erase(broker);
    layout_.set_targets(others);
    Partitions moved;
    bool is_known = layout_.node_of(broker) != Layout::kNone;
    for (size_t i = 0; i < before_.size(); ++i) {
        const PlacedPartition& partition = before_[i];
        if (!partition.is_on(broker) && !contains(partition.leaving, broker)) continue;
        is_known = true;
        if (!can_move(i)) continue;
        if (!replace_lost(i, layout_.node_of(broker)))
            return std::unexpected(
                too_few(partition, partition.replicas.size(), others.size()).error());
        moved.push_back(i);
    }
    if (!is_known)
        return fail(ErrorCode::broker_not_available,
                    fmt::format("broker {} is not registered", broker));
    level_leaders(moved);
    return moves({}, broker);
}

Result<std::vector<Move>> Placement::put(const std::set<std::string>& topics,
                                         const std::set<int32_t>& brokers,
                                         std::optional<size_t> factor) {
    const std::set<int32_t> all = live();
    for (const int32_t broker : brokers) {
        if (all.contains(broker)) continue;
        return fail(ErrorCode::broker_not_available,
                    fmt::format("broker {} is not registered or is fenced or cordoned", broker));
    }
    const std::set<int32_t>& among = brokers.empty() ? all : brokers;
    layout_.set_targets(among);
    Partitions movable;
    for (size_t i = 0; i < before_.size(); ++i) {
        if (!topics.contains(before_[i].topic) || !can_move(i)) continue;
        Layout::Replicas to = layout_.replicas(i);
        const size_t wanted = factor.value_or(to.size());
        if (wanted > among.size())
            return std::unexpected(too_few(before_[i], wanted, among.size()).error());
        std::erase_if(to, [this](size_t replica) { return !node(replica).is_target; });
        if (to.size() > wanted) to.resize(wanted);
        while (to.size() < wanted)
            to.push_back(layout_.best_target(i, to, Layout::kNone, Layout::Space::ignored));
        layout_.set_replicas(i, std::move(to));
        movable.push_back(i);
    }
    if (!brokers.empty()) level_replicas(movable);
    level_leaders(movable);
    return moves(topics);
}

std::vector<Move> Placement::level(const std::set<std::string>& topics) {
    Partitions movable;
    for (size_t i = 0; i < before_.size(); ++i) {
        if (!topics.contains(before_[i].topic) || !can_move(i)) continue;
        if (replace_lost(i, Layout::kNone)) {
            movable.push_back(i);
        } else {
            left_.push_back(
                {before_[i],
                 "no broker is available to replace its replica on an unregistered broker"});
        }
    }
    level_replicas(movable);
    level_leaders(movable);
    return moves(topics);
}

Placement::Obstacle Placement::replace(size_t partition, int32_t broker) {
    const Layout::Replicas& replicas = layout_.replicas(partition);
    const size_t from = layout_.node_of(broker);
    const size_t ideal = layout_.best_target(partition, replicas, from, Layout::Space::ignored);
    if (ideal == Layout::kNone) return Obstacle::brokers;
    // A broker that is not registered has no known rack.
    const int allowed = layout_.in_rack(replicas, from, node(from).rack != 0 ? from : ideal);
    if (layout_.in_rack(replicas, from, ideal) > allowed) return Obstacle::racks;
    const size_t to = layout_.best_target(partition, replicas, from, Layout::Space::up_to_limit);
    if (to == Layout::kNone || layout_.in_rack(replicas, from, to) > allowed)
        return Obstacle::space;
    move(partition, from, to);
    return Obstacle::none;
}

Placement::Obstacle Placement::spread(size_t partition) {
    const Layout::Replicas& replicas = layout_.replicas(partition);
    while (true) {
        // Of the fullest rack, the fullest broker gives; if they are equal, a follower.
        size_t from = Layout::kNone;
        std::pair<int, Layout::Count> fullest;
        for (const size_t replica : replicas) {
            const int same = layout_.in_rack(replicas, replica, replica);
            if (same == 0) continue;
            layout_.select_topic_of(partition);
            if (std::pair(same, node(replica).replicas) < fullest) continue;
            fullest = {same, node(replica).replicas};
            from = replica;
        }
        const auto improves = [&](size_t to) {
            return to != Layout::kNone && layout_.in_rack(replicas, from, to) < fullest.first;
        };
        if (from == Layout::kNone ||
            !improves(layout_.best_target(partition, replicas, from, Layout::Space::ignored)))
            return Obstacle::none;
        const size_t to =
            layout_.best_target(partition, replicas, from, Layout::Space::up_to_limit);
        if (!improves(to)) return Obstacle::space;
        move(partition, from, to);
    }
}

/// Each step takes two replicas out of one rack, or else brings two brokers nearer to each other in a topic, or else
/// in their totals, and undoes nothing that comes earlier in this list. So it ends.
/// Topics come before totals and brokers above the mean give first, so that none has to be filled up again.
void Placement::level_replicas(const Partitions& partitions) {
    const auto repeat = [this](std::span<const size_t> some, const Pass& pass) {
        for (bool changed = true; changed;) {
            changed = false;
            for (const size_t partition : some) changed |= level_replica(partition, pass);
        }
    };
    for (const std::span<const size_t> of_topic : by_topic(layout_, partitions)) {
        for (const Pass& pass : {Pass{2, 2}, Pass{2, 1}}) repeat(of_topic, pass);
    }
    for (const Pass& pass : {Pass{1, 1, 2}, Pass{1, 1, 1}, Pass{}}) repeat(partitions, pass);
}

bool Placement::level_replica(size_t partition, const Pass& pass) {
    layout_.select_topic_of(partition);
    const Layout::Replicas& replicas = layout_.replicas(partition);
    const Layout::Count mean = layout_.mean_replicas();
    size_t from = Layout::kNone;
    size_t to = Layout::kNone;
    for (const size_t giver : replicas) {
        const Layout::Count held = node(giver).replicas;
        if (!node(giver).is_target ||
            (from != Layout::kNone &&
             std::pair(held, from) < std::pair(node(from).replicas, giver)))
            continue;
        const int same = layout_.in_rack(replicas, giver, giver);
        const bool has_surplus = held.first - mean.first >= pass.topic_surplus &&
                                 held.second - mean.second >= pass.total_surplus;
        if (same == 0 && (!has_surplus || held.first < pass.topic_gap)) continue;
        const size_t taker =
            layout_.best_target(partition, replicas, giver, Layout::Space::below_margin);
        if (taker == Layout::kNone) continue;
        const int gain = same - layout_.in_rack(replicas, giver, taker);
        const Layout::Count taken = node(taker).replicas;
        const bool evens_out = has_surplus && levels(held, taken) &&
                               held.first - taken.first >= pass.topic_gap &&
                               (pass.total_surplus < 0 || taken.second <= mean.second) &&
                               is_allowed(partition, giver, taker);
        if (gain < 0 || (gain == 0 && !evens_out)) continue;
        from = giver;
        to = taker;
    }
    if (from != Layout::kNone) move(partition, from, to);
    return from != Layout::kNone;
}

void Placement::level_leaders(const Partitions& partitions) {
    for (bool changed = true; changed;) {
        changed = false;
        for (const size_t partition : partitions) changed |= level_leader(partition);
        if (changed) continue;  // Chains cost more, to find and in elections.
        for (const std::span<const size_t> of_topic : by_topic(layout_, partitions)) {
            if (of_topic.size() == 1) continue;
            layout_.select_topic_of(of_topic.front());
            Layout::Count fewest{INT32_MAX, 0};
            for (const Layout::Node& one : layout_.nodes()) {
                if (!one.place.is_fenced && one.replicas.first > 0)
                    fewest = std::min(fewest, one.leaders);
            }
            for (size_t from = 0; from < layout_.nodes().size(); ++from) {
                if (!node(from).place.is_fenced && levels(node(from).leaders, fewest))
                    changed |= pass_lead_on(of_topic, from);
            }
        }
    }
}

/// The live replica that leads the fewest partitions comes first, if that makes a difference.
bool Placement::level_leader(size_t partition) {
    layout_.select_topic_of(partition);
    size_t next = Layout::kNone;
    for (const size_t replica : layout_.replicas(partition)) {
        if (!node(replica).place.is_fenced &&
            (next == Layout::kNone || node(replica).leaders < node(next).leaders) &&
            is_allowed(partition, layout_.replicas(partition).front(), replica))
            next = replica;
    }
    if (next == Layout::kNone) return false;
    const Layout::Node& first = node(layout_.replicas(partition).front());
    if (!first.place.is_fenced && !levels(first.leaders, node(next).leaders)) return false;
    lead(partition, next);
    return true;
}

/// Where `from` leads no partition of a broker that has too few, those between them each take one and give one.
bool Placement::pass_lead_on(std::span<const size_t> of_topic, size_t from) {
    // By node: the partition through which it is reached.
    std::vector<size_t> takes(layout_.nodes().size(), Layout::kNone);
    takes[from] = of_topic.front();
    size_t taker = from;
    for (size_t reached = 1, before = 0; std::exchange(before, reached) < reached;) {
        for (const size_t partition : of_topic) {
            if (reached == takes.size()) break;
            const Layout::Replicas& replicas = layout_.replicas(partition);
            if (replicas.empty() || takes[replicas.front()] == Layout::kNone) continue;
            for (const size_t replica : replicas) {
                if (node(replica).place.is_fenced || takes[replica] != Layout::kNone ||
                    !is_allowed(partition, replicas.front(), replica))
                    continue;
                takes[replica] = partition;
                ++reached;
                if (node(replica).leaders < node(taker).leaders) taker = replica;
            }
        }
    }
    if (!levels(node(from).leaders, node(taker).leaders)) return false;
    while (taker != from) {
        const size_t partition = takes[taker];
        lead(partition, std::exchange(taker, layout_.replicas(partition).front()));
    }
    return true;
}

std::vector<Move> Placement::moves(const std::set<std::string>& topics,
                                   std::optional<int32_t> drained) const {
    std::vector<Move> moves;
    for (size_t i = 0; i < before_.size(); ++i) {
        const PlacedPartition& was = before_[i];
        const bool is_awaited =
            was.has_leader && (drained ? contains(was.leaving, *drained)
                                       : was.is_moving() && topics.contains(was.topic));
        if (layout_.brokers(i) == was.replicas && !is_awaited) continue;
        moves.push_back({was, layout_.brokers(i)});
    }
    return moves;
}

}  // namespace ottla::balancer
