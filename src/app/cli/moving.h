// SPDX-License-Identifier: Apache-2.0
// Moves of replicas as an administrator meets them: first the plan, and nothing else. With --execute it is carried out,
// some partitions at a time, and told until the last of them is where it should be. Whoever ends the command meanwhile
// stops what has not begun; the cluster finishes the rest by itself.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "app/cli/cli.h"
#include "controller/balancer/placement.h"

namespace ottla::app {

using balancer::Left;
using balancer::Move;
using balancer::Place;
using balancer::PlacedPartition;
using balancer::Placement;

struct MoveWish {
    bool execute = false;
    size_t at_once = 20;
    /// Bytes per second on each broker.
    std::optional<int64_t> throttle;
};
/// --execute, --at-once N and --throttle RATE.
Result<MoveWish> take_move_wish(Arguments& arguments);

struct Placed {
    std::vector<Place> places;
    std::vector<PlacedPartition> partitions;
};
Task<Result<Placed>> ask_placement(Session session);
/// The same for a plan: partitions that are under way count as being where they go, and a cordoned
/// broker as fenced.
Task<Result<Placed>> ask_destinations(Session session);

Task<Status> move_replicas(Session session, std::vector<Move> moves, MoveWish wish);
/// Prints the plan first. Fails, after all of `moves`, if anything is `left`.
Task<Status> show_and_move(Session session,
                           std::vector<Move> moves,
                           std::vector<Left> left,
                           MoveWish wish);

/// Sets cordoned.log.dirs, so that the broker gets no new partitions, or removes it.
Task<Status> set_cordoned(Session session, int32_t broker, bool is_cordoned);

/// What `ottla topic` knows of moving: reassign, balance, moves and elect-leaders; null for another verb.
Result<std::unique_ptr<Command>> read_moving(std::string_view verb, Arguments& arguments);

}  // namespace ottla::app
