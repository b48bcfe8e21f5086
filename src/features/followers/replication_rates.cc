// SPDX-License-Identifier: Apache-2.0
#include "features/followers/replication_rates.h"

namespace ottla::broker {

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
