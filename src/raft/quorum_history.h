// SPDX-License-Identifier: Apache-2.0
// QuorumHistory: what the control records of the metadata log say about the quorum, and from which
// offset on. The newest record counts as soon as it is in the log, committed or not (KIP-853); when another
// leader's records take its place, what was before counts again.
//
// Invariant: records are read in the order of the log. A snapshot speaks for everything before its end.
// pure
#pragma once

#include <map>

#include "ottla/result.h"
#include "ottla/types.h"
#include "raft/lineage.h"
#include "raft/snapshot.h"

namespace ottla::raft {

class QuorumHistory {
public:
    void read_snapshot(const SnapshotId& id, const Snapshot& snapshot);
    /// A control batch of the log.
    Status read(const BatchView& batch);
    /// The log was cut there.
    void truncate_end(Offset end);

    /// 0: voters are static, and configured.
    [[nodiscard]] int16_t kraft_version() const { return kraft_version_before(kNever); }
    /// As everything before `end` has it.
    [[nodiscard]] int16_t kraft_version_before(Offset end) const;
    /// Null: no record names any.
    [[nodiscard]] const VoterSet* voters() const { return voters_before(kNever); }
    [[nodiscard]] const VoterSet* voters_before(Offset end) const;
    /// Of the record that names them; below zero if the log was founded with them.
    [[nodiscard]] Offset voters_offset() const {
        return voters_.empty() ? kNoOffset : voters_.rbegin()->first;
    }
    /// The log itself names voters, or a snapshot of it: not only the checkpoint that it was founded with.
    [[nodiscard]] bool has_voters_of_log() const;
    /// Records before `end` name voters, and never another one than `id`.
    [[nodiscard]] bool has_only_named(BrokerId id, Offset end) const;

    /// Follows `read` and `truncate_end`.
    Lineage lineage;

private:
    static constexpr Offset kNever{INT64_MAX};
    std::map<Offset, int16_t> versions_;
    std::map<Offset, VoterSet> voters_;
};

}  // namespace ottla::raft
