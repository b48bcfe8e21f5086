// SPDX-License-Identifier: Apache-2.0
// The planted bugs (ottla/test_faults.h) by the names that --bug takes.
// pure
#pragma once

#include <array>
#include <string_view>

#include "ottla/check.h"
#include "ottla/test_faults.h"

namespace ottla::sim {

struct PlantedBug {
    const char* name;
    bool TestFaults::* flag;
};

/// Of coordinators: the groups scenario finds them.
inline constexpr std::array kGroupBugs = {
    PlantedBug{"tell-before-committed", &TestFaults::tell_before_committed},
    PlantedBug{"commit-old-generation", &TestFaults::commit_old_generation},
    PlantedBug{"assign-unreleased-task", &TestFaults::assign_unreleased_task},
    PlantedBug{"ignore-task-process", &TestFaults::ignore_task_process},
};

/// Of connections: the cluster scenario finds them.
inline constexpr std::array kServerBugs = {
    PlantedBug{"move-drops-request", &TestFaults::move_drops_request},
};

/// Of transactions: the transactions scenario finds them.
inline constexpr std::array kTransactionBugs = {
    PlantedBug{"admit-unasked", &TestFaults::admit_unasked},
};

/// Of replicas of compacted logs: the quorum-expiry scenario finds them.
inline constexpr std::array kExpiryBugs = {
    PlantedBug{"ignore-purges", &TestFaults::ignore_purges},
};
inline constexpr std::array kExpiryBugNames = {kExpiryBugs[0].name};

/// Of share partitions: the quorum-share scenario finds them.
inline constexpr std::array kShareBugs = {
    PlantedBug{"confirm-share-ack-early", &TestFaults::confirm_share_ack_early},
    PlantedBug{"skip-share-state-holes", &TestFaults::skip_share_state_holes},
    PlantedBug{"release-other-members", &TestFaults::release_other_members},
    PlantedBug{"ignore-delivery-limit", &TestFaults::ignore_delivery_limit},
    PlantedBug{"drop-dead-letter", &TestFaults::drop_dead_letter},
};
inline constexpr std::array kShareBugNames = {kShareBugs[0].name, kShareBugs[1].name,
                                              kShareBugs[2].name, kShareBugs[3].name,
                                              kShareBugs[4].name, kGroupBugs[0].name};

/// Of replication: the quorum scenario finds them.
inline constexpr std::array kReplicationBugs = {
    PlantedBug{"fetch-before-sync", &TestFaults::fetch_before_sync},
    PlantedBug{"ignore-divergence", &TestFaults::ignore_divergence},
    PlantedBug{"join-isr-early", &TestFaults::join_isr_early},
    PlantedBug{"shrink-isr-unconfirmed", &TestFaults::shrink_isr_unconfirmed},
    PlantedBug{"forget-uncertain-proposal", &TestFaults::forget_uncertain_proposal},
    PlantedBug{"take-isr-from-response", &TestFaults::take_isr_from_response},
    PlantedBug{"apply-min-isr-first", &TestFaults::apply_min_isr_first},
};

/// Of the metadata quorum: the quorum scenario finds them.
inline constexpr std::array kRaftBugs = {
    PlantedBug{"vote-for-shorter-log", &TestFaults::vote_for_shorter_log},
    PlantedBug{"vote-twice", &TestFaults::vote_twice},
    PlantedBug{"commit-without-majority", &TestFaults::commit_without_majority},
    PlantedBug{"ignore-metadata-divergence", &TestFaults::ignore_metadata_divergence},
    PlantedBug{"vote-before-durable", &TestFaults::vote_before_durable},
};

/// Of the controller: the quorum scenario finds them.
inline constexpr std::array kControllerBugs = {
    PlantedBug{"elect-outside-isr", &TestFaults::elect_outside_isr},
    PlantedBug{"restart-keeps-leader-epochs", &TestFaults::restart_keeps_leader_epochs},
};

inline constexpr std::array kPlantedBugs = {
    PlantedBug{"acknowledge-before-durable", &TestFaults::acknowledge_before_durable},
    PlantedBug{"forget-last-journal-group", &TestFaults::forget_last_journal_group},
    PlantedBug{"accept-out-of-sequence", &TestFaults::accept_out_of_sequence},
    PlantedBug{"replay-recycled-block", &TestFaults::replay_recycled_block},
    PlantedBug{"trust-bytes-in-cache", &TestFaults::trust_bytes_in_cache},
    PlantedBug{"late-flush-undoes-truncation", &TestFaults::late_flush_undoes_truncation},
    PlantedBug{"count-unwritten-rest", &TestFaults::count_unwritten_rest},
    PlantedBug{"keep-part-over-truncation", &TestFaults::keep_part_over_truncation},
    PlantedBug{"keep-producers-over-truncation", &TestFaults::keep_producers_over_truncation},
    PlantedBug{"keep-snapshots-over-truncation", &TestFaults::keep_snapshots_over_truncation},
    PlantedBug{"retry-failed-sync", &TestFaults::retry_failed_sync},
    PlantedBug{"count-flushes-during-sync", &TestFaults::count_flushes_during_sync},
    PlantedBug{"free-journal-before-names", &TestFaults::free_journal_before_names},
    PlantedBug{"believe-sync-all", &TestFaults::believe_sync_all},
    PlantedBug{"sync-active-segment-only", &TestFaults::sync_active_segment_only},
    PlantedBug{"forget-log-start", &TestFaults::forget_log_start},
    PlantedBug{"swap-before-sync", &TestFaults::swap_before_sync},
    PlantedBug{"recreate-inherits", &TestFaults::recreate_inherits},
    PlantedBug{"relax-whole-group", &TestFaults::relax_whole_group},
    PlantedBug{"list-aborted-later", &TestFaults::list_aborted_later},
    PlantedBug{"forget-reserved-tail", &TestFaults::forget_reserved_tail},
    PlantedBug{"forget-move-mark", &TestFaults::forget_move_mark},
    PlantedBug{"copy-ignores-truncation", &TestFaults::copy_ignores_truncation},
    PlantedBug{"drop-journals-before-sweep", &TestFaults::drop_journals_before_sweep},
    PlantedBug{"trust-torn-direct-write", &TestFaults::trust_torn_direct_write},
    PlantedBug{"journal-outruns-segment", &TestFaults::journal_outruns_segment},
    PlantedBug{"direct-write-before-name", &TestFaults::direct_write_before_name},
    PlantedBug{"keep-verified-range", &TestFaults::keep_verified_range},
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
                                           kServerBugs[0].name};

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
    const auto plant = [&faults, name](const PlantedBug& bug) {
        if (name == bug.name) faults.*bug.flag = true;
    };
    for (const PlantedBug& bug : kPlantedBugs) plant(bug);
    for (const PlantedBug& bug : kServerBugs) plant(bug);
    for (const PlantedBug& bug : kGroupBugs) plant(bug);
    for (const PlantedBug& bug : kShareBugs) plant(bug);
    for (const PlantedBug& bug : kTransactionBugs) plant(bug);
    for (const PlantedBug& bug : kReplicationBugs) plant(bug);
    for (const PlantedBug& bug : kExpiryBugs) plant(bug);
    for (const PlantedBug& bug : kRaftBugs) plant(bug);
    for (const PlantedBug& bug : kControllerBugs) plant(bug);
}

}  // namespace ottla::sim
