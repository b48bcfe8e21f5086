// SPDX-License-Identifier: Apache-2.0
// The planted bugs (ottla/test_faults.h) by the names that --bug takes.
// pure
#pragma once

#include <array>
#include <string_view>

#include "ottla/check.h"
#include "ottla/test_faults.h"

namespace ottla::sim {

#ifdef OTTLA_PLANTED_BUGS
inline constexpr bool kHasPlantedBugs = true;
#define OTTLA_BUG_FLAG(name) (&TestFaults::name)
#else
inline constexpr bool kHasPlantedBugs = false;
#define OTTLA_BUG_FLAG(name) nullptr
#endif
inline constexpr std::string_view kNoPlantedBugs =
    "this build has no planted bugs: use the dev preset, or -DOTTLA_PLANTED_BUGS=ON";

struct PlantedBug {
    const char* name;
    bool TestFaults::* flag;
};

/// Of coordinators: the groups scenario finds them.
inline constexpr std::array kGroupBugs = {
    PlantedBug{"tell-before-committed", OTTLA_BUG_FLAG(tell_before_committed)},
    PlantedBug{"commit-old-generation", OTTLA_BUG_FLAG(commit_old_generation)},
    PlantedBug{"assign-unreleased-task", OTTLA_BUG_FLAG(assign_unreleased_task)},
    PlantedBug{"ignore-task-process", OTTLA_BUG_FLAG(ignore_task_process)},
};

/// Of connections: the cluster scenario finds them.
inline constexpr std::array kServerBugs = {
    PlantedBug{"overtake-queued-batch", OTTLA_BUG_FLAG(overtake_queued_batch)},
    PlantedBug{"move-drops-request", OTTLA_BUG_FLAG(move_drops_request)},
};

/// Of transactions: the transactions scenario finds them.
inline constexpr std::array kTransactionBugs = {
    PlantedBug{"admit-unasked", OTTLA_BUG_FLAG(admit_unasked)},
};

inline constexpr std::array kTieringBugs = {
    PlantedBug{"drop-before-copy-finished", OTTLA_BUG_FLAG(drop_before_copy_finished)},
    PlantedBug{"trust-timed-out-upload", OTTLA_BUG_FLAG(trust_timed_out_upload)},
    PlantedBug{"serve-unchecked-object", OTTLA_BUG_FLAG(serve_unchecked_object)},
    PlantedBug{"ignore-later-remote-aborts", OTTLA_BUG_FLAG(ignore_later_remote_aborts)},
};
inline constexpr std::array kTieringBugNames = {kTieringBugs[0].name, kTieringBugs[1].name,
                                                kTieringBugs[2].name, kTieringBugs[3].name};

inline constexpr std::array kRegistryBugs = {
    PlantedBug{"append-schema-unfenced", OTTLA_BUG_FLAG(append_schema_unfenced)},
    PlantedBug{"confirm-schema-early", OTTLA_BUG_FLAG(confirm_schema_early)},
    PlantedBug{"read-stale-schemas", OTTLA_BUG_FLAG(read_stale_schemas)},
};
inline constexpr std::array kRegistryBugNames = {kRegistryBugs[0].name, kRegistryBugs[1].name,
                                                 kRegistryBugs[2].name};

/// Of replicas of compacted logs: the quorum-expiry scenario finds them.
inline constexpr std::array kExpiryBugs = {
    PlantedBug{"ignore-purges", OTTLA_BUG_FLAG(ignore_purges)},
};
inline constexpr std::array kExpiryBugNames = {kExpiryBugs[0].name};

inline constexpr PlantedBug kBalancerBug{"repair-without-delay",
                                         OTTLA_BUG_FLAG(repair_without_delay)};
inline constexpr std::array kBalancerBugNames = {kBalancerBug.name};

/// Of share partitions: the scenarios quorum-share and quorum-queue find them.
inline constexpr std::array kShareBugs = {
    PlantedBug{"confirm-share-ack-early", OTTLA_BUG_FLAG(confirm_share_ack_early)},
    PlantedBug{"skip-share-state-holes", OTTLA_BUG_FLAG(skip_share_state_holes)},
    PlantedBug{"release-other-members", OTTLA_BUG_FLAG(release_other_members)},
    PlantedBug{"ignore-delivery-limit", OTTLA_BUG_FLAG(ignore_delivery_limit)},
    PlantedBug{"drop-dead-letter", OTTLA_BUG_FLAG(drop_dead_letter)},
    PlantedBug{"deliver-before-due", OTTLA_BUG_FLAG(deliver_before_due)},
    PlantedBug{"ignore-key-order", OTTLA_BUG_FLAG(ignore_key_order)},
};
inline constexpr std::array kQueueBugNames = {kShareBugs[5].name, kShareBugs[6].name};
inline constexpr std::array kShareBugNames = {kShareBugs[0].name, kShareBugs[1].name,
                                              kShareBugs[2].name, kShareBugs[3].name,
                                              kShareBugs[4].name, kGroupBugs[0].name};

/// Of replication: the quorum scenario finds them.
inline constexpr std::array kReplicationBugs = {
    PlantedBug{"fetch-before-sync", OTTLA_BUG_FLAG(fetch_before_sync)},
    PlantedBug{"ignore-divergence", OTTLA_BUG_FLAG(ignore_divergence)},
    PlantedBug{"join-isr-early", OTTLA_BUG_FLAG(join_isr_early)},
    PlantedBug{"shrink-isr-unconfirmed", OTTLA_BUG_FLAG(shrink_isr_unconfirmed)},
    PlantedBug{"forget-uncertain-proposal", OTTLA_BUG_FLAG(forget_uncertain_proposal)},
    PlantedBug{"take-isr-from-response", OTTLA_BUG_FLAG(take_isr_from_response)},
    PlantedBug{"apply-min-isr-first", OTTLA_BUG_FLAG(apply_min_isr_first)},
};

/// Of the metadata quorum: the quorum scenario finds them.
inline constexpr std::array kRaftBugs = {
    PlantedBug{"vote-for-shorter-log", OTTLA_BUG_FLAG(vote_for_shorter_log)},
    PlantedBug{"vote-twice", OTTLA_BUG_FLAG(vote_twice)},
    PlantedBug{"commit-without-majority", OTTLA_BUG_FLAG(commit_without_majority)},
    PlantedBug{"ignore-metadata-divergence", OTTLA_BUG_FLAG(ignore_metadata_divergence)},
    PlantedBug{"vote-before-durable", OTTLA_BUG_FLAG(vote_before_durable)},
};

/// Of the controller: the quorum scenario finds them.
inline constexpr std::array kControllerBugs = {
    PlantedBug{"elect-outside-isr", OTTLA_BUG_FLAG(elect_outside_isr)},
    PlantedBug{"restart-keeps-leader-epochs", OTTLA_BUG_FLAG(restart_keeps_leader_epochs)},
};

inline constexpr std::array kPlantedBugs = {
    PlantedBug{"acknowledge-before-durable", OTTLA_BUG_FLAG(acknowledge_before_durable)},
    PlantedBug{"forget-last-journal-group", OTTLA_BUG_FLAG(forget_last_journal_group)},
    PlantedBug{"accept-out-of-sequence", OTTLA_BUG_FLAG(accept_out_of_sequence)},
    PlantedBug{"replay-recycled-block", OTTLA_BUG_FLAG(replay_recycled_block)},
    PlantedBug{"trust-bytes-in-cache", OTTLA_BUG_FLAG(trust_bytes_in_cache)},
    PlantedBug{"late-flush-undoes-truncation", OTTLA_BUG_FLAG(late_flush_undoes_truncation)},
    PlantedBug{"count-unwritten-rest", OTTLA_BUG_FLAG(count_unwritten_rest)},
    PlantedBug{"keep-part-over-truncation", OTTLA_BUG_FLAG(keep_part_over_truncation)},
    PlantedBug{"keep-producers-over-truncation", OTTLA_BUG_FLAG(keep_producers_over_truncation)},
    PlantedBug{"keep-snapshots-over-truncation", OTTLA_BUG_FLAG(keep_snapshots_over_truncation)},
    PlantedBug{"retry-failed-sync", OTTLA_BUG_FLAG(retry_failed_sync)},
    PlantedBug{"count-flushes-during-sync", OTTLA_BUG_FLAG(count_flushes_during_sync)},
    PlantedBug{"free-journal-before-names", OTTLA_BUG_FLAG(free_journal_before_names)},
    PlantedBug{"believe-sync-all", OTTLA_BUG_FLAG(believe_sync_all)},
    PlantedBug{"sync-active-segment-only", OTTLA_BUG_FLAG(sync_active_segment_only)},
    PlantedBug{"forget-log-start", OTTLA_BUG_FLAG(forget_log_start)},
    PlantedBug{"swap-before-sync", OTTLA_BUG_FLAG(swap_before_sync)},
    PlantedBug{"keep-segment-unchecked", OTTLA_BUG_FLAG(keep_segment_unchecked)},
    PlantedBug{"recreate-inherits", OTTLA_BUG_FLAG(recreate_inherits)},
    PlantedBug{"relax-whole-group", OTTLA_BUG_FLAG(relax_whole_group)},
    PlantedBug{"overwrite-pending-entries", OTTLA_BUG_FLAG(overwrite_pending_entries)},
    PlantedBug{"list-aborted-later", OTTLA_BUG_FLAG(list_aborted_later)},
    PlantedBug{"forget-reserved-tail", OTTLA_BUG_FLAG(forget_reserved_tail)},
    PlantedBug{"forget-move-mark", OTTLA_BUG_FLAG(forget_move_mark)},
    PlantedBug{"copy-ignores-truncation", OTTLA_BUG_FLAG(copy_ignores_truncation)},
    PlantedBug{"drop-journals-before-sweep", OTTLA_BUG_FLAG(drop_journals_before_sweep)},
    PlantedBug{"trust-torn-direct-write", OTTLA_BUG_FLAG(trust_torn_direct_write)},
    PlantedBug{"journal-outruns-segment", OTTLA_BUG_FLAG(journal_outruns_segment)},
    PlantedBug{"direct-write-before-name", OTTLA_BUG_FLAG(direct_write_before_name)},
    PlantedBug{"keep-verified-range", OTTLA_BUG_FLAG(keep_verified_range)},
    PlantedBug{"serve-stale-piece", OTTLA_BUG_FLAG(serve_stale_piece)},
};

/// The storage scenario does all that they need.
inline constexpr auto kBugNames = [] {
    std::array<const char*, kPlantedBugs.size()> names{};
    for (size_t i = 0; i < names.size(); ++i) names[i] = kPlantedBugs[i].name;
    return names;
}();

/// Those that clients of one broker can notice soon. The others need journals that recycle their
/// files, logs that are truncated or cleaned, or a disk that lies.
inline constexpr std::array kBrokerBugs = {kBugNames[0], kBugNames[1], kBugNames[2],
                                           kServerBugs[0].name, kServerBugs[1].name};

inline constexpr std::array kStreamsBugNames = {kGroupBugs[1].name, kGroupBugs[2].name,
                                                kGroupBugs[3].name};

inline constexpr std::array kGroupBugNames = {kBugNames[0], kGroupBugs[0].name, kGroupBugs[1].name};

inline constexpr std::array kTransactionBugNames = {kTransactionBugs[0].name};

/// A bug of a cluster that needs no code: a setting that promises less than what is checked.
struct WrongSetting {
    std::string_view bug;
    std::string_view name;
    std::string_view value;
};
inline constexpr std::array kWrongSettings = {
    WrongSetting{"unclean-elections", "unclean.leader.election.enable", "true"},
};

/// Clients of several brokers notice them.
inline constexpr std::array kQuorumBugNames = {kBugNames[0],
                                               kBugNames[2],
                                               "unclean-elections",
                                               kReplicationBugs[0].name,
                                               kReplicationBugs[1].name,
                                               kReplicationBugs[2].name,
                                               kReplicationBugs[3].name,
                                               kReplicationBugs[4].name,
                                               kReplicationBugs[5].name,
                                               kReplicationBugs[6].name,
                                               kRaftBugs[0].name,
                                               kRaftBugs[1].name,
                                               kRaftBugs[2].name,
                                               kRaftBugs[3].name,
                                               kRaftBugs[4].name,
                                               kControllerBugs[0].name,
                                               kControllerBugs[1].name};

inline void set_bug(TestFaults& faults, std::string_view name) {
    CHECK(kHasPlantedBugs || name.empty(), "only a build with planted bugs is asked for one");
    const auto plant = [&faults, name](const PlantedBug& bug) {
        if (name == bug.name) faults.*bug.flag = true;
    };
    for (const PlantedBug& bug : kPlantedBugs) plant(bug);
    for (const PlantedBug& bug : kServerBugs) plant(bug);
    for (const PlantedBug& bug : kGroupBugs) plant(bug);
    for (const PlantedBug& bug : kShareBugs) plant(bug);
    for (const PlantedBug& bug : kRegistryBugs) plant(bug);
    plant(kBalancerBug);
    for (const PlantedBug& bug : kTransactionBugs) plant(bug);
    for (const PlantedBug& bug : kReplicationBugs) plant(bug);
    for (const PlantedBug& bug : kExpiryBugs) plant(bug);
    for (const PlantedBug& bug : kTieringBugs) plant(bug);
    for (const PlantedBug& bug : kRaftBugs) plant(bug);
    for (const PlantedBug& bug : kControllerBugs) plant(bug);
}

}  // namespace ottla::sim
