// SPDX-License-Identifier: Apache-2.0
// Which nodes a simulated cluster has, which of them vote, and where they stand. Nodes are numbered from 1.
// pure
#pragma once

#include <cstdint>

#include "ottla/types.h"
#include "tests/sim/random.h"

namespace ottla::sim {

struct ClusterLayout {
    uint32_t brokers = 1;
    /// The first so many brokers have the controller role too.
    uint32_t controllers = 1;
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
};

/// Mostly three nodes, often five, sometimes twenty.
inline ClusterLayout draw_layout(Random random) {
    ClusterLayout layout{.brokers = 3, .controllers = 3};
    const uint64_t size = random.below(100);
    if (size < 30) layout.brokers = size == 0 ? 20 : 5;
    if (size < 15) layout.controllers = 5;
    layout.has_dynamic_quorum = random.below(4) == 0;
    if (random.below(3) == 0) {
        layout.racks = 3;
        layout.between_racks =
            std::chrono::microseconds(static_cast<int64_t>(random.between(500, 30'000)));
    }
    return layout;
}

}  // namespace ottla::sim
