// SPDX-License-Identifier: Apache-2.0
// The quorum scenarios: several brokers (cluster_layout.h), at times with an operator. Clients work while kinds of
// faults rotate and rest; when they end, everything converges and all clients finish; a writer goes on while one node
// stays lost; behind a last crash of all nodes every acknowledged record is read again, sometimes with one of the nodes missing. Members of groups and
// chains of transactions have a cluster each, whose coordinators move.
#include "tests/sim/balancer_watch.h"
#include "tests/sim/bugs.h"
#include "tests/sim/cluster_faults.h"
#include "tests/sim/cluster_scenario.h"
#include "tests/sim/network_mood.h"
#include "tests/sim/queue_history.h"
#include "tests/sim/workload.h"
#include "tests/sim/workload_chain.h"
#include "tests/sim/workload_expiry.h"
#include "tests/sim/workload_group.h"
#include "tests/sim/workload_move.h"
#include "tests/sim/workload_registry.h"
#include "tests/sim/workload_share.h"
#include "tests/sim/workload_streams.h"
#include "tests/sim/workload_trash.h"

namespace ottla::sim {

namespace {

Duration draw_span(Random& random, uint64_t low_ms, uint64_t high_ms) {
    return std::chrono::milliseconds(static_cast<int64_t>(random.between(low_ms, high_ms)));
}

/// Such runs take longer, and end with a comparison of all replicas.
bool compacts_fast(const ScenarioOptions& options) {
    return Random(options.seed).fork(hash_of("compaction")).below(3) == 0;
}

void add_tiering_settings(ClusterOptions& cluster) {
    Random random = Random(cluster.seed).fork(hash_of("tiering"));
    auto& settings = cluster.wrong_settings;
    cluster.is_tiered = true;
    settings.emplace_back("remote.log.storage.system.enable", "true");
    settings.emplace_back("rlmm.config.remote.log.metadata.topic.num.partitions", "3");
    settings.emplace_back("remote.log.manager.task.interval.ms",
                          std::to_string(random.between(200, 2000)));
    settings.emplace_back("log.roll.ms", std::to_string(random.between(200, 3000)));
    settings.emplace_back("log.local.retention.ms", std::to_string(random.between(0, 3000)));
    settings.emplace_back("follower.fetch.last.tiered.offset.enable",
                          random.below(2) == 0 ? "true" : "false");
}

/// In one of four calls, the store changes how it fails.
void strike_store(ClusterWorld& cluster) {
    SimBucket& bucket = cluster.bucket;
    Random& random = bucket.random;
    if (!cluster.options.is_tiered || random.below(4) != 0) return;
    for (uint32_t* chance :
         {&bucket.faults.slow, &bucket.faults.refused, &bucket.faults.lost, &bucket.faults.garbled})
        *chance = random.below(3) == 0 ? static_cast<uint32_t>(random.below(300'000)) : 0;
    bucket.bytes_per_second = random.below(3) == 0 ? random.between(20'000, 2'000'000) : 0;
    if (random.below(6) != 0) return;
    const Duration end = cluster.world.now() + draw_span(random, 1'000, 30'000);
    const bool is_for_all = random.below(2) == 0;
    for (const auto& node : cluster.nodes) {
        if (is_for_all || random.below(3) == 0) bucket.unreachable_until[node->host] = end;
    }
}

ClusterOptions options_of(const ScenarioOptions& options) {
    ClusterOptions cluster{.seed = options.seed,
                           .layout = draw_layout(Random(options.seed).fork(hash_of("layout"))),
                           .rest = std::chrono::milliseconds(600),
                           .verbose = options.verbose};
    cluster.wrong_settings = draw_timeouts(Random(options.seed).fork(hash_of("timeouts")));
    if (compacts_fast(options)) add_fast_compaction(cluster);
    if (options.is_tiered) add_tiering_settings(cluster);
    set_bug(cluster.bugs, options.bug);
    cluster.bugs.small_metadata_batches =
        Random(options.seed).fork(hash_of("batches")).below(2) == 0;
    cluster.bugs.cleaner_borrows_all = Random(options.seed).fork(hash_of("dedupe")).below(2) == 0;
    cluster.bugs.ignore_unchanged_isr = Random(options.seed).fork(hash_of("kafka")).below(2) == 0;
    for (const WrongSetting& wrong : kWrongSettings) {
        if (options.bug == wrong.bug) cluster.wrong_settings.emplace_back(wrong.name, wrong.value);
    }
    return cluster;
}

ScenarioOutcome outcome_of(const ClusterWorld& cluster, const ClusterFaults& faults) {
    ScenarioOutcome outcome = sim::outcome_of(cluster);
    if (outcome.failure.empty()) outcome.failure = cluster.tiered.check_all();
    outcome.pairs = faults.pairs();
    outcome.rare_branches = cluster.rare_branches;
    return outcome;
}

void set_network(ClusterWorld& cluster, uint32_t reset) {
    cluster.world.network().faults.reset = reset;
    cluster.world.network().faults.stall = cluster.mood.stall;
}

/// Promises are youngest when a client has just heard one.
void run_to_promise(ClusterWorld& cluster) {
    const uint64_t before = cluster.history.acknowledged_count();
    const Duration end = cluster.world.now() + std::chrono::milliseconds(500);
    while (cluster.goes_on() && cluster.world.now() < end &&
           cluster.history.acknowledged_count() == before) {
        cluster.run_events(1);
    }
}

/// Goes on after the clients have finished: the brokers' own timeouts are the subject.
void outlast_timeouts(ClusterWorld& cluster, ClusterFaults& faults) {
    ++cluster.clients_running;
    cluster.run_for(faults.strike_past_timeouts());
    --cluster.clients_running;
}

void work_under_faults(ClusterWorld& cluster, ClusterFaults& faults) {
    Random& random = cluster.random;
    set_network(cluster, cluster.mood.reset);
    Process* const operating = cluster.mood.has_operator ? &start_operator(cluster) : nullptr;
    Process* const unclean = random.below(4) == 0 ? &start_unclean_writer(cluster) : nullptr;
    const uint64_t phases = random.between(1, 5);
    for (uint64_t i = 0; i < phases && cluster.goes_on(); ++i) {
        const Duration length = draw_span(random, 1'000, 15'000);
        const Duration end = cluster.world.now() + length;
        while (cluster.world.now() < end && cluster.goes_on()) {
            cluster.run_for(draw_span(random, 1, 2'000));
            if (random.below(3) == 0) run_to_promise(cluster);
            faults.strike();
            strike_store(cluster);
            maybe_disturb_lookups(cluster);
        }
        if (random.below(30) == 0) outlast_timeouts(cluster, faults);
        if (random.below(2) == 0) {
            faults.end_all();
            cluster.run_for(draw_span(random, 1, 12'000));
        }
        faults.choose();
    }
    if (operating != nullptr) operating->kill();
    if (unclean != nullptr) unclean->kill();
    faults.end_all();
    set_network(cluster, 0);
    cluster.bucket.faults = {.garbled = 20'000};
    cluster.bucket.unreachable_until.clear();
    cluster.bucket.bytes_per_second = 0;
    if (!cluster.run_to_end(std::chrono::seconds(300))) {
        cluster.history.fail("liveness: clients still wait long after all faults ended");
    }
}

void wait_for_calm(ClusterWorld& cluster, Duration limit = std::chrono::seconds(120)) {
    start_calm_watch(cluster);
    if (!cluster.run_to_end(limit)) {
        cluster.history.fail(
            "liveness: replicas are still out of sync long after all faults ended");
    }
}

void compare_replicas(ClusterWorld& cluster) {
    if (!cluster.failure().empty()) return;
    start_replica_comparison(cluster);
    if (!cluster.run_to_end(std::chrono::seconds(600))) {
        cluster.history.fail(
            "liveness: a replica cannot lead or be read to its end (invariant 11)");
    }
    // A read may have found corruption, which is repaired now.
    if (cluster.failure().empty()) wait_for_calm(cluster);
}

/// An operator may leave too few replicas or voters for that, and a quorum may not have grown yet.
bool can_spare_a_node(const ClusterWorld& cluster) {
    return !cluster.mood.has_operator && !cluster.options.layout.has_dynamic_quorum;
}

/// Faults that end hide what is wrong while they last.
void work_without_a_node(ClusterWorld& cluster, ClusterFaults& faults) {
    start_pacer(cluster, [&faults] { faults.strike_for_long(); });
    if (!cluster.run_to_end(std::chrono::seconds(120))) {
        cluster.history.fail("liveness: a calm cluster makes no topic");
    }
    faults.end_all();
    if (cluster.failure().empty()) wait_for_calm(cluster);
}

void read_everything(ClusterWorld& cluster) {
    cluster.start_checker();
    if (!cluster.run_to_end(std::chrono::seconds(120))) {
        cluster.history.fail("liveness: not everything can be read at the end");
    }
}

void crash_all(ClusterWorld& cluster) {
    const bool power = cluster.mood.power_may_fail && cluster.random.below(2) == 0;
    for (const auto& node : cluster.nodes) {
        if (power) node->machine.power_cut();
        if (!power) node->process.kill();
    }
    for (const auto& node : cluster.nodes) node->start();
}

/// All nodes end at one moment and come back; every record is read, sometimes without one of them.
void crash_and_read(ClusterWorld& cluster) {
    crash_all(cluster);
    if (can_spare_a_node(cluster) && cluster.random.below(4) != 0) {
        wait_for_calm(cluster);
        const uint64_t missing = cluster.random.below(cluster.nodes.size());
        cluster.nodes[missing]->process.kill();
    }
    if (cluster.failure().empty()) read_everything(cluster);
}

ScenarioOutcome run_share_group(const ScenarioOptions& options, QueueHistory* queue) {
    ShareHistory history;
    history.queue = queue;
    ClusterOptions cluster_options = options_of(options);
    add_share_settings(cluster_options);
    ClusterWorld cluster(cluster_options);
    ClusterFaults faults(cluster);
    cluster.start_brokers();
    start_share_group(cluster, history);
    work_under_faults(cluster, faults);
    if (cluster.failure().empty()) wait_for_calm(cluster);
    if (compacts_fast(options)) compare_replicas(cluster);
    return outcome_of(cluster, faults);
}

}  // namespace

ScenarioOutcome run_quorum_scenario(const ScenarioOptions& options) {
    ClusterWorld cluster(options_of(options));
    ClusterFaults faults(cluster);
    cluster.start_brokers();
    cluster.start_clients();
    work_under_faults(cluster, faults);
    if (cluster.failure().empty()) wait_for_calm(cluster);
    if (compacts_fast(options)) compare_replicas(cluster);
    if (cluster.failure().empty() && can_spare_a_node(cluster))
        work_without_a_node(cluster, faults);
    if (cluster.failure().empty()) crash_and_read(cluster);
    return outcome_of(cluster, faults);
}

ScenarioOutcome run_quorum_share_scenario(const ScenarioOptions& options) {
    return run_share_group(options, nullptr);
}

ScenarioOutcome run_quorum_queue_scenario(const ScenarioOptions& options) {
    QueueHistory queue;
    return run_share_group(options, &queue);
}

ScenarioOutcome run_quorum_mixed_scenario(const ScenarioOptions& options) {
    Random random = Random(options.seed).fork(hash_of("features"));
    QueueHistory queue;
    ChainHistory chains;
    ShareHistory history;
    history.queue = &queue;
    history.features = {.replicas = static_cast<int16_t>(random.between(1, 3)),
                        .is_compacted = random.below(2) == 0,
                        .is_transactional = random.below(2) == 0,
                        .host_prefix = "queue-"};
    ClusterOptions cluster_options = options_of(options);
    cluster_options.has_single_replicas = true;
    add_share_settings(cluster_options);
    if (history.features.is_compacted) add_fast_compaction(cluster_options);
    if (random.below(2) == 0) add_tiering_settings(cluster_options);
    if (random.below(4) == 0) BalancerWatch::configure(cluster_options);
    // The two partitions of the queue compete for it.
    cluster_options.wrong_settings.emplace_back("ottla.share.waiting.bytes",
                                                std::to_string(random.below(100'000)));
    ClusterWorld cluster(cluster_options);
    ClusterFaults faults(cluster);
    cluster.start_brokers();
    start_share_group(cluster, history);
    start_chain(cluster, chains, 0);
    start_chain_reader(cluster, chains);
    work_under_faults(cluster, faults);
    if (cluster.failure().empty()) wait_for_calm(cluster);
    if (cluster.failure().empty() && cluster.only_reassigns &&
        !cluster_options.layout.has_dynamic_quorum) {
        start_stuck_move(cluster);
        if (!cluster.run_to_end(std::chrono::seconds(120)))
            cluster.history.fail("liveness: a move stops its partition");
    }
    return outcome_of(cluster, faults);
}

ScenarioOutcome run_quorum_balancer_scenario(const ScenarioOptions& options) {
    ClusterOptions cluster_options = options_of(options);
    BalancerWatch::configure(cluster_options);
    ClusterWorld cluster(cluster_options);
    ClusterFaults faults(cluster);
    BalancerWatch balancer(cluster);
    cluster.start_brokers();
    cluster.start_clients();
    cluster.run_for(draw_span(cluster.random, 1'000, 5'000));
    // The faults meet the repair of this broker's replicas, and their return to it.
    faults.keep_away(BalancerWatch::kRepairDelay + draw_span(cluster.random, 1'000, 6'000));
    cluster.run_for(BalancerWatch::kRepairDelay);
    work_under_faults(cluster, faults);
    if (cluster.failure().empty()) wait_for_calm(cluster, BalancerWatch::kMovesTimeout);
    balancer.expect_rest();
    balancer.restart_all();
    if (can_spare_a_node(cluster)) balancer.shrink();
    if (cluster.failure().empty()) read_everything(cluster);
    return outcome_of(cluster, faults);
}

ScenarioOutcome run_quorum_streams_scenario(const ScenarioOptions& options) {
    ClusterOptions cluster_options = options_of(options);
    add_streams_settings(cluster_options);
    ClusterWorld cluster(cluster_options);
    ClusterFaults faults(cluster);
    cluster.start_brokers();
    run_streams_workload(cluster, [&] { work_under_faults(cluster, faults); });
    if (cluster.failure().empty()) wait_for_calm(cluster);
    if (compacts_fast(options)) compare_replicas(cluster);
    return outcome_of(cluster, faults);
}

ScenarioOutcome run_quorum_registry_scenario(const ScenarioOptions& options) {
    RegistryHistory history;
    ClusterOptions cluster_options = options_of(options);
    add_registry_settings(cluster_options);
    ClusterWorld cluster(cluster_options);
    ClusterFaults faults(cluster);
    cluster.start_brokers();
    start_registry_clients(cluster, history);
    work_under_faults(cluster, faults);
    if (cluster.failure().empty()) wait_for_calm(cluster);
    if (!cluster.failure().empty()) return outcome_of(cluster, faults);
    crash_all(cluster);
    start_registry_checker(cluster, history);
    if (!cluster.run_to_end(std::chrono::seconds(600)))
        cluster.history.fail("liveness: not every schema can be read at the end");
    return outcome_of(cluster, faults);
}

ScenarioOutcome run_quorum_trash_scenario(const ScenarioOptions& options) {
    ClusterOptions cluster_options = options_of(options);
    if (options.seed % 3 == 0) add_tiering_settings(cluster_options);
    cluster_options.wrong_settings.emplace_back("auto.create.topics.enable", "false");
    // Clocks step.
    cluster_options.wrong_settings.emplace_back("ottla.trash.retention.ms", "9223372036854775807");
    ClusterWorld cluster(cluster_options);
    ClusterFaults faults(cluster);
    cluster.start_brokers();
    for (uint32_t i = 0; i < 2; ++i) start_undeleter(cluster, i);
    work_under_faults(cluster, faults);
    if (cluster.failure().empty()) wait_for_calm(cluster);
    return outcome_of(cluster, faults);
}

ScenarioOutcome run_quorum_groups_scenario(const ScenarioOptions& options) {
    GroupHistory history;
    GroupHistory consumer_history;
    ClusterWorld cluster(options_of(options));
    ClusterFaults faults(cluster);
    cluster.start_brokers();
    const uint64_t members = cluster.random.between(1, 3);
    for (uint32_t i = 0; i < members; ++i) start_member(cluster, history, i);
    const uint64_t consumers = cluster.random.between(0, 2);
    for (uint32_t i = 0; i < consumers; ++i) start_consumer(cluster, consumer_history, i);
    work_under_faults(cluster, faults);
    if (cluster.failure().empty()) wait_for_calm(cluster);
    if (compacts_fast(options)) compare_replicas(cluster);
    return outcome_of(cluster, faults);
}

ScenarioOutcome run_quorum_transactions_scenario(const ScenarioOptions& options) {
    ChainHistory history;
    ClusterWorld cluster(options_of(options));
    ClusterFaults faults(cluster);
    cluster.start_brokers();
    const uint64_t chains = cluster.random.between(1, 3);
    for (uint32_t i = 0; i < chains; ++i) start_chain(cluster, history, i);
    start_chain_reader(cluster, history);
    work_under_faults(cluster, faults);
    if (options.is_tiered && cluster.failure().empty()) {
        // The first reader has kept up, and so has read local segments.
        start_chain_reader(cluster, history, "late-reader");
        if (!cluster.run_to_end(std::chrono::seconds(300)))
            cluster.history.fail("liveness: remote transactions cannot be read");
    }
    if (cluster.failure().empty()) wait_for_calm(cluster);
    if (compacts_fast(options)) compare_replicas(cluster);
    return outcome_of(cluster, faults);
}

ScenarioOutcome run_quorum_expiry_scenario(const ScenarioOptions& options) {
    ClusterOptions cluster_options = options_of(options);
    add_fast_compaction(cluster_options);
    add_fast_expiry(cluster_options);
    ClusterWorld cluster(cluster_options);
    ClusterFaults faults(cluster);
    cluster.start_brokers();
    const Duration before = draw_span(cluster.random, 5'000, 15'000);
    const Duration away = draw_span(cluster.random, 10'000, 90'000);
    start_expiry_writer(cluster, before + away + std::chrono::seconds(20));
    cluster.run_for(before);
    faults.keep_away(away);
    // Other faults begin just before it returns, and so meet it while it catches up.
    cluster.run_for(away - std::chrono::seconds(2));
    work_under_faults(cluster, faults);
    if (cluster.failure().empty()) wait_for_calm(cluster);
    compare_replicas(cluster);
    return outcome_of(cluster, faults);
}

ScenarioOutcome run_quorum_tiering_scenario(const ScenarioOptions& options) {
    constexpr std::array kWorkloads = {run_quorum_scenario,        run_quorum_transactions_scenario,
                                       run_quorum_scenario,        run_quorum_share_scenario,
                                       run_quorum_expiry_scenario, run_quorum_queue_scenario};
    ScenarioOptions tiered = options;
    tiered.is_tiered = true;
    return kWorkloads.at(options.seed % kWorkloads.size())(tiered);
}

}  // namespace ottla::sim
