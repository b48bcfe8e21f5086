// SPDX-License-Identifier: Apache-2.0
// What a replica of a tiered partition copies and deletes.
//
// Invariant: each committed offset from the log start on is local, or in a finished remote segment of the replica's lineage.
//   - A local segment goes only when finished segments cover it.
//   - While the topic is tiered, a finished segment goes only below the log start.
//   - An unfinished one goes only when finished ones cover it, since a deposed leader may finish it at any time.
//   - A leader deletes nothing of a later leader epoch than its own.
// pure
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "features/tiering/state/remote_log.h"
#include "storage/upkeep/retention.h"

namespace ottla::tiering {

struct ReplicaState {
    const storage::LogConfig& config;
    const RemoteLog& remote;
    const storage::LeaderEpochs& epochs;
    /// The local segments. Its `log_start` is that of both tiers, and its high watermark is durable.
    storage::LogFacts log;
    Offset local_start;
    Offset last_stable;
    LeaderEpoch leader_epoch;
    TestFaults faults{};
    remote::KeptSegments kept{};
    /// Of the first batch in the active segment.
    std::optional<WallTime> active_since{};
    /// Below it, local segment files are missing. Their place is taken by the remote copies.
    Offset missing_end = kNoOffset;

    [[nodiscard]] Lineage lineage() const { return {epochs, log.log_end}; }
};

struct LocalRetention {
    Offset local_start;
    /// The active segment is due, and has to be closed for its upload.
    bool roll = false;
};

/// For every replica. The rest is for the leader.
LocalRetention decide_local_retention(const ReplicaState& replica);

struct TotalRetention {
    Offset log_start;
    bool roll = false;
    /// Set if offsets below this one are in neither tier, and were not deleted.
    std::optional<Offset> missing_end;
    uint64_t remote_bytes = 0;
    uint64_t remote_segments = 0;
};

/// Applies retention.ms and retention.bytes to both tiers, in which each offset counts once.
TotalRetention decide_total_retention(const ReplicaState& replica);
/// All that are due, in order.
std::vector<storage::ClosedSegment> segments_to_copy(const ReplicaState& replica);
std::vector<RemoteSegment> segments_to_delete(const ReplicaState& replica, size_t max_count);

/// The leader epochs of the records in [start, end).
std::vector<storage::EpochStart> epochs_between(storage::LeaderEpochs epochs,
                                                Offset start,
                                                Offset end);

}  // namespace ottla::tiering
