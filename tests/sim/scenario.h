// SPDX-License-Identifier: Apache-2.0
// A scenario is one kind of simulated run: built from a seed, driven to its end, judged by
// invariants. `ottla_sim --scenario NAME` runs one kind, without it every kind for each seed.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>

namespace ottla::sim {

struct ScenarioOptions {
    uint64_t seed = 1;
    std::string bug;  ///< a planted bug by name, empty for none
    bool verbose = false;
    uint64_t fault_at = 0;  ///< of a scenario that strikes everywhere: only there
    bool is_tiered = false;  ///< of the quorum scenarios
};

struct ScenarioOutcome {
    uint64_t trace = 0;
    uint64_t events = 0;
    double seconds = 0;   ///< simulated
    std::string failure;  ///< empty: every invariant held; else which one, and how
    /// Kinds of faults that overlapped, where a scenario has several at a time: "kill+pause".
    std::set<std::string> pairs;
    /// Those of rare_branches.h that were reached.
    std::set<std::string_view> rare_branches;
};

struct Scenario {
    const char* name;
    const char* about;
    ScenarioOutcome (*run)(const ScenarioOptions& options);
    bool only_by_name = false;  ///< too long for a run of all scenarios
};

/// All of them, in the order in which they run.
std::span<const Scenario> scenarios();

ScenarioOutcome run_echo_scenario(const ScenarioOptions& options);
ScenarioOutcome run_storage_scenario(const ScenarioOptions& options);
ScenarioOutcome run_damage_scenario(const ScenarioOptions& options);
ScenarioOutcome run_points_scenario(const ScenarioOptions& options);
ScenarioOutcome run_cluster_scenario(const ScenarioOptions& options);
ScenarioOutcome run_quorum_scenario(const ScenarioOptions& options);
ScenarioOutcome run_quorum_streams_scenario(const ScenarioOptions& options);
ScenarioOutcome run_quorum_registry_scenario(const ScenarioOptions& options);
ScenarioOutcome run_quorum_trash_scenario(const ScenarioOptions& options);
ScenarioOutcome run_departure_scenario(const ScenarioOptions& options);
ScenarioOutcome run_quorum_groups_scenario(const ScenarioOptions& options);
ScenarioOutcome run_quorum_transactions_scenario(const ScenarioOptions& options);
ScenarioOutcome run_quorum_balancer_scenario(const ScenarioOptions& options);
ScenarioOutcome run_quorum_mixed_scenario(const ScenarioOptions& options);
ScenarioOutcome run_quorum_queue_scenario(const ScenarioOptions& options);
ScenarioOutcome run_quorum_share_scenario(const ScenarioOptions& options);
ScenarioOutcome run_quorum_tiering_scenario(const ScenarioOptions& options);
ScenarioOutcome run_quorum_expiry_scenario(const ScenarioOptions& options);
ScenarioOutcome run_overload_scenario(const ScenarioOptions& options);
ScenarioOutcome run_recovery_scenario(const ScenarioOptions& options);
ScenarioOutcome run_mirror_scenario(const ScenarioOptions& options);
ScenarioOutcome run_backup_scenario(const ScenarioOptions& options);
ScenarioOutcome run_backup_days_scenario(const ScenarioOptions& options);
ScenarioOutcome run_load_scenario(const ScenarioOptions& options);
ScenarioOutcome run_fencing_scenario(const ScenarioOptions& options);
ScenarioOutcome run_handover_scenario(const ScenarioOptions& options);
ScenarioOutcome run_slow_disk_scenario(const ScenarioOptions& options);
ScenarioOutcome run_groups_scenario(const ScenarioOptions& options);
ScenarioOutcome run_transaction_points_scenario(const ScenarioOptions& options);
ScenarioOutcome run_transactions_scenario(const ScenarioOptions& options);

}  // namespace ottla::sim
