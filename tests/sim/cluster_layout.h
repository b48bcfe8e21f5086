// SPDX-License-Identifier: Apache-2.0
// Which nodes a simulated cluster has, which of them vote, and where they stand. Nodes are numbered from 1.
// pure
#pragma once

#include <cstdint>

#include "ottla/types.h"
#include "tests/sim/random.h"

namespace ottla::sim {

struct ClusterLayout {
    uint32_t nodes = 1;
    /// The first so many nodes have the controller role.
    uint32_t controllers = 1;
    /// The first so many have no other; the rest are brokers.
    uint32_t only_controllers = 0;
    /// No list of voters: node 1 founds the cluster, the other controllers join its quorum (KIP-853).
    bool has_dynamic_quorum = false;
    uint32_t racks = 1;
    Duration between_racks{};  ///< added to the latency, one way

    [[nodiscard]] uint32_t rack_of(int32_t node) const {
        return static_cast<uint32_t>(node) % racks;
    }
    [[nodiscard]] bool is_controller(int32_t node) const {
        return static_cast<uint32_t>(node) <= controllers;
    }
    [[nodiscard]] bool is_broker(int32_t node) const {
        return static_cast<uint32_t>(node) > only_controllers;
    }
};

/// Mostly three brokers, often five, sometimes twenty; at times the controllers are nodes of their own.
inline ClusterLayout draw_layout(Random random) {
    ClusterLayout layout{.nodes = 3, .controllers = 3};
    const uint64_t size = random.below(100);
    if (size < 30) layout.nodes = size == 0 ? 20 : 5;
    if (size < 15) layout.controllers = 5;
    layout.has_dynamic_quorum = random.below(4) == 0;
    if (random.below(3) == 0) {
        layout.racks = 3;
        layout.between_racks =
            std::chrono::microseconds(static_cast<int64_t>(random.between(500, 30'000)));
    }
    if (random.below(6) == 0) {
        layout.only_controllers = layout.controllers;
        layout.nodes += layout.controllers;
    }
    return layout;
}

}  // namespace ottla::sim
