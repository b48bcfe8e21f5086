// SPDX-License-Identifier: Apache-2.0
#include "replication/handover_holds.h"

#include <algorithm>
#include <set>

namespace ottla::replication {

void HandoverHolds::update(const HandoverList& list) {
    if (list.last_id < last_id_) return;
    last_id_ = list.last_id;
    std::set<Key> named;
    for (const auto& one : list.partitions) {
        const Key key{one.topic_id, PartitionIndex{one.partition}};
        named.insert(key);
        Hold& hold = holds_[key];
        const LeaderEpoch epoch{one.leader_epoch};
        if (hold.leader_epoch != epoch || hold.release_at) hold = {.leader_epoch = epoch};
        hold.id = one.id;
    }
    for (auto& [key, hold] : holds_) {
        if (!named.contains(key) && !hold.release_at) hold.release_at = Offset{list.metadata_end};
    }
    release();
}

void HandoverHolds::applied(Offset end, LeaderEpoch epoch) {
    applied_end_ = end;
    applied_epoch_ = epoch;
    release();
}

void HandoverHolds::release() {
    std::erase_if(holds_, [this](const auto& one) {
        const Hold& hold = one.second;
        const int64_t controller_epoch = hold.id / (int64_t{1} << 32U);
        if (controller_epoch < applied_epoch_.value() &&
            !faults_.planted("hold-outlasts-controller"))
            return true;
        return hold.release_at &&
               (applied_end_ >= *hold.release_at || faults_.planted("release-hold-early"));
    });
}

void HandoverHolds::appended_with_acks_0(const Key& key, Offset end, Instant now) {
    const auto found = holds_.find(key);
    if (found == holds_.end()) return;
    Hold& hold = found->second;
    if (hold.end && now < hold.awaits_acks_0_until) hold.end = std::max(*hold.end, end);
}

std::vector<HandoverHolds::Key> HandoverHolds::listed() const {
    std::vector<Key> keys;
    for (const auto& [key, hold] : holds_) {
        if (!hold.release_at) keys.push_back(key);
    }
    return keys;
}

std::optional<HandoverReport> HandoverHolds::report(const Key& key,
                                                    const ReplicaSet& replicas,
                                                    Offset log_end,
                                                    Instant now) {
    const auto found = holds_.find(key);
    if (found == holds_.end()) return std::nullopt;
    Hold& hold = found->second;
    if (!replicas.is_leading() || replicas.epoch() != hold.leader_epoch) return std::nullopt;
    if (!hold.end) {
        hold.end =
            faults_.planted("hand-over-committed-only") ? replicas.high_watermark() : log_end;
        hold.awaits_acks_0_until = now + kMaxWaitForAcks0;
    }
    HandoverReport report{.id = hold.id};
    for (const ReplicaSet::Observed& follower : replicas.observe()) {
        // A member of the ISR has what is committed, even if it has not fetched in this epoch yet. So has an
        // eligible leader replica, and the controller ignores the followers that are neither.
        const bool may_be_elected = follower.is_in_sync || !replicas.has_enough_in_sync();
        const Offset committed = may_be_elected ? replicas.high_watermark() : kNoOffset;
        if (std::max(follower.end, committed) >= *hold.end)
            report.successors.push_back(follower.id.value());
    }
    if (report.successors.empty()) return std::nullopt;
    return report;
}

}  // namespace ottla::replication
