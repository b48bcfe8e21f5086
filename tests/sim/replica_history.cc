// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/replica_history.h"

#include <fmt/format.h>

#include <algorithm>

namespace ottla::sim {

namespace {

std::string violation(const WitnessedReplica& replica, const std::string& what) {
    return fmt::format("{}-{} on broker {} in leader epoch {}: {} (invariant 2)",
                       replica.name.topic, replica.name.partition.value(), replica.node.value(),
                       replica.epoch.value(), what);
}

}  // namespace

void ReplicaHistory::forget_before(const WitnessedReplica& replica, LeaderEpoch epoch) {
    Facts& facts = partitions_[{replica.topic_id, replica.name.partition}];
    if (epoch <= facts.first_valid_epoch) return;
    facts.first_valid_epoch = epoch;
    facts.high_watermarks.clear();
    facts.written_in.clear();
}

std::string ReplicaHistory::led(const WitnessedReplica& replica, Offset log_end) {
    Facts& facts = partitions_[{replica.topic_id, replica.name.partition}];
    const auto [leader, is_new] = facts.leaders.emplace(replica.epoch, replica.node);
    if (!is_new) {
        return violation(replica,
                         fmt::format("broker {} has led it before", leader->second.value()));
    }
    for (const auto& [epoch, end] : facts.high_watermarks) {
        if (epoch >= replica.epoch || end <= log_end) continue;
        return violation(
            replica,
            fmt::format("it leads with a log that ends at {}, and epoch {} committed up to {}",
                        log_end.value(), epoch.value(), end.value()));
    }
    return {};
}

std::string ReplicaHistory::committed(const WitnessedReplica& replica,
                                      Offset end,
                                      LeaderEpoch last_epoch) {
    Facts& facts = partitions_[{replica.topic_id, replica.name.partition}];
    if (replica.epoch < facts.first_valid_epoch) return {};
    Offset& highest = facts.high_watermarks.try_emplace(replica.epoch, end).first->second;
    highest = std::max(highest, end);
    const auto at = facts.written_in.try_emplace(end - 1, last_epoch).first;
    const bool fits =
        at->second == last_epoch &&
        (at == facts.written_in.begin() || std::prev(at)->second <= last_epoch) &&
        (std::next(at) == facts.written_in.end() || std::next(at)->second >= last_epoch);
    if (fits) return {};
    return violation(
        replica,
        fmt::format("its committed record at {} is of epoch {}, unlike that of another replica",
                    at->first.value(), last_epoch.value()));
}

}  // namespace ottla::sim
