// SPDX-License-Identifier: Apache-2.0
#include "raft/quorum_history.h"

#include <algorithm>
#include <iterator>

namespace ottla::raft {

void QuorumHistory::read_snapshot(const SnapshotId& id, const Snapshot& snapshot) {
    const Offset last = id.end - 1;
    if (snapshot.kraft_version) versions_[last] = *snapshot.kraft_version;
    if (snapshot.voters) voters_[last] = *snapshot.voters;
}

Status QuorumHistory::read(const BatchView& batch) {
    QuorumRecords records;
    TRY_STATUS(records.read(batch));
    lineage.read(batch);
    if (records.kraft_version) versions_[batch.base_offset()] = *records.kraft_version;
    if (records.voters) voters_[batch.base_offset()] = *std::move(records.voters);
    return {};
}

void QuorumHistory::truncate_end(Offset end) {
    lineage.truncate_end(end);
    versions_.erase(versions_.lower_bound(end), versions_.end());
    voters_.erase(voters_.lower_bound(end), voters_.end());
}

int16_t QuorumHistory::kraft_version_before(Offset end) const {
    const auto behind = versions_.lower_bound(end);
    return behind == versions_.begin() ? int16_t{0} : std::prev(behind)->second;
}

const VoterSet* QuorumHistory::voters_before(Offset end) const {
    const auto behind = voters_.lower_bound(end);
    return behind == voters_.begin() ? nullptr : &std::prev(behind)->second;
}

bool QuorumHistory::has_only_named(BrokerId id, Offset end) const {
    const auto behind = voters_.lower_bound(end);
    return behind != voters_.begin() && std::all_of(voters_.begin(), behind, [id](const auto& one) {
               return one.second.is_only(id);
           });
}

bool QuorumHistory::has_voters_of_log() const {
    return !voters_.empty() && voters_.rbegin()->first >= Offset{0};
}

}  // namespace ottla::raft
