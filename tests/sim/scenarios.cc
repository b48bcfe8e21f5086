// SPDX-License-Identifier: Apache-2.0
// The list of scenarios, and the one of the simulator itself: an echo server under every fault.
#include <fmt/format.h>

#include <array>

#include "tests/sim/echo_world.h"
#include "tests/sim/scenario.h"

namespace ottla::sim {

ScenarioOutcome run_echo_scenario(const ScenarioOptions& options) {
    EchoWorld echo({.seed = options.seed, .calls = 60, .verbose = options.verbose});
    World& world = echo.world;
    Random random = world.random_for("scenario");
    world.network().faults.reset = 2'000;
    const uint64_t strikes = random.between(1, 6);
    for (uint64_t i = 0; i < strikes && echo.clients_running != 0; ++i) {
        world.run_events(random.between(20, 1500));
        const uint64_t what = random.below(4);
        if (what == 0) echo.server.kill();
        if (what == 1) echo.machine.power_cut();
        if (what == 2) world.network().block("server", "client-1");
        if (what == 3) echo.server.pause();
        world.run_for(std::chrono::milliseconds(static_cast<int64_t>(random.between(1, 900))));
        if (!echo.server.is_running()) echo.start_server();
        echo.server.resume();
        world.network().heal_all();
    }
    const bool finished = echo.run_to_end(world.now() + std::chrono::seconds(120));
    echo.machine.power_cut();
    ScenarioOutcome outcome{.trace = world.trace_hash(), .events = world.events()};
    outcome.seconds = std::chrono::duration<double>(world.now()).count();
    if (!finished) outcome.failure = "liveness: a client still waits after all faults ended";
    const auto missing = echo.missing();
    if (!missing.empty()) {
        outcome.failure = fmt::format("durability: {} answered entries are gone, first: {:.30}",
                                      missing.size(), missing.front());
    }
    return outcome;
}

constexpr std::array kScenarios = {
    Scenario{.name = "echo",
             .about = "the simulator's own echo server under every fault",
             .run = run_echo_scenario},
    Scenario{.name = "storage",
             .about = "random work on the logs of two directories, on disks that fail",
             .run = run_storage_scenario},
    Scenario{.name = "points",
             .about = "a short story of logs, with a fault at every write and sync in turn",
             .run = run_points_scenario,
             .only_by_name = true},
    Scenario{.name = "damage",
             .about = "logs of two directories, in whose files bits flip",
             .run = run_damage_scenario},
    Scenario{.name = "cluster",
             .about = "a broker and its clients, under every fault",
             .run = run_cluster_scenario},
    Scenario{.name = "quorum",
             .about = "3, 5 or 20 brokers and their clients, under every fault of several at once",
             .run = run_quorum_scenario,
             .only_by_name = true},
    Scenario{.name = "quorum-groups",
             .about = "the same with members of consumer groups",
             .run = run_quorum_groups_scenario,
             .only_by_name = true},
    Scenario{.name = "quorum-streams",
             .about = "the same with members of a streams group",
             .run = run_quorum_streams_scenario,
             .only_by_name = true},
    Scenario{.name = "quorum-registry",
             .about = "the same with clients of the schema registry",
             .run = run_quorum_registry_scenario,
             .only_by_name = true},
    Scenario{.name = "quorum-trash",
             .about = "the same with an operator who deletes and undeletes topics",
             .run = run_quorum_trash_scenario,
             .only_by_name = true},
    Scenario{.name = "departure",
             .about = "brokers and log directories are removed while topics are in the trash",
             .run = run_departure_scenario,
             .only_by_name = true},
    Scenario{.name = "quorum-transactions",
             .about = "the same with chains of transactions",
             .run = run_quorum_transactions_scenario,
             .only_by_name = true},
    Scenario{.name = "quorum-balancer",
             .about = "the same with six brokers that repair, balance and shrink by themselves",
             .run = run_quorum_balancer_scenario,
             .only_by_name = true},
    Scenario{
        .name = "quorum-queue",
        .about = "the same with a share group that has back-off, order by key, delays and expiry",
        .run = run_quorum_queue_scenario,
        .only_by_name = true},
    Scenario{.name = "quorum-mixed",
             .about = "the same with queues, transactions, compaction, tiering and moves together",
             .run = run_quorum_mixed_scenario,
             .only_by_name = true},
    Scenario{.name = "quorum-share",
             .about = "the same with a share group and its dead-letter topic",
             .run = run_quorum_share_scenario,
             .only_by_name = true},
    Scenario{.name = "quorum-expiry",
             .about = "the same with compacted topics, and a node that is away past every expiry",
             .run = run_quorum_expiry_scenario,
             .only_by_name = true},
    Scenario{.name = "quorum-tiering",
             .about = "those with records, transactions, share groups or expiry, on a remote store "
                      "that fails",
             .run = run_quorum_tiering_scenario,
             .only_by_name = true},
    Scenario{.name = "overload",
             .about = "three brokers with tiny budgets under far more load, without faults",
             .run = run_overload_scenario,
             .only_by_name = true},
    Scenario{.name = "fencing",
             .about = "no healthy broker is fenced, on slow networks or by slow controllers",
             .run = run_fencing_scenario,
             .only_by_name = true},
    Scenario{.name = "slow-disk",
             .about = "a disk turns slow, and its replicas leave the ISRs that can spare them",
             .run = run_slow_disk_scenario,
             .only_by_name = true},
    Scenario{.name = "handover",
             .about = "planned changes of leader lose no record with acks=1",
             .run = run_handover_scenario,
             .only_by_name = true},
    Scenario{.name = "mirror",
             .about = "one cluster mirrors another, with faults on both and between them",
             .run = run_mirror_scenario,
             .only_by_name = true},
    Scenario{.name = "recovery",
             .about = "lost and old controller disks, and every way to recover the quorum",
             .run = run_recovery_scenario,
             .only_by_name = true},
    Scenario{.name = "backup",
             .about = "restores from a slow store and from copies of it, after each kind of mishap",
             .run = run_backup_scenario,
             .only_by_name = true},
    Scenario{.name = "backup-days",
             .about = "two days of a backup with mistakes, pipelines and a badly served broker",
             .run = run_backup_days_scenario,
             .only_by_name = true},
    Scenario{.name = "load",
             .about = "the balancer evens out a few busy topics, and rests under load that swings",
             .run = run_load_scenario,
             .only_by_name = true},
    Scenario{.name = "groups",
             .about = "members of a consumer group and their coordinator, under every fault",
             .run = run_groups_scenario},
    Scenario{.name = "transactions",
             .about = "chains that read, write and commit in transactions, under every fault",
             .run = run_transactions_scenario},
    Scenario{.name = "transaction-points",
             .about = "three transactions, with a fault after every event in turn",
             .run = run_transaction_points_scenario,
             .only_by_name = true},
};

std::span<const Scenario> scenarios() { return kScenarios; }

}  // namespace ottla::sim
