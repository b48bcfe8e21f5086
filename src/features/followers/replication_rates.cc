// SPDX-License-Identifier: Apache-2.0
#include "features/followers/replication_rates.h"

#include <fmt/format.h>

namespace ottla::broker {

bool is_throttled(std::string_view replicas, PartitionIndex partition, BrokerId broker) {
    if (replicas.empty()) return false;
    if (replicas.contains('*')) return true;
    // Searched, not split: it is asked for each partition, and names thousands.
    const std::string own = fmt::format("{}:{}", partition.value(), broker.value());
    const auto is_digit = [replicas](size_t at) {
        return at < replicas.size() && replicas[at] >= '0' && replicas[at] <= '9';
    };
    for (size_t at = replicas.find(own); at != replicas.npos; at = replicas.find(own, at + 1)) {
        if ((at == 0 || !is_digit(at - 1)) && !is_digit(at + own.size())) return true;
    }
    return false;
}

void ReplicationRates::follow(const Settings& settings, uint32_t shards) {
    windows_ = {
        .count = settings.number("replication.quota.window.num"),
        .span = std::chrono::seconds(settings.number("replication.quota.window.size.seconds"))};
    const auto share = [&](std::string_view name) {
        return static_cast<double>(settings.number(name)) / shards;
    };
    of(ReplicationSide::leader).limit = share("leader.replication.throttled.rate");
    of(ReplicationSide::follower).limit = share("follower.replication.throttled.rate");
}

Duration ReplicationRates::pause(ReplicationSide side, Instant now) {
    Rate& rate = of(side);
    return rate.meter.time_to_reach(rate.limit, now, windows_);
}

void ReplicationRates::record(ReplicationSide side, size_t bytes, Instant now) {
    of(side).meter.record(static_cast<double>(bytes), now, windows_);
}

}  // namespace ottla::broker
