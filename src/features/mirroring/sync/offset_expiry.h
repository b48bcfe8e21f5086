// SPDX-License-Identifier: Apache-2.0
// OffsetExpiry: judges whether offsets that a source has dropped have expired or were deleted, which no source tells.
// An offset expires a day after its commit at the earliest. So it counts as expired if the mirror has seen no commit
// of the group in that topic for a day, and the group has read no record that is newer than that.
//
// Invariant: if the source cannot be asked, the offsets count as deleted.
#pragma once

#include <chrono>
#include <map>
#include <string>

#include "features/mirroring/destination.h"
#include "features/mirroring/findings/sync_state.h"
#include "features/mirroring/source.h"

namespace ottla::mirroring {

/// No version of Kafka expires offsets sooner by default.
inline constexpr Duration kMinOffsetsRetention = std::chrono::hours(24);

class OffsetExpiry {
public:
    OffsetExpiry(Destination& destination, Source& source, SyncState& state)
        : destination_(destination), source_(source), state_(state) {}

    /// Before `positions` replace the group's `at_source`. `is_first`: of the first reading, which shows no commit.
    void note(const std::string& id, const GroupPositions& positions, bool is_first);
    /// After each reading. Sets `has_expired` of the groups that have lost offsets in it.
    Task<> judge(const SourceMetadata& cluster);

private:
    Destination& destination_;
    Source& source_;
    SyncState& state_;
    /// By group and topic, when an offset was last seen to change.
    std::map<std::string, std::map<Uuid, Instant>> committed_at_;
    /// By group, the dropped offsets that depend on the age of their records.
    std::map<std::string, GroupPositions> undecided_;
};

}  // namespace ottla::mirroring
