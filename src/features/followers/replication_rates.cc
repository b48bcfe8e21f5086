// SPDX-License-Identifier: Apache-2.0
#include "features/followers/replication_rates.h"

#include "base/settings/replication.h"

namespace ottla::broker {

void ReplicationRates::follow(const Settings& settings, uint32_t shards) {
    windows_ = {
        .count = settings.number(setting::kReplicationQuotaWindowNum),
        .span = std::chrono::seconds(settings.number(setting::kReplicationQuotaWindowSizeSeconds))};
    const auto share = [&](NumberKey name) {
        return static_cast<double>(settings.number(name)) / shards;
    };
    of(ReplicationSide::leader).limit = share(setting::kLeaderReplicationThrottledRate);
    of(ReplicationSide::follower).limit = share(setting::kFollowerReplicationThrottledRate);
}

Duration ReplicationRates::pause(ReplicationSide side, Instant now) {
    Rate& rate = of(side);
    return rate.meter.time_to_reach(rate.limit, now, windows_);
}

void ReplicationRates::record(ReplicationSide side, size_t bytes, Instant now) {
    of(side).meter.record(static_cast<double>(bytes), now, windows_);
}

}  // namespace ottla::broker
