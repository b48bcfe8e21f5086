// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/electable_history.h"

#include <fmt/format.h>

#include <algorithm>

namespace ottla::sim {

std::string ElectableHistory::metadata_committed(std::span<const protocol::MetadataRecord> batch) {
    for (const protocol::MetadataRecord& record : batch) {
        const Status replayed = delta_.replay(record);
        if (!replayed) return "committed metadata cannot be replayed: " + replayed.error().detail;
    }
    const metadata::MetadataChanges changes = delta_.changes();
    delta_ = delta_.next_delta(*delta_.finish(Offset{0}, LeaderEpoch{0}, WallTime{0}));
    for (const metadata::TopicChange& change : changes.topics) {
        if (!change.before || !change.after) continue;
        for (const PartitionIndex index : change.partitions) {
            note_election(change, index);
            std::string violation = check({change.after->id, index});
            if (!violation.empty()) return violation;
        }
    }
    return {};
}

void ElectableHistory::note_election(const metadata::TopicChange& change, PartitionIndex index) {
    const metadata::Partition* const before = change.before->partition(index);
    const metadata::Partition* const after = change.after->partition(index);
    if (before == nullptr || after == nullptr || after->leader == kNoBroker) return;
    if (before->in_isr(after->leader) || std::ranges::count(before->eligible, after->leader) > 0) {
        return;
    }
    const std::string* const allowed = delta_.after().config_value(
        metadata::ResourceType::topic, change.after->name, "unclean.leader.election.enable");
    if (allowed == nullptr || *allowed != "true" || after->leader_recovery_state == 0) return;
    State& state = partitions_[{change.after->id, index}];
    state.first_valid_epoch = after->leader_epoch;
    state.committed = {};
    has_unclean_election_ = true;
}

std::string ElectableHistory::records_committed(const WitnessedReplica& replica,
                                                Offset end,
                                                LeaderEpoch last_epoch) {
    const Key key{replica.topic_id, replica.name.partition};
    State& state = partitions_[key];
    if (replica.epoch < state.first_valid_epoch || end <= state.committed.end) return {};
    state.committed = {end, last_epoch};
    return check(key);
}

std::string ElectableHistory::records_durable(const WitnessedReplica& replica,
                                              Offset end,
                                              LeaderEpoch last_epoch) {
    const Key key{replica.topic_id, replica.name.partition};
    partitions_[key].durable[replica.node] = {end, last_epoch};
    return check(key);
}

LeaderEpoch ElectableHistory::first_valid_epoch(const Key& key) const {
    const auto found = partitions_.find(key);
    return found == partitions_.end() ? LeaderEpoch{0} : found->second.first_valid_epoch;
}

bool ElectableHistory::is_reassigning(BrokerId broker) const {
    for (const auto& [name, topic] : delta_.after().topics) {
        for (const auto& [index, partition] : topic->partitions) {
            if (!partition->adding_replicas.empty() && partition->has_replica(broker)) return true;
        }
    }
    return false;
}

/// A log that ends in a later epoch came from a later leader, which ReplicaHistory has found complete.
std::string ElectableHistory::check(const Key& key) const {
    const metadata::TopicPtr topic = delta_.after().topic(key.first);
    const metadata::Partition* const partition = topic ? topic->partition(key.second) : nullptr;
    const auto state = partitions_.find(key);
    if (partition == nullptr || state == partitions_.end()) return {};
    const LogEnd& committed = state->second.committed;
    for (const auto* members : {&partition->isr, &partition->eligible}) {
        for (const BrokerId member : *members) {
            const auto found = state->second.durable.find(member);
            const LogEnd held = found == state->second.durable.end() ? LogEnd{} : found->second;
            const bool is_current =
                held.last_epoch == kNoLeaderEpoch || held.last_epoch >= committed.last_epoch;
            if ((held.end >= committed.end && is_current) || damaged_.contains(member)) continue;
            return fmt::format(
                "{}-{}: broker {} is in the {} with a log that is durable up to {} (epoch {}), but "
                "records up to {} (epoch {}) are committed (invariant 3)",
                topic->name, key.second.value(), member.value(),
                members == &partition->isr ? "ISR" : "ELR", held.end.value(),
                held.last_epoch.value(), committed.end.value(), committed.last_epoch.value());
        }
    }
    return {};
}

}  // namespace ottla::sim
