// SPDX-License-Identifier: Apache-2.0
#include "app/cli/placement.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <ranges>
#include <tuple>

namespace ottla::app {

namespace {

bool contains(const std::vector<int32_t>& brokers, int32_t one) {
    return std::ranges::find(brokers, one) != brokers.end();
}

std::vector<int32_t> without(std::vector<int32_t> brokers, int32_t one) {
    std::erase(brokers, one);
    return brokers;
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
bool levels(std::pair<int64_t, int64_t> from, std::pair<int64_t, int64_t> to) {
    const int64_t in_topic = from.first - to.first;
    return in_topic > 1 || (in_topic == 1 && from.second - to.second > 1);
}

}  // namespace

bool PlacedPartition::is_on(int32_t broker) const { return contains(replicas, broker); }

size_t Move::copies() const {
    return static_cast<size_t>(std::ranges::count_if(to, [this](int32_t broker) {
        return !from.is_on(broker) || contains(from.joining, broker);
    }));
}

Placement::Placement(const std::vector<Place>& places, std::vector<PlacedPartition> partitions)
    : before_(std::move(partitions)), partitions_(before_) {
    for (const Place& place : places) places_[place.broker] = place;
    for (const PlacedPartition& partition : partitions_) count(partition, 1);
}

Placement::Brokers Placement::live() const {
    Brokers brokers;
    for (const auto& [id, place] : places_) {
        if (!place.is_fenced) brokers.insert(id);
    }
    return brokers;
}

Placement::Share Placement::share(const std::string& topic,
                                  int32_t broker,
                                  int64_t Load::* what) const {
    const auto in = [&](const Loads& loads) {
        const auto load = loads.find(broker);
        return load == loads.end() ? 0 : load->second.*what;
    };
    return {in(by_topic_.at(topic)), in(total_)};
}

void Placement::count(const PlacedPartition& partition, int64_t by) {
    for (Loads* loads : {&total_, &by_topic_[partition.topic]}) {
        for (const int32_t broker : partition.replicas) (*loads)[broker].replicas += by;
        if (!partition.replicas.empty()) (*loads)[partition.replicas.front()].leaders += by;
    }
}

void Placement::change(PlacedPartition& partition, Replicas to) {
    count(partition, -1);
    partition.replicas = std::move(to);
    count(partition, 1);
}

void Placement::lead(PlacedPartition& partition, int32_t broker) {
    Replicas to = partition.replicas;
    std::iter_swap(to.begin(), std::ranges::find(to, broker));
    change(partition, std::move(to));
}

int64_t Placement::in_rack(const Replicas& others, int32_t broker) const {
    const std::string& rack = places_.at(broker).rack;
    if (rack.empty()) return 0;
    return std::ranges::count_if(others, [&](int32_t other) {
        const auto place = places_.find(other);
        return place != places_.end() && place->second.rack == rack;
    });
}

std::optional<int32_t> Placement::best(const std::string& topic,
                                       const Replicas& others,
                                       const Brokers& among) const {
    std::optional<int32_t> chosen;
    std::tuple<int64_t, Share, Share> least;
    for (const int32_t broker : among) {
        if (contains(others, broker)) continue;
        const std::tuple price(in_rack(others, broker), share(topic, broker, &Load::replicas),
                               share(topic, broker, &Load::leaders));
        if (chosen && price >= least) continue;
        chosen = broker;
        least = price;
    }
    return chosen;
}

bool Placement::can_move(const PlacedPartition& partition) {
    if (!partition.has_leader)
        left_.push_back({partition, "the partition has no leader to replicate from"});
    return partition.has_leader;
}

/// The controller refuses a move that names an unregistered broker, even one that is named already.
bool Placement::replace_lost(PlacedPartition& partition, std::optional<int32_t> drained) {
    Brokers among = live();
    if (drained) among.erase(*drained);
    Replicas to = partition.replicas;
    for (int32_t& broker : to) {
        if (broker != drained && places_.contains(broker)) continue;
        const auto heir = best(partition.topic, without(to, broker), among);
        if (!heir) return false;
        broker = *heir;
    }
    change(partition, std::move(to));
    return true;
}

Result<std::vector<Move>> Placement::drain(int32_t broker) {
    Partitions moved;
    bool is_known = places_.contains(broker);
    for (PlacedPartition& partition : partitions_) {
        if (!partition.is_on(broker) && !contains(partition.leaving, broker)) continue;
        is_known = true;
        if (!can_move(partition)) continue;
        if (!replace_lost(partition, broker)) {
            const size_t others = live().size() - live().count(broker);
            return std::unexpected(too_few(partition, partition.replicas.size(), others).error());
        }
        moved.push_back(&partition);
    }
    if (!is_known) {
        return fail(ErrorCode::broker_not_available,
                    fmt::format("broker {} is not registered", broker));
    }
    level_leaders(moved);
    return moves({}, broker);
}

Result<std::vector<Move>> Placement::put(const std::set<std::string>& topics,
                                         const std::set<int32_t>& brokers,
                                         std::optional<size_t> factor) {
    const Brokers all = live();
    for (const int32_t broker : brokers) {
        if (all.contains(broker)) continue;
        return fail(ErrorCode::broker_not_available,
                    fmt::format("broker {} is not registered or is fenced or cordoned", broker));
    }
    const Brokers& among = brokers.empty() ? all : brokers;
    Partitions movable;
    for (PlacedPartition& partition : partitions_) {
        if (!topics.contains(partition.topic) || !can_move(partition)) continue;
        const size_t wanted = factor.value_or(partition.replicas.size());
        if (wanted > among.size())
            return std::unexpected(too_few(partition, wanted, among.size()).error());
        Replicas to = partition.replicas;
        std::erase_if(to, [&among](int32_t broker) { return !among.contains(broker); });
        if (to.size() > wanted) to.resize(wanted);
        while (to.size() < wanted) to.push_back(*best(partition.topic, to, among));
        change(partition, std::move(to));
        movable.push_back(&partition);
    }
    if (!brokers.empty()) level_replicas(movable, brokers);
    level_leaders(movable);
    return moves(topics);
}

std::vector<Move> Placement::level(const std::set<std::string>& topics) {
    Partitions movable;
    for (PlacedPartition& partition : partitions_) {
        if (!topics.contains(partition.topic) || !can_move(partition)) continue;
        if (replace_lost(partition, std::nullopt)) {
            movable.push_back(&partition);
        } else {
            left_.push_back({partition,
                             "no broker is available to replace its replica on an unregistered "
                             "broker"});
        }
    }
    level_replicas(movable, live());
    level_leaders(movable);
    return moves(topics);
}

/// Each step takes two replicas out of one rack, or else brings two brokers nearer to each other in a topic, or else
/// in their totals, and undoes nothing that comes earlier in this list: it ends.
void Placement::level_replicas(const Partitions& partitions, const Brokers& among) {
    for (bool changed = true; changed;) {
        changed = false;
        for (PlacedPartition* partition : partitions) changed |= level_replica(*partition, among);
    }
}

/// The fullest broker gives first, so that none has to be filled up again by another copy.
bool Placement::level_replica(PlacedPartition& partition, const Brokers& among) {
    const auto held = [&](int32_t one) { return share(partition.topic, one, &Load::replicas); };
    Replicas givers = partition.replicas;
    std::ranges::sort(givers, std::greater{},
                      [&](int32_t one) { return std::pair(held(one), -one); });
    for (const int32_t from : givers) {
        if (!among.contains(from)) continue;  // Who is fenced is drained, not levelled.
        const Replicas others = without(partition.replicas, from);
        const int32_t to = *best(partition.topic, others, among);
        const bool spreads = in_rack(others, to) < in_rack(others, from);
        if (!spreads && !levels(held(from), held(to))) continue;
        Replicas replicas = partition.replicas;
        std::ranges::replace(replicas, from, to);
        change(partition, std::move(replicas));
        return true;
    }
    return false;
}

void Placement::level_leaders(const Partitions& partitions) {
    std::map<std::string, Partitions> topics;
    for (PlacedPartition* partition : partitions) topics[partition->topic].push_back(partition);
    const Brokers brokers = live();
    for (bool changed = true; changed;) {
        changed = false;
        for (PlacedPartition* partition : partitions) changed |= level_leader(*partition);
        if (changed) continue;  // Chains cost more, to find and in elections.
        for (const auto& [name, of_topic] : topics) {
            for (const int32_t broker : brokers) changed |= pass_lead_on(of_topic, broker);
        }
    }
}

/// The live replica that leads the fewest partitions comes first, if that makes a difference.
bool Placement::level_leader(PlacedPartition& partition) {
    const auto leads = [&](int32_t one) { return share(partition.topic, one, &Load::leaders); };
    Replicas heirs = partition.replicas;
    std::erase_if(heirs, [this](int32_t one) { return places_.at(one).is_fenced; });
    if (heirs.empty()) return false;
    const int32_t first = partition.replicas.front();
    const int32_t heir = std::ranges::min(heirs, {}, leads);
    if (contains(heirs, first) && !levels(leads(first), leads(heir))) return false;
    lead(partition, heir);
    return true;
}

/// Where `from` leads no partition of a broker that has too few, those between them each take one and give one.
bool Placement::pass_lead_on(const Partitions& of_topic, int32_t from) {
    const std::string& topic = of_topic.front()->topic;
    const auto leads = [&](int32_t one) { return share(topic, one, &Load::leaders); };
    std::map<int32_t, PlacedPartition*> takes{{from, nullptr}};
    for (size_t reached = 0; reached < takes.size();) {
        reached = takes.size();
        for (PlacedPartition* partition : of_topic) {
            if (!takes.contains(partition->replicas.front())) continue;
            for (const int32_t broker : partition->replicas) {
                if (!places_.at(broker).is_fenced) takes.emplace(broker, partition);
            }
        }
    }
    int32_t taker = std::ranges::min(takes | std::views::keys, {}, leads);
    if (!levels(leads(from), leads(taker))) return false;
    while (taker != from) {
        PlacedPartition& partition = *takes.at(taker);
        lead(partition, std::exchange(taker, partition.replicas.front()));
    }
    return true;
}

/// With those that are leaving `drained` already: they are waited for like the others.
std::vector<Move> Placement::moves(const std::set<std::string>& topics,
                                   std::optional<int32_t> drained) const {
    std::vector<Move> moves;
    for (size_t i = 0; i < partitions_.size(); ++i) {
        const PlacedPartition& was = before_[i];
        const bool is_awaited =
            was.has_leader && (drained ? contains(was.leaving, *drained)
                                       : was.is_moving() && topics.contains(was.topic));
        if (partitions_[i].replicas == was.replicas && !is_awaited) continue;
        moves.push_back({was, partitions_[i].replicas});
    }
    return moves;
}

}  // namespace ottla::app
