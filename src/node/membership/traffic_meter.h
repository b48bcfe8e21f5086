// SPDX-License-Identifier: Apache-2.0
// TrafficMeter: the rates at which clients write and read each partition on this broker, for the balancer.
// It compares the shards' request counters with their last values, so requests pay nothing for it.
#pragma once

#include <vector>

#include "controller/balancer/usage.h"
#include "server/frontend.h"

namespace ottla::node {

class TrafficMeter {
public:
    using Rates = decltype(balancer::UsageReport::traffic);

    explicit TrafficMeter(server::Frontend& frontend)
        : frontend_(frontend), measured_at_(frontend.runtime().now()) {}

    /// Of the busiest partitions. The result stays the same until `interval` has passed.
    Task<Rates> measure(Duration interval);

private:
    server::Frontend& frontend_;
    Instant measured_at_;
    /// In bytes, of each shard.
    std::vector<Rates> totals_;
    Rates rates_;
};

}  // namespace ottla::node
