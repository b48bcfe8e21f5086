// SPDX-License-Identifier: Apache-2.0
// The transactions scenario: chains read, write and commit how far they have read, all or nothing, while the
// broker that coordinates and keeps all of it is struck: at moments drawn from the seed, or (transaction-points) in a
// short run after every event in turn.
#include <fmt/format.h>

#include "tests/sim/bugs.h"
#include "tests/sim/cluster_scenario.h"
#include "tests/sim/workload_chain.h"

namespace ottla::sim {
namespace {

/// The seed chooses: a kill, a power cut, or a pause that outlasts the clients' patience.
void strike_once(ClusterWorld& cluster) {
    BrokerNode& broker = *cluster.nodes.front();
    const uint64_t kind = cluster.options.seed % 3;
    if (kind == 0) {
        broker.process.pause();
        cluster.world.run_for(std::chrono::seconds(5));
        return broker.process.resume();
    }
    if (kind == 1 && cluster.mood.power_may_fail) {
        broker.machine.power_cut();
    } else {
        broker.process.kill();
    }
    broker.start();
}

/// Of one seed. A fault after each of n events costs n * n, and a slow network makes n ten times larger.
constexpr uint64_t kMaxEventsPerSeed = 5'000'000;

/// Nothing: the chain has ended before that event.
std::optional<ScenarioOutcome> run_with_fault_at(const ScenarioOptions& options, uint64_t event) {
    ClusterOptions small{.seed = options.seed, .transactions = 3, .verbose = options.verbose};
    set_bug(small.bugs, options.bug);
    ChainHistory history;
    ClusterWorld cluster(small);
    cluster.start_brokers();
    start_chain(cluster, history, 0);
    start_chain_reader(cluster, history);
    cluster.run_events(event);
    if (!cluster.failure().empty()) return outcome_of(cluster);
    if (cluster.clients_running == 0) return std::nullopt;
    strike_once(cluster);
    if (!cluster.run_to_end(std::chrono::seconds(300))) {
        cluster.history.fail("liveness: clients still wait long after the fault");
    }
    return outcome_of(cluster);
}

}  // namespace

ScenarioOutcome run_transaction_points_scenario(const ScenarioOptions& options) {
    ScenarioOutcome all;
    for (uint64_t event = std::max<uint64_t>(options.fault_at, 1);;) {
        const std::optional<ScenarioOutcome> one = run_with_fault_at(options, event);
        if (!one) return all;
        all.trace = mix(all.trace ^ one->trace);
        all.events += one->events;
        all.seconds += one->seconds;
        if (!one->failure.empty())
            all.failure = fmt::format("--fault-at {}: {}", event, one->failure);
        if (options.fault_at != 0 || !all.failure.empty()) return all;
        event += 1 + one->events * one->events / kMaxEventsPerSeed;
    }
}

ScenarioOutcome run_transactions_scenario(const ScenarioOptions& options) {
    ClusterOptions cluster_options{.seed = options.seed, .verbose = options.verbose};
    set_bug(cluster_options.bugs, options.bug);
    ChainHistory history;
    ClusterWorld cluster(cluster_options);
    cluster.begin_faults();
    cluster.start_brokers();
    const uint64_t chains = cluster.random.between(1, 3);
    for (uint32_t i = 0; i < chains; ++i) start_chain(cluster, history, i);
    start_chain_reader(cluster, history);
    work_under_faults(cluster);
    return outcome_of(cluster);
}

}  // namespace ottla::sim
