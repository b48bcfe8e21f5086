// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/network_mood.h"

#include <fmt/format.h>

#include <array>

namespace ottla::sim {
namespace {

using namespace std::chrono_literals;

struct TimeoutRange {
    const char* name;
    uint64_t min_ms;
    uint64_t max_ms;
};

constexpr std::array kTimeouts = {
    TimeoutRange{"broker.heartbeat.interval.ms", 50, 2'000},
    TimeoutRange{"broker.session.timeout.ms", 6'000, 10'000},
    TimeoutRange{"controller.quorum.election.timeout.ms", 700, 2'000},
    TimeoutRange{"controller.quorum.fetch.timeout.ms", 1'500, 3'000},
    TimeoutRange{"controller.quorum.request.timeout.ms", 1'000, 3'000},
    TimeoutRange{"controller.socket.timeout.ms", 1'000, 10'000},
    TimeoutRange{"metadata.max.idle.interval.ms", 500, 5'000},
    TimeoutRange{"replica.fetch.wait.max.ms", 100, 700},
    TimeoutRange{"replica.socket.timeout.ms", 1'000, 10'000},
    TimeoutRange{"request.timeout.ms", 2'000, 15'000},
    TimeoutRange{"socket.connection.setup.timeout.max.ms", 1'500, 10'000},
    TimeoutRange{"socket.connection.setup.timeout.ms", 1'500, 5'000},
};

std::chrono::milliseconds draw_ms(Random& random, uint64_t low, uint64_t high) {
    return std::chrono::milliseconds(static_cast<int64_t>(random.between(low, high)));
}

/// Empty stands for all.
std::string draw_host(ClusterWorld& cluster) {
    if (cluster.random.below(2) == 0) return {};
    return cluster.nodes.at(cluster.random.below(cluster.nodes.size()))->host;
}

}  // namespace

ClusterMood::Settings draw_timeouts(Random random) {
    ClusterMood::Settings settings;
    if (random.below(2) == 0) return settings;
    for (const TimeoutRange& range : kTimeouts) {
        if (random.below(3) != 0) continue;
        settings.emplace_back(range.name,
                              std::to_string(random.between(range.min_ms, range.max_ms)));
    }
    return settings;
}

void maybe_disturb_lookups(ClusterWorld& cluster) {
    Random& random = cluster.random;
    if (random.below(4) != 0) return;
    NameFault fault;
    fault.asker = draw_host(cluster);
    fault.name = draw_host(cluster);
    fault.fails = random.below(2) == 0;
    const bool is_instant = fault.fails && random.below(2) == 0;
    if (!is_instant) fault.delay = draw_ms(random, 10, 10'000);
    const Duration length = draw_ms(random, 500, 30'000);
    fault.until = cluster.world.now() + length;
    cluster.world.note(fmt::format("fault: for {} ms, lookups of '{}' by '{}' take {} ms and {}",
                                   length / 1ms, fault.name, fault.asker, fault.delay / 1ms,
                                   fault.fails ? "fail" : "succeed"));
    // Clients are spared: they give up on a name that they have never resolved.
    const std::string caller = fault.asker;
    for (const auto& node : cluster.nodes) {
        fault.asker = node->host;
        if (caller.empty() || caller == node->host) cluster.world.network().add_name_fault(fault);
    }
}

}  // namespace ottla::sim
