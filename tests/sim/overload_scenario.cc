// SPDX-License-Identifier: Apache-2.0
// The overload scenario: three healthy brokers with tiny budgets and slow disks, and clients that send far
// more than those hold, beside group members and transactions. Invariant: without faults all work
// completes, other clients are answered within a second, and no leader or ISR changes.
#include "tests/sim/cluster_scenario.h"
#include "tests/sim/workload.h"
#include "tests/sim/workload_chain.h"
#include "tests/sim/workload_flood.h"
#include "tests/sim/workload_group.h"

namespace ottla::sim {

namespace {

using namespace std::chrono_literals;

/// Of each flood.
constexpr uint64_t kFloodBytes = 6UZ * 1024 * 1024;
constexpr uint64_t kFloodRequests = 1200;

/// From `low` to `low` times two to the power of `doublings`, every magnitude as likely as another.
uint64_t draw_magnitude(Random& random, uint64_t low, uint64_t doublings) {
    const uint64_t from = low << random.below(doublings);
    return random.between(from, 2 * from);
}

ClusterOptions options_of(const ScenarioOptions& options) {
    Random random = Random(options.seed).fork(hash_of("budgets"));
    ClusterOptions cluster{.seed = options.seed,
                           .layout = {.nodes = 3, .controllers = 3},
                           .transactions = 8,
                           .verbose = options.verbose};
    if (random.below(3) == 0) {
        cluster.layout.racks = 3;
        cluster.layout.between_racks = std::chrono::microseconds(random.between(500, 5'000));
    }
    cluster.wrong_settings = {
        {"queued.max.request.bytes", std::to_string(draw_magnitude(random, 1'000, 12))},
        {"ottla.memory.bytes", std::to_string(draw_magnitude(random, 1 << 20, 6))},
        {"replica.lag.time.max.ms", "4000"}};
    // A follower copies one response per round trip. With the few KB that other scenarios allow, what a leader admits
    // at once takes longer than the lag time, and the follower rightly leaves the ISR.
    for (const char* name :
         {"replica.fetch.max.bytes", "replica.fetch.response.max.bytes", "fetch.max.bytes"}) {
        const uint64_t bytes = draw_magnitude(random, 1 << 16, 4);
        cluster.wrong_settings.emplace_back(name, std::to_string(bytes));
    }
    return cluster;
}

FloodShape draw_shape(Random& random) {
    FloodShape shape;
    shape.record_bytes = draw_magnitude(random, 100, 13);
    const uint64_t requests = std::min(kFloodBytes / shape.record_bytes, kFloodRequests);
    shape.connections = static_cast<uint32_t>(std::min(draw_magnitude(random, 1, 7), requests));
    shape.requests = static_cast<uint32_t>(requests / shape.connections);
    shape.acks = random.below(4) == 0 ? 1 : -1;
    return shape;
}

void finish(ClusterWorld& cluster, const std::string& what) {
    if (cluster.failure().empty() && !cluster.run_to_end(120s)) {
        cluster.history.fail("liveness: " + what);
    }
}

}  // namespace

ScenarioOutcome run_overload_scenario(const ScenarioOptions& options) {
    ChainHistory chains;
    GroupHistory group;
    ClusterWorld cluster(options_of(options));
    Random& random = cluster.random;
    const auto partitions = static_cast<int32_t>(random.between(1, 6));
    cluster.start_brokers();
    start_flood_admin(cluster, partitions);
    finish(cluster, "no topic is created");
    start_calm_watch(cluster);
    finish(cluster, "the new cluster does not settle");
    // Until every broker has heard of the topic, and every follower is fetching.
    cluster.world.run_for(1s);
    for (const auto& node : cluster.nodes) {
        node->machine.disk().faults.per_mebibyte =
            std::chrono::microseconds(draw_magnitude(random, 1'000, 6));
    }
    if (cluster.world.random_for("volumes").below(3) == 0) {
        for (const auto& node : cluster.nodes) node->machine.disk().faults = kCloudVolume;
    }
    start_bystander(cluster);
    start_hog(cluster, partitions, static_cast<uint32_t>(random.below(12)));
    for (uint64_t floods = random.between(1, 3); floods > 0; --floods) {
        start_flood(cluster, partitions, draw_shape(random));
    }
    start_chain(cluster, chains, 0);
    start_chain_reader(cluster, chains);
    start_member(cluster, group, 0);
    finish(cluster, "work does not complete under overload");
    return outcome_of(cluster);
}

}  // namespace ottla::sim
