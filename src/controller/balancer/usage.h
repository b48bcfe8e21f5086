// SPDX-License-Identifier: Apache-2.0
// What brokers have reported about their disks, the sizes of their replicas and their traffic.
// pure
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>

#include "metadata/balancer_state.h"
#include "protocol/broker_heartbeat.h"

namespace ottla::balancer {

using UsageReport = protocol::BrokerHeartbeatRequest::OttlaUsage;
using PartitionId = std::pair<Uuid, PartitionIndex>;

/// Cheap to copy, for a worker.
class Usage {
public:
    /// A report has so many of the largest replicas, those that are moving, and so many of the busiest partitions.
    static constexpr size_t kLargestReplicas = 1000;

    void set(BrokerId broker, UsageReport report);
    void erase(BrokerId broker) { reports_.erase(broker); }
    /// Null if it has not reported.
    [[nodiscard]] const UsageReport* of(BrokerId broker) const;
    /// The local size of the leader's replica, or an estimate.
    [[nodiscard]] int64_t bytes(const PartitionId& id, BrokerId leader) const;
    [[nodiscard]] int64_t bytes_left(const PartitionId& id, BrokerId leader, BrokerId target) const;

private:
    [[nodiscard]] std::optional<int64_t> listed_bytes(const PartitionId& id, BrokerId broker) const;

    /// With sorted replicas.
    std::map<BrokerId, std::shared_ptr<const UsageReport>> reports_;
};

}  // namespace ottla::balancer
